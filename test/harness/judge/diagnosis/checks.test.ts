import { describe, expect, it } from 'vitest';
import { checksOf } from '../../../../src/harness/judge/diagnosis/checks.ts';
import type { ClusterFacts } from '../../../../src/harness/results/diagnosis/facts.ts';
import { durations, MIB, timeline } from './support.ts';

const DAY_MS = 86_400_000;
const NOW_MS = Date.parse('2026-12-17T09:48:00Z');
const inDays = (days: number): number => NOW_MS + days * DAY_MS;

const secure = {
  usesTls: true,
  isLoopback: false,
  acceptsAnybody: false,
  clockAheadS: 0.2,
  certificateEndsAtMs: inDays(300),
};
const FACTS: ClusterFacts = {
  atMs: NOW_MS,
  endpoints: ['etcd-1', 'etcd-2', 'etcd-3'].map((member) => ({ member, ...secure })),
  kinds: [{ name: 'pods', count: 1_204, meanBytes: 9_626 }],
  secretsAreEncrypted: true,
  host: { swapBytes: 0, hugePages: 'madvise', schedulers: [{ disk: 'sda', scheduler: 'none', isRotational: false }] },
};
const healthy = timeline({
  sample: () => ({ compactedAtS: NOW_MS / 1_000 - 100, appliedIndex: 1_000, inUseBytes: 90 * MIB }),
});

const failed = (facts: Partial<ClusterFacts> = {}, watched = healthy): string[] =>
  checksOf(watched, { ...FACTS, ...facts })
    .filter(({ verdict }) => verdict !== 'pass')
    .map(({ name, text }) => `${name}: ${text}`);

describe('the checks', () => {
  it('all pass in a healthy cluster, and each has its source', () => {
    expect(failed()).toEqual([]);
    const checks = checksOf(healthy, FACTS);
    expect(checks.length).toBeGreaterThan(12);
    expect(checks.every(({ source }) => source.length > 5)).toBe(true);
  });

  it.each<[string, Partial<ClusterFacts>, RegExp]>([
    [
      'a certificate',
      { endpoints: [{ member: 'etcd-1', ...secure, certificateEndsAtMs: inDays(12.5) }] },
      /^certificates: .*expires in 12 days/,
    ],
    [
      'a certificate that has expired',
      { endpoints: [{ member: 'etcd-1', ...secure, certificateEndsAtMs: inDays(-1) }] },
      /has expired/,
    ],
    [
      'plain HTTP',
      { endpoints: [{ member: 'etcd-2', usesTls: false, isLoopback: false }] },
      /^encrypted connections: etcd-2 sends/,
    ],
    [
      'an open port',
      { endpoints: [{ member: 'etcd-2', ...secure, acceptsAnybody: true }] },
      /^closed client port: etcd-2 answers everybody/,
    ],
    [
      'clocks',
      {
        endpoints: [
          { member: 'a', ...secure },
          { member: 'b', ...secure, clockAheadS: 9.2 },
        ],
      },
      /^clocks: .*b is 9 s ahead of a/,
    ],
    ['Secrets in plain text', { secretsAreEncrypted: false }, /^encryption at rest/],
    ['swap', { host: { ...FACTS.host!, swapBytes: MIB } }, /^no swap/],
    ['huge pages', { host: { ...FACTS.host!, hugePages: 'always' } }, /^huge pages/],
    [
      'a scheduler',
      { host: { ...FACTS.host!, schedulers: [{ disk: 'sda', scheduler: 'bfq', isRotational: false }] } },
      /^I\/O scheduler: sda uses bfq/,
    ],
  ])('find %s', (_, facts, expected) => {
    expect(failed(facts)).toEqual([expect.stringMatching(expected)]);
  });

  it('find a short election timeout and a slow disk', () => {
    const members = healthy.members.map((member) => ({ ...member, local: { pid: 7, disks: [], electionMs: 50 } }));
    const slow = timeline({ members, sample: () => ({ syncs: durations(100, 64) }) });
    expect(failed({}, slow)).toEqual([
      expect.stringMatching(/^election timeout: .*etcd-1 is 50 ms: .*default is 1 s/),
      expect.stringMatching(/^quick disk: etcd-1 has the slowest disk. 1% of its WAL syncs take over 32 ms/),
    ]);
  });

  it('do not miss a compaction while the members have just started', () => {
    const startedAgo = (seconds: number) =>
      timeline({ sample: () => ({ compactedAtS: 0, startedAtS: NOW_MS / 1_000 - seconds }) });
    expect(failed({}, startedAgo(60))).toEqual([expect.stringMatching(/^stable leader: Not known/)]);
    expect(failed({}, startedAgo(7_200))).toEqual([
      'compaction: The history was not compacted since the members started 2 h ago',
    ]);
  });

  it('find an even number of members, different versions, a follower behind, fragmentation and an old compaction', () => {
    const watched = timeline({
      members: healthy.members.slice(0, 2).map((member, i) => ({ ...member, version: `3.6.${i}` })),
      sample: (member) => ({
        appliedIndex: member === 'etcd-1' ? 90_000 : 1_000,
        databaseBytes: 900 * MIB,
        inUseBytes: 90 * MIB,
        compactedAtS: NOW_MS / 1_000 - 7_200,
      }),
    });
    expect(failed({}, watched).map((text) => text.split(':')[0])).toEqual([
      'odd number of members',
      'one version',
      'followers keep up',
      'fragmentation',
      'compaction',
    ]);
  });
});

it('counts the leader changes before the watch', () => {
  const watched = timeline({ sample: () => ({ leadersSeen: 5, startedAtS: NOW_MS / 1_000 - 300 }) });
  expect(failed({}, watched)).toEqual(['stable leader: 4 leader changes since the members started 5 min ago']);
});

it('does not call plain HTTP on this machine encrypted or closed', () => {
  const endpoints = [{ member: 'etcd-1', usesTls: false, isLoopback: true, acceptsAnybody: true }];
  const limited = checksOf(healthy, { ...FACTS, endpoints }).filter(({ isLimited }) => isLimited);
  expect(limited.map(({ name }) => name)).toEqual(['encrypted connections', 'closed client port']);
});

it('does not say that the clocks agree if one was not read', () => {
  const endpoints = [FACTS.endpoints[0]!, { member: 'etcd-2', usesTls: true, isLoopback: false }];
  const clocks = checksOf(timeline(), { ...FACTS, endpoints }).find(({ name }) => name === 'clocks');
  expect(clocks).toMatchObject({ verdict: 'inconclusive', text: 'Not known: no clock of etcd-2 was read' });
});

it.each(['one version', 'followers keep up', 'room in the database', 'certificates', 'closed client port'])(
  'does not pass "%s" for a member that never answered',
  (check) => {
    const plain = timeline();
    const whole = {
      ...plain,
      members: plain.members.map((member) => ({ ...member, version: '3.6.16' })),
      samples: plain.samples.map((sample) => ({ ...sample, appliedIndex: 7 })),
    };
    const members = [...whole.members, { name: 'silent', endpoint: 'silent:2379' }];
    const endpoints = [...FACTS.endpoints, { member: 'silent', usesTls: true, isLoopback: false }];
    const [before, after] = [checksOf(whole, FACTS), checksOf({ ...whole, members }, { ...FACTS, endpoints })];
    expect(before.find(({ name }) => name === check)?.verdict).toBe('pass');
    expect(after.find(({ name }) => name === check)?.text).toMatch(/^Not known: no \w+ of silent was read$/);
  },
);
