/** Checks of the database's size and contents. */
import { compactionAge } from '../../../../rules/compaction-age.ts';
import { isNearQuota } from '../../../../rules/sizing.ts';
import { quotaShare } from '../../../../rules/diagnosis/context.ts';
import { unequalQuotas, type UnequalQuotas } from '../../../../rules/diagnosis/causes/quota.ts';
import type { ObjectKind } from '../../../../results/diagnosis/facts.ts';
import type { MemberSample } from '../../../../results/diagnosis/timeline.ts';
import { passesIf, unresponsiveMembers, type CheckRule } from './check.ts';

export const quota: CheckRule<
  'room in the database',
  { member: string; measured: number; fileBytes: number; quotaBytes: number }
> = {
  id: 'room in the database',
  limit: 'quotaFullShare',
  check(context, needed) {
    const { last, limits } = context;
    const fullest = [...last].sort((a, b) => quotaShare(b) - quotaShare(a))[0];
    if (fullest?.databaseBytes === undefined || fullest.quotaBytes === undefined) return undefined;
    const { databaseBytes: fileBytes, quotaBytes } = fullest;
    const outcome = passesIf(!isNearQuota(fileBytes, quotaBytes, limits), unresponsiveMembers(context));
    return { ...outcome, member: fullest.member, measured: quotaShare(fullest), needed, fileBytes, quotaBytes };
  },
};

export const equalQuotas: CheckRule<'equal quotas', UnequalQuotas> = {
  id: 'equal quotas',
  source: 'etcd documentation, "Maintenance": an alarm on one member applies to the whole cluster',
  check(context) {
    const unequal = unequalQuotas(context);
    return unequal && { verdict: 'fail', ...unequal };
  },
};

/** A shorter period shows compaction noise rather than a trend. */
const TREND_S = 600;
const WARN_AHEAD_S = 7 * 86_400;

export const growth: CheckRule<'growth', { leftS: number }> = {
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
    return { ...passesIf(leftS > WARN_AHEAD_S), leftS };
  },
};

export const fragmentation: CheckRule<'fragmentation', { member: string; measured: number }> = {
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
    return { ...passesIf(isGood), member: worst.member, measured: worst.share, needed: limit };
  },
};

export const compaction: CheckRule<'compaction', { measured: number; wasCompacted: boolean }> = {
  id: 'compaction',
  limit: 'compactionAge',
  check({ last, facts }, limit) {
    const age = facts.kinds && compactionAge(last, facts.atMs);
    return age && { ...passesIf(age.ageS <= limit), measured: age.ageS, needed: limit, wasCompacted: age.wasCompacted };
  },
};

export const OBJECTS = 'objects';

export const objects: CheckRule<typeof OBJECTS, { kinds: readonly ObjectKind[] }> = {
  id: OBJECTS,
  source: 'counted in etcd',
  check: ({ facts: { kinds } }) => kinds && { verdict: 'pass', kinds },
};
