/** Settles what CPU waits left open in an assessment's workload, with a probe of the same writes. */
import { type MeasuredRun, type Probe, worstFirst } from '../../results/run/index.ts';
import { cpuShortage, waitedMs, waitsByMember } from '../cpu-waits.ts';
import { CHECKS, likelyVerdict } from '../disk/checks.ts';
import { stallLimitMs } from '../disk/stalls.ts';
import type { RunRuling } from './rulings.ts';
import { runWaits } from './timeline.ts';

export const WORKLOAD_PROBE_METRIC = 'workloadProbe.checks';

/** Stalls and elections are not included: they are too rare for another probe to rule them out. */
export function isOpenForLackOfCpu(ruling: RunRuling, run: MeasuredRun): boolean {
  if (ruling.verdict !== 'inconclusive') return false;
  if (ruling.id === 'limit') return ruling.doubt === 'cpu' || ruling.doubt === 'generator';
  if (ruling.id !== 'member-disk' || CHECKS[ruling.check.id].hostAffects !== 'percentile') return false;
  // CPU waits also move samples into the histogram bucket of the limit.
  return ruling.doubt === 'cpu' || (!isOverLimit(ruling) && cpuShortage(runWaits(run)) !== undefined);
}

/**
 * Returns the ruling as the run's workload probe leaves it. If that probe passed, what the bundled server lost for lack of CPU only warns,
 * because it says nothing about etcd. A real etcd's latency and the user's own thresholds stay open.
 */
export function settleByProbe(ruling: RunRuling, run: MeasuredRun): RunRuling {
  const { workloadProbe, target, profile, facts } = run;
  if (workloadProbe?.verdict !== 'pass' || !isOpenForLackOfCpu(ruling, run) || hasLongPause(run)) return ruling;
  // Next to a running etcd, a probe does not send the workload's writes.
  if (workloadProbe.liveEtcd?.pacedToPerS !== undefined) return ruling;
  const settled = { ...ruling, verdict: 'pass', isSettledByProbe: true } as const;
  if (!isOverLimit(ruling)) return settled;
  if (workloadProbe.isStrictHost && ruling.id === 'member-disk') return { ...settled, verdict: 'fail' };
  const isUsers =
    ruling.id === 'limit' && !facts?.hasBuiltInThresholds && profile.thresholds?.includes(ruling.threshold);
  return target.kind !== 'bundled' || isUsers ? ruling : { ...settled, isWarning: true };
}

function isOverLimit(ruling: RunRuling): boolean {
  return ruling.id !== 'member-disk' || likelyVerdict(ruling.check) === 'fail';
}

/** A pause that triggers an election would harm etcd just as much. It can span two samples. */
function hasLongPause(run: MeasuredRun): boolean {
  return waitsByMember(runWaits(run)).some((waits) =>
    waits.some(
      ({ fromS }, i) => waitedMs(waits.slice(i, i + 2), fromS, fromS + 2, ['paused', 'stopped']) >= stallLimitMs(),
    ),
  );
}

/** Returns the probe that describes a run's disk: the first one, unless the workload's own had a worse result. */
export function decidingProbe({ disk, workloadProbe }: MeasuredRun): Probe | undefined {
  return worstFirst([disk ?? [], workloadProbe ?? []].flat())[0];
}
