/** The sentences that end a plan's headline: what its answer assumes, and what was not checked. */
import { GIB } from '../../../../common/base/byte-units.ts';
import { findInstanceType } from '../../../../common/disk-models/instance-types.ts';
import { formatBytes, formatMonth, formatPercent, formatSeconds } from '../../../format/figures.ts';
import { shownDisk } from '../../../judge/plan/chosen.ts';
import type { Answer } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { listText } from '../../../wording/wording.ts';
import { midSentence } from '../phrases.ts';
import { findUnchecked, hasAssumption, hasPurchase, isOrder } from './coverage.ts';
import { growthFactor, growthToText } from './growth.ts';
import { isGuessInHeadline } from './guess.ts';
import { uncheckedNeeds } from './host.ts';
import { uncheckedVolumeBytes } from './volume.ts';

/** Assumed: a reader who expects the whole database to scale is misled from this share on. */
const MIN_UNSCALED_SHARE = 0.25;

/** `text` is the assumption as it is listed. */
type Phrase = (plan: AnsweredPlan, text: string) => string | undefined;

/** By the code of the assumption. Any other is quoted as it is listed. */
const PHRASES: Readonly<Partial<Record<string, Phrase>>> = {
  growth: growthToText,
  'job-duration': (plan, text) => {
    if (hasAssumption(plan, 'plain-jobs')) return plainJobsText(plan);
    const { guess } = plan.answer;
    return guess?.input === 'job-duration' ? `jobs of ${formatSeconds(guess.assumed)}` : `that ${text}`;
  },
  'keep-finished': pruningText,
  'pipeline-sizes': () => 'typical object sizes (yours can be several times larger)',
  'plain-jobs': plainJobsText,
  'no-custom-resources': (_, text) => text,
  'only-workload': () => 'no other data in etcd',
  alarm: () => 'that etcd has raised its NOSPACE alarm and rejects writes',
  compaction: (_, text) => `that ${text} (otherwise the quota can fill within days)`,
  'volume-baseline': volumeText,
  'dedicated-volume': volumeText,
  'drive-class': (_, text) => `a disk of the kind “${text}”`,
  'shared-host': () => 'kube-apiserver on each host',
  'etcd-version': () => 'etcd 3.5',
  'published-sizing': ({ host }) => `${host!.controlPlane!.published[0]!.name}’s host sizing`,
  'unscaled-kinds': ({ answer: { unscaledShare = 0 } }) =>
    unscaledShare >= MIN_UNSCALED_SHARE
      ? `that ${formatPercent(unscaledShare)} of the database does not grow with the change`
      : undefined,
};

/** One phrase for all that is assumed of the user's volume. Its size must give the modeled speed, and hold the quota. */
function volumeText(plan: AnsweredPlan): string | undefined {
  if (findUnchecked(plan, 'iops')) return undefined;
  const isDedicated = plan.answer.assumptions.some(({ id, isDeciding }) => id === 'dedicated-volume' && isDeciding);
  const baselineBytes = hasAssumption(plan, 'volume-baseline') ? GIB * shownDisk(plan)!.sizeGiB : 0;
  const bytes = Math.max(baselineBytes, uncheckedVolumeBytes(plan) ?? 0);
  if (!isDedicated) return bytes > 0 ? `${formatBytes(bytes)} volumes` : undefined;
  return bytes > 0 ? `a dedicated ${formatBytes(bytes)} volume` : 'a dedicated volume';
}

/** Also if the user gave the retention, because whoever sets up the cluster must turn it on. */
function pruningText({ jobs }: AnsweredPlan): string | undefined {
  if (jobs?.pipeline === undefined) return undefined;
  const { keptS } = jobs.pipeline;
  return `pruning of runs ${keptS > 0 ? `after ${formatSeconds(keptS)}` : 'at once'} (off by default)`;
}

function plainJobsText(plan: AnsweredPlan): string {
  const durationS = hasAssumption(plan, 'job-duration') ? plan.jobs?.jobS : undefined;
  return `one-pod jobs${durationS ? ` of ${formatSeconds(durationS)}` : ''} (not Tekton or Argo)`;
}

