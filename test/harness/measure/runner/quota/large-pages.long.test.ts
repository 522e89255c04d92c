import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { KIB, MIB } from '../../../../../src/common/base/byte-units.ts';
import { connectControl } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { runCli } from '../../../../support/cli.ts';
import { describeWithPeers } from '../../../../support/peers.ts';
import { startRealEtcd } from '../../../../support/real-etcd.ts';
import { emptyBboltFile } from './empty-bbolt.ts';

const PAGE_BYTES = 64 * KIB;

/** bbolt keeps the page size of an existing file. */
async function startEtcdWithLargePages(quotaBytes: number) {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
  const snap = join(directory, 'data', 'member', 'snap');
  mkdirSync(snap, { recursive: true, mode: 0o700 });
  writeFileSync(join(snap, 'db'), emptyBboltFile(PAGE_BYTES));
  const etcd = await startRealEtcd([`--data-dir=${join(directory, 'data')}`, `--quota-backend-bytes=${quotaBytes}`]);
  const control = connectControl({ endpoints: [etcd.endpoint] });
  onTestFinished(async () => {
    control.close();
    await etcd.stop();
    rmSync(directory, { recursive: true });
  });
  const run = async (args: string) => {
    const common = ['run', 'mixed-read-write', '--endpoints', etcd.endpoint, '--output', join(directory, 'results')];
    return JSON.parse((await runCli([...common, ...`--json --set reads=0 ${args}`.split(' ')])).stdout);
  };
  return { control, run };
}

describeWithPeers(['etcd'], 'a running etcd with 64 KiB pages', () => {
  // A value of 33 kB costs almost twice as much as with 4 KiB pages, so 700 keys fit only in the estimate.
  it.each([
    [64, '33kB', '--set keys=700', 0.37],
    [64, '100kB', '--set keys=4 --set rate=16', 0.3],
    // Without a rate, the run can stop after its first portion.
    [512, '33kB', '--set keys=100', 0.1],
  ])('stays writable: %i MiB, %s values, %s', async (quotaMiB, size, load, minShare) => {
    const { control, run } = await startEtcdWithLargePages(quotaMiB * MIB);
    const { warnings } = await run(`${load} --set value-size=${size} --duration 200s`);
    expect(warnings.map(({ code }) => code)).toContain('no-room');

    // etcd compares its quota with the size at the last commit, which a compaction of no revisions forces.
    await control.compact({ revision: 1, physical: true });
    await control.put({ key: 'a' });
    expect((await control.alarm({})).alarms).toEqual([]);
    const { dbSize, dbSizeInUse } = await control.status({});
    expect([dbSize % PAGE_BYTES, dbSizeInUse % PAGE_BYTES]).toEqual([0, 0]);
    expect(dbSizeInUse / (quotaMiB * MIB)).toBeGreaterThan(minShare);
    // The pages that the last commits copied still count as in use.
    expect(dbSizeInUse / (quotaMiB * MIB)).toBeLessThan(0.42);
  });
});
