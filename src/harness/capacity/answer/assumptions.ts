/** The assumptions that can change the answer, and that the user has not replaced. */
import { hasCustomResources } from '../estimate/assumed-size.ts';
import { GIB } from '../../../common/base/byte-units.ts';
import { parseVolumeName } from '../../../common/disk-models/index.ts';
import type { Action, Assumption } from '../../judge/plan/answer.ts';
import { RETENTIONS_S } from '../../judge/plan/compaction.ts';
import { restsOnSizing, type Sharing } from '../../judge/plan/host.ts';
import { MIN_RECOMMENDED_CPUS } from '../../judge/plan/instance.ts';
import { publishedSizing } from '../../judge/plan/published-sizings.ts';
import { isLargePart } from '../../judge/plan/quota.ts';
import { defaultSnapshotCount, isBefore36 } from '../../judge/wal.ts';
import type { Guess } from '../../results/plan-answer.ts';
import { isDriveClass } from '../../judge/plan/volume.ts';
import { DEFAULT_CONTROLLER_QPS, PODS_PER_NODE, REQUESTS_PER_JOB } from '../../workload/index.ts';
import type { Cluster } from '../estimate/cluster.ts';
import { currentState } from '../estimate/current-state.ts';
import { hasPipelines } from '../estimate/job-objects.ts';
import { maxBy } from '../order/covering.ts';
import type { PlanParts } from '../parts.ts';
import { isQuotaRaise, openPipelineParameters } from './quota-actions.ts';
import { unreadQuota } from './quota-row.ts';
import type { HostRows } from './host-rows.ts';
import { isLacking, type Row } from './row.ts';
import { allRows, type Rows } from './rows.ts';
import { listUnscaled } from './unscaled.ts';
import { unseenMemoryBytes } from './unseen-objects.ts';
import type { VolumeRows } from './volume-rows.ts';

/** Those that decide come first. Otherwise, largest effect first. */
export function listAssumptions(
  parts: PlanParts,
  rows: Rows,
  actions: readonly Action[],
  guess: Guess | undefined,
): Assumption[] {
  const raisesQuota = actions.some(isQuotaRaise);
  const lowersCount = actions.some(({ id }) => id === 'snapshot-count');
  const assumptions = [
    ...aboutQuota(parts, rows),
    ...aboutCompaction(parts),
    ...aboutAutoCompaction(parts),
    ...aboutChange(parts),
    ...aboutJobs(parts, actions),
    ...(rows.volume ? aboutVolume(parts, rows.volume, raisesQuota) : []),
    ...aboutLists(parts, rows),
    ...aboutUnseenObjects(parts, rows),
    ...aboutContents(parts, rows),
    ...aboutGrowth(parts),
    ...aboutVersion(parts, rows, lowersCount),
    ...aboutSnapshotCount(parts, lowersCount),
    ...(rows.host ? aboutHost(parts, rows.host) : []),
  ];
  return assumptions
    .map((assumption) => (assumption.id === guess?.input ? { ...assumption, isDeciding: true } : assumption))
    .sort((a, b) => Number(b.isDeciding ?? false) - Number(a.isDeciding ?? false));
}

function* aboutQuota(parts: PlanParts, { quota }: Rows): Generator<Assumption> {
  const { alarms } = currentState(parts.cluster);
  const unread = unreadQuota(parts);
  if (alarms.origin === 'assumed' && alarms.value.includes('NOSPACE')) yield { id: 'alarm', isDeciding: true };
  if (unread) yield { id: 'quota', measured: unread.assumedBytes, members: unread.names, isDeciding: true };
  // The volume may be too small for any larger quota.
  const isKept =
    quota.basis === 'default' && parts.hardware.needs.order.sizing.quotaBytes < parts.advisedSizing.quotaBytes;
  if (isKept || (quota.basis === 'assumed' && !unread))
    yield { id: 'quota', measured: quota.has, members: [], isDeciding: true };
}

