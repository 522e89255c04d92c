/** What follows from the members of a running cluster. */
import { describe, expect, it } from 'vitest';
import { GIB, MIB } from '../../../src/common/base/byte-units.ts';
import { writeWarnings } from '../../../src/harness/cluster/running/warnings.ts';
import { countVoters, oldestVersion, withEarlierReading } from '../../../src/harness/judge/cluster.ts';
import { currentDatabase } from '../../../src/harness/judge/current-database.ts';
import { memberSizes } from '../../../src/harness/runner/quota/member-size.ts';

/** Each argument is `[file, in use, quota]` in MiB, or undefined for a member that could not be read. */
const members = (...sizes) =>
  sizes.map((size, i) => {
    const [fileBytes, inUseBytes, quotaBytes] = (size ?? []).map((mib) => mib * MIB);
    const database = size && { fileBytes, inUseBytes, quotaBytes };
    return { id: `${i + 1}`, name: `m${i + 1}`, role: 'voter', database, appliedIndex: 0 };
  });

const inMiB = ({ member, fileBytes, quotaBytes }) => [member, fileBytes / MIB, quotaBytes && quotaBytes / MIB];

describe('the member with the least room', () => {
  it.each([
    ['has the smallest quota', members([9, 9, 64], [8, 8, 16]), undefined, ['m2', 8, 16]],
    ['has the largest file if the quotas are equal', members([1, 1, 64], [9, 1, 64]), undefined, ['m2', 9, 64]],
    ['is one near its own quota', members([60, 1, 64], [1, 1, 16]), undefined, ['m1', 60, 64]],
    ['is not one without a quota', members([60, 1, -1], [1, 1, 16]), undefined, ['m2', 1, 16]],
    ['keeps a quota that --quota exceeds', members([9, 9, 64], [8, 8, 16]), 32, ['m2', 8, 16]],
    ['gets --quota if that is smaller', members([9, 9, 64], [8, 8, 64]), 32, ['m1', 9, 32]],
    [
      'is an unread one for --quota, without another’s free pages',
      members([30, 2, 64], undefined),
      16,
      [undefined, 2, 16],
    ],
    ['is a read one if --quota is larger', members([2, 2, 64], undefined), 128, ['m1', 2, 64]],
  ])('%s', (_, list, givenMiB, expected) => {
    expect(inMiB(currentDatabase(list, givenMiB && givenMiB * MIB))).toEqual(expected);
  });

  it('is the one that raised the alarm, even if it cannot be read', () => {
    const [m1, m2] = members([18, 15, 64], undefined);
    const present = currentDatabase([
      { ...m1, alarms: [] },
      { ...m2, alarms: ['NOSPACE'] },
    ]);
    expect([...inMiB(present), present.alarms]).toEqual(['m2', 15, undefined, ['NOSPACE']]);
  });
});

describe('an unread member', () => {
  const guarded = (list, givenMiB) =>
    memberSizes(
      list,
      list.filter(({ database }) => database),
      givenMiB && givenMiB * MIB,
    ).map(({ member, quotaBytes, quotaOrigin }) => [member, quotaBytes / MIB, quotaOrigin]);

  it.each([
    ['the smallest that was read', members([1, 1, 64], undefined), undefined, [64, 'assumed']],
    ['at most etcd’s default', members([1, 1, 8192], undefined), undefined, [2048, 'assumed']],
    ['the default if it only lacks its quota', members([1, 1, -1], [1, 1]), undefined, [2048, 'assumed']],
    ['--quota', members([1, 1, 64], undefined), 16, [16, 'given']],
    [
      'a read one if the data disproves the default',
      members([3000, 3000, 8192], undefined),
      undefined,
      [8192, 'assumed'],
    ],
  ])('is guarded with %s', (_, list, givenMiB, expected) => {
    expect(guarded(list, givenMiB)[1]).toEqual(['m2', ...expected]);
  });

  it('does not change the quota of a member that was read', () => {
    for (const givenMiB of [16, 128])
      expect(guarded(members([1, 1, 64], undefined), givenMiB)[0]).toEqual(['m1', 64, undefined]);
  });

  it('is named before the first write', () => {
    const cluster = { members: members([1, 1, 8192], undefined, undefined), endpoints: [] };
    expect(writeWarnings(cluster, undefined, 'start').map(({ text }) => text)).toEqual([
      'Only m1 is reachable, so the quotas of m2 and m3 are unknown. The run assumes 2 GiB. If one is smaller, stop now and add --quota.',
    ]);
  });

  it('is filled in from an earlier reading of the same member only', () => {
    const now = members([2, 2, 64], undefined, undefined);
    const earlier = members([1, 1, 8], [1, 1, 16]);
    expect(withEarlierReading(now, earlier).map(({ database }) => database?.quotaBytes / MIB)).toEqual([64, 16, NaN]);
    const withoutIds = earlier.map((member) => ({ ...member, id: undefined }));
    expect(currentDatabase(withEarlierReading(now, withoutIds)).quotaBytes).toBe(8 * MIB);
  });

  it('is not one that has never started', () => {
    const [m1, m2] = members([1, 1, 8 * 1024], undefined);
    expect(currentDatabase([m1, m2]).unread).toMatchObject({ names: ['m2'], assumedBytes: 2 * GIB });
    expect(currentDatabase([m1, { ...m2, role: 'not-started' }]).unread).toBeUndefined();
  });
});

it('keeps guarding a member that stops answering, with its own quota and the others’ data', () => {
  const [first, now] = [members([1, 1, 256], [1, 1, 16]), members([14, 13, 256])];
  expect(memberSizes(first, now, undefined)[1]).toMatchObject({
    member: 'm2',
    inUseBytes: 13 * MIB,
    quotaBytes: 16 * MIB,
  });
});

it('counts only the voters, and takes the oldest version', () => {
  const list = [
    { name: 'a', role: 'voter', version: '3.6.16' },
    { name: 'b', role: 'learner', version: '3.6.9' },
    { name: 'c', role: 'not-started' },
  ];
  expect([countVoters(list), oldestVersion(list)]).toEqual([1, '3.6.9']);
});
