/** Compares the disks that the user named: the load that each sustains, and its modeled WAL fsync p99 as the load grows. */
import { definedOf } from '../../../../../common/base/defined.ts';
import { isUnlisted, modelQuantileMs } from '../../../../../common/disk-models/index.ts';
import { judgeModel } from '../../../../rules/disk-models.ts';
import { judgeDisk } from '../../../../rules/disk/checks.ts';
import { EXACT } from '../../../../rules/disk/percentile.ts';
import type { Window } from '../../../../rules/disk/windows.ts';
import { applyRules, type Check, type Demand, lacksMargin, type Setup, stateOf } from '../../rules/check.ts';
import { type JudgedDiskOption, chooseBestDisks } from '../../../../rules/planning/chosen.ts';
import { diskState } from '../../../../rules/planning/disk-state.ts';
import {
  isDriveClass,
  isProbablySlow,
  judgeRevocations,
  keepsUp,
  speedUnderLoad,
} from '../../../../rules/planning/fit.ts';
import { CAPACITY_RULES } from '../../rules/volume.ts';
import { KUBERNETES_LIMITS } from '../../../../rules/planning/limits.ts';
import { type WriteLoad, writeRatesWithBursts } from '../../../../rules/planning/load.ts';
import { MAX_BURST_BUCKET_S } from '../../../../rules/planning/need.ts';
import { predictLatency, UNTHROTTLED_MS } from '../../../../rules/planning/predicted-latency.ts';
import { MAX_DATABASE_BYTES } from '../../../../rules/sizing.ts';
import type { ComparedDisk, DiskComparison } from '../../../../results/plan.ts';
import { type Axis, countLoad, type Edge, findEdge, jobAxis, type Load, scaleAxis } from '../search.ts';
import type { Setups } from '../solve.ts';
import { type PlannedDisk, toVolume } from './choose-volume.ts';
import { hasProvisionedIops, monthlyPrice, type SizedDisk, withMinIops } from './disks.ts';

/** Assumed: enough for a smooth line through the stored values. */
const CURVE_POINTS = 48;
/**
 * The ends of the curves, as multiples of the planned load. The curves go on to `pastFailure` times the load at which the last disk
 * fails. Assumed: an estimate for more than `maxTo` means little.
 */
const CURVE_RANGE = { from: 0.25, minTo: 4, maxTo: 40, pastFailure: 1.6 };

/** `labels` are the names that the user typed, in the order of the plan's disks. */
export function compareDisks(setups: Setups, labels: readonly string[]): DiskComparison {
  const { subject, target, disks: choice } = setups;
  const offers = choice.all.map(({ offer }) => offer);
  const load = countLoad(subject);
  const axis = loadAxis(setups, load);
  const findLoad: FindLoad = (findReason) => findEdge(axis, findReason, { isWhole: load.unit !== undefined });
  const volumes = atEqualIops(choice.all);
  // A drive class has no limits of its own, so its failure would be that of no actual drive.
  const failures = volumes.map((volume, i) =>
    isDriveClass({ ...offers[i]!, reason: offers[i]!.ruling.id }) ? undefined : findFailure(volume, findLoad),
  );
  const loads = listCurveLoads(load, failures);
  const disks = volumes.map((volume, i): ComparedDisk => {
    const offer = offers[i]!;
    const syncP99MsAt = (size: number): number =>
      Math.max(...axis(size).map((demand) => modelSyncP99Ms(volume, demand.writes())));
    return {
      label: labels[i]!,
      iops: offer.iops === null ? null : volume.sized.iops,
      pricePerMonth: monthlyPrice(volume, offer.recommended!, choice.priced[0]!),
      ...(volume.volume?.limit && { isSearched: true }),
      ...definedOf({
        sustains: needsProbe(volume, offer) ? undefined : findSustainedLoad(volume, target, findLoad),
        failure: failures[i],
      }),
      syncP99MsByLoad: loads.map(syncP99MsAt),
    };
  });
  const jobDurationS = subject.workloads.find(({ cluster }) => cluster.jobs?.atOnce)?.cluster.jobs?.durationS;
  // The disk's load has the database after its compaction, which no quota limits here.
  const sizes = loadAxis({ ...setups, target: { ...target, remedies: undefined } }, load);
  const maxDatabaseLoad =
    findEdge(sizes, (demand) => demand.disk().databaseBytes > MAX_DATABASE_BYTES).size ?? undefined;
  return { ...definedOf({ unit: load.unit, jobDurationS, maxDatabaseLoad }), load: load.count, loads, disks };
}

type FindLoad = <Reason>(findReason: (demand: Demand) => Reason | false | undefined) => Edge<Reason>;

/** More jobs leave the rest of the cluster as it is, and a disk must still sustain the workloads that have no jobs. */
function loadAxis({ subject, target }: Setups, { unit, count }: Load): Axis {
  const setup = { ...target, quota: { ...target.quota, nextBytes: Infinity } };
  const scaled = scaleAxis(subject, setup);
  if (unit !== 'jobs') return (size) => scaled(size / count);
  const withJobs = jobAxis(subject, setup, 0);
  const withoutJobs = scaled(1).filter(({ cluster }) => !cluster.jobs?.atOnce);
  return (size) => [...withJobs(size), ...withoutJobs];
}

