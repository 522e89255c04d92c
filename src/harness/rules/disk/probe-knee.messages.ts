/** Messages about the largest load that a disk carries. */
import { formatCount, formatMs, formatNumber, formatSeconds, pluralize } from '../../base/format/figures.ts';
import { type Check, type Probe, type ProbeKnee } from '../../results/run/index.ts';
import { checkNames } from './checks.messages.ts';
import { roundDown } from '../load.messages.ts';

/** Formats `350 jobs`, or `1.75× the load` for a workload that is not a cluster size. */
export function loadText(factor: number, size: ProbeKnee['size']): string {
  return size
    ? pluralize(Math.round(factor * size.count), size.unit.slice(0, -1))
    : `${formatNumber(factor)}× the load`;
}

export function trialText(trial: string, probe: Probe, missed: Check | undefined): string {
  const { id, measured } = missed ?? probe.checks.find((check) => check.id === 'wal-fsync')!;
  return `${trial}: ${missed?.verdict ?? 'pass'}${measured ? `, ${checkNames(id).name} ${formatMs(measured)}` : ''}`;
}

export function unclearStallText(stallMs: number, factor: number, size: ProbeKnee['size']): string {
  return `The disk stalled for ${formatMs(stallMs)} during the search (trial with ${loadText(factor, size)}). The search’s own writes may have caused that.`;
}

type Limit = Pick<ProbeKnee, 'headroom' | 'size'>;

/** Rounds the limit down, but not below a given load that passed. */
function shownFactor({ headroom: { factor }, size }: Limit): number {
  const count = size?.count ?? 1;
  return Math.max(roundDown(factor * count) / count, factor >= 1 ? 1 : 0);
}

/** Formats `about 350 jobs` for a table. */
export function carriedText(limit: Limit): string {
  const { factor, isLowerBound } = limit.headroom;
  if (factor === 0) return isLowerBound ? 'unknown' : 'none';
  return `${isLowerBound ? 'at least' : 'about'} ${loadText(shownFactor(limit), limit.size)}`;
}

/** Follows a number of jobs. Empty for other loads. */
export function jobDurationSuffix(jobDurationS: number | undefined): string {
  return jobDurationS === undefined ? '' : ` of ${formatSeconds(jobDurationS)} each`;
}

const FAULTS: Readonly<Record<NonNullable<ProbeKnee['fault']>, string>> = {
  durability: 'The capacity search has no result, because the data may not be durable under any load.',
  sleep: 'The capacity search has no result, because this disk is too slow after a rest, so a lighter load can fail.',
  stall: 'The capacity search has no result, because the disk stalls regardless of its load.',
};

export const UNCONFIRMED_FAILURE =
  'No other trial confirmed this failure. Look for other I/O on this disk or its host, and repeat the search.';

const SEARCH_ENDS: Readonly<Partial<Record<string, string>>> = {
  time: 'The search reached its time limit. For a closer result, raise --search-time.',
  interrupted: 'The search was interrupted.',
  quota: 'A larger cluster would not fit etcd’s largest recommended quota.',
  kubernetes: 'Kubernetes supports no larger cluster.',
  machine: 'This host could not test a higher load reliably.',
  inconclusive: 'The probe cannot judge this volume under a higher load.',
  unconfirmed:
    'A higher load missed in one trial, which no second trial confirmed: repeat the search. A longer --search-time allows more trials.',
};

const REMEDIES: Readonly<Partial<Record<string, string>>> = {
  'more-iops': 'More IOPS would allow a higher load.',
  'more-throughput': 'More throughput would allow a higher load.',
  'faster-syncs': 'A disk with faster fsyncs would allow a higher load.',
  'own-disk': 'Moving the other writers off this disk may allow a higher load.',
};

/** The answer, followed by what limits it. */
export function kneeSentences(knee: ProbeKnee, subject: string, isDefault = false): string[] {
  const { headroom, remedy = '', fault } = knee;
  if (fault) return [FAULTS[fault]];
  const end = knee.error
    ? undefined
    : headroom.isLowerBound
      ? SEARCH_ENDS[headroom.limit]
      : (laterPassText(knee) ?? REMEDIES[remedy]);
  return [answerText(knee, subject, isDefault ? 'the default' : 'your'), missText(knee), end].flatMap(
    (text) => text ?? [],
  );
}

/** A pass before the miss does not count, because burst credits can explain it. */
function laterPassText({ headroom: { missedFactor = Infinity }, points, size }: ProbeKnee): string | undefined {
  const passed = points
    .slice(points.findLastIndex(({ factor }) => factor === missedFactor))
    .find(({ factor, isFull, verdict }) => isFull && verdict === 'pass' && factor > missedFactor);
  return (
    passed &&
    `A later trial with ${loadText(passed.factor, size)} passed, so the disk or its host varied: repeat the search.`
  );
}

function answerText(knee: ProbeKnee, subject: string, whose: string): string {
  const {
    headroom: { factor, isLowerBound },
    size,
  } = knee;
  if (factor === 0)
    return isLowerBound ? `${subject} has no confirmed capacity.` : `${subject} sustains none of the tested loads.`;
  const carried = carriedText(knee).replace(' job', ' concurrent CI job');
  if (size === undefined) return `${subject} sustains ${carried}.`;
  const shown = shownFactor(knee);
  const answer = `${subject} sustains ${carried}${jobDurationSuffix(size.jobDurationS)}`;
  if (roundDown(shown) === 1) return `${answer}, enough for ${whose} ${formatCount(size.count)}.`;
  const share = shown < 1 ? `${Math.floor(100 * shown + 1e-9)}% of` : `${formatNumber(roundDown(shown))} times`;
  return `${answer}, ${share} ${whose} ${formatCount(size.count)}.`;
}

function missText({
  headroom: { missedFactor, failedFactor, isLowerBound },
  size,
  points,
}: ProbeKnee): string | undefined {
  const at = isLowerBound ? failedFactor : missedFactor;
  const { check, verdict } = points.findLast((point) => point.factor === at && point.verdict !== 'pass') ?? {};
  if (check === undefined || check === 'safety') return undefined;
  return `${checkNames(check).name} ${verdict === 'fail' ? 'exceeds' : 'is not clearly within'} its limit at ${loadText(at!, size)}.`;
}
