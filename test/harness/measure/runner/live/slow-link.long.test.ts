/** The cleanup and the paged reads against a real etcd, behind a throttled relay and during a NOSPACE alarm. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { MIB } from '../../../../../src/common/base/byte-units.ts';
import { connectControl, type ControlClient } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { prefixRange } from '../../../../../src/harness/measure/cluster/key-ranges.ts';
import { cleanUp } from '../../../../../src/harness/measure/runner/clean-up.ts';
import { buildLeaseId, leaseTagFor } from '../../../../../src/harness/measure/runner/lease-ids.ts';
import { describeWithPeers } from '../../../../support/peers.ts';
import { startRealEtcd } from '../../../../support/real-etcd.ts';

const LEASE_ID = buildLeaseId(leaseTagFor('/run'), 1);
const VALUE = Buffer.alloc(100_000);
/** The user's keys on both sides of the run's prefix. */
const USER_KEYS = ['/run', '/run.', '/run0', '/runs/a'];

function connectTo(endpoint: string): ControlClient {
  const control = connectControl({ endpoints: [endpoint], dialTimeoutMs: 60_000 });
  onTestFinished(() => control.close());
  return control;
}

async function startEtcd(flags: readonly string[] = []) {
  const etcd = await startRealEtcd(flags);
  onTestFinished(() => etcd.stop());
  const control = connectControl({ endpoints: [etcd.endpoint], timeoutMs: 200_000, dialTimeoutMs: 200_000 });
  onTestFinished(() => control.close());
  for (const key of USER_KEYS) await control.put({ key });
  const listKeys = async () => (await control.range({ ...prefixRange(''), keysOnly: true })).kvs.map(({ key }) => key);
  return { endpoint: etcd.endpoint, control, listKeys };
}

async function startRelay(endpoint: string, bytesPerS: number): Promise<string> {
  const server = createServer((client) => {
    const etcd = connect(Number(endpoint.split(':')[1]), '127.0.0.1');
    client.pipe(etcd);
    etcd.on('data', (chunk) => {
      etcd.pause();
      client.write(chunk);
      setTimeout(() => etcd.resume(), (1000 * chunk.length) / bytesPerS);
    });
    for (const socket of [client, etcd]) socket.on('error', () => undefined);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describeWithPeers(['etcd'], 'cleanUp', () => {
  it('deletes more data than the link carries within one timeout, and revokes its lease', async () => {
    const { endpoint, control, listKeys } = await startEtcd();
    const { id: lease } = await control.leaseGrant({ id: LEASE_ID, ttl: 3_600 });
    for (let i = 0; i < 220; i++) await control.put({ key: `/run/${i}`, value: VALUE, lease: i === 99 ? lease : 0n });
    const relay = await startRelay(endpoint, 3 * MIB);
    expect(await cleanUp(connectTo(relay), '/run', { endpoints: [relay] })).toBeUndefined();
    expect(await listKeys()).toEqual(USER_KEYS);
    expect((await control.leaseLeases({})).leases).toEqual([]);
  });

  it('deletes the keys and leases during a NOSPACE alarm', async () => {
    const { endpoint, control, listKeys } = await startEtcd([`--quota-backend-bytes=${4 * MIB}`]);
    const { id: lease } = await control.leaseGrant({ id: LEASE_ID, ttl: 3_600 });
    const fill = async () => {
      for (let i = 0; ; i++) await control.put({ key: `/run/${i}`, value: VALUE, lease });
    };
    await expect(fill()).rejects.toThrow('space');
    await expect.poll(async () => (await control.alarm({})).alarms).toHaveLength(1);
    expect(await cleanUp(connectTo(endpoint), '/run', { endpoints: [endpoint] })).toBeUndefined();
    expect(await listKeys()).toEqual(USER_KEYS);
    expect((await control.leaseLeases({})).leases).toEqual([]);
  });
});
