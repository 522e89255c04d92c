/** The headline of a plan, and its key figures. */
import { GIB } from '../../../../common/base/byte-units.ts';
import { parseVolumeName } from '../../../../common/disk-models/index.ts';
import { DEFAULT_THRESHOLDS } from '../../../judge/thresholds.ts';
import {
  recommendedDisk,
  planDiskVerdict,
  plannedSize,
  currentVolume,
  overallPlanVerdict,
} from '../../../judge/plan/chosen.ts';
import type { DiskOption, Plan, ManagedProvider } from '../../../results/plan.ts';
import { formatBytes, formatMs, formatPercent } from '../../../results/run/index.ts';
import type { AnswerBlock, Figure, Fact } from '../../blocks.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import { joined, OR } from '../parts.ts';
import { costFigure } from './cost.ts';
import { comparesAllDisks } from './disks.ts';
import { goodHostText, hostProblemText } from './host.ts';
import { horizonText } from './growth.ts';
import { instanceFigure } from './requirements.ts';
import { exceededLimitText, extrapolationText, slowNetworkText } from './caveats.ts';
import { defaultQuotaText, requiredSettingsText } from './settings.ts';
import { basisText, currentVolumeText, speedText, probeFirstText } from './volume.ts';
import { outlookText, forecastMonth, isEmergency } from './outlook.ts';

const FSYNC_LIMIT = formatMs(DEFAULT_THRESHOLDS.walFsyncHealthyP99.value);

type Decision = Required<Pick<AnswerBlock, 'verdict' | 'text' | 'figures'>>;

export function decision(plan: Plan): Decision {
  const chosen = recommendedDisk(plan);
  const text =
    durabilityText(plan) ??
    currentVolumeText(plan) ??
    (chosen ? recommendationText(plan, chosen) : noRecommendationText(plan));
  const limit = exceededLimitText(plan);
  const outlook = outlookText(plan);
  const network = slowNetworkText(plan);
  const hostProblem = hostProblemText(plan);
  const goodHost = plan.host?.isGiven && goodHostText(plan.host);
  const isTooLarge = limit !== undefined || plan.outlook.verdict !== 'pass';
  const diskVerdict = planDiskVerdict(plan);
  // A cluster that is too large makes every disk inconclusive, so only the disk's own faults then add anything.
  const needsUpgrade = plan.outlook.state === 'uncertain' && currentVolume(plan)?.reason === 'below-recommended';
  const hasDiskProblem =
    isTooLarge && !needsUpgrade && !durabilityText(plan) ? diskVerdict === 'fail' : diskVerdict !== 'pass';
  const sentences =
    isTooLarge || network || hostProblem
      ? [
          limit,
          outlook,
          network,
          hostProblem,
          hasDiskProblem && text,
          defaultQuotaText(plan),
          !isTooLarge && requiredSettingsText(plan),
        ]
      : [
          text,
          goodHost,
          defaultQuotaText(plan),
          requiredSettingsText(plan),
          outlook,
          sizeCaveat(plan),
          extrapolationText(plan),
        ];
  return {
    verdict: overallPlanVerdict(plan, plan.outlook),
    text: joined(sentences, ' '),
    figures: isEmergency(plan) ? [] : [volumeFigure(plan), instanceFigure(plan), costFigure(plan)],
  };
}

/** No load test can remove this doubt. */
function durabilityText(plan: Plan): string | undefined {
  const disk = currentVolume(plan) ?? recommendedDisk(plan);
  return (
    disk?.isDurabilityInDoubt &&
    `${disk.name} may lose data in a power failure: its probe could not confirm that fsync reaches stable storage. Put etcd on durable storage.`
  );
}

/** A drive class has no provisioned performance, so the figure shows the recommended values. */
function volumeFigure(plan: Plan): Figure {
  const { order, diskSizeBytes } = plannedSize(plan);
  const chosen = recommendedDisk(plan);
  const { sizeGiB = diskSizeBytes / GIB, iops = null, mibPerS = null } = chosen ?? {};
  const product = chosen && chosen.confidence !== 'measured' && parseVolumeName(chosen.name).product;
  return {
    label: 'Volume',
    value: formatBytes(sizeGiB * GIB),
    note: joined(
      [
        product,
        speedText(
          plan,
          iops === null || mibPerS === null ? order : { iops, mibPerS: product ? mibPerS : Math.floor(mibPerS) },
        ),
      ],
      ', ',
    ),
  };
}

function noRecommendationText(plan: Plan): string {
  const { order, disks, diskSizeBytes } = plannedSize(plan);
  const only = currentVolume(plan) ?? (disks.length === 1 ? disks[0] : undefined);
  if (only === undefined)
    return `None of these disks can be recommended. etcd needs ${formatBytes(diskSizeBytes)}, ${speedText(plan, order)}, and an fsync p99 under ${FSYNC_LIMIT}.`;
  return only.verdict === 'fail'
    ? `${only.name} is not suitable for etcd.`
    : `${only.name} cannot be recommended without a probe.`;
}

function recommendationText(plan: Plan, chosen: DiskOption): string {
  const { tiedWith = [] } = plannedSize(plan).order;
  if (chosen.verdict !== 'pass') return probeFirstText(plan, chosen, tiedWith);
  const scope = comparesAllDisks(plan) && /^(gp|io)\d/.test(chosen.name) ? ' on AWS' : '';
  return `Recommended${scope}: ${OR.format([chosen.name, ...tiedWith])}, sufficient ${horizonText(plan)} ${basisText(plan, chosen)}.`;
}

function sizeCaveat(plan: Plan): string | undefined {
  const { assumedSize } = plannedSize(plan).order;
  return assumedSize && `The size of ${assumedSize.kind} is assumed.`;
}

function usedShare(plan: Plan): string {
  return formatPercent(plan.databaseBytes.value / plan.order.sizing.quotaBytes);
}

/** The result for a managed cluster: quota usage, and when the quota fills up. */
export function managedDecision(plan: Plan, provider: ManagedProvider): Decision {
  const { title } = MANAGED_SERVICES[provider];
  const { sizing } = plannedSize(plan).order;
  const fullMonth = forecastMonth(plan, plan.outlook.forecast?.full.value);
  const sufficient = `The ${formatBytes(sizing.quotaBytes)} ${title} quota is sufficient ${horizonText(plan)}${sizing.isMeasured ? '' : ' (estimated, not measured)'}.`;
  return {
    verdict: plan.outlook.verdict,
    text: outlookText(plan) ?? joined([sufficient, sizeCaveat(plan)], ' '),
    figures: [
      {
        label: sizing.isMeasured ? 'Quota used' : 'Quota used (estimated)',
        value: usedShare(plan),
        note: `of ${formatBytes(sizing.quotaBytes)}`,
      },
      ...(fullMonth
        ? [
            {
              label: 'Quota full',
              value: fullMonth,
              note: plan.outlook.byMonth ? 'without the steps' : 'etcd then rejects writes',
            },
          ]
        : []),
    ],
  };
}

export function managedQuotaFact(plan: Plan, provider: ManagedProvider): Fact {
  const { title, quotaBytes, documented } = MANAGED_SERVICES[provider];
  const own = plan.order.sizing.quotaBytes;
  const source =
    own === quotaBytes
      ? `${title} documents ${documented}; --quota overrides it.`
      : `${title} documents ${documented}.`;
  return [
    'Quota',
    `${usedShare(plan)} of ${formatBytes(own)} used${plan.order.sizing.isMeasured ? '' : ' (estimated)'}. ${source}`,
  ];
}