/** Undefined if the headline leaves the assumption out. */
export function phraseFor(
  plan: AnsweredPlan,
  { id = '', text, isDeciding }: Answer['assumptions'][number],
): string | undefined {
  if (!isDeciding) return undefined;
  return PHRASES[id] ? PHRASES[id](plan, midSentence(text)) : `that ${midSentence(text)}`;
}

/** Names the assumptions that decide the answer. Undefined if there is none. */
export function assumesText(plan: AnsweredPlan): string | undefined {
  const deciding = plan.answer.assumptions.map((assumption) => phraseFor(plan, assumption));
  const others = [dedicatedHostText(plan), ownGrowthText(plan), cpuCreditsText(plan), rateLimitText(plan)];
  const phrases = [...new Set([...deciding, pruningText(plan), volumeText(plan)]), ...others].filter(
    (phrase) => phrase !== undefined,
  );
  // A noun after a clause would read as part of that clause.
  const isClause = (phrase: string): boolean => phrase.startsWith('that ');
  phrases.sort((a, b) => Number(isClause(a)) - Number(isClause(b)));
  return phrases.length > 0 ? `assumes ${listText(phrases)}` : undefined;
}

/** The default limit makes jobs last longer, so it goes with the headline's result for longer jobs. */
function rateLimitText(plan: AnsweredPlan): string | undefined {
  const matters =
    plan.answer.guess?.input === 'job-duration' && isGuessInHeadline(plan) && hasAssumption(plan, 'controller-rate');
  return matters ? 'no Job controller rate limit' : undefined;
}

/** Whoever gets the headline alone has not seen a growth that was given or measured. */
function ownGrowthText(plan: AnsweredPlan): string | undefined {
  if (hasAssumption(plan, 'growth')) return undefined;
  const [rate, period] =
    plan.growthPerYear === undefined ? [plan.growthPerMonth, 'month'] : [plan.growthPerYear, 'year'];
  if (growthFactor(plan) > 1) return `${formatPercent(rate)} growth per ${period}`;
  return isOrder(plan) || hasPurchase(plan) ? 'no growth' : undefined;
}

/** Nor have they seen --dedicated-host, and most hosts of a Kubernetes cluster's etcd also run the control plane. */
function dedicatedHostText({ host, order }: AnsweredPlan): string | undefined {
  return host?.isGiven && !host.isShared && order.sizing.isKubernetes ? 'hosts that run only etcd' : undefined;
}

function cpuCreditsText({ host }: AnsweredPlan): string | undefined {
  const isBurstable = host?.type !== undefined && findInstanceType(host.type)?.isBurstable;
  return isBurstable ? 'unlimited CPU credits' : undefined;
}

/** Undefined if the user described both the disk and the host, or needs neither. */
export function uncheckedText(plan: AnsweredPlan): string | undefined {
  const { disk: speed, host } = uncheckedNeeds(plan);
  const bytes = uncheckedVolumeBytes(plan);
  const disk = speed && bytes ? `a ${formatBytes(bytes)} volume with ${speed}` : speed;
  const when = growthFactor(plan) > 1 ? ` by ${formatMonth(plan.horizon.until)}` : '';
  if (host === undefined) return disk && `the disk was not checked; it needs ${disk}${when}`;
  const start = disk
    ? `the disk and the host were not checked; they need ${disk},`
    : 'the host was not checked; it needs';
  const range = plan.answer.unseenMemoryBytes ? '. A plan from a backup narrows that' : '';
  return `${start} ${host} of memory${when}${scopeText(plan)}${range}`;
}

/** Without the number of nodes, only etcd's share of a control-plane host is known. */
function scopeText({ answer, order }: AnsweredPlan): string {
  if (!order.sizing.isKubernetes) return '';
  return answer.sharedHost ? ' (with the control plane)' : ' (for etcd alone)';
}
