/**
 * Builds a disk model for `--disk-model` from a probe.
 *
 * The model holds fsync latencies without queueing, because a simulated disk has its own queue. A `ladder` probe provides a table for each
 * rate within the limit, and the maximum rate. A `sustained` probe provides the burst credits, and the latencies before they ran out. The
 * default probe adds throughput; its latencies include the effect of backend commits, which are simulated only at a rate limit. Stalls are
 * simulated on a timer, so they are removed from the tables.
 */
import { definedOf } from '../../../common/base/defined.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { type DiskModel, flatLimit, type LimitModel, type QuantilePoint } from '../../../common/disk-models/index.ts';
import { isShortProbe, probeFacts } from '../../../common/disk-models/probe-facts.ts';
import { slowWakeUpMs } from './cause.ts';
import { mayBeBurst } from './credits.ts';
import { isOnlyOverloaded } from './load-dependence.ts';
import { probedWrites } from './probed-writes.ts';
import { diskFsyncMs, findBlockingCheck, findUnsafeCheck } from './stored.ts';
import { UNCONFIRMED_MISS } from '../knee-search.ts';
import { minSpeed, MAX_BURST_BUCKET_S } from '../planning/need.ts';
import type { Writes } from '../planning/predicted-latency.ts';
import { isMeasured, type Latency, type Probe, type ProbeKnee } from '../../results/run/index.ts';
import { wasSuspended } from '../../results/run/faults.ts';
import { histogramFrom } from '../../results/histogram.ts';
import {
  type FailedLoad,
  INSTANT_BYTES_PER_S,
  type MeasuredLimit,
  type PassedLoad,
  type ProbedWrites,
} from '../../../common/disk-models/model.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { carriedText, loadText } from './probe-knee.messages.ts';
import { toStoredCheck } from './checks.messages.ts';
import { probedSpeed } from '../maintenance.ts';

const QUANTILE_LEVELS = [
  0.001, 0.01, 0.05, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.75, 0.8, 0.85, 0.9, 0.925, 0.95, 0.96, 0.97, 0.98, 0.985,
  0.99, 0.9925, 0.995, 0.9975, 0.999, 0.9995, 0.9999,
];

/** Throws OperationError if the probe did not measure the WAL. */
export function modelFromProbe(probe: Probe, name: string): DiskModel {
  if (!isMeasured(probe.walFsyncMs) || probe.durationS === undefined || probe.durationS === 0) {
    throw new OperationError(
      `${probe.path}: a disk model needs WAL fsync measurements: use --recipe member, wal, ladder or sustained`,
    );
  }
  const byRate = (probe.ladder ?? []).flatMap(({ withinBudget, ratePerS, serviceMs }) =>
    withinBudget && isMeasured(serviceMs) ? [{ ratePerS, quantiles: extractQuantiles(serviceMs) }] : [],
  );
  const whole = probe.sustained?.burst?.walFsyncMs ?? diskFsyncMs(probe);
  const { stalls, share } = modelStalls(probe, probe.durationS);
  const beside = probe.method?.judgedBeside === undefined ? '' : ` with ${probe.method.judgedBeside}`;
  const tables =
    byRate.length > 0
      ? byRate
      : [{ ratePerS: probe.walFsyncMs.count / probe.durationS, quantiles: extractQuantiles(whole, 1 - share) }];
  const writesPerSync = Math.max(1, probe.deviceUse?.writesPerSync ?? 1);
  const objection = modelObjection(probe);
  const passedLoad = objection ? undefined : findPassedLoad(probe);
  const speed = probedSpeed(probe);
  const model: DiskModel = {
    name,
    title: `${probe.namedVolume?.name ?? probe.volume.class ?? 'volume'} at ${probe.path}, measured${beside}`,
    asOf: probe.startedAt?.slice(0, 10) ?? 'unknown',
    sources: [`etcdmark probe ${probe.path} --recipe ${probe.recipe ?? 'wal'}: ${probe.walFsyncMs.count} samples`],
    confidence: 'measured',
    ...definedOf({ note: modelNote(probe) }),
    writesPerSync,
    // The latencies already include the size of the probe's records.
    bytesPerS: INSTANT_BYTES_PER_S,
    latency: { kind: 'measured', tables },
    limits: [
      ...(probe.namedVolume?.creditLimits ?? []),
      ...burstLimit(probe, writesPerSync),
      ...saturationLimit(probe, writesPerSync),
      ...(probe.traits?.bytesPerS ? [flatLimit('bytes', probe.traits.bytesPerS)] : []),
    ],
    ...(stalls && !wasSuspended(probe) && { stalls }),
    ...(objection && { objection }),
    volume: definedOf({
      sizeBytes: probe.database?.roomBytes ?? probe.volume.freeBytes ?? undefined,
      iops: probe.traits?.iops,
      readBytesPerS: speed.readBytesPerS,
      pagewiseBytesPerS: speed.pagewiseBytesPerS,
      mayBeBurst: speed.mayBeBurst,
      unthrottledSyncMs: unthrottledSyncMs(probe),
      limit: measuredLimit(probe),
      failedAt: failedLoad(probe),
      wakeUpMs: slowWakeUpMs(probe.traits, ETCD_BUDGET_MS),
      passedLoad,
      probedFor: passedLoad && probe.plan && minSpeed(probe.plan, { savedS: MAX_BURST_BUCKET_S }),
    }),
  };
  const facts = probeFacts(model, {
    isShort: isShort(probe),
    volumeClass: probe.namedVolume ? undefined : (probe.volume.class ?? undefined),
    sustainedSyncs: probe.recipe === 'sustained' ? probe.walFsyncMs.count : 0,
  });
  return { ...model, probe: facts };
}

