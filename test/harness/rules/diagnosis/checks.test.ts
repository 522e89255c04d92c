import { describe, expect, it } from 'vitest';
import type { CheckRuling } from '../../../../src/harness/jobs/operations/rules/checks.ts';
import type { ClusterFacts } from '../../../../src/harness/results/diagnosis/facts.ts';
import { checksOf, durations, MIB, timeline } from './support.ts';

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

const failed = (facts: Partial<ClusterFacts> = {}, watched = healthy): CheckRuling[] =>
  checksOf(watched, { ...FACTS, ...facts }).filter(({ verdict }) => verdict !== 'pass');

describe('the cluster health checks', () => {
  it('all pass in a healthy cluster, and each cites a source', () => {
    expect(failed()).toEqual([]);
    const checks = checksOf(healthy, FACTS);
    expect(checks.length).toBeGreaterThan(12);
    expect(checks.every(({ source }) => source.length > 5)).toBe(true);
  });

  it.each<[string, Partial<ClusterFacts>, object]>([
    [
      'a certificate that expires soon',
      { endpoints: [{ member: 'etcd-1', ...secure, certificateEndsAtMs: inDays(12.5) }] },
      { id: 'certificates', days: 12.5, hasExpired: false },
    ],
    [
      'a certificate that has expired',
      { endpoints: [{ member: 'etcd-1', ...secure, certificateEndsAtMs: inDays(-1) }] },
      { id: 'certificates', hasExpired: true },
    ],
    [
      'plain HTTP',
      { endpoints: [{ member: 'etcd-2', usesTls: false, isLoopback: false }] },
      { id: 'encrypted connections', exposed: ['etcd-2'] },
    ],
    [
      'a client port that requires no certificate',
      { endpoints: [{ member: 'etcd-2', ...secure, acceptsAnybody: true }] },
      { id: 'closed client port', exposed: ['etcd-2'] },
    ],
    [
      'clock skew between members',
      {
        endpoints: [
          { member: 'a', ...secure },
          { member: 'b', ...secure, clockAheadS: 9.2 },
        ],
      },
      { id: 'clocks', member: 'b', behind: 'a', measured: 9_000 },
    ],
    ['Secrets in plain text', { secretsAreEncrypted: false }, { id: 'encryption at rest' }],
    ['swap', { host: { ...FACTS.host!, swapBytes: MIB } }, { id: 'no swap' }],
    ['transparent huge pages', { host: { ...FACTS.host!, hugePages: 'always' } }, { id: 'huge pages' }],
    [
      'the bfq I/O scheduler on an SSD',
      { host: { ...FACTS.host!, schedulers: [{ disk: 'sda', scheduler: 'bfq', isRotational: false }] } },
      { id: 'I/O scheduler', disks: [{ disk: 'sda', scheduler: 'bfq' }] },
    ],
  ])('report a failure for %s', (_, facts, expected) => {
    expect(failed(facts)).toMatchObject([{ verdict: 'fail', ...expected }]);
  });

  it('find a short election timeout and a slow disk', () => {
    const members = healthy.members.map((member) => ({ ...member, local: { pid: 7, disks: [], electionMs: 50 } }));
    const slow = timeline({ members, sample: () => ({ syncs: durations(100, 64) }) });
    expect(failed({}, slow)).toMatchObject([
      { id: 'election timeout', member: 'etcd-1', measured: 50, needed: 1_000 },
      {
        id: 'quick disk',
        worst: { member: { info: { name: 'etcd-1' } }, finding: { id: 'slow-p99', figure: 'syncs' } },
      },
    ]);
  });

  it('do not report a missing compaction if the members have just started', () => {
    const startedAgo = (seconds: number) =>
      timeline({ sample: () => ({ compactedAtS: 0, startedAtS: NOW_MS / 1_000 - seconds }) });
    expect(failed({}, startedAgo(60))).toMatchObject([{ id: 'stable leader', verdict: 'inconclusive' }]);
    expect(failed({}, startedAgo(7_200))).toMatchObject([{ id: 'compaction', wasCompacted: false, measured: 7_200 }]);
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
    expect(failed({}, watched).map(({ id }) => id)).toEqual([
      'odd number of members',
      'one version',
      'followers keep up',
      'fragmentation',
      'compaction',
    ]);
  });
});

it('fails the "stable leader" check for frequent leader changes before monitoring began', () => {
  const watched = timeline({ sample: () => ({ leadersSeen: 5, startedAtS: NOW_MS / 1_000 - 300 }) });
  expect(failed({}, watched)).toMatchObject([{ id: 'stable leader', verdict: 'fail', count: 4, upS: 300 }]);
});

it('passes the encryption and client port checks with a caveat for plain HTTP on loopback', () => {
  const endpoints = [{ member: 'etcd-1', usesTls: false, isLoopback: true, acceptsAnybody: true }];
  const limited = checksOf(healthy, { ...FACTS, endpoints }).filter(({ isLimited }) => isLimited);
  expect(limited.map(({ id }) => id)).toEqual(['encrypted connections', 'closed client port']);
});

it('does not say that the clocks agree if one was not read', () => {
  const endpoints = [FACTS.endpoints[0]!, { member: 'etcd-2', usesTls: true, isLoopback: false }];
  const clocks = checksOf(timeline(), { ...FACTS, endpoints }).find(({ id }) => id === 'clocks');
  expect(clocks).toMatchObject({ verdict: 'inconclusive', unread: ['etcd-2'] });
});

it.each(['one version', 'followers keep up', 'room in the database', 'certificates', 'closed client port'])(
  'does not pass the health check "%s" for a member that never responded',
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
    expect(before.find(({ id }) => id === check)?.verdict).toBe('pass');
    expect(after.find(({ id }) => id === check)).toMatchObject({ verdict: 'inconclusive', unread: ['silent'] });
  },
);
