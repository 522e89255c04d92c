/** Verdicts for disk models, and for runs on a simulated disk. */
import { type DiskModel, modelQuantileMs } from '../../common/disk-models/index.ts';
import { isMeasured, type Run, type Verdict } from '../results/run/index.ts';
import { stallLimitMs } from './disk/stalls.ts';
import type { Ruling } from './ruling.ts';
import { workloadReasons, workloadVerdict } from './assessment.ts';
import { isMiss } from './run/reasons.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const LIMIT_MS = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
const HEARTBEAT_MS = DEFAULT_THRESHOLDS.heartbeatDefault.value;

export type ModelRuling = { readonly verdict: Verdict } & (
  | Ruling<'assumed' | 'p99', { measured: number; needed: number; isProbed: boolean }>
  | Ruling<'stall' | 'hiccups', { measured: number }>
  | Ruling<'objection', { objection: NonNullable<DiskModel['objection']> }>
);

/** Judges a model's latency, ignoring its IOPS, throughput and size. `wasProbedForLoad` means that it passed a probe under the load in question. */
export function judgeModel(model: DiskModel, wasProbedForLoad = model.volume?.probedFor !== undefined): ModelRuling {
  const { confidence, objection } = model;
  const p99 = { measured: modelQuantileMs(model, 0.99), needed: LIMIT_MS, isProbed: confidence === 'measured' };
  if (confidence === 'low') return { id: 'assumed', verdict: 'inconclusive', ...p99 };
  // The probe's own finding takes precedence over latencies that it considered unreliable.
  if (objection !== undefined) return { id: 'objection', verdict: objection.verdict, objection };
  if (p99.measured >= LIMIT_MS) return { id: 'p99', verdict: 'fail', ...p99 };
  const [longestMs, p999Ms] = [longestModelledMs(model), modelQuantileMs(model, 0.999)];
  if (longestMs >= stallLimitMs()) return { id: 'stall', verdict: 'fail', measured: longestMs };
  // Such a probe has already evaluated the effect of these latency spikes.
  const hasHiccups = p999Ms >= HEARTBEAT_MS && !wasProbedForLoad;
  if (hasHiccups) return { id: 'hiccups', verdict: 'inconclusive', measured: p999Ms };
  return { id: 'p99', verdict: 'pass', ...p99 };
}

/** A fitted distribution has no maximum, so its longest outlier counts. */
export function longestModelledMs(model: DiskModel): number {
  const { latency, stalls } = model;
  return Math.max(
    stalls?.lengthMs ?? 0,
    latency.kind === 'measured' ? modelQuantileMs(model, 1) : latency.outliers.toMs,
  );
}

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
