/** A plan's headline, which answers its question in one sentence, and the sentences below it. */
import type { AnsweredPlan, DiskOption } from '../../../results/plan.ts';
import { GIB } from '../../../../common/base/byte-units.ts';
import { parseVolumeName } from '../../../../common/disk-models/index.ts';
import { MIN_FULL_PROBE_S } from '../../../judge/disk/stored.ts';
import { currentVolume, plannedSize, recommendedDisk } from '../../../judge/plan/chosen.ts';
import { wholeCount } from '../../../judge/plan/limits.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import type { AnswerResource, AnswerRow } from '../../../results/plan-answer.ts';
import { formatBytes, formatCount, formatMonth, pluralize } from '../../../format/figures.ts';
import { joined } from '../phrases.ts';
import { listText } from '../../../wording/wording.ts';
import { extrapolationText } from './caveats.ts';
import { formatMoney, orderedHost, orderPricePerMonth } from './cost.ts';
import { databaseText, growthFactor, horizonText } from './growth.ts';
import { sizeText } from './host.ts';
import { emergencyText } from './outlook.ts';
import { hasAction } from './rows.ts';

interface Subject {
  readonly text: string;
  /** Adds the third person's s if the subject is singular. */
  readonly verb: (plural: string, singular?: string) => string;
}

function subjectOf({ answer: { question }, jobs: pace, order }: AnsweredPlan): Subject {
  const { nodes, jobs } = question;
  const system = pace?.pipeline?.system.replace(/^./, (letter) => letter.toUpperCase()) ?? 'CI';
  const counts = joined(
    [nodes !== undefined && pluralize(nodes, 'node'), jobs !== undefined && pluralize(jobs, `${system} job`)],
    ' with ',
  );
  const isSingular = (nodes ?? jobs ?? 1) === 1;
  return {
    text: counts || (order.sizing.isMeasured ? 'The database' : 'The workload'),
    verb: (plural, singular = `${plural}s`) => (isSingular ? singular : plural),
  };
}

function resourceText(plan: AnsweredPlan, resource: AnswerResource): string {
  const { has, basis } = plan.answer.rows.find((row) => row.resource === resource) ?? {};
  const owner = basis === 'instance' ? 'the instance’s disk' : 'the volume’s';
  const service = plan.managed ? `${MANAGED_SERVICES[plan.managed].title} ` : '';
  const texts: Record<AnswerResource, string> = {
    quotaBytes: `the ${formatBytes(has ?? 0)} ${service}${basis === 'default' ? 'default ' : ''}quota`,
    sizeBytes: 'the volume’s size',
    iops: `${owner} IOPS`,
    mibPerS: `${owner} throughput`,
    diskLoad: 'the disk’s capacity',
    diskDatabaseBytes: 'the disk’s capacity',
    fsyncMs: 'the disk',
    disk: 'the disk',
    memoryBytes: 'the host’s memory',
    cpus: 'the host’s vCPUs',
    nodes: `Kubernetes’ limit of ${formatCount(has ?? 0)} nodes`,
    pods: `Kubernetes’ limit of ${formatCount(has ?? 0)} pods`,
    runLoad: 'the tested load',
    networkMs: 'the network',
  };
  return texts[resource];
}

/** Whether the plan chooses both the hosts and the volumes. */
export function isOrder({ answer: { rows } }: AnsweredPlan): boolean {
  return rows.some(({ resource, basis }) => resource === 'memoryBytes' && basis === 'recommended');
}

export function headlineText(plan: AnsweredPlan): string {
  const { state, rows } = plan.answer;
  if (state === 'fits') return fitsText(plan);
  // A quota that only needs to be raised does not decide.
  const worst = rows.filter(
    (row) => row.state === state && (row !== rows[0] || state !== 'tight' || plan.outlook.verdict !== 'pass'),
  );
  const row = worst.toSorted((a, b) => a.day!.localeCompare(b.day!))[0]!;
  if (state === 'unknown') return unknownText(plan, row);
  const emergency = row.resource === 'quotaBytes' && emergencyText(plan);
  if (emergency) return emergency;
  if (row.resource === 'disk' || row.resource === 'fsyncMs') {
    const name = diskOf(plan)?.name;
    return name ? `${name} is not suitable for etcd.` : 'None of these disks is suitable for etcd.';
  }
  if (row.resource === 'networkMs') return 'The members are too far apart for etcd.';
  const [{ text: subject, verb }, resource] = [subjectOf(plan), resourceText(plan, row.resource)];
  const when = row.day === plan.horizon.from ? '' : ` from ${formatMonth(row.day!)}`;
  const { quotaBytes } = plannedSize(plan).order.sizing;
  const isShortNow = state === 'short' && when === '' && isOwnAmount(plan, row);
  if (
    row.resource === 'quotaBytes' &&
    (!isShortNow || row.today! > quotaBytes) &&
    row.has! < quotaBytes &&
    row.atHorizon! > quotaBytes
  )
    return `${subject} ${verb('need')} more than the ${formatBytes(quotaBytes)} maximum quota${row.today! > quotaBytes ? '' : ` by ${formatMonth(plan.horizon.until)}`}.`;
  if (row.basis === 'limit' && row.resource !== 'quotaBytes') return `${subject} ${verb('exceed')} ${resource}${when}.`;
  const today = when && todayText(plan, verb);
  if (state === 'tight') return `${subject} ${today}${verb('leave')} too little margin in ${resource}${when}.`;
  return when
    ? `${subject} ${today}${verb('outgrow')} ${resource} by ${formatMonth(row.day!)}.`
    : `${subject} ${verb('do', 'does')} not fit ${resource}.`;
}

