/** The etcd settings that a plan recommends. */
import type { AnsweredPlan, Plan, StoredPlan } from '../../../results/plan.ts';
import { UsageError } from '../../../../common/base/errors.ts';
import { planDiskVerdict, keptSizing, plannedSize } from '../../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import type { Timeouts } from '../../../judge/settings.ts';
import { configuredQuota, highestTestedQuota, keepTestedQuota, needsShorterWal } from '../../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../../judge/thresholds.ts';
import { capitalize, formatBytes, formatMs } from '../../../format/figures.ts';
import type { Run, Sizing } from '../../../results/run/index.ts';
import {
  CUSTOM_RESOURCES_SOURCE,
  QUOTA_REASONS,
  resizeFirstText,
  walText,
  uncompactedText,
} from '../../../wording/sizing.ts';
import { type Blocks, type Fact, facts, type Figure, type FigurePanel, section } from '../../blocks.ts';
import type { SettingFormat } from '../../setting-formats.ts';
import { joined, midSentence } from '../phrases.ts';
import { slowNetworkText } from './caveats.ts';
import { findRow, hasAction, isQuotaOptional, isRaiseInDoubt } from './coverage.ts';
import { optionalSettingText } from './memory.ts';
import {
  compactionRow,
  quotaRow,
  roundTripText,
  SETTINGS_TITLE,
  snapshotRow,
  timeoutsRow,
  verifyRow,
  settingFigure,
} from '../settings/setting-rows.ts';
import { type Snippets, snippetsSection, snippetText } from '../settings/snippets.ts';

const { electionDefault, quotaMax, heartbeatPerRttMin, rttAcrossZones } = DEFAULT_THRESHOLDS;

const APISERVER_COMPACTION_TEXT = 'These settings assume that you first turn on compaction in kube-apiserver.';

/** The settings that neither an action nor the headline covers, without their caveats. */
export function summarySettings(plan: AnsweredPlan): Fact[] {
  const { optionalQuota } = plan.answer;
  const { isKubernetes, isMeasured } = plannedSize(plan).order.sizing;
  const room = isKubernetes && !isMeasured ? 'operators' : 'the high estimate';
  const optional =
    optionalQuota &&
    `Optional: ${formatBytes(optionalQuota.quotaBytes)}, on a ${formatBytes(optionalQuota.volumeBytes)} volume, leaves room for ${room}.`;
  const isCountNamed = hasAction(plan, 'snapshot-count') || optionalSettingText(plan) !== undefined;
  const omitted = ['Verify', 'Compaction', ...(isCountNamed ? ['Snapshots'] : [])];
  return settingsFacts(plan, true).flatMap(([name, text]): Fact[] => {
    if (name !== 'Quota') return omitted.includes(name) ? [] : [[name, text]];
    return [[name, optional]];
  });
}

/** Whether a new cluster gets the recommended quota although the default would last. */
function isAheadOfNeed(plan: Plan): boolean {
  const { basis, state } = findRow(plan, 'quotaBytes') ?? {};
  return basis === 'recommended' && state === 'fits' && !hasAction(plan, 'raise-quota');
}

/** A summary leaves out the caveats. */
export function settingsFacts(plan: Plan, isSummary = false): Fact[] {
  const recommendedValue = (name: string): Plan['settings'][number]['recommended'] | undefined =>
    plan.settings.find(({ setting }) => setting === name)?.recommended;
  const { sizing } = plannedSize(plan).order;
  const retention = recommendedValue('auto-compaction-retention');
  const isStep = plan.outlook.steps.some(({ id }) => id === 'auto-compact' || id === 'shorter-retention');
  const { peerRttMs = 0, leastWriteMs } = plan.cluster ?? {};
  const throughFollower =
    plan.network && leastWriteMs
      ? `, or ${formatMs(leastWriteMs - peerRttMs + plan.network.followerWriteMs)} through a follower`
      : '';
  const electionMs = Number(recommendedValue('election-timeout'));
  const current = knownTimeouts(plan);
  return [
    timeoutsRow(
      {
        heartbeatMs: Number(recommendedValue('heartbeat-interval')),
        electionMs,
      },
      current,
      current && plan.current?.heartbeatMs.origin === 'assumed' && 'Assumes the default heartbeat interval.',
      !isSummary && assumedRoundTripText(plan),
    ),
    ...(electionMs > (current?.electionMs ?? electionDefault.value) ? [verifyRow('plan.json')] : []),
    [
      'Latency',
      leastWriteMs && plan.network?.verdict !== 'fail'
        ? `With a peer RTT of ${formatMs(peerRttMs)}, each write takes at least ${formatMs(leastWriteMs)}${throughFollower}.`
        : undefined,
    ],
    quotaFact(plan),
    ...(retention && !isStep ? [compactionRow(String(retention), sizing, true)] : []),
    ['Compaction', isStep && sizing.autoCompaction?.fillsInS ? `${uncompactedText(sizing)}.` : undefined],
    ...(sizing.replacedSnapshotCount ? [snapshotFact(plan, isSummary)] : []),
  ];
}

