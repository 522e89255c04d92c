/** The assumptions that can change the answer, and that the user has not replaced. */
import { parseVolumeName } from '../../../common/disk-models/index.ts';
import type { Action, Assumption } from '../../judge/plan/answer.ts';
import { isDriveClass } from '../../judge/plan/volume.ts';
import { PODS_PER_NODE } from '../../workload/index.ts';
import type { Cluster } from '../estimate/cluster.ts';
import { currentState } from '../estimate/current-state.ts';
import { hasPipelines } from '../estimate/job-objects.ts';
import type { PlanParts } from '../parts.ts';
import { openPipelineParameters } from './quota-actions.ts';
import { unreadQuota } from './quota-row.ts';
import type { Rows } from './rows.ts';
import type { VolumeRows } from './volume-rows.ts';

/** Largest effect first. */
export function listAssumptions(parts: PlanParts, rows: Rows, actions: readonly Action[]): Assumption[] {
  const raisesQuota = actions.some((action) => action.id === 'free-space' && action.remedy.id === 'raise-quota');
  return [
    ...aboutQuota(parts, rows, raisesQuota),
    ...aboutJobs(parts),
    ...(rows.volume ? aboutVolume(parts, rows.volume, raisesQuota) : []),
    ...aboutContents(parts),
    ...aboutRest(parts, rows),
  ];
}

function* aboutQuota(parts: PlanParts, { quota, volume }: Rows, raisesQuota: boolean): Generator<Assumption> {
  const { alarms } = currentState(parts.cluster);
  const { quotaBytes } = parts.hardware.needs.order.sizing;
  const unread = unreadQuota(parts);
  if (alarms.origin === 'assumed' && alarms.value.includes('NOSPACE')) yield { id: 'alarm' };
  if (unread) yield { id: 'quota', measured: unread.assumedBytes, members: unread.names };
  const lacksSpace = volume?.rows.some(({ resource, state }) => resource === 'sizeBytes' && state !== 'fits');
  if (quota.basis === 'default' && !raisesQuota && quotaBytes > quota.has && lacksSpace)
    yield { id: 'recommended-quota', measured: quotaBytes };
}

/** The workload with jobs, or else the one with the largest database. */
function mainCluster({ workloads }: PlanParts): Cluster {
  const clusters = workloads.map(({ planned }) => planned.cluster);
  return clusters.find(({ jobs }) => jobs) ?? clusters[0]!;
}

function* aboutJobs(parts: PlanParts): Generator<Assumption> {
  const { givenParameters = [] } = parts.options;
  const { assumedSize } = parts.hardware.needs.order;
  const cluster = mainCluster(parts);
  const { jobs } = cluster;
  if (jobs?.durationS !== undefined && !givenParameters.includes('job-duration'))
    yield { id: 'job-duration', measured: jobs.durationS };
  if (jobs && !hasPipelines(cluster) && !givenParameters.includes('system')) yield { id: 'plain-jobs' };
  if (openPipelineParameters(parts).some((name) => name.endsWith('-size'))) yield { id: 'pipeline-sizes' };
  if (assumedSize && !hasPipelines(cluster))
    yield { id: 'object-size', kind: assumedSize.kind, measured: assumedSize.valueBytes };
}

function* aboutVolume({ hardware }: PlanParts, { disk }: VolumeRows, raisesQuota: boolean): Generator<Assumption> {
  const { sizing, present } = hardware.needs.order;
  const { offer, volume } = disk;
  const product = volume.confidence === 'measured' ? undefined : parseVolumeName(volume.name).product;
  if (offer.probe?.mayHaveCredits) yield { id: 'no-burst-credits' };
  if (raisesQuota && present?.isSizeKnown === false) yield { id: 'volume-size', needed: sizing.volumeBytes, product };
  if (isDriveClass({ ...offer, reason: offer.ruling.id })) yield { id: 'drive-class', title: offer.title };
  if (product !== undefined && product !== 'gp3-busy' && volume.name !== 'gp3-busy')
    yield { id: 'dedicated-volume', isGp3: product === 'gp3' };
}

function* aboutContents(parts: PlanParts): Generator<Assumption> {
  const { managed, arePodsGiven } = parts.options;
  const { isMeasured } = parts.hardware.needs.order.sizing;
  const cluster = mainCluster(parts);
  if (cluster.leftOut === 'all-but-load' && !isMeasured) yield { id: 'only-workload' };
  if (cluster.leftOut !== 'operators') return;
  if (!isMeasured)
    yield { id: 'no-custom-resources', hasPipelines: hasPipelines(cluster), isManaged: managed !== undefined };
  // The pods decide the size of the database and of the control plane.
  if (!arePodsGiven && (!isMeasured || sharesHost(parts))) yield { id: 'pods', measured: PODS_PER_NODE };
}

function* aboutRest(parts: PlanParts, { quota }: Rows): Generator<Assumption> {
  const { growthPerMonth, isGrowthAssumed = true } = parts.options;
  if (quota.basis === 'assumed' && !unreadQuota(parts)) yield { id: 'quota', measured: quota.has, members: [] };
  if (isGrowthAssumed && parts.forecast.horizon.months > 0) yield { id: 'growth', measured: growthPerMonth };
  if (sharesHost(parts)) yield { id: 'shared-host' };
}

function sharesHost({ host, options }: PlanParts): boolean {
  return host.sharing !== undefined && !options.managed;
}
