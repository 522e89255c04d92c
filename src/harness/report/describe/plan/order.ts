/** The parts of a headline that say what to order for a new cluster, and how to set it up. */
import { GIB } from '../../../../common/base/byte-units.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import { parseVolumeName } from '../../../../common/disk-models/index.ts';
import { formatBytes, pluralize } from '../../../format/figures.ts';
import { isAtLeast } from '../../../judge/plan/answer.ts';
import { plannedSize, shownDisk } from '../../../judge/plan/chosen.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { resourcesText } from '../../../wording/plan-answer.ts';
import { listText } from '../../../wording/wording.ts';
import { joined } from '../phrases.ts';
import { monthlyCosts, orderedHost, orderPricePerMonth, roundedMoney } from './cost.ts';
import { findRow, hasAction, isOrder, isVolumeRow, omitsLists } from './coverage.ts';
import { asksWhichDisk } from './disks.ts';
import { sizeText } from './host.ts';

/** Whether the headline names the hosts of an order and their price. */
export function isOrderInHeadline(plan: AnsweredPlan): boolean {
  const { rows } = plan.answer;
  const deciding = asksWhichDisk(plan) ? rows.filter(isVolumeRow) : rows;
  return isOrder(plan) && !omitsLists(plan) && !deciding.some(({ state }) => isAtLeast(state, 'tight'));
}

/** `order 3 × m7i.xlarge control-plane hosts, each with a dedicated 20 GiB gp3 volume, for about $446 per month` */
export function orderText(plan: AnsweredPlan): string {
  const host = orderedHost(plan);
  const hosts = host.type
    ? pluralize(plan.members, `× ${host.type} ${hostNoun(plan)}`)
    : `${pluralize(plan.members, hostNoun(plan))} of ${sizeText(host)}`;
  return `order ${hosts}${dedicatedText(plan)}, each with ${volumeText(plan)}${priceText(plan)}`;
}

/** What a choice among disks assumes of the volumes and the hosts. */
export function hostsForDiskText(plan: AnsweredPlan): string {
  const host = orderedHost(plan);
  const name = host.type ? `such as ${host.type}` : `of ${sizeText(host)}`;
  return `use dedicated ${volumeSizeText(plan)} volumes${provisionedText(plan)}, on ${hostNoun(plan)}s ${name}${dedicatedText(plan)}${priceText(plan)}`;
}

/** For the user's hosts. The volume's rows hold only at the size and speed that the plan chose. */
export function volumeOrderText(plan: AnsweredPlan): string | undefined {
  const rows = plan.answer.rows.filter(isVolumeRow);
  const isChosen = rows.some(({ basis }) => basis === 'recommended');
  if (isOrder(plan) || !isChosen || rows.some(({ state }) => isAtLeast(state, 'tight'))) return undefined;
  const { storage } = monthlyCosts(plan);
  const price = storage === null ? '' : ` (${roundedMoney(storage, plan)} per month in total)`;
  return `each member needs ${volumeText(plan)}${price}`;
}

function priceText(plan: AnsweredPlan): string {
  const price = orderPricePerMonth(plan);
  return price === null ? '' : `, for about ${roundedMoney(price, plan)} per month`;
}

/** What can change an order. A volume that needs a probe is sized for the worst case. */
export function listOrderNotes(plan: AnsweredPlan): (string | undefined)[] {
  const replan = hasAction(plan, 'probe') ? 'before you order, plan again with the probe’s result' : undefined;
  return [replan, sharedHostText(plan)];
}

/** What to do between the order and the start of etcd. */
export function setupText(plan: AnsweredPlan): string {
  // A volume that passes on its model is no step, but the plan's next one.
  const isModeled = shownDisk(plan)!.confidence !== 'measured' && !hasAction(plan, 'probe');
  return joined([isModeled && 'probe a volume before you use it', startText(plan)], ', and ');
}

function hostNoun({ answer }: AnsweredPlan): string {
  return answer.sharedHost ? 'control-plane host' : 'host';
}

function dedicatedText({ host }: AnsweredPlan): string {
  return host!.controlPlane === undefined ? ' for etcd alone' : '';
}

/** Without the number of nodes, only etcd's share of a control-plane host is known, which can be a quarter of it. */
function sharedHostText({ answer, host }: AnsweredPlan): string | undefined {
  const mayBeShared = answer.sharedHost === undefined && host!.controlPlane !== undefined;
  return mayBeShared ? 'other workloads, or kube-apiserver on these hosts, may need more' : undefined;
}

function volumeText(plan: AnsweredPlan): string {
  const disk = shownDisk(plan)!;
  if (disk.confidence === 'measured') return `a dedicated ${volumeSizeText(plan)} volume like ${disk.name}`;
  return `a dedicated ${volumeSizeText(plan)} ${orderedVolume(plan).product} volume${provisionedText(plan)}`;
}

function orderedVolume(plan: AnsweredPlan): ReturnType<typeof parseVolumeName> {
  return parseVolumeName(plannedSize(plan).order.volume ?? shownDisk(plan)!.name);
}

function volumeSizeText(plan: AnsweredPlan): string {
  return formatBytes(shownDisk(plan)!.sizeGiB * GIB);
}

/** The IOPS and throughput that must be provisioned beyond what the type includes. */
function provisionedText(plan: AnsweredPlan): string {
  if (shownDisk(plan)!.confidence === 'measured') return '';
  const { product, type, given } = orderedVolume(plan);
  const iops = (given.iops ?? 0) > (type?.base.iops ?? 0) ? given.iops : undefined;
  const text = resourcesText(definedOf({ iops, mibPerS: given.mibPerS }), product);
  return text && ` at ${text}`;
}

/** What a new cluster must be started with, by the code of the action. The quota comes from its row. */
const FIRST_SETTINGS: Readonly<Partial<Record<string, string>>> = {
  'snapshot-count': 'a lower Raft snapshot count',
  'auto-compact': 'auto-compaction',
  'shorter-retention': 'a shorter retention',
};

/** etcd compacts nothing by default, so the order depends on a retention that no step names. */
function hasGivenRetention({ current, order }: AnsweredPlan): boolean {
  const { isKubernetes, autoCompaction } = order.sizing;
  return !isKubernetes && autoCompaction === undefined && current?.compaction.origin === 'given';
}

/** The settings for the rows that are not lacking, because the others name their own. An order is sized for the recommended quota, also if the default would last. */
export function startText(plan: AnsweredPlan): string | undefined {
  const { has, basis } = findRow(plan, 'quotaBytes')!;
  const actions = plan.answer.actions.filter(
    ({ resource }) => !isAtLeast(findRow(plan, resource)?.state ?? 'fits', 'tight'),
  );
  const settings = [
    ...(basis === 'recommended' ? [`a quota of ${formatBytes(has!)}`] : []),
    ...actions.flatMap(({ id }) => FIRST_SETTINGS[id] ?? []),
    ...(hasGivenRetention(plan) ? ['the given auto-compaction'] : []),
  ];
  return settings.length > 0 ? `start etcd with ${listText(settings)}` : undefined;
}
