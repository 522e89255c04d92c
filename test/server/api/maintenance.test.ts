import { describe, expect, it } from 'vitest';
import { DowngradeAction } from '../../../src/common/api/index.ts';
import { MemoryCluster } from '../../support/memory-cluster.ts';
import { MemberClient } from '../support/member-client.ts';

it('HashKV answers with the revision that it hashed, also if a write comes in between', () => {
  const cluster = new MemoryCluster(1);
  const services = cluster.elect();
  const { member } = services;
  const client = new MemberClient(services, cluster.clock);
  const { currentRevision } = member.store;
  const { hashing } = member;
  const finish = hashing.finishHashKV.bind(hashing);
  // A large database takes that long.
  hashing.finishHashKV = (...hash) => void cluster.clock.after(1_000, () => finish(...hash));

  const hashed = client.unary('hashKV', {});
  client.unary('put', { key: 'later' });
  cluster.clock.advance(2_000);
  expect(member.store.currentRevision).toBe(currentRevision + 1);
  expect(hashed.answer).toMatchObject({ hashRevision: currentRevision, header: { revision: currentRevision } });
});

describe('Downgrade', () => {
  const version = '3.5';

  it('lowers the storage version of every member until the downgrade is cancelled', () => {
    const cluster = new MemoryCluster(3);
    cluster.elect();
    const clients = [0, 1, 2].map((i) => new MemberClient(cluster.services(i), cluster.clock));
    const send = (action: number): unknown => {
      const call = clients[0]!.unary('downgrade', { action, version });
      cluster.clock.advance(500);
      return call.answer ?? call.failure?.message;
    };
    const versions = (): unknown[] => {
      const calls = clients.map((client) => client.unary('status', {}));
      cluster.clock.advance(100);
      return calls.map(({ answer }) => [answer?.storageVersion, answer?.downgradeInfo]);
    };
    const normal = ['3.6.0', { enabled: false, targetVersion: '' }];
    const lowered = ['3.5.0', { enabled: true, targetVersion: '3.5.0' }];

    expect(send(DowngradeAction.VALIDATE)).toMatchObject({ version: '3.6' });
    expect(versions()).toEqual([normal, normal, normal]);
    expect(send(DowngradeAction.ENABLE)).toMatchObject({ version: '3.6' });
    expect(versions()).toEqual([lowered, lowered, lowered]);
    expect(send(DowngradeAction.ENABLE)).toBe('etcdserver: invalid downgrade target version');

    cluster.crash(0);
    cluster.start(0);
    cluster.clock.advance(5_000);
    clients[0] = new MemberClient(cluster.services(0), cluster.clock);
    expect(versions()).toEqual([lowered, lowered, lowered]);

    expect(send(DowngradeAction.CANCEL)).toMatchObject({ version: '3.5' });
    expect(versions()).toEqual([normal, normal, normal]);
    expect(send(DowngradeAction.CANCEL)).toMatchObject({ version: '3.6' });
  });

  it('rejects every target except the previous minor version', () => {
    const cluster = new MemoryCluster(1);
    const client = new MemberClient(cluster.elect(), cluster.clock);
    const answerTo = (target: string): string => {
      const call = client.unary('downgrade', { action: DowngradeAction.VALIDATE, version: target });
      cluster.clock.advance(500);
      return call.failure?.message ?? 'ok';
    };
    for (const target of ['3.5', '3.5.0', '3.5.9-rc.1']) expect(answerTo(target), target).toBe('ok');
    for (const target of ['3.4', '3.6', '3.7.1']) {
      expect(answerTo(target), target).toBe('etcdserver: invalid downgrade target version');
    }
    for (const target of ['', '3', 'v3.5', '3.5.0.1']) {
      expect(answerTo(target), target).toBe('etcdserver: wrong downgrade target version format');
    }
  });
});
