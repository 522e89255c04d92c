/** The assumptions that can change the answer, and that the user has not replaced. */
import { parseVolumeName } from '../../../common/disk-models/index.ts';
import type { Assumption, DecidedAnswer } from '../../judge/plan/answer.ts';
import { isDriveClass } from '../../judge/plan/gauges.ts';
import { PODS_PER_NODE } from '../../workload/index.ts';
import { hasPipelines } from '../estimate/job-objects.ts';
import { limitedDisk } from '../limits/hardware.ts';
import type { AnswerContext } from './context.ts';
import { openPipelineParameters, unreadQuota } from './quota.ts';

/** Largest effect first. */
export function listAssumptions(
  context: AnswerContext,
  { rows, actions }: Pick<DecidedAnswer, 'rows' | 'actions'>,
  isGrowthAssumed: boolean,
): Assumption[] {
  const quota = rows[0]!;
  const { plan, hardware, host, workloads, givenParameters, arePodsGiven } = context;
  const isShared = host.sharing && !plan.managed;
  const { sizing, assumedSize, present } = hardware.needs.order;
  const { cluster } = workloads.find((workload) => workload.cluster.jobs) ?? workloads[0]!;
  const { jobs, leftOut } = cluster;
  const unread = unreadQuota(context);
  const runsPipelines = hasPipelines(cluster);
  const isRaised = actions.some((action) => action.id === 'free-space' && action.remedy.id === 'raise-quota');
  const { offer, volume } = limitedDisk(hardware) ?? {};
  const product = volume && volume.confidence !== 'measured' ? parseVolumeName(volume.name).product : undefined;
  const all: (Assumption | false | undefined)[] = [
    plan.current?.alarms.origin === 'assumed' && plan.current.alarms.value.includes('NOSPACE') && { id: 'alarm' },
    unread && { id: 'quota', measured: unread.assumedBytes, members: unread.names },
    offer?.probe?.mayHaveCredits && { id: 'no-burst-credits' },
    quota.basis === 'default' &&
      !isRaised &&
      sizing.quotaBytes > quota.has! &&
      rows.some(({ resource, state }) => resource === 'sizeBytes' && state !== 'fits') && {
        id: 'recommended-quota',
        measured: sizing.quotaBytes,
      },
    jobs?.durationS !== undefined &&
      !givenParameters.includes('job-duration') && { id: 'job-duration', measured: jobs.durationS },
    jobs && !runsPipelines && !givenParameters.includes('system') && { id: 'plain-jobs' },
    openPipelineParameters(context).some((name) => name.endsWith('-size')) && { id: 'pipeline-sizes' },
    assumedSize && !runsPipelines && { id: 'object-size', kind: assumedSize.kind, measured: assumedSize.valueBytes },
    isRaised && present?.isSizeKnown === false && { id: 'volume-size', needed: sizing.volumeBytes, product },
    offer && isDriveClass({ ...offer, reason: offer.ruling.id }) && { id: 'drive-class', title: offer.title },
    product !== undefined &&
      product !== 'gp3-busy' &&
      volume!.name !== 'gp3-busy' && { id: 'dedicated-volume', isGp3: product === 'gp3' },
    !sizing.isMeasured &&
      leftOut === 'operators' && {
        id: 'no-custom-resources',
        hasPipelines: runsPipelines,
        isManaged: plan.managed !== undefined,
      },
    // The pods decide the size of the database and of the control plane.
    !arePodsGiven &&
      leftOut === 'operators' &&
      (!sizing.isMeasured || isShared) && { id: 'pods', measured: PODS_PER_NODE },
    !sizing.isMeasured && leftOut === 'all-but-load' && { id: 'only-workload' },
    quota.basis === 'assumed' && !unread && { id: 'quota', measured: quota.has!, members: [] },
    isGrowthAssumed && plan.horizon.months > 0 && { id: 'growth', measured: plan.growthPerMonth },
    isShared && { id: 'shared-host' },
  ];
  return all.filter((assumption) => assumption !== false && assumption !== undefined);
}
