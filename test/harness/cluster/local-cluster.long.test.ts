/** The member flags that `etcdmark cluster` takes from its command line. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { realClock } from '../../../src/common/platform/clock.ts';
import { makeCertificates } from '../../../src/harness/cluster/certificates.ts';
import { withControl } from '../../../src/harness/cluster/control/index.ts';
import { httpGet } from '../../../src/harness/cluster/index.ts';
import { freePorts } from '../../../src/harness/cluster/ports.ts';
import { clusterTask } from '../../../src/harness/tasks/cluster.ts';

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

it('does not disturb a running cluster whose directory it is given', async () => {
  const flags = [`--data-dir=${folder}/busy`];
  await withCluster(1, flags, async (cluster) => {
    await expect(withCluster(1, flags, put)).rejects.toThrow('exited');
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