/** For the headline, because no row has the timeouts. They do not make up for a disk or a network that fails. */
export function longerTimeoutsText(plan: Plan): string | undefined {
  const electionMs = Number(plan.settings.find(({ setting }) => setting === 'election-timeout')?.recommended);
  const isLonger = electionMs > (knownTimeouts(plan)?.electionMs ?? electionDefault.value);
  const isFailing = planDiskVerdict(plan) === 'fail' || plan.network?.verdict === 'fail';
  return isLonger && !isFailing ? `the election timeout should be at least ${formatMs(electionMs)}` : undefined;
}

function assumedRoundTripText({ inputs }: Plan): string | undefined {
  const isAssumed = inputs.some(({ id, origin }) => id === 'round-trip' && origin === 'assumed');
  return isAssumed ? roundTripText(rttAcrossZones.value, true) : undefined;
}

function knownTimeouts({ current }: Plan): Timeouts | undefined {
  if (current === undefined || current.electionMs.origin === 'assumed') return undefined;
  return { heartbeatMs: current.heartbeatMs.value, electionMs: current.electionMs.value };
}

/** Adds the quota of the runs that a report shows with the plan. */
export function withTestedQuota(plan: StoredPlan, runs: readonly Run[]): StoredPlan {
  return { ...plan, presentQuotaBytes: configuredQuota(highestTestedQuota(runs)) ?? plan.presentQuotaBytes };
}

/** The sizing for a tested quota that exceeds the planned one, because the plan predates the test or is from an earlier release. */
function sizingAbovePlan(plan: Plan): Sizing | undefined {
  const { sizing } = plannedSize(plan).order;
  const kept = keepTestedQuota(sizing, plan.presentQuotaBytes);
  return kept.quotaBytes > sizing.quotaBytes ? kept : undefined;
}

function safeSettings(plan: Plan): Plan['settings'] {
  const kept = sizingAbovePlan(plan);
  return plan.settings.map((advised) =>
    kept && advised.setting === 'quota-backend-bytes' ? { ...advised, recommended: kept.quotaBytes } : advised,
  );
}

function quotaFact(plan: Plan): Fact {
  const { outlook } = plan;
  const {
    quotaBytes,
    quotaReason,
    currentQuotaBytes = configuredQuota(plan.presentQuotaBytes),
  } = plannedSize(plan).order.sizing;
  const kept = sizingAbovePlan(plan);
  if (kept) {
    const text = `This quota needs a ${formatBytes(kept.volumeBytes)} volume. The rest of the plan assumes a quota of ${formatBytes(quotaBytes)}.`;
    return quotaRow(kept.quotaBytes, kept.quotaBytes, text);
  }
  const withSteps =
    quotaReason === 'maximum' ? QUOTA_REASONS.maximum : 'The steps keep the estimated size below its alert threshold';
  const keep = !currentQuotaBytes && quotaBytes < outlook.quotaBytes && 'If yours is larger, keep it.';
  const reasons = {
    fits: capitalize(QUOTA_REASONS[quotaReason]),
    uncertain: isRaiseInDoubt(plan)
      ? 'This is needed only if the database is larger than estimated, so measure the database first'
      : 'The database can outgrow this quota if it is larger than estimated',
    outgrows: withSteps,
    full: withSteps,
  };
  const fact = quotaRow(
    quotaBytes,
    currentQuotaBytes,
    hasAction(plan, 'set-quota') && 'The default would be too small.',
    `${reasons[outlook.state]}.`,
    keep,
    isAheadOfNeed(plan) && 'The estimate alone fits the default quota.',
  );
  return isQuotaOptional(plan) ? asOptional(fact) : fact;
}

/** The steps are all that a plan needs, so any other advice says so first. */
function asOptional([name, text]: Fact): Fact {
  return [name, `Optional: ${midSentence(text!)}`];
}

function snapshotFact(plan: Plan, isSummary: boolean): Fact {
  const { sizing } = plannedSize(plan).order;
  const fact = snapshotRow(
    sizing.snapshotCount,
    isSummary ? undefined : walText(sizing),
    plan.host?.untunedReserveBytes !== undefined,
  );
  return plan.answer === undefined || hasAction(plan, 'snapshot-count') ? fact : asOptional(fact);
}