/** With several steps, `durationS` is that of one step, and a stall in any of them counts. */
function isShort({ ladder, phases, durationS = 0 }: Probe): boolean {
  return isShortProbe(durationS * ((ladder ?? phases)?.length ?? 1));
}

function modelNote(probe: Probe): string | undefined {
  const { knee, warnings } = probe;
  const short = isShort(probe) && 'The probe was short, so this model is provisional.';
  const stall = knee && warnings.find(({ code }) => code === 'stall')?.text;
  return [short, stall, burstNote(probe)].filter(Boolean).join(' ') || undefined;
}

function burstNote(probe: Probe): string | undefined {
  if (!mayBeBurst(probe)) return undefined;
  return probe.namedVolume
    ? 'The volume has burst credits, so its baseline applies to a load that uses them up.'
    : 'The measured IOPS and throughput may be a burst.';
}

const ETCD_BUDGET_MS = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;

/** Without an objection, a probe counts if it ran a whole workload with its commits and microbenchmarks, and no later trial missed under that load. */
function findPassedLoad(probe: Probe): PassedLoad | undefined {
  const { partial, traits, budgetMs, knee, plan, load, database, isStrict } = probe;
  // A probe without `traits` was too short, or was rate-limited to protect a running etcd.
  const isComplete = !partial && traits !== undefined && budgetMs === ETCD_BUDGET_MS;
  const hasMissed = (knee?.headroom.missedFactor ?? Infinity) <= 1;
  // A load without a name is the constant one of --rate.
  const writes = plan ?? (load?.name === undefined ? undefined : probedWrites(load));
  if (!isComplete || hasMissed || writes === undefined || database === undefined) return undefined;
  return {
    ...definedOf({ size: probedSize(probe) }),
    writes: storedWrites(writes),
    databaseBytes: database.sizeBytes,
    isStrict: isStrict === true,
  };
}

function probedSize({ plan, load, cluster }: Probe): PassedLoad['size'] {
  if (plan !== undefined || load?.planned === undefined) return undefined;
  if (load.jobLoad) return { unit: 'jobs', count: load.jobLoad.jobs };
  return cluster?.nodes ? { unit: 'nodes', count: cluster.nodes } : undefined;
}

function storedWrites(writes: Writes): ProbedWrites {
  const { writesPerS, walBytesPerS, burstWritesPerS, burstWalBytesPerS, burstRevocationsPerS = 0 } = writes;
  return { writesPerS, walBytesPerS, burstWritesPerS, burstWalBytesPerS, burstRevocationsPerS };
}

/** A limit for another --budget says nothing about etcd's. */
function measuredLimit({ knee, budgetMs, isStrict, volume }: Probe): MeasuredLimit | undefined {
  if (knee?.writes === undefined || budgetMs !== ETCD_BUDGET_MS) return undefined;
  const drainedS = volume.storage === 'local' ? undefined : knee.drainedS;
  const { factor, failedFactor, isLowerBound, limit } = knee.headroom;
  return {
    text: carriedText(knee),
    writes: storedWrites(knee.writes),
    failedFactor: failedFactor && failedFactor / factor,
    isLowerBound,
    ...(limit === UNCONFIRMED_MISS && { isUnconfirmed: true }),
    isStrict: isStrict === true,
    resource: limitingResource(knee),
    conditions: knee.confirmedBy && { ...knee.confirmedBy, jobDurationS: knee.size?.jobDurationS, drainedS },
  };
}

