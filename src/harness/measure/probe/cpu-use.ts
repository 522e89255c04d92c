/** Reads the kernel counters that can explain the host's delays during a probe. */
import type { Clock } from '../../../common/base/clock.ts';
import { throttledSeconds } from '../host/cgroup-limits.ts';
import { allowedCpus, idleSeconds, runnableThreads, stealSecondsByCpu } from '../host/processes.ts';
import type { Tree } from '../host/tree.ts';
import { unseenDelayMs } from '../../rules/disk/host-split.ts';
import { type CpuUse, isSaturated, worstStealShare } from '../../rules/disk/host.ts';
import { WINDOW_S } from '../../rules/disk/windows.ts';
import type { HostDelays } from '../../results/run/index.ts';
import { shareOfTime, sum } from '../../base/stats/index.ts';

type CpuCounters = Pick<HostDelays, 'stealByCpu' | 'throttledShare'> & { readonly cpuUse?: CpuUse };

/** Source: proc_stat(5); the kernel counts in ticks of 10 ms, which are too coarse for a shorter time. */
const MIN_ELAPSED_S = 0.5;

export interface CpuWatch {
  /** Takes a sample if one is due. */
  poll(): void;
  /** Returns the averages since the start. */
  totals(): CpuCounters & Pick<HostDelays, 'saturatedShare'>;
  /** Returns the mean of `unseenDelayMs` over the last seconds or, for more than one window, over the whole probe. */
  readonly unseenMs: (lastS: number) => number;
}

/** Samples every second, because an average hides CPUs that are saturated for a part of the probe. */
export function watchCpuUse(tree: Tree, clock: Clock): CpuWatch {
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
  const first = read();
  const between = (start: typeof first, now: typeof first): CpuCounters => {
    const elapsedS = now.atS - start.atS;
    if (start.idleS === undefined || now.idleS === undefined || elapsedS < MIN_ELAPSED_S) return { stealByCpu: [] };
    const share = (beforeS = 0, afterS = 0): number => shareOfTime(Math.max(0, afterS - beforeS), elapsedS);
    const cpus = allowedCpus(tree, process.pid).filter((cpu) => start.stolenS.has(cpu));
    const stealByCpu = cpus.map((cpu) => ({ cpu, share: share(start.stolenS.get(cpu), now.stolenS.get(cpu)) }));
    const idleCpus = (now.idleS - start.idleS) / elapsedS;
    const ownCpus = (now.ownS - start.ownS) / elapsedS;
    const otherCpus = Math.max(0, cpus.length - idleCpus - ownCpus - sum(stealByCpu, (steal) => steal.share));
    return {
      stealByCpu,
      ...(now.throttledS !== undefined && { throttledShare: share(start.throttledS, now.throttledS) }),
      cpuUse: { allCpus: cpus.length, idleCpus, ownCpus, otherCpus },
    };
  };
  const recent: { readonly atS: number; readonly unseenMs: number }[] = [];
  const total = { samples: 0, saturated: 0, unseenMs: 0 };
  let last = first;
  return {
    poll() {
      if (clock.nowMs() / 1000 < last.atS + 1) return;
      const now = read();
      const counters = between(last, now);
      const isFull = isSaturated(counters.cpuUse);
      const queuedPerCpu = isFull ? Math.max(1, runnableThreads(tree) / now.stolenS.size) : 0;
      const unseenMs = unseenDelayMs(worstStealShare(counters), queuedPerCpu);
      if (recent.push({ atS: now.atS, unseenMs }) > WINDOW_S) recent.shift();
      total.samples += 1;
      total.saturated += Number(isFull);
      total.unseenMs += unseenMs;
      last = now;
    },
    totals() {
      const counters = between(first, read());
      return counters.cpuUse && total.samples > 0
        ? { ...counters, saturatedShare: total.saturated / total.samples }
        : counters;
    },
    unseenMs(lastS) {
      if (lastS > WINDOW_S) return total.unseenMs / Math.max(1, total.samples);
      const covered = recent.filter(({ atS }) => atS > last.atS - lastS);
      return sum(covered, ({ unseenMs }) => unseenMs) / Math.max(1, covered.length);
    },
  };
}
