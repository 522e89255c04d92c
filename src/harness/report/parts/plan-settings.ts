/** A plan's `settings` as a line, a card and snippets. */
import { UsageError } from '../../../common/base/errors.ts';
import { formatBytes, formatMonth, formatCount, formatMs } from '../../base/format/figures.ts';
import { NEVER_LOWERED_DEFAULTS } from '../../rules/settings.ts';
import { neededVolumeBytes } from '../../rules/sizing.ts';
import type { Plan } from '../../results/plan.ts';
import { resizeFirstText } from '../../rules/sizing.messages.ts';
import type { Blocks, Figure, FigurePanel } from '../blocks.ts';
import type { SettingFormat } from '../setting-formats.ts';
import { isTimeout } from '../settings-text.ts';
import { joined } from './phrases.ts';
import { SETTINGS_TITLE } from '../settings/setting-rows.ts';
import { type Snippets, snippetsSection, snippetText } from '../settings/snippets.ts';
import { findAction, findRow, grows, isNewCluster, plannedSize, shownDisk } from './stored-plan.ts';

type Setting = Plan['settings'][number];

const SETTING_WORDS: Readonly<
  Record<string, readonly [label: string, noun: string, format?: (value: number) => string]>
> = {
  'heartbeat-interval': ['Heartbeat interval', 'heartbeat', formatMs],
  'election-timeout': ['Election timeout', 'election timeout', formatMs],
  'quota-backend-bytes': ['Quota', 'quota', formatBytes],
  'auto-compaction-retention': ['Retention', 'retention'],
  'snapshot-count': ['Snapshot count', 'snapshot count', formatCount],
};

function wordsOf({ setting, recommended }: Setting): Record<'label' | 'noun' | 'value', string> {
  const [label, noun, format] = SETTING_WORDS[setting] ?? [setting, setting];
  return { label, noun, value: format ? format(Number(recommended)) : String(recommended) };
}

/** An unknown value is kept if etcd's default is enough. */
function isKept({ setting, answer, recommended }: Setting): boolean {
  return answer === 'keep' || (answer === 'set' && recommended === NEVER_LOWERED_DEFAULTS[setting]);
}

function isStep({ answer }: Plan, { setting, recommended }: Setting): boolean {
  return answer?.actions.some(({ command }) => command?.split(' ').includes(`--${setting}=${recommended}`)) ?? false;
}

/** `Set 8 GiB quota. Keep 100 ms heartbeat, 1 s election timeout.` A setting that is a step is left to that step. */
export function settingsText(plan: Plan): string {
  const verbs: Partial<Record<Setting['answer'], string>> = { change: 'Set ', set: 'At least ' };
  // Beside steps, timeouts that stay need no figures.
  const hasSteps = !isNewCluster(plan) && Boolean(plan.answer?.actions.length);
  const keepsTimeouts = hasSteps && plan.settings.filter(isTimeout).every(isKept);
  const groups = Map.groupBy(
    plan.settings.filter((setting) => !isStep(plan, setting) && !(keepsTimeouts && isTimeout(setting))),
    ({ answer }) => (isNewCluster(plan) ? '' : (verbs[answer] ?? 'Keep ')),
  );
  const sentences = [...groups].map(([verb, settings]) => {
    const values = settings.map(wordsOf).map(({ value, noun }) => `${value} ${noun}`);
    return `${verb}${values.join(', ')}.`;
  });
  return joined([keepsTimeouts && 'Keep the timeouts.', ...sentences, settingsNote(plan)], ' ');
}

/** What the settings need of the volume and the host. */
function settingsNote(plan: Plan, until = ''): string {
  // The reservation covers today's file, which a host that needs a defragmentation cannot hold.
  const bytes = findAction(plan, 'shrink-file') ? undefined : plan.host?.reserveBytes;
  const reserve = bytes !== undefined && `Reserve ${formatBytes(bytes)} for etcd${until}, with no memory limit.`;
  return joined([quotaVolumeText(plan), reserve], ' ');
}

