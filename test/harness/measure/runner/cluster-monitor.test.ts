import { describe, expect, it } from 'vitest';
import { parseReading } from '../../../../src/harness/measure/cluster/metrics/readings.ts';
import { ClusterMonitor, stopReason } from '../../../../src/harness/measure/runner/cluster-monitor.ts';

describe('stopReason', () => {
  const at = (text: string) => [parseReading('m1', 0, text)];
  const healthy = at('etcd_server_has_leader 1\netcd_server_leader_changes_seen_total 3\n');

  it.each([
    [
      'a full database',
      'etcd_mvcc_db_total_size_in_bytes 900\netcd_server_quota_backend_bytes 1000\n',
      'm1: the database uses 90% of its quota',
    ],
    ['no leader', 'etcd_server_has_leader 0\n', 'm1: no leader'],
    ['a new leader', 'etcd_server_leader_changes_seen_total 4\n', 'm1: lost its leader'],
  ])('stops a run for %s', (_, text, trouble) => {
    expect(stopReason(healthy, at(text))).toBe(trouble);
  });

  it('stops a run for a restart, which resets the counter of leader changes', () => {
    const since = (startedAtS, changes) =>
      at(`process_start_time_seconds ${startedAtS}\netcd_server_leader_changes_seen_total ${changes}\n`);
    expect(stopReason(since(100, 3), since(200, 1))).toBe('m1 restarted');
  });

  it('does not stop a run on a healthy cluster', () => {
    expect(stopReason(healthy, healthy)).toBeUndefined();
    expect(
      stopReason(healthy, at('etcd_mvcc_db_total_size_in_bytes 700\netcd_server_quota_backend_bytes 1000\n')),
    ).toBeUndefined();
  });
});

describe('monitoring a cluster without metrics', () => {
  const healthy = { header: { memberId: 1n }, errors: [], leader: 1n, raftTerm: 2, dbSize: 1, dbSizeQuota: 100 };
  const members = ['1', '2'].map((id) => ({ id, name: `m${id}`, role: 'voter' }));
  const cluster = { members, endpoints: [], connection: {} };
  it.each([
    [healthy, []],
    [{ ...healthy, leader: 2n }, ['m1: lost its leader']],
    [{ ...healthy, raftTerm: 4 }, ['m1: lost its leader']],
    [{ ...healthy, errors: ['memberID:2 alarm:NOSPACE '] }, ['m2 raised a NOSPACE alarm']],
    [{ ...healthy, dbSize: 90 }, ['m1: the database uses 90% of its quota']],
    [undefined, ['no member has responded for 6 s']],
  ])(
    'stops the run only if Status shows a new leader or a nearly full database, or fails (%#)',
    async (later, expected) => {
      const reasons = new Set<string>();
      const answers = [healthy, later, later];
      const status = (): Promise<typeof healthy> => {
        const answer = answers.shift();
        return answer === undefined ? Promise.reject(new Error('refused')) : Promise.resolve(answer);
      };
      const monitor = new ClusterMonitor({ status }, cluster, (reason) => reasons.add(reason));
      for (const nowMs of [0, 3_000, 6_000]) {
        monitor.onRound([], nowMs);
        await new Promise(setImmediate);
      }
      expect([...reasons]).toEqual(expected);
    },
  );
});

it.each([
  ['one member still responds', 1_000, []],
  ['no member responds', 0, ['no member has responded for 10 s']],
])('takes a slow round of samples for silence only if it has no new reading: %s', (_, atMs, expected) => {
  const reasons = [];
  const cluster = { members: [], endpoints: [], connection: {} };
  const monitor = new ClusterMonitor({ status: () => new Promise(() => {}) }, cluster, (text) => reasons.push(text));
  monitor.onRound([{ member: 'm1', atMs: 0, values: {} }], 0);
  monitor.onRound([{ member: 'm1', atMs, values: {} }], 10_000);
  expect(reasons).toEqual(expected);
});
