/** Measures how busy the CPUs of the host are during a probe. */
import type { Clock } from '../../common/base/clock.ts';
import { allowedCpus, idleSeconds, stealSeconds } from '../host/processes.ts';
import type { Tree } from '../host/tree.ts';
import type { CpuUse } from '../judge/disk/warnings.ts';

/** Source: proc_stat(5); the kernel counts in ticks of 10 ms, which are too coarse for a shorter time. */
const MIN_ELAPSED_S = 0.5;

/** Returns a function that gives the average use since this call. */
export function watchCpuUse(tree: Tree, clock: Clock): () => CpuUse | undefined {
  const read = (): Record<'atS' | 'ownS' | 'stolenS', number> & { idleS: number | undefined } => {
    const { user, system } = process.cpuUsage();
    const [idleS, stolenS] = [idleSeconds(tree, process.pid), stealSeconds(tree)];
    return { atS: clock.nowMs() / 1000, ownS: (user + system) / 1e6, stolenS, idleS };
  };
  const start = read();
  return () => {
    const now = read();
    const elapsedS = now.atS - start.atS;
    if (start.idleS === undefined || now.idleS === undefined || elapsedS < MIN_ELAPSED_S) return undefined;
    const allCpus = allowedCpus(tree, process.pid).length;
    const [idleCpus, ownCpus] = [(now.idleS - start.idleS) / elapsedS, (now.ownS - start.ownS) / elapsedS];
    const stolenCpus = (allCpus * (now.stolenS - start.stolenS)) / elapsedS;
    return { allCpus, idleCpus, ownCpus, otherCpus: Math.max(0, allCpus - idleCpus - ownCpus - stolenCpus) };
  };
}