/** Assumed: the estimate of the written bytes is at most this many times too high. */
const WRITTEN_BYTES_ERROR = 2;

/** Unexplained space can be history that nothing compacts, unless far more has been written than the file holds. */
function* aboutCompaction({ cluster, options, hardwareNow }: PlanParts): Generator<Assumption> {
  const {
    compaction,
    replacedCompaction,
    otherCompaction,
    compactionOrigin = 'assumed',
    measured,
    unexplained,
  } = cluster;
  const isAssumed = compactionOrigin === 'assumed' && replacedCompaction === undefined && !options.managed;
  if (!isAssumed || compaction.mode !== 'interval' || measured === undefined) return;
  const { fileBytes, countedS = Infinity } = measured;
  const holdsAllWrites = countedS * hardwareNow.needs.walBytesPerS.value < WRITTEN_BYTES_ERROR * fileBytes;
  const hasShortRetention = otherCompaction?.mode === 'periodic' && otherCompaction.retentionS <= RETENTIONS_S[0];
  const isDeciding = !hasShortRetention && holdsAllWrites && isLargePart(unexplained?.bytes ?? 0, fileBytes);
  yield { id: 'compaction', measured: compaction.everyS, isDeciding };
}

/** Only a local etcd shows its flags, and those always give an auto-compaction mode. */
function knowsFlags({ settings }: Cluster): boolean {
  return settings?.autoCompactionMode !== undefined;
}

/** If no compaction was seen, etcd may still have a retention that has not passed yet. */
function* aboutAutoCompaction({ cluster }: PlanParts): Generator<Assumption> {
  const isUnseen = cluster.replacedCompaction?.mode === 'none' && cluster.compactionOrigin === 'assumed';
  if (isUnseen && !knowsFlags(cluster)) yield { id: 'no-auto-compaction', isDeciding: true };
}

function* aboutChange(parts: PlanParts): Generator<Assumption> {
  const kinds = listUnscaled(parts).map(({ name }) => name);
  if (kinds.length > 0) yield { id: 'unscaled-kinds', kinds, isDeciding: true };
}

/** Without a version, the memory and the WAL are sized for etcd 3.5. */
function* aboutVersion(parts: PlanParts, rows: Rows, lowersCount: boolean): Generator<Assumption> {
  const { cluster, host, isOrder } = parts;
  const memory = rows.host?.size.find(({ resource }) => resource === 'memoryBytes');
  const sizesOwnHost = host.isGiven && memory !== undefined;
  const lacksMemory = sizesOwnHost && isLacking(memory);
  const lacksEtcdMemory = lacksMemory && !(host.sharing && restsOnTable(parts, memory, host.sharing));
  // Without the setting, only the version lowers the snapshot count.
  const lacksSpace = rows.volume?.rows.some((row) => row.resource === 'sizeBytes' && isLacking(row));
  const needsUpgrade = cluster.isSnapshotCountFixed && (isOrder ? cluster.lacksMemory : lacksSpace);
  const isDeciding = needsUpgrade === true || (!isOrder && (lacksEtcdMemory || lowersCount));
  if (cluster.version === undefined && (isDeciding || lowersCount || sizesOwnHost))
    yield { id: 'etcd-version', isDeciding };
}

/** Without a version, the assumption of etcd 3.5 covers the snapshot count. */
function* aboutSnapshotCount({ cluster, host, isOrder }: PlanParts, lowersCount: boolean): Generator<Assumption> {
  const { version, settings, isSnapshotCountFixed } = cluster;
  if (isOrder || isSnapshotCountFixed || knowsFlags(cluster) || settings?.snapshotCount !== undefined) return;
  if (version !== undefined && isBefore36(version) && (lowersCount || host.isGiven))
    yield { id: 'snapshot-count', measured: defaultSnapshotCount(version), isDeciding: lowersCount };
}

