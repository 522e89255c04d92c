/** A real etcd with unequal quotas is the judge of its plan. */
import { dirname } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { GIB, MIB } from '../../../../src/common/base/byte-units.ts';
import { connectControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { freePorts } from '../../../../src/harness/measure/cluster/ports.ts';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers } from '../../../support/peers.ts';
import { startRealEtcd } from '../../../support/real-etcd.ts';
import { fileSaver, planned } from './planned.ts';

const output = dirname(fileSaver()('empty', ''));

async function startMembers(quotas) {
  const urls = (await freePorts(quotas.length)).map((port) => `http://127.0.0.1:${port}`);
  const start = async (quotaBytes, i) => {
    const member = await startRealEtcd([
      `--name=m${i}`,
      `--listen-peer-urls=${urls[i]}`,
      `--initial-advertise-peer-urls=${urls[i]}`,
      `--initial-cluster=${urls.map((url, j) => `m${j}=${url}`).join()}`,
      `--quota-backend-bytes=${quotaBytes}`,
      '--election-timeout=5000',
    ]);
    onTestFinished(() => member.stop());
    return member;
  };
  return Promise.all(quotas.map(start));
}

describeWithPeers(['etcd'], 'a cluster with one small quota', () => {
  it('is judged by it, even if that member is not an endpoint, or an endpoint is down', async () => {
    const [, { endpoint }, stopped] = await startMembers([16 * MIB, 2 * GIB, 2 * GIB]);
    const load = ['--set=keys=4', '--set=clients=1', '--duration=1s'];
    const run = await runCli([
      'run',
      'mixed-read-write',
      '--endpoints',
      endpoint,
      '--output',
      output,
      ...load,
      '--json',
    ]);
    expect(JSON.parse(run.stdout).target).toMatchObject({
      settings: { quotaBackendBytes: 16 * MIB },
      largestQuotaBytes: 2 * GIB,
    });

    const control = connectControl({ endpoints: [endpoint] });
    onTestFinished(() => control.close());
    let keys = 0;
    const putAndListAlarms = async () => {
      await control.put({ key: `/data/${keys++}`, value: Buffer.alloc(MIB) }).catch(() => undefined);
      return (await control.alarm({})).alarms.length;
    };
    await expect.poll(putAndListAlarms, { interval: 200 }).toBeGreaterThan(0);
    const plan = await planned('--endpoints', endpoint);
    expect(plan.current.quotaBytes).toEqual({ value: 16 * MIB, origin: 'observed' });
    expect(plan.outlook.steps).toContainEqual(expect.objectContaining({ command: `--quota-backend-bytes=${2 * GIB}` }));

    await stopped.stop();
    await expect.poll(() => control.range({ key: 'a' }).then(Boolean, () => false)).toBe(true);
    const degraded = await planned('--endpoints', `${endpoint},${stopped.endpoint}`);
    expect(degraded.current.quotaBytes).toEqual({ value: 16 * MIB, origin: 'assumed' });
    expect(degraded.warnings.join()).toContain('the quota of m2 is unknown');
  });
});
