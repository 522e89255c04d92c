/** The timeouts and the quota of a plan: in short, and as lines to paste. */
import { roomFor } from '../../judge/disk/volume.ts';
import { plannedSize, verdictOf } from '../../judge/plan/chosen.ts';
import { withVolume } from '../../judge/quota.ts';
import type { Plan } from '../../results/plan.ts';
import { formatBytes, formatMs } from '../../results/run/index.ts';
import { type Blocks, type Fact, facts, note, paste, section } from '../blocks.ts';
import { quotaCost, quotaReason, quotaSources } from '../../wording/quota.ts';
import { aboveDefaults, pasteText, type SettingFormat } from '../settings-text.ts';
import { joined } from './parts.ts';
import { failoverNote, forDistributions } from './settings-lines.ts';

function valueOf({ settings }: Plan, name: string): number {
  return Number(settings.find(({ setting }) => setting === name)?.recommended);
}

export function quotaToSet(plan: Plan): number {
  return valueOf(plan, 'quota-backend-bytes');
}

/** Timeouts may be set higher already, as by k3s. */
export function settingsFacts(plan: Plan): Fact[] {
  const [heartbeat, election] = ['heartbeat-interval', 'election-timeout'].map((name) => formatMs(valueOf(plan, name)));
  const roundTrip = plan.inputs.find(({ id }) => id === 'round-trip');
  const assumed = roundTrip?.origin === 'assumed' && `${roundTrip.name} is assumed`;
  return [
    ['Timeouts', joined([`at least heartbeat ${heartbeat}, election timeout ${election}`, assumed], '; ')],
    ['Quota', quotaText(plan)],
  ];
}

function quotaText(plan: Plan): string {
  const { quota, present } = plannedSize(plan).order;
  const { presentQuotaBytes: presentBytes } = plan;
  const size = formatBytes(quotaToSet(plan));
  const action =
    presentBytes && presentBytes < quotaToSet(plan) ? `raise it from ${formatBytes(presentBytes)} to ${size}` : size;
  const isHeld = present?.isSizeKnown && presentBytes && presentBytes <= (quota?.heldBytes ?? 0);
  const own = joined([lastsText(plan), isHeld === true && 'and the volume holds it'], ', ');
  return joined([joined([action, quota && quotaReason(withVolume(quota))], ': '), own], '. ');
}

function lastsText({ presentQuotaLasts: lasts, horizon, growthPerMonth }: Plan): string | undefined {
  if (lasts === undefined) return undefined;
  if (lasts.value === horizon.from) return 'Yours is over its alert already';
  const never = growthPerMonth === 0 ? 'without growth' : 'over ten years';
  const until = lasts.value === null ? never : `until ${lasts.value.slice(0, 7)}`;
  const worst =
    lasts.low !== null &&
    lasts.low.slice(0, 7) !== lasts.value?.slice(0, 7) &&
    `(at worst until ${lasts.low.slice(0, 7)})`;
  return joined(['Yours lasts', until, worst], ' ');
}

/** What no setting mends. Undefined if there is nothing of the kind. */
export function settingsWarning(plan: Plan): string | undefined {
  const { disks, order } = plannedSize(plan);
  const [disk] = disks;
  if (disk !== undefined && verdictOf(plan) === 'fail') {
    // The name of a probed disk is a path, which must not end a comment.
    return `${disk.name} fails this plan, and no setting makes up for that: ${disk.text}.`.replace(/\s+/g, ' ');
  }
  const { quota } = order;
  return quota && quota.neededBytes > quota.recommendedBytes
    ? `This quota is too small: ${quotaReason(withVolume(quota))}.`
    : undefined;
}

/** The timeouts and the quota of the plan, ready to paste. A list of flags may go straight into a command line, so it gets no warning. */
export function planSettingsText(plan: Plan, format: SettingFormat): string {
  const { settings, presentQuotaBytes } = plan;
  const lines = pasteText(presentQuotaBytes === undefined ? aboveDefaults(settings, format) : settings, format);
  const warning = format === 'flags' ? undefined : settingsWarning(plan);
  return warning === undefined ? lines : `# ${warning}\n${lines}`;
}

export function settingsToPaste(plan: Plan): Blocks {
  const { quota } = plannedSize(plan).order;
  const quotaBytes = quotaToSet(plan);
  const linesIn = (format: SettingFormat): Blocks => [
    paste(planSettingsText(plan, format).trimEnd()),
    failoverNote(plan.settings, format),
  ];
  return section(
    'Settings of etcd (keep higher values)',
    facts([...settingsFacts(plan), ['Warning', settingsWarning(plan)]]),
    note(`${joined([quota && quotaSources(quota), quotaCost(quotaBytes, roomFor(quotaBytes))], '. ')}.`),
    linesIn('flags'),
    forDistributions(linesIn),
  );
}