/** A quota above that of the plan's row is not among the needs of the volume's row. */
function quotaVolumeText(plan: Plan): string | undefined {
  const quota = plan.settings.find(({ setting }) => setting === 'quota-backend-bytes');
  if (!quota || isStep(plan, quota) || Number(quota.recommended) <= (findRow(plan, 'quotaBytes')?.has ?? Infinity))
    return undefined;
  const { sizing } = plannedSize(plan).order;
  const isHeld = (findRow(plan, 'sizeBytes')?.has ?? 0) >= neededVolumeBytes(sizing);
  return isHeld ? undefined : `That quota needs a ${formatBytes(sizing.volumeBytes)} volume.`;
}

/** A card stands apart from the rows, so it names the date that its reservation is for. */
function cardNote(plan: Plan): string {
  return settingsNote(plan, grows(plan) ? ` through ${formatMonth(plan.horizon.until)}` : '');
}

export function settingsCard(plan: Plan, note = cardNote(plan)): FigurePanel {
  const notes: Partial<Record<Setting['answer'], string>> = { change: 'change', set: 'or yours, if higher' };
  const figures = plan.settings.map((setting): Figure => {
    const { label, value } = wordsOf(setting);
    const isUnchanged =
      setting.answer === 'keep' ||
      (isNewCluster(plan) && setting.recommended === NEVER_LOWERED_DEFAULTS[setting.setting]);
    return { label, value, note: isNewCluster(plan) ? '' : (notes[setting.answer] ?? 'keep'), isUnchanged };
  });
  return { title: SETTINGS_TITLE, figures, note };
}

export function slowNetworkText({ network }: Plan): string | undefined {
  if (network === undefined || network.verdict === 'pass') return undefined;
  const { peerRttMs, followerWriteMs, slowestReadMs, limitMs } = network;
  if (network.verdict === 'inconclusive')
    return `With a peer RTT of ${formatMs(peerRttMs)}, a read through a follower can take ${formatMs(slowestReadMs)} (limit ${formatMs(limitMs)}). Place the members closer together, or test your workload with etcdmark run PROFILE --link-rtt-ms ${peerRttMs} first.`;
  return `Place the members closer together: with a peer RTT of ${formatMs(peerRttMs)}, a write through a follower takes at least ${formatMs(followerWriteMs)} (limit ${formatMs(limitMs)}).`;
}

/** A warning for the snippets about a problem that no setting fixes. Undefined if there is none. */
export function settingsWarning(plan: Plan): string | undefined {
  const { disks, order } = plannedSize(plan);
  const { sizing, present } = order;
  if (present?.lacks.some(({ resource, has }) => resource === 'sizeBytes' && has < sizing.minVolumeBytes))
    return resizeFirstText(sizing);
  const disk = shownDisk(plan) ?? (disks.every(({ verdict }) => verdict === 'fail') ? disks[0] : undefined);
  // A probed disk's name is a path, and a line break in it would end the snippet's comment.
  if (disk?.verdict === 'fail')
    return `${disk.name} fails this plan, and etcd settings cannot compensate: ${disk.text}.`.replace(/\s+/g, ' ');
  const [alarm] = plan.current?.alarms.value ?? [];
  if (alarm) return `These settings do not clear a ${alarm} alarm. Follow the plan’s steps to restore writes.`;
  const sentences = [
    slowNetworkText(plan),
    quotaVolumeText(plan),
    plan.outlook.byMonth && 'These settings assume that you first take the plan’s steps to free space.',
    sizing.autoCompaction?.isByApiserver &&
      'These settings assume that you first turn on compaction in kube-apiserver.',
  ];
  return joined(sentences, ' ') || undefined;
}

function buildSnippets(plan: Plan): Snippets {
  const { currentQuotaBytes, isKubernetes, snapshotCount } = plannedSize(plan).order.sizing;
  return {
    // A snippet repeats the values that stay, so that it is complete.
    settings: plan.settings.map((advised) => (advised.answer === 'keep' ? { ...advised, answer: 'change' } : advised)),
    isNew: currentQuotaBytes === undefined,
    isKubernetes,
    snapshotCount,
    warning: settingsWarning(plan),
  };
}

export function planSettingsText(plan: Plan, format: SettingFormat): string {
  if (plan.managed !== undefined)
    throw new UsageError(`etcd settings on ${plan.managed.toUpperCase()} cannot be changed: remove --format ${format}`);
  return snippetText(buildSnippets(plan), format);
}

export function planSnippets(plan: Plan): Blocks {
  return snippetsSection(buildSnippets(plan), undefined, '');
}