/** A quota that only some members reported is assumed for the rest, but is still the cluster's own. */
function isOwnAmount(plan: AnsweredPlan, { basis }: AnswerRow): boolean {
  return basis === 'current' || (basis === 'assumed' && Boolean(plannedSize(plan).order.sizing.currentQuotaBytes));
}

/** The clause before a problem that begins later. A row that will be short may already lack its margin. */
function todayText({ answer: { rows }, horizon, target }: AnsweredPlan, verb: Subject['verb']): string {
  const now = target ? 'at first' : 'today';
  if (rows.some(({ state, has, today }) => state === 'short' && (today ?? 0) > (has ?? Infinity)))
    return `${verb('leave')} too little margin ${now}, and `;
  return rows.every(({ day }) => day !== horizon.from) ? `${verb('fit')} ${now}, but ` : '';
}

function diskOf(plan: AnsweredPlan): DiskOption | undefined {
  const { disks } = plannedSize(plan);
  return currentVolume(plan) ?? recommendedDisk(plan) ?? (disks.length === 1 ? disks[0] : undefined);
}

function unknownText(plan: AnsweredPlan, { resource }: AnswerRow): string {
  const disk = diskOf(plan);
  if (disk?.isDurabilityInDoubt) return `${disk.name} may lose data in a power failure.`;
  const needs: Partial<Record<AnswerResource, string>> = {
    quotaBytes:
      plan.outlook.verdict === 'pass' ? 'a member’s quota is unknown' : 'the database size needs a measurement',
    memoryBytes: 'the control plane’s memory needs a measurement',
    runLoad: 'the tested load does not cover that',
    networkMs: 'the network needs a test',
  };
  const probe = `the disk needs ${disk?.confidence === 'measured' ? 'another' : 'a'} probe`;
  return `${subjectOf(plan).text} may fit ${horizonText(plan)}, but ${needs[resource] ?? probe}.`;
}

/** The settings that a pass can depend on: what to do in an existing cluster, and what to set in a new one. */
const CONDITIONS: Readonly<Partial<Record<string, readonly [change: string, setting: string]>>> = {
  'raise-quota': ['raise the quota', 'the quota'],
  'snapshot-count': ['lower the snapshot count', 'the snapshot count'],
  'auto-compact': ['enable auto-compaction', 'auto-compaction'],
  'shorter-retention': ['shorten the history retention', 'the history retention'],
};

function fitsText(plan: AnsweredPlan): string {
  const { text: subject, verb } = subjectOf(plan);
  const conditions = plan.answer.actions.map(({ id, day }) =>
    joined([CONDITIONS[id]![0], day !== plan.horizon.from && `by ${formatMonth(day)}`], ' '),
  );
  const disk = diskOf(plan);
  if (isOrder(plan)) {
    const product = disk!.confidence === 'measured' ? disk!.name : parseVolumeName(disk!.name).product;
    const order = `order ${hostsText(plan)} with ${formatBytes(disk!.sizeGiB * GIB)} of ${product}`;
    const until = horizonText(plan).startsWith('through') ? ` ${horizonText(plan)}` : '';
    const settings = plan.answer.actions.map(({ id }) => CONDITIONS[id]![1]);
    return `For ${subject.replace(/^The/, 'the')}${until}, ${order}${settings.length > 0 ? `, and set ${listText(settings)}` : ''}.`;
  }
  const where = plan.managed ? ` ${resourceText(plan, 'quotaBytes')}` : currentVolume(plan) ? '' : ` on ${disk!.name}`;
  const fits = `${subject} ${verb('fit')}${where} ${horizonText(plan)}`;
  return conditions.length > 0 ? `${fits} if you ${listText(conditions)}.` : `${fits}${basisText(plan, disk)}.`;
}

