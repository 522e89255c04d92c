/** Verdicts for disk models, and for runs on a simulated disk. */
import { definedOf } from '../../common/base/defined.ts';
import { type DiskModel, modelQuantileMs } from '../../common/disk-models/index.ts';
import type { DiskOption } from '../results/plan.ts';
import type { Verdict } from '../results/run/index.ts';
import { creditLimits } from './disk/credits.ts';
import { stallLimitMs } from './disk/stalls.ts';
import type { Ruling } from './ruling.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const LIMIT_MS = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
const HEARTBEAT_MS = DEFAULT_THRESHOLDS.heartbeatDefault.value;

export type ModelRuling = { readonly verdict: Verdict } & (
  | Ruling<'assumed' | 'p99', { measured: number; needed: number; isProbed: boolean }>
  | Ruling<'stall' | 'hiccups', { measured: number }>
  | Ruling<'provisional'>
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
  const longestMs = longestModelledMs(model);
  const p999Ms = modelQuantileMs(model, 0.999);
  if (longestMs >= stallLimitMs()) return { id: 'stall', verdict: 'fail', measured: longestMs };
  // Such a probe has already evaluated the effect of these latency spikes.
  const hasHiccups = p999Ms >= HEARTBEAT_MS && !wasProbedForLoad;
  if (hasHiccups) return { id: 'hiccups', verdict: 'inconclusive', measured: p999Ms };
  if (model.probe?.isProvisional) return { id: 'provisional', verdict: 'inconclusive' };
  return { id: 'p99', verdict: 'pass', ...p99 };
}

/** Returns what a plan stores about a model's burst credits, and about the probe behind it. */
export function describeEvidence({
  probe,
  asOf,
  limits,
  volume,
}: DiskModel): Pick<DiskOption, 'creditLimits' | 'probe'> {
  const known = creditLimits(limits);
  return definedOf({
    creditLimits: known.length > 0 ? known : undefined,
    probe:
      probe &&
      definedOf({
        day: /^\d{4}-\d\d-\d\d$/.test(asOf) ? asOf : undefined,
        load: volume?.passedLoad?.size,
        mayHaveCredits: probe.mayHaveCredits || undefined,
      }),
  });
}

/** A fitted distribution has no maximum, so its longest outlier counts. */
export function longestModelledMs(model: DiskModel): number {
  const { latency, stalls } = model;
  return Math.max(
    stalls?.lengthMs ?? 0,
    latency.kind === 'measured' ? modelQuantileMs(model, 1) : latency.outliers.toMs,
  );
}