/** Whether the need in a host's row is that of a vendor's published sizing. */
function restsOnTable({ hardware: { axes } }: PlanParts, { resource }: Row, sharing: Sharing): boolean {
  return axes
    .growth(axes.horizon)
    .some((use) => restsOnSizing(resource === 'cpus' ? 'cpus' : 'memoryBytes', use, sharing));
}

/** The workload with jobs, or else the one with the largest database. */
function mainCluster({ workloads }: PlanParts): Cluster {
  const clusters = workloads.map(({ planned }) => planned.cluster);
  return clusters.find(({ jobs }) => jobs) ?? clusters[0]!;
}

/** Whether the jobs come faster than the Job controller starts them by default. Tekton and Argo do not use it. */
function exceedsRateLimit(cluster: Cluster): boolean {
  const { atOnce = 0, durationS = Infinity } = cluster.jobs ?? {};
  return !hasPipelines(cluster) && (REQUESTS_PER_JOB * atOnce) / durationS > DEFAULT_CONTROLLER_QPS;
}

function* aboutJobs(parts: PlanParts, actions: readonly Action[]): Generator<Assumption> {
  const { givenParameters = [] } = parts.options;
  const { assumedSize } = parts.hardware.needs.order;
  const cluster = mainCluster(parts);
  const { jobs } = cluster;
  // Shorter runs and larger objects store more. A measurement of the pipelines covers that.
  const isDeciding = hasPipelines(cluster) && actions.every(({ id }) => id !== 'measure-database');
  if (jobs?.durationS !== undefined && !givenParameters.includes('job-duration'))
    yield { id: 'job-duration', measured: jobs.durationS, isDeciding };
  if (exceedsRateLimit(cluster) && !givenParameters.includes('controller-qps'))
    yield { id: 'controller-rate', measured: DEFAULT_CONTROLLER_QPS };
  // Tekton and Argo delete nothing by default.
  if (jobs?.keptS && !givenParameters.includes('keep-finished'))
    yield { id: 'keep-finished', measured: jobs.keptS, isDeciding: true };
  if (jobs && !hasPipelines(cluster) && !givenParameters.includes('system'))
    yield { id: 'plain-jobs', isDeciding: true };
  if (openPipelineParameters(parts).some((name) => name.endsWith('-size'))) yield { id: 'pipeline-sizes', isDeciding };
  if (assumedSize && !hasPipelines(cluster))
    yield { id: 'object-size', kind: assumedSize.kind, measured: assumedSize.valueBytes };
}

function* aboutVolume(
  { hardware, isOrder }: PlanParts,
  { disk, rows }: VolumeRows,
  raisesQuota: boolean,
): Generator<Assumption> {
  const { sizing, present } = hardware.needs.order;
  const { offer, volume } = disk;
  const product = volume.confidence === 'measured' ? undefined : parseVolumeName(volume.name).product;
  if (offer.probe?.mayHaveCredits) yield { id: 'no-burst-credits', isDeciding: true };
  const isSpeedPerGiB = product === 'gp2' || parseVolumeName(volume.name).type?.perGiB !== undefined;
  if (product !== undefined && present?.isSizeKnown === false && isSpeedPerGiB)
    yield { id: 'volume-baseline', measured: GIB * offer.sizeGiB, product, isDeciding: true };
  else if (raisesQuota && present?.isSizeKnown === false)
    yield { id: 'volume-size', needed: sizing.volumeBytes, product };
  const isClass = isDriveClass({ ...offer, reason: offer.ruling.id });
  if (isClass) yield { id: 'drive-class', title: offer.title, isDeciding: !isOrder };
  // A volume to order is named as a dedicated one.
  const isDeciding = (present !== undefined || (isClass && !isOrder)) && !rows.some(isLacking);
  if (product !== undefined && product !== 'gp3-busy' && volume.name !== 'gp3-busy')
    yield { id: 'dedicated-volume', isGp3: product === 'gp3', isDeciding };
}