/** The settings that the plan depends on. */
function requiredSettingsText(plan: Plan): string | undefined {
  const { sizing } = plannedSize(plan).order;
  const { autoCompaction, replacedSnapshotCount, snapshotCount } = sizing;
  const sentences = [
    autoCompaction &&
      (autoCompaction.isByApiserver ? APISERVER_COMPACTION_TEXT : 'This requires auto-compaction, so enable it first.'),
    replacedSnapshotCount &&
      (needsShorterWal(sizing) || plan.host?.needsSnapshotCount) &&
      (snapshotCount < DEFAULT_THRESHOLDS.snapshotCount.value
        ? `This requires --snapshot-count=${snapshotCount}, so set that first.`
        : `This requires --snapshot-count=${snapshotCount}, the default since etcd 3.6.`),
  ];
  return joined(sentences, ' ') || undefined;
}

/** A warning for the snippets about a problem that no setting fixes. Undefined if there is none. */
export function settingsWarning(plan: Plan): string | undefined {
  const { disks, order } = plannedSize(plan);
  const { sizing, present } = order;
  const [disk] = disks;
  const [alarm] = plan.current?.alarms.value ?? [];
  if (present?.lacks.some(({ resource, has }) => resource === 'sizeBytes' && has < sizing.minVolumeBytes))
    return resizeFirstText(sizing);
  if (disk !== undefined && planDiskVerdict(plan) === 'fail') {
    // A probed disk's name is a path, and a line break in it would end the snippet's comment.
    return `${disk.name} fails this plan, and etcd settings cannot compensate: ${disk.text}.`.replace(/\s+/g, ' ');
  }
  if (alarm !== undefined)
    return `These settings do not clear a ${alarm} alarm. Follow the plan’s steps to restore writes.`;
  const space =
    keptSizing(plan) && `The larger quota is optional, and needs a ${formatBytes(sizing.volumeBytes)} volume.`;
  const steps = plan.outlook.byMonth && 'These settings assume that you first take the plan’s steps to free space.';
  const compaction = sizing.autoCompaction?.isByApiserver && APISERVER_COMPACTION_TEXT;
  return joined([slowNetworkText(plan), space, steps, compaction], ' ') || undefined;
}

function buildSnippets(plan: Plan): Snippets {
  const { currentQuotaBytes, isKubernetes, snapshotCount } = plannedSize(plan).order.sizing;
  return {
    // A snippet repeats the values that stay, so that it is complete.
    settings: safeSettings(plan).map((advised) =>
      advised.answer === 'keep' ? { ...advised, answer: 'change' } : advised,
    ),
    isNew: currentQuotaBytes === undefined,
    isKubernetes,
    snapshotCount,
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

/** The values that a cluster has today. A figure without one is compared with etcd's default. */
type CurrentSettings = Partial<Record<'heartbeatMs' | 'electionMs' | 'quotaBytes', number | null | undefined>>;

function mainFigures(plan: Plan, current: CurrentSettings = {}): Figure[] {
  const settings = [
    ['Heartbeat interval', 'heartbeat-interval', formatMs, current.heartbeatMs],
    ['Election timeout', 'election-timeout', formatMs, current.electionMs],
    ['Quota', 'quota-backend-bytes', formatBytes, current.quotaBytes],
  ] as const;
  return settings.flatMap(([label, name, format, value]) => {
    const advised = safeSettings(plan).find(({ setting }) => setting === name);
    return settingFigure(label, advised && { ...advised, current: value ?? null }, format) ?? [];
  });
}

/** The main settings, for the first screen of a report that includes a plan. */
export function planSettingsPanel(plan: Plan): FigurePanel {
  const notes = [
    assumedRoundTripText(plan),
    plan.outlook.verdict !== 'pass' && 'If this load never pauses, the database may outgrow the quota.',
    requiredSettingsText(plan),
    slowNetworkText(plan),
  ];
  return { title: SETTINGS_TITLE, figures: mainFigures(plan), note: joined(notes, ' ') };
}

/** The main settings, for the first screen of a plan. The rows and actions beside them have the caveats. */
export function answerSettingsPanel(plan: AnsweredPlan): FigurePanel {
  const quota = findRow(plan, 'quotaBytes');
  const { sizing } = plannedSize(plan).order;
  const { heartbeatMs, electionMs } = plan.current ?? {};
  const current = {
    heartbeatMs: heartbeatMs?.origin === 'assumed' ? undefined : heartbeatMs?.value,
    electionMs: electionMs?.origin === 'assumed' ? undefined : electionMs?.value,
    quotaBytes: quota?.basis === 'current' ? quota.has : sizing.currentQuotaBytes,
  };
  return {
    title: SETTINGS_TITLE,
    figures: mainFigures(plan, current),
    note: isQuotaOptional(plan) ? 'The larger quota is optional.' : '',
  };
}
