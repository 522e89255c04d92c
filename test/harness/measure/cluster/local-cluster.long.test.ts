/** The member flags that `etcdmark cluster` takes from its command line. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, it } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { makeCertificates } from '../../../../src/harness/measure/cluster/certificates.ts';
import { withControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { httpGet } from '../../../../src/harness/measure/cluster/index.ts';
import { freePorts } from '../../../../src/harness/measure/cluster/ports.ts';
import { clusterTask } from '../../../../src/harness/jobs/benchmark/cluster-task.ts';
import { type BenchMember, ready, Workbench } from '../../../server/e2e/clusters/support/workbench.ts';
import { describeWithPeers } from '../../../support/peers.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-local-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function withCluster(members: number, etcdFlag: string[], use) {
  const cluster = await clusterTask(
    { members, etcdFlag },
    { clock: realClock(), progress: { update() {}, note() {} } },
  );
  return use(cluster).finally(cluster.stop);
}

const put = ({ endpoints }) =>
  withControl({ endpoints }, async (control) => Number((await control.put({ key: 'a' })).header.revision));

it.each([1, 3])('keeps the data of a %i-member cluster, and refuses another size', async (members) => {
  const flags = ['-data-dir', join(folder, `data-${members}`), `--wal-dir=${folder}/wal-${members}`];
  expect([await withCluster(members, flags, put), await withCluster(members, flags, put)]).toEqual([2, 3]);
  await expect(withCluster(4 - members, flags, put)).rejects.toThrow(`use --members ${members}`);
});

it.each([1, 3])('does not disturb a running %i-member cluster whose directory it is given', async (members) => {
  const flags = [`--data-dir=${folder}/busy-${members}`];
  await withCluster(members, flags, async (cluster) => {
    await expect(withCluster(members, flags, put)).rejects.toThrow(`busy-${members} is in use`);
    expect(await put(cluster)).toBe(2);
  });
});

it('serves another client URL and metrics, and appends to a log', async () => {
  const [[secure, metrics], log] = [await freePorts(2), join(folder, 'etcd.log')];
  const { flags, client } = await makeCertificates(folder, Date.now());
  writeFileSync(log, 'earlier\n');
  const own = [
    `--listen-client-urls=https://127.0.0.1:${secure}`,
    `--listen-metrics-urls=http://0.0.0.0:${metrics}`,
    `--log-outputs=${log}`,
  ];
  await withCluster(1, [...own, ...flags.slice(0, 2)], async (cluster) => {
    expect(await put(cluster)).toBe(2);
    expect((await httpGet(`https://127.0.0.1:${secure}/version`, 10_000, { tls: client })).status).toBe(200);
    expect((await httpGet(`http://127.0.0.1:${metrics}/metrics`, 10_000, {})).status).toBe(200);
  });
  expect(readFileSync(log, 'utf8')).toMatch(/^earlier\n./);
});

it('names a log file that cannot be opened', () =>
  expect(withCluster(1, [`--log-outputs=${folder}/missing/x.log`], put)).rejects.toThrow(
    /^member-1 cannot start: .*missing\/x.log: its directory does not exist$/,
  ));

it('reports a WAL that is kept without its database, and replays it', async () => {
  const walDir = join(folder, 'only-wal');
  const start = () =>
    withCluster(1, [`--wal-dir=${walDir}`], async (cluster) => [cluster.walDir ?? cluster.copyOf, await put(cluster)]);
  for (const revision of [2, 3, 4]) expect(await start()).toEqual([walDir, revision]);
});

it('starts three members beside the WAL of a single one', async () => {
  const start = (members: number) => withCluster(members, [`--wal-dir=${folder}/resized`], put);
  expect([await start(1), await start(3), await start(1)]).toEqual([2, 2, 3]);
});

describeWithPeers(['etcd'], 'on the directory of a real etcd', () => {
  let bench: Workbench;
  beforeEach(() => void (bench = new Workbench()));
  afterEach(() => bench.close());

  const putTo = ({ endpoint }: BenchMember) => put({ endpoints: [endpoint] });
  const listChanges = (directory: string) =>
    ['', ...readdirSync(directory, { recursive: true })].map((name) => [name, statSync(join(directory, name)).ctimeMs]);

  it.each([false, true])('keeps a copy, and etcd starts again with its keys (separate WAL: %s)', async (isSeparate) => {
    const wals = isSeparate ? [join(bench.root, 'wal')] : [];
    const walFlags = wals.map((path) => `--wal-dir=${path}`);
    const etcd = await bench.member({ program: 'etcd', flags: walFlags });
    const flags = [`--data-dir=${etcd.dataDir}`, ...walFlags];
    await withControl({ endpoints: [etcd.endpoint] }, (control) => control.put({ key: 'original' }));
    await expect(withCluster(1, flags, put)).rejects.toThrow('a running etcd');
    await etcd.process.terminate();
    const before = [etcd.dataDir, ...wals].map(listChanges);

    await expect(withCluster(3, flags, put)).rejects.toThrow('use --members 1');
    for (const revision of [3, 4]) expect(await withCluster(1, flags, put)).toBe(revision);
    if (isSeparate) expect(await withCluster(1, walFlags, put)).toBe(3);
    if (isSeparate) {
      const bundled = `--data-dir=${bench.root}/bundled`;
      await withCluster(1, [bundled, `--wal-dir=${bench.root}/bundled-wal`], () => Promise.resolve());
      // The database and the WAL do not belong together, so the start may fail.
      await Promise.allSettled([withCluster(1, [bundled, ...walFlags], put)]);
    }
    expect([etcd.dataDir, ...wals].map(listChanges)).toEqual(before);
    if (isSeparate) expect(await withCluster(3, walFlags, put)).toBe(2);

    etcd.process.start();
    await ready(etcd);
    const { kvs } = await withControl({ endpoints: [etcd.endpoint] }, (control) =>
      control.range({ key: 'a', rangeEnd: 'z' }),
    );
    expect(kvs.map(({ key }) => key)).toEqual(['original']);
    expect(await putTo(etcd)).toBe(3);
    await etcd.process.terminate();
    // The first copy is out of date, and would answer 5.
    expect(await withCluster(1, flags, put)).toBe(4);
  });

  it('runs one member of a larger cluster without its peers', async () => {
    const members = await bench.cluster(2, { program: 'etcd' });
    await putTo(members[0]);
    for (const member of members) await member.process.terminate();
    for (const revision of [3, 4])
      expect(await withCluster(1, [`--data-dir=${members[0].dataDir}`], put)).toBe(revision);
  });

  it('uses a directory in place once `serve` has converted it, which `serve` reports at any log level', async () => {
    const etcd = await bench.member({ program: 'etcd' });
    await putTo(etcd);
    await etcd.process.terminate();
    const served = bench.spawnable([...etcd.process.args, `--log-outputs=${bench.root}/log`, '--log-level=error']);
    served.start();
    await served.waitForLine(/etcd can no longer use .*snapshot restore/);
    await served.terminate();
    await withCluster(1, [`--data-dir=${etcd.dataDir}`], async (cluster) => {
      expect([cluster.dataDir, await put(cluster)]).toEqual([etcd.dataDir, 3]);
    });
  });
});
