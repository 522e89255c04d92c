import { expect, it } from 'vitest';
import { AlarmAction, AlarmType } from '../../../src/common/api/index.ts';
import { MemoryCluster } from '../../support/memory-cluster.ts';
import { MemberClient } from '../support/member-client.ts';

it('raises no alarm if a write is refused because of another member’s alarm', () => {
  const cluster = new MemoryCluster(1);
  const client = new MemberClient(cluster.elect(), cluster.clock);
  const raised = { action: AlarmAction.ACTIVATE, memberId: 4711n, alarm: AlarmType.NOSPACE };
  client.unary('alarm', raised);
  cluster.clock.advance(1000);
  const put = client.unary('put', { key: 'a' });
  cluster.clock.advance(1000);
  expect(put.failure?.message).toBe('etcdserver: mvcc: database space exceeded');
  const alarms = client.unary('alarm', { action: AlarmAction.GET });
  cluster.clock.advance(1000);
  expect(alarms.answer?.alarms).toEqual([{ memberId: 4711n, alarm: AlarmType.NOSPACE }]);
});

it('raises NOSPACE before it rejects a write that exceeds the quota', () => {
  const cluster = new MemoryCluster(3);
  const services = cluster.elect();
  const client = new MemberClient(services, cluster.clock);
  services.member.store.hasRoomForRequest = () => false;
  const put = client.unary('put', { key: 'a' });
  for (let ms = 0; ms < 1000 && put.failure === undefined; ms++) cluster.clock.advance(1);
  expect(put.failure?.message).toBe('etcdserver: mvcc: database space exceeded');
  expect(services.member.store.alarms.isActive(AlarmType.NOSPACE)).toBe(true);
});