/** A failure with a looser --budget is one with etcd's too. */
function failedLoad({ knee, budgetMs, isStrict }: Probe): FailedLoad | undefined {
  if (knee?.failedWrites === undefined || budgetMs < ETCD_BUDGET_MS) return undefined;
  const { writesPerS, walBytesPerS } = knee.failedWrites;
  const text = `less than ${loadText(knee.headroom.failedFactor!, knee.size)}`;
  return { text, writesPerS, walBytesPerS, isStrict: isStrict === true, resource: limitingResource(knee) };
}

function limitingResource({ remedy }: ProbeKnee): MeasuredLimit['resource'] {
  return remedy === 'more-iops' ? 'iops' : remedy === 'more-throughput' ? 'mibPerS' : undefined;
}

function unthrottledSyncMs({ causeCode, traits }: Probe): number | undefined {
  const isThrottled = causeCode === 'low-iops' || causeCode === 'low-throughput';
  return (isThrottled && traits?.idleSyncMs.p50) || undefined;
}

/** Stalls that are more frequent than this affect the p99, so they must stay in the latency table. */
const MAX_STALL_SHARE = 0.01;

/**
 * Models the stalls that last at least half as long as the longest, and returns their share of all fsyncs. A single stall is assumed to
 * recur once per probe duration.
 */
function modelStalls({ stalls, walFsyncMs }: Probe, durationS: number): Pick<DiskModel, 'stalls'> & { share: number } {
  const { longest = [], count = 0 } = stalls ?? {};
  const lengthMs = Math.max(...longest.map(({ durationMs }) => durationMs));
  const major = longest.filter(({ durationMs }) => durationMs >= lengthMs / 2);
  // The list of the longest stalls may be truncated.
  const seen = major.length === longest.length ? count : major.length;
  const share = seen / walFsyncMs.count;
  if (seen === 0 || share > MAX_STALL_SHARE) return { share: 0 };
  const gapS = seen === 1 ? durationS : (major.at(-1)!.atS - major[0]!.atS) / (seen - 1);
  // Clustered stalls have short gaps, which must not be mistaken for a short period.
  return { stalls: { everyS: Math.max(gapS, durationS / (seen + 1)), lengthMs }, share };
}

function burstLimit({ sustained }: Probe, writesPerSync: number): LimitModel[] {
  const burst = sustained?.burst;
  if (burst === undefined || burst === null) return [];
  const { ratePerS, baselineRatePerS, endedAtS } = burst;
  return [
    {
      unit: 'writes',
      baselinePerS: baselineRatePerS * writesPerSync,
      burstPerS: ratePerS * writesPerSync,
      credits: (ratePerS - baselineRatePerS) * endedAtS * writesPerSync,
    },
  ];
}

/** A volume that achieves less than this share of the target rate is saturated. */
const SATURATED_BELOW_SHARE = 0.95;

function saturationLimit({ ladder = [] }: Probe, writesPerSync: number): LimitModel[] {
  const full = ladder.filter(
    ({ achievedPerS, ratePerS }) => achievedPerS > 0 && achievedPerS < SATURATED_BELOW_SHARE * ratePerS,
  );
  if (full.length === 0) return [];
  return [flatLimit('writes', Math.max(...full.map(({ achievedPerS }) => achievedPerS)) * writesPerSync)];
}

/** Returns the quantiles of the fastest `share` of the samples. */
function extractQuantiles(latency: Latency, share = 1): QuantilePoint[] {
  const histogram = histogramFrom(latency);
  // Subtract half a sample so that rounding does not select the next one.
  const top = share === 1 ? 1 : share - 0.5 / latency.count;
  const at = (q: number): number => Math.max(1, histogram.getValueAtPercentile(q * top * 100));
  return [
    { q: 0, us: Math.max(1, (latency.min ?? 0) * 1000) },
    ...QUANTILE_LEVELS.map((q) => ({ q, us: at(q) })),
    { q: 1, us: share < 1 ? at(1) : Math.max(1, (latency.max ?? 0) * 1000) },
  ];
}

function objectionKind(probe: Probe): NonNullable<DiskModel['objection']>['kind'] {
  if (findUnsafeCheck(probe)) return 'durability';
  return measuredLimit(probe) && isOnlyOverloaded(probe) ? 'load' : undefined;
}

function modelObjection(probe: Probe): DiskModel['objection'] {
  const check = findBlockingCheck(probe);
  if (check === undefined) return undefined;
  const { verdict, because, text } = 'text' in check ? check : toStoredCheck(check);
  const kind = definedOf({ kind: objectionKind(probe) });
  if (verdict === 'inconclusive') return { verdict, ...kind, text: `inconclusive when probed, because ${because}` };
  const profile = probe.load?.name;
  const workload = probe.plan ? 'the plan’s' : `the ${profile}`;
  return {
    verdict: 'fail',
    ...kind,
    profile,
    text: profile === undefined ? text : `${text} with ${workload} workload`,
  };
}
