/** The etcd settings that a plan recommends. */
import { UsageError } from '../../../common/base/errors.ts';
import { planDiskVerdict, plannedSize } from '../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../judge/plan/managed.ts';
import { minVolumeFor } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import type { Plan } from '../../results/plan.ts';
import { formatBytes, formatMonth, formatMs, formatPercent } from '../../results/run/index.ts';
import {
  CUSTOM_RESOURCES_SOURCE,
  QUOTA_REASONS,
  resizeFirstText,
  uncompactedText,
  walText,
} from '../../wording/sizing.ts';
import { type Blocks, type Fact, facts, section } from '../blocks.ts';
import { quotaRaiseDay } from '../charts/growth.ts';
import type { SettingFormat } from '../settings-text.ts';
import { joined } from './parts.ts';
import { compactionRow, quotaRow, roundTripText, SETTINGS_TITLE, snapshotRow, timeoutsRow } from './setting-rows.ts';
import { type Snippets, snippetsSection, snippetText } from './settings-snippets.ts';

const { quotaMax, heartbeatPerRttMin, rttAcrossZones } = DEFAULT_THRESHOLDS;

/** A summary leaves out the caveats. */
export function settingsFacts(plan: Plan, isSummary = false): Fact[] {
  const recommendedValue = (name: string): Plan['settings'][number]['recommended'] | undefined =>
    plan.settings.find(({ setting }) => setting === name)?.recommended;
  const { sizing } = plannedSize(plan).order;
  const retention = recommendedValue('auto-compaction-retention');
  const { peerRttMs = 0, leastWriteMs } = plan.cluster ?? {};
  const isRttAssumed = plan.inputs.some(({ id, origin }) => id === 'round-trip' && origin === 'assumed');
  return [
    timeoutsRow(
      {
        heartbeatMs: Number(recommendedValue('heartbeat-interval')),
        electionMs: Number(recommendedValue('election-timeout')),
      },
      undefined,
      !isSummary && isRttAssumed && roundTripText(rttAcrossZones.value, true),
    ),
    [
      'Latency',
      leastWriteMs
        ? `With a peer RTT of ${formatMs(peerRttMs)}, each write takes at least ${formatMs(leastWriteMs)}.`
        : undefined,
    ],
    quotaFact(plan, isSummary),
    ...(retention ? [compactionRow(String(retention), uncompactedText(sizing))] : []),
    ...(sizing.replacedSnapshotCount
      ? [snapshotRow(sizing.snapshotCount, isSummary ? undefined : walText(sizing))]
      : []),
  ];
}

function quotaFact(plan: Plan, isSummary: boolean): Fact {
  const { sizing, restsOnSizes } = plannedSize(plan).order;
  const { quotaBytes, quotaReason, currentQuotaBytes } = sizing;
  if (restsOnSizes && quotaReason !== 'maximum')
    return quotaRow(quotaBytes, currentQuotaBytes, 'Larger objects than assumed may not fit.');
  if (isSummary && quotaReason === 'custom-resources' && !currentQuotaBytes)
    return ['Quota', `${formatBytes(quotaBytes)}, to leave room for custom resources`];
  const current = currentQuotaText(plan);
  const isRedundant = current !== undefined && quotaReason === 'database' && currentQuotaBytes === quotaBytes;
  return quotaRow(quotaBytes, currentQuotaBytes, !isRedundant && `${QUOTA_REASONS[quotaReason]}.`, current);
}

/** How long the current quota is sufficient. Undefined if the headline says that. */
function currentQuotaText(plan: Plan): string | undefined {
  const { presentQuotaLasts: lasts, isQuotaFull, beyond } = plan;
  if (lasts === undefined || isQuotaFull || beyond?.figure === 'databaseBytes') return undefined;
  if (lasts.value === null) return 'The estimated database fits the current quota.';
  const { until } = plan.horizon;
  const worstCase =
    lasts.low !== null && lasts.low <= until && lasts.value > until ? ` (worst case: ${formatMonth(lasts.low)})` : '';
  return `The estimated database fits the current quota until ${formatMonth(lasts.value)}${worstCase}.`;
}

/** Headline sentences for the settings that the plan depends on. */
export function requiredSettingsText(plan: Plan): string | undefined {
  const { autoCompaction, replacedSnapshotCount, quotaBytes, volumeBytes } = plannedSize(plan).order.sizing;
  const wouldOverflow = minVolumeFor(quotaBytes, replacedSnapshotCount?.walBytes) > volumeBytes;
  const day = quotaRaiseDay(plan);
  const sentences = [
    autoCompaction && 'This requires auto-compaction, so enable it first.',
    replacedSnapshotCount && wouldOverflow && 'This requires a lower snapshot count, so set that first.',
    day && `Raise the quota to ${formatBytes(quotaBytes)} by ${formatMonth(day)}.`,
  ];
  return joined(sentences, ' ') || undefined;
}

/** The headline of a plan whose current quota is full. */
export function fullQuotaText(plan: Plan): string {
  const { quotaBytes, currentQuotaBytes } = plannedSize(plan).order.sizing;
  const action =
    currentQuotaBytes! < quotaBytes ? `Raise the quota to ${formatBytes(quotaBytes)} now` : 'Shrink the database now';
  const share = formatPercent(plan.databaseBytes.value / currentQuotaBytes!);
  return `${action}: the database (${formatBytes(plan.databaseBytes.value)}) is at ${share} of the current ${formatBytes(currentQuotaBytes!)} quota.`;
}

/** A warning for the snippets about a problem that no setting fixes. Undefined if there is none. */
export function settingsWarning(plan: Plan): string | undefined {
  const { disks, order } = plannedSize(plan);
  const { sizing, present } = order;
  const [disk] = disks;
  if (present?.lacks.some(({ resource, has }) => resource === 'sizeBytes' && has < sizing.minVolumeBytes))
    return resizeFirstText(sizing);
  if (disk !== undefined && planDiskVerdict(plan) === 'fail') {
    // A probed disk's name is a path, and a line break in it would end the snippet's comment.
    return `${disk.name} fails this plan, and etcd settings cannot compensate: ${disk.text}.`.replace(/\s+/g, ' ');
  }
  return sizing.quotaReason === 'maximum' ? `${QUOTA_REASONS.maximum}.` : undefined;
}

function buildSnippets(plan: Plan): Snippets {
  const { currentQuotaBytes, isKubernetes } = plannedSize(plan).order.sizing;
  return {
    settings: plan.settings,
    isNew: currentQuotaBytes === undefined,
    isKubernetes,
    warning: settingsWarning(plan),
  };
}

export function planSettingsText(plan: Plan, format: SettingFormat): string {
  if (plan.managed !== undefined)
    throw new UsageError(
      `etcd settings on ${MANAGED_SERVICES[plan.managed].title} cannot be changed: remove --format ${format}`,
    );
  return snippetText(buildSnippets(plan), format);
}

export function planSettings(plan: Plan): Blocks {
  const { quotaReason } = plannedSize(plan).order.sizing;
  const sources = [
    `Sources: ${heartbeatPerRttMin.source}; ${quotaMax.source}.`,
    quotaReason === 'custom-resources' && CUSTOM_RESOURCES_SOURCE,
  ];
  return section(
    SETTINGS_TITLE,
    facts(settingsFacts(plan)),
    snippetsSection(buildSnippets(plan), undefined, joined(sources, ' ')),
  );
}
