/** Judges a run on a simulated disk. */
import { type Run, type Verdict, isMeasured } from '../results/run/index.ts';
import { type DiskModel, modelQuantileMs } from '../../common/disk-models/index.ts';
import type { Ruling } from './ruling.ts';
import { workloadReasons, workloadVerdict } from './assessment.ts';
import { isMiss } from './run/reasons.ts';

/** The host's disk is slower than the model: median fsync latency was at least `measured`, and the model's is `needed`. */
export type SlowerDisk = Ruling<'slower-disk', { model: string; measured: number; needed: number }>;

export function judgeRunOnModel(run: Run, model: DiskModel): { verdict: Verdict; doubt: SlowerDisk | undefined } {
  // Competing I/O and simulated commits make the simulated disk slower than the model's latencies.
  const doubt =
    (run.target.neighbour ?? model.volume?.unthrottledSyncMs) === undefined ? slowerThanModel(run, model) : undefined;
  const failures = workloadReasons(run).filter(({ verdict }) => verdict === 'fail');
  const verdict = workloadVerdict(run);
  const isExcused = verdict === 'fail' && doubt !== undefined && failures.every(isMiss);
  return { verdict: isExcused ? 'inconclusive' : verdict, doubt };
}

/** A model can only slow a disk down. If the real disk is slower, the run measures the real disk. */
function slowerThanModel({ server: { walFsyncMs } }: Run, model: DiskModel): SlowerDisk | undefined {
  const writes = model.limits.find(({ unit }) => unit === 'writes');
  // The latency that the simulated disk has when it is throttled at its IOPS limit.
  const limitedMs = writes === undefined ? 0 : (1000 * model.writesPerSync) / writes.baselinePerS;
  const modelMs = Math.max(modelQuantileMs(model, 0.5), limitedMs);
  if (!isMeasured(walFsyncMs)) return undefined;
  // The median is interpolated, so only the lower bound of its bucket is certain.
  const atLeastMs = walFsyncMs.buckets?.findLast(({ count }) => count < walFsyncMs.count / 2)?.leMs ?? 0;
  if (atLeastMs < 2 * modelMs) return undefined;
  return { id: 'slower-disk', model: model.name, measured: atLeastMs, needed: modelMs };
}
