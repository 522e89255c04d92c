/** Reads the kernel counters that can explain the host's delays during a probe. */
import type { Clock } from '../../common/base/clock.ts';
import { throttledSeconds } from '../host/cgroup-limits.ts';
import { allowedCpus, idleSeconds, stealSecondsByCpu } from '../host/processes.ts';
import type { Tree } from '../host/tree.ts';
import type { CpuUse } from '../judge/disk/host.ts';
import type { HostDelays } from '../results/run/index.ts';
import { shareOfTime, sum } from '../results/stats/index.ts';

export type CpuCounters = Pick<HostDelays, 'stealByCpu' | 'throttledShare'> & { readonly cpuUse?: CpuUse };

/** Source: proc_stat(5); the kernel counts in ticks of 10 ms, which are too coarse for a shorter time. */
const MIN_ELAPSED_S = 0.5;

/** Returns a function that gives the averages since this call. */
export function watchCpuUse(tree: Tree, clock: Clock): () => CpuCounters {
  const read = () => {
    const { user, system } = process.cpuUsage();
    return {
      atS: clock.nowMs() / 1000,
      ownS: (user + system) / 1e6,
      idleS: idleSeconds(tree, process.pid),
      stolenS: stealSecondsByCpu(tree),
      throttledS: throttledSeconds(tree, process.pid),
    };
  };
  const start = read();
  return () => {
    const now = read();
    const elapsedS = now.atS - start.atS;
    if (start.idleS === undefined || now.idleS === undefined || elapsedS < MIN_ELAPSED_S) return { stealByCpu: [] };
    const share = (beforeS = 0, afterS = 0): number => shareOfTime(Math.max(0, afterS - beforeS), elapsedS);
    const cpus = allowedCpus(tree, process.pid).filter((cpu) => start.stolenS.has(cpu));
    const stealByCpu = cpus.map((cpu) => ({ cpu, share: share(start.stolenS.get(cpu), now.stolenS.get(cpu)) }));
    const [idleCpus, ownCpus] = [(now.idleS - start.idleS) / elapsedS, (now.ownS - start.ownS) / elapsedS];
    const otherCpus = Math.max(0, cpus.length - idleCpus - ownCpus - sum(stealByCpu, (steal) => steal.share));
    return {
      stealByCpu,
      ...(now.throttledS !== undefined && { throttledShare: share(start.throttledS, now.throttledS) }),
      cpuUse: { allCpus: cpus.length, idleCpus, ownCpus, otherCpus },
    };
  };
}
