/** Checks of the size and the content of the database. */
import { isNearQuota } from '../../quota.ts';
import { countOf, formatBytes, formatCount, formatSeconds, formatShare } from '../../../results/run/index.ts';
import { quotaShare } from '../case.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';
import { outcome, unanswered, unlessUnread, type CheckRule } from './check.ts';

export const quota: CheckRule = {
  id: 'room in the database',
  limit: 'quotaFullShare',
  check(context) {
    const { last, limits } = context;
    const fullest = [...last].sort((a, b) => quotaShare(b) - quotaShare(a))[0];
    if (fullest?.databaseBytes === undefined || fullest.quotaBytes === undefined) return undefined;
    const share = quotaShare(fullest);
    const text = `${formatBytes(fullest.databaseBytes)} of ${formatBytes(fullest.quotaBytes)} (${formatShare(share)})`;
    const hasRoom = !isNearQuota(fullest.databaseBytes, fullest.quotaBytes, limits);
    return unlessUnread(outcome(hasRoom, text), 'size', unanswered(context));
  },
};

/** A shorter time shows the noise of compactions, not a trend. */
const TREND_S = 600;
const WARN_AHEAD_S = 7 * 86_400;

export const growth: CheckRule = {
  id: 'growth',
  source: 'assumed: a week is enough time to react',
  check({ timeline: { samples }, last }) {
    const [{ member, t, inUseBytes, quotaBytes } = {} as MemberSample] = last;
    const first = samples.find(
      (sample) => sample.member === member && sample.inUseBytes !== undefined && !sample.source?.startsWith('saved'),
    );
    const durationS = t - (first?.t ?? t) + (first?.seconds ?? 0);
    if (durationS < TREND_S || first?.inUseBytes === undefined || !inUseBytes || !quotaBytes) return undefined;
    const perS = (inUseBytes - first.inUseBytes) / durationS;
    const leftS = perS <= 0 ? Infinity : (quotaBytes - inUseBytes) / perS;
    const text =
      leftS === Infinity
        ? 'The database does not grow'
        : `At this rate the database is full in ${formatSeconds(Math.round(leftS))}`;
    return outcome(leftS > WARN_AHEAD_S, text);
  },
};

export const fragmentation: CheckRule = {
  id: 'fragmentation',
  limit: 'fragmentedShare',
  check({ last, limits }, limit) {
    const known = last.flatMap(({ member, databaseBytes, inUseBytes }) =>
      databaseBytes === undefined || inUseBytes === undefined || databaseBytes === 0
        ? []
        : [{ member, databaseBytes, share: inUseBytes / databaseBytes }],
    );
    const [worst] = known.sort((a, b) => a.share - b.share);
    if (worst === undefined) return undefined;
    const isGood = worst.share >= limit || worst.databaseBytes < limits.fragmentedAbove.value;
    const text = `${formatShare(worst.share)} of the file of ${worst.member} is in use${isGood ? '' : ': etcdmark runbook defragment'}`;
    return outcome(isGood, text);
  },
};

export const compaction: CheckRule = {
  id: 'compaction',
  limit: 'compactionAge',
  check({ last, facts }, limit) {
    const times = last.flatMap(({ compactedAtS }) => compactedAtS ?? []);
    if (times.length === 0 || facts.kinds === undefined) return undefined;
    const newest = Math.max(...times);
    const sinceS = newest > 0 ? newest : Math.min(...last.flatMap(({ startedAtS }) => startedAtS ?? []));
    if (sinceS === Infinity) return undefined;
    const ageS = Math.max(0, facts.atMs / 1_000 - sinceS);
    const isGood = ageS <= limit;
    const age = `${formatSeconds(Math.round(ageS))} ago`;
    const text =
      newest > 0
        ? `The history was compacted ${age}`
        : `The history was not compacted since the members started ${age}`;
    return outcome(isGood, text);
  },
};

export const OBJECTS = 'objects';
const SHOWN_KINDS = 5;

export const objects: CheckRule = {
  id: OBJECTS,
  source: 'counted in etcd',
  check({ facts: { kinds } }) {
    if (kinds === undefined) return undefined;
    const total = kinds.reduce((sum, { count }) => sum + count, 0);
    const largest = kinds.slice(0, SHOWN_KINDS).map(({ name, count, meanBytes }) => {
      const size = meanBytes === undefined ? '' : ` of about ${formatBytes(meanBytes)}`;
      return `${formatCount(count)} ${name}${size}`;
    });
    return outcome(true, `${countOf(total, 'object')}: ${largest.join(', ')}`);
  },
};