/** Even on a probed disk, the workload is an estimate. */
function basisText({ measuredLimit, order }: AnsweredPlan, disk: DiskOption | undefined): string {
  const { trialS = Infinity } = measuredLimit?.conditions ?? {};
  if (disk?.reason === 'measured-limit' && trialS < MIN_FULL_PROBE_S)
    return ' (provisional: the disk’s trials were short)';
  if (disk?.confidence === 'measured') return ', on the probed disk';
  return order.sizing.isMeasured ? ' (estimated)' : ' (estimated, not measured)';
}

/** `3 × m7i.large`, or `3 hosts of 2 vCPUs and 8 GiB` */
export function hostsText(plan: AnsweredPlan): string {
  const { members } = plan;
  const ordered = orderedHost(plan);
  return ordered.type ? `${members} × ${ordered.type}` : `${pluralize(members, 'host')} of ${sizeText(ordered)}`;
}

/** The cost of an order, and the smaller host that etcd alone needs. Undefined unless the plan orders both hosts and volumes. */
export function orderText(plan: AnsweredPlan): string | undefined {
  if (!isOrder(plan)) return undefined;
  const { sharedHost } = plan.answer;
  const storage = recommendedDisk(plan)?.pricePerMonth ?? NaN;
  const alone = plannedSize(plan).order.machine?.instance;
  const total = orderPricePerMonth(plan);
  const aloneTotal = (alone?.pricePerMonth ?? NaN) + storage;
  const money = (amount: number): string => formatMoney(Math.round(amount), plan, 0);
  const { nodes, jobs } = plan.answer.question;
  const [count, noun] = jobs ? [jobs, 'job'] : [nodes ?? 0, 'node'];
  const later = wholeCount(growthFactor(plan) * count);
  const covers = later > count ? `covers growth to ${pluralize(later, noun)}, and ` : '';
  const cost =
    total !== null
      ? `That ${covers}costs about ${money(total)} per month.`
      : !Number.isNaN(storage) && `The volumes cost about ${money(storage)} per month.`;
  const host = plan.host!;
  if (sharedHost === undefined) return joined([cost, host.controlPlane && 'The hosts are sized for etcd alone.'], ' ');
  const isSmaller = host.cpus < sharedHost.cpus || host.memoryBytes < sharedHost.memoryBytes;
  const smaller = `For etcd without the rest of the control plane, ${host.type ?? `a host of ${sizeText(host)}`} is enough${Number.isNaN(aloneTotal) ? '' : `: ${money(aloneTotal)}`}.`;
  return joined([cost, isSmaller && smaller], ' ');
}

function jobLimitText(plan: AnsweredPlan): string | undefined {
  const { jobLimit, question } = plan.answer;
  // A probed disk's row has its number of jobs.
  if (jobLimit === undefined || jobLimit.resource === 'diskLoad') return undefined;
  const { jobs, resource, isLowerBound } = jobLimit;
  if (isLowerBound && jobs < question.jobs! && plan.answer.state !== 'unknown') return undefined;
  if (isLowerBound && jobs >= 10 * question.jobs!)
    return isOrder(plan) ? undefined : 'Over ten times as many jobs fit.';
  const isRaised =
    resource === 'quotaBytes' && !isOwnAmount(plan, plan.answer.rows[0]!) && hasAction(plan, 'raise-quota');
  const limit =
    isRaised || (resource === 'quotaBytes' && plan.answer.state === 'fits' && plan.answer.rows[0]!.state !== 'fits')
      ? 'the raised quota'
      : resourceText(plan, resource);
  const larger = isOrder(plan) && jobs > question.jobs! ? ', on larger hardware' : '';
  const room = plan.horizon.months * plan.growthPerMonth > 0 ? ' with room for growth' : '';
  return isLowerBound
    ? `At least ${pluralize(jobs, 'job')} fit ${limit}${larger}.`
    : `Up to ${pluralize(jobs, 'job')} fit${room}, limited by ${limit}${larger}.`;
}

/** A quota that is only tight still stops etcd if nobody acts. */
function fillText({ answer, outlook, horizon }: AnsweredPlan): string | undefined {
  const [{ state, has }, day] = [answer.rows[0]!, outlook.forecast?.full.value];
  return state === 'tight' && has === outlook.quotaBytes && day && day > horizon.from && day <= horizon.until
    ? `If nothing is done, it fills the quota in ${formatMonth(day)}.`
    : undefined;
}

/** The cost of an order, the database's size, and the number of jobs that fit. */
export function detailText(plan: AnsweredPlan): string {
  const isUnfinished = plan.answer.state !== 'fits' && isOrder(plan);
  return joined(
    [!isUnfinished && orderText(plan), databaseText(plan), fillText(plan), jobLimitText(plan), extrapolationText(plan)],
    ' ',
  );
}
