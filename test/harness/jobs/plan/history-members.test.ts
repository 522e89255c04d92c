/** The members of a cluster in Prometheus. The lines are those of etcd 3.4.23 and 3.6.16, with shorter IDs. */
import { expect, it } from 'vitest';
import { membersFromHistory } from '../../../../src/harness/jobs/plan/measure/history-members.ts';
import { parseMembership } from '../../../../src/harness/measure/cluster/metrics/membership.ts';
import { parseReading } from '../../../../src/harness/measure/cluster/metrics/readings.ts';

const rtt = (to, count) => `etcd_network_peer_round_trip_time_seconds_bucket{To="${to}",le="+Inf"} ${count}
etcd_network_peer_round_trip_time_seconds_sum{To="${to}"} 0.002634761
etcd_network_peer_round_trip_time_seconds_count{To="${to}"} ${count}`;

/** `probed` peers are still measured, and `stale` ones no longer. `known` is set for etcd 3.6. */
function member(id, { probed = '', stale = '', known, isUp = true, isLearner = false, spanS = 60 } = {}) {
  const scrape = (step) =>
    [
      'etcd_mvcc_db_total_size_in_bytes 32768\netcd_server_has_leader 1\netcd_server_quota_backend_bytes 6.7108864e+07',
      `etcd_server_is_learner ${Number(isLearner)}`,
      `etcd_server_version{server_version="${known ? '3.6.16' : '3.4.23'}"} 1`,
      ...[...probed].map((to) => rtt(to, 2 + 4 * step)),
      ...[...stale].map((to) => rtt(to, 2)),
      ...[...(known ? known + stale : '')].map(
        (to) => `etcd_network_known_peers{Local="${id}",Remote="${to}"} ${Number(known.includes(to))}`,
      ),
    ].join('\n');
  const readings = [0, 1].map((step) => parseReading(id, step * spanS * 1_000, scrape(step)));
  return { name: id, id, readings, scrapes: [{ atMs: 0, isUp, tookMs: 1 }], membership: parseMembership(scrape(1)) };
}

const listed = (...members) =>
  membersFromHistory({ stepS: 1, members }).map(
    ({ name, role, database }) => `${name}${role === 'learner' ? ' (learner)' : ''}${database ? '' : ' (unread)'}`,
  );

it('drops a removed member of etcd 3.6 at once, although its last sample is recent', () => {
  const view = { known: 'ab', stale: 'c', spanS: 5 };
  const removed = member('c', { known: 'abc', isUp: false, spanS: 5 });
  expect(listed(member('a', view), member('b', view), removed)).toEqual(['a', 'b']);
});

it('drops a removed member of etcd 3.4 once its RTT is no longer measured', () => {
  const [a, b] = [member('a', { probed: 'b', stale: 'c' }), member('b', { probed: 'a', stale: 'c' })];
  expect(listed(a, b, member('c', { probed: 'ab', isUp: false }))).toEqual(['a', 'b']);
});

it('keeps a member that is down, or that is not scraped', () => {
  const [a, b] = [member('a', { probed: 'bc' }), member('b', { probed: 'ac' })];
  expect(listed(a, b, member('c', { probed: 'ab', isUp: false }))).toEqual(['a', 'b', 'c']);
  expect(listed(a, b)).toEqual(['a', 'b', 'member c (unread)']);
  expect(listed(member('a', { known: 'abc' }))).toEqual(['a', 'member b (unread)', 'member c (unread)']);
});

it('keeps a peer if the history is too short to show a probe', () => {
  expect(listed(member('a', { stale: 'b', spanS: 10 }))).toEqual(['a', 'member b (unread)']);
});

it('tells a learner from a voter', () => {
  expect(listed(member('a', { known: 'ab' }), member('b', { known: 'ab', isLearner: true }))).toEqual([
    'a',
    'b (learner)',
  ]);
});

it('counts the peers if Prometheus drops the member IDs', () => {
  expect(listed({ ...member('a', { probed: 'bc' }), id: undefined })).toHaveLength(3);
});

it('keeps a member that serves, although a lagging one has not heard of it', () => {
  expect(listed(member('a', { known: 'a' }), member('b', { known: 'ab' }))).toEqual(['a', 'b']);
});