/** A profile's lists are short in a run. A plan applies their rate to all the objects that the workload leaves behind. */
function* aboutLists(parts: PlanParts, { host }: Rows): Generator<Assumption> {
  const { axes } = parts.hardware;
  const row = host?.size.find(({ resource }) => resource === 'cpus');
  const busiest = maxBy(axes.growth(axes.horizon), (use) => use.cpu().usedCpus);
  const { usedCpus, targetCpus, scanCpus } = busiest.cpu();
  if (!host || targetCpus <= MIN_RECOMMENDED_CPUS || scanCpus <= usedCpus / 2) return;
  const { kinds, slowLists = [] } = busiest.cluster;
  const scanned = kinds.filter(({ name }) => !slowLists.includes(name));
  const { name } = maxBy(scanned, ({ requests }) => requests?.mean.scannedKeysPerS ?? 0);
  const sharing = rowSharing(parts, host);
  const leadsToPurchase = row !== undefined && (parts.isOrder || isLacking(row));
  const isDeciding = leadsToPurchase && !(sharing && restsOnTable(parts, row, sharing));
  const cpus = Math.floor((targetCpus * scanCpus) / usedCpus);
  yield { id: 'large-lists', kind: name, cpus, isDeciding };
}

function* aboutUnseenObjects(parts: PlanParts, { host }: Rows): Generator<Assumption> {
  const addedBytes = host && unseenMemoryBytes(parts);
  if (addedBytes) yield { id: 'unlisted-data', measured: addedBytes };
}

function* aboutContents(parts: PlanParts, rows: Rows): Generator<Assumption> {
  const { managed, arePodsGiven, objects = [] } = parts.options;
  const { isMeasured } = parts.hardware.needs.order.sizing;
  const cluster = mainCluster(parts);
  // What an estimate leaves out decides only a pass. A new cluster gets a quota with room for it.
  const isDeciding = !parts.isOrder && rows.quota.state === 'fits' && !allRows(rows).some(isLacking);
  // A list of objects can leave out most of a database.
  const hasOnlyObjects = objects.length > 0 && cluster.hasKubernetes === false;
  if ((cluster.leftOut === 'all-but-load' || hasOnlyObjects) && !isMeasured)
    yield { id: 'only-workload', isDeciding: isDeciding || hasOnlyObjects };
  if (cluster.leftOut !== 'operators') return;
  const hasOthers = hasCustomResources(cluster);
  if (!isMeasured) yield { id: 'no-custom-resources', hasOthers, isManaged: managed !== undefined, isDeciding };
  // The pods decide the size of the database and of the control plane.
  if (!arePodsGiven && (!isMeasured || sharesHost(parts))) yield { id: 'pods', measured: PODS_PER_NODE };
}

function* aboutGrowth({ options, forecast }: PlanParts): Generator<Assumption> {
  const { growthPerMonth, isGrowthAssumed = true } = options;
  if (isGrowthAssumed && forecast.horizon.months > 0) yield { id: 'growth', measured: growthPerMonth };
}

/** Undefined if the host's rows are for etcd alone. */
function rowSharing({ host, isOrder }: PlanParts, { shared }: HostRows): Sharing | undefined {
  return isOrder ? shared && host.controlPlane : host.sharing;
}

function* aboutHost(parts: PlanParts, rows: HostRows): Generator<Assumption> {
  const { hardware, isOrder } = parts;
  const { size } = rows;
  const sharing = rowSharing(parts, rows);
  if (sharing === undefined) return;
  const uses = hardware.axes.growth(hardware.axes.horizon);
  const deciding = isOrder ? size : size.filter(isLacking);
  if (deciding.some((row) => restsOnTable(parts, row, sharing))) {
    const nodes = Math.max(...uses.map((use) => use.nodes));
    yield { id: 'published-sizing', name: publishedSizing(nodes, sharing.distribution).name, nodes, isDeciding: true };
  } else if (!isOrder) yield { id: 'shared-host', isDeciding: deciding.length > 0 };
}

function sharesHost({ host, options }: PlanParts): boolean {
  return host.sharing !== undefined && !options.managed;
}