/**
 * A plan orders each volume with the fewest IOPS that it needs, so one that includes more would seem to be the faster type. The best
 * of the provisioned volumes stays as ordered, and the others get at least as many IOPS.
 */
function atEqualIops(disks: readonly PlannedDisk[]): readonly SizedDisk[] {
  const [best] = chooseBestDisks(disks.filter(({ model }) => hasProvisionedIops(model)).map(({ offer }) => offer));
  return disks.map(({ model }) => withMinIops(model, best?.iops ?? 0));
}

/** Whether the model says too little about the actual disk to give a capacity. */
function needsProbe(volume: SizedDisk, offer: JudgedDiskOption): boolean {
  const { id, verdict } = judgeModel(volume);
  if (verdict === 'fail') return false;
  if (volume.volume?.limit !== undefined) return false;
  if (offer.iops === null) return true;
  if (volume.confidence !== 'measured' && isUnlisted(volume.name)) return true;
  return id === 'assumed' ? isProbablySlow(offer) : verdict !== 'pass';
}

/** Searches the rules that judge the plan's rows. The volume's size plays no part, because it depends on the quota. */
function findSustainedLoad(volume: SizedDisk, target: Setup, findLoad: FindLoad): ComparedDisk['sustains'] {
  const setup = { ...target, volume: toVolume(volume, false) };
  const findFirst = (isOver: (check: Check) => boolean): number | null =>
    findLoad((demand) => !keepsUp(volume, demand.disk()) || applyRules(CAPACITY_RULES, setup, [demand]).some(isOver))
      .size;
  return { low: findFirst((check) => stateOf(check) !== 'fits'), high: findFirst(lacksMargin) };
}

type Failure = ComparedDisk['failure'];

function findFailure(volume: SizedDisk, findLoad: FindLoad): Failure {
  const { size, reason } = findLoad(({ disk }) => !keepsUp(volume, disk()) && nameFailedCheck(volume, disk()));
  return size === null ? undefined : { aboveLoad: size, check: reason! };
}

/** Why a disk is too slow for this load. */
function nameFailedCheck(volume: SizedDisk, load: WriteLoad): string {
  const { basis, ruling } = diskState(volume, load);
  if (basis === 'measured') return 'probe';
  if (ruling.verdict === 'fail') return volume.confidence === 'measured' ? 'probe' : 'wal-fsync';
  if (judgeRevocations(volume, load).some(({ verdict }) => verdict === 'fail')) return 'revocations';
  const checks = judgeDisk(predictWindows(volume, load), { isStrict: load.isStrict, confidence: EXACT });
  // The plan's minimum also looks at somewhat higher loads, so it can end a disk before any check does.
  return checks.find(({ verdict }) => verdict !== 'pass')?.id ?? 'minimum';
}

/** As for the plan's minimum, an unknown burst allowance counts as the largest one. */
function predictWindows(volume: SizedDisk, load: WriteLoad): Window[] {
  const limits = { ...speedUnderLoad(volume, load), savedS: volume.savedS ?? MAX_BURST_BUCKET_S };
  const latency = predictLatency(limits, writeRatesWithBursts(load));
  return [latency.burst(), latency.window()];
}

/** The disk's own latency, until the wait for its IOPS or throughput limit is longer. A search outranks that estimate. */
function modelSyncP99Ms(volume: SizedDisk, load: WriteLoad): number {
  const ownMs = modelQuantileMs(volume, 0.99);
  const { basis, ruling } = diskState(volume, load);
  if (basis === 'measured' && ruling.verdict === 'pass') return ruling.limit.conditions?.syncP99Ms ?? ownMs;
  const throttledMs = Math.max(...predictWindows(volume, load).map(({ walFsyncMs }) => walFsyncMs!.p99!));
  return throttledMs > UNTHROTTLED_MS.sync ? Math.max(ownMs, throttledMs) : ownMs;
}

/** Evenly spaced on a logarithmic axis, plus the planned load and each failure. */
function listCurveLoads({ unit, count }: Load, failures: readonly Failure[]): number[] {
  const failureLoads = failures.flatMap((failure) => (failure?.aboveLoad ? failure.aboveLoad : []));
  const from = Math.min(CURVE_RANGE.from * count, ...failureLoads.map((load) => load / CURVE_RANGE.pastFailure));
  const maxTo = Math.min(CURVE_RANGE.maxTo * count, unit === 'nodes' ? KUBERNETES_LIMITS.nodes : Infinity);
  const pastFailures = failureLoads.map((load) => Math.min(maxTo, CURVE_RANGE.pastFailure * load));
  const to = Math.max(CURVE_RANGE.minTo * count, ...pastFailures);
  const spaced = Array.from({ length: CURVE_POINTS + 1 }, (_, i) => from * (to / from) ** (i / CURVE_POINTS));
  const rounded = unit === undefined ? spaced : spaced.map((load) => Math.max(1, Math.round(load)));
  const all = new Set([...rounded, count, ...failureLoads.filter((load) => load <= to)]);
  return [...all].sort((a, b) => a - b);
}
