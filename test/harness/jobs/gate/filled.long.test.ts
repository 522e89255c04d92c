/** Gates and runs on a filled database, with a real etcd. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { connectControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget } from '../../../../src/harness/measure/cluster/index.ts';
import type { GateDocument } from '../../../../src/harness/results/gate.ts';
import type { Run } from '../../../../src/harness/results/run/index.ts';
import { fillDatabase } from '../../../../src/harness/measure/runner/index.ts';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-filled-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** One pair. */
async function gate(side: string, ...more: string[]): Promise<GateDocument> {
  const argv = ['gate', '--baseline', side, '--candidate', side, '--time-budget', '1s', '--json', ...more];
  const { exitCode, stdout, stderr } = await runCli(argv);
  expect(exitCode, stderr + stdout).toBe(3);
  return JSON.parse(stdout) as GateDocument;
}

describeWithPeers(['etcd'], 'a database that is filled with data before measuring', () => {
  it('lets the default gate cover reads, writes, watches, compaction and memory, and is then removed', async () => {
    const folder = newFolder();
    const { results, notes } = await gate(`${peerPath('etcd')} data-root=${folder}`);
    const wanted = ['listP50Ms', 'keysOnlyP50Ms', 'countP50Ms', 'watchP50Ms', 'leaseRenewalP50Ms', 'compactionP99Ms'];
    expect(results.map(({ metric }) => metric)).toEqual(
      expect.arrayContaining([
        ...wanted,
        'serializableReadP50Ms',
        'allocationsPerWrite',
        'allocatedBytesPerRead',
        'writeP50Ms',
        'crowdedReadP50Ms',
        'peakMemoryBytes',
        'laggingWriteMeanMs',
        'slowWriteShare',
        'slowReadShare',
        'startMs',
        'watchProgressMs',
        'dbInUseBytes',
        'dbSizeBytes',
      ]),
    );
    expect(notes).toEqual([
      expect.stringMatching(/^Covered: .*compaction.*memory/),
      expect.stringMatching(/^Not covered: stalls[^;]*--time-budget 8m/),
    ]);
    expect(readdirSync(folder)).toEqual([]);
  });

  it('on a running cluster, is not compacted without --allow-compaction, and its keys are deleted afterward', async () => {
    const target = await startTarget({ kind: 'etcd', binary: peerPath('etcd'), members: 1 }, { clock: realClock() });
    const control = connectControl(target.connection);
    onTestFinished(() => target.stop().finally(() => control.close()));
    await control.put({ key: 'mine', value: Uint8Array.of(1) });
    const { results, notes } = await gate(
      target.endpoints[0]!,
      '--profile',
      'steady-state',
      '--allow-fill',
      '--database-size',
      '1MiB',
    );
    expect(results.map(({ metric }) => metric)).toContain('steady-state.list pods.p50Ms');
    expect(notes[1]).toMatch(/^Not covered: .*--allow-compaction.*memory/);
    expect(notes.at(-1)).toContain('ignores the thresholds in steady-state');
    expect((await control.range({ key: 'mine', revision: 2 })).count).toBe(1);
    expect((await control.range({ key: '\0', rangeEnd: '\0', countOnly: true })).count).toBe(1);
  });

  it('reaches the requested size, with free pages and uncompacted history', async () => {
    const clock = realClock();
    const target = await startTarget({ kind: 'etcd', binary: peerPath('etcd'), members: 1 }, { clock });
    const control = connectControl(target.connection);
    onTestFinished(() => target.stop().finally(() => control.close()));
    await fillDatabase(target, {
      sizeBytes: 32 << 20,
      prefix: '/content',
      clock,
      signal: new AbortController().signal,
    });
    const { dbSize, dbSizeInUse, header } = await control.status({});
    expect(dbSize / (32 << 20)).toBeCloseTo(1, 0);
    expect(dbSizeInUse / dbSize).toBeLessThan(0.85);
    await expect(control.range({ key: 'a', revision: 2 })).rejects.toThrow('compacted');
    expect((await control.range({ key: 'a', revision: Math.round(0.6 * header!.revision) })).count).toBe(0);
  });

  it('is compacted during a run', async () => {
    const target = ['--etcd', peerPath('etcd'), '--members', '1', '--database-size', '32MiB'];
    const { stdout } = await runCli([
      'run',
      'lease-churn',
      ...target,
      '--rate-scale',
      '0.05',
      '--duration',
      '4s',
      '--json',
      '--output',
      newFolder(),
    ]);
    const { events, profile } = JSON.parse(stdout) as Run;
    expect(events?.map(({ kind }) => kind)).toContain('compaction');
    expect(profile.description).toContain('(database size 32');
  });
});
