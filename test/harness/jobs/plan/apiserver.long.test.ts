/** Plans from the metrics of kube-apiserver, by URL, kubeconfig and file. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { observeMetrics } from '../../../../src/harness/jobs/plan/measure/apiserver.ts';
import { resourceFromPath } from '../../../../src/harness/measure/cluster/resources.ts';
import { parseMetrics } from '../../../../src/harness/measure/cluster/metrics/text.ts';
import { runCli } from '../../../support/cli.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const caseOf = (name: string): string => readFileSync(join(import.meta.dirname, 'cases', name), 'utf8');
const HOUR_LATER_S = 1.7410824e9 + 3600;
const saved = (name: string): string => `${caseOf(name)}go_memstats_last_gc_time_seconds ${HOUR_LATER_S}\n`;

const server = createServer(({ url }, response) => {
  if (url === '/large/metrics') response.write(`other_bucket{le="${'1'.repeat(200)}"} 1\n`.repeat(100_000));
  const name = url === '/staging/metrics' ? 'apiserver-same-names.txt' : 'apiserver-large-database.txt';
  response.end(caseOf(name).replace('1.7410824e+09', `${Date.now() / 1000 - 3600}`));
}).listen(0, '127.0.0.1');
await once(server, 'listening');
const { port } = server.address() as AddressInfo;
const kubeconfig = save('config', caseOf('kubeconfig-stale-context.yaml').replaceAll('21501', `${port}`));
afterAll(() => void server.close());
afterEach(() => void vi.unstubAllEnvs());

it('reads 20 MB of metrics, and uses the reported database size even if object counts do not explain it', async () => {
  const plan = await planned('--apiserver', `http://127.0.0.1:${port}/large`);
  expect(plan.databaseBytes.value).toBeCloseTo(5e9);
  expect(plan.order.sizing.quotaBytes).toBeGreaterThan(5e9 * 1.02 ** 24);
  expect(plan.memoryBytes.value).toBeGreaterThan(4e9);
  expect(plan.warnings[0]).toMatch(/^96\.\d% of the 4\.66 GiB database is unexplained/);
  expect(plan.inputs).toContainEqual({ name: 'sizes of objects', origin: 'assumed' });
});

it.each([
  ['UTF-8', (text: string) => text],
  ['UTF-16 with CRLF', (text: string) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
])('reads Kubernetes 1.25 metrics, which are labeled by Go type, saved as %s', async (_, encode) => {
  const { kinds, warnings } = await planned('--apiserver', save('m.txt', encode(saved('apiserver-1.25.txt'))));
  expect(Object.fromEntries(kinds.map(({ name, writesPerS }) => [name, writesPerS]))).toEqual({
    nodes: 2,
    pods: 20,
    leases: 11,
  });
  expect(warnings).toEqual([]);
});

it('estimates write rates, with a warning, if the metrics have no timestamp', async () => {
  const { kinds, warnings } = await planned('--apiserver', save('m.txt', caseOf('apiserver-1.25.txt')));
  expect(kinds.find(({ name }) => name === 'pods')!.writesPerS).toBeCloseTo(18, 0);
  expect(warnings.join()).toMatch(/have no timestamp/);
});

it('does not extrapolate the small database of a new cluster to a large --what-if cluster', async () => {
  const grown = async (fileBytes: string): Promise<number> => {
    const file = save('m.txt', saved('apiserver-1.25.txt').replace('2.1e+08', fileBytes));
    return (await planned('--apiserver', file, '--what-if=nodes=5000,pods=150000')).target!.databaseBytes.value;
  };
  expect((await grown('2e7')) / (await grown('0'))).toBeCloseTo(1, 1);
});

it('warns if the scraped kube-apiserver handles only part of the cluster’s writes', () => {
  const metrics = parseMetrics(caseOf('apiserver-1.25.txt').replace('39600', '12000'));
  expect(observeMetrics(metrics, 1000 * HOUR_LATER_S).rateWarnings!.join()).toMatch(/only 33.3%/);
});

it('derives the same custom resource name from metric labels and etcd keys', () => {
  const text = `process_start_time_seconds 1\netcd_requests_total{operation="update",type="*unstructured.Unstructured"} 10
apiserver_resource_objects{group="longhorn.io",resource="nodes"} 3`;
  expect(observeMetrics(parseMetrics(text), 2000).kinds).toMatchObject([
    { name: 'nodes.longhorn.io', updatesPerS: 10 },
  ]);
  expect(resourceFromPath('longhorn.io/nodes')).toBe('nodes.longhorn.io');
});

it('rejects a metrics file with more than 200,000 series', async () => {
  const file = save('m.txt', 'apiserver_storage_objects{resource="pods"} 1\n'.repeat(200_001));
  const { exitCode, stderr } = await runCli(['plan', '--apiserver', file]);
  expect(stderr).toMatch(/m\.txt exceeds the limit of 200,000 lines/);
  expect(exitCode).toBe(2);
});

it('rejects a kubeconfig whose current context does not exist', async () => {
  const { exitCode, stderr } = await runCli(['plan', '--apiserver', kubeconfig]);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('context staging-old does not exist')]);
});

it('uses --context without kubectl, and does not count a custom resource named nodes as nodes', async () => {
  vi.stubEnv('PATH', '/nonexistent');
  const { nodes, kinds, source } = await planned('--apiserver', kubeconfig, '--context', 'staging');
  expect([nodes, kinds.length]).toEqual([100, 5]);
  expect(source).toContain('context staging');
});

it('fetches metrics through kubectl with the server path prefix, and reports kubectl errors', async () => {
  const script = `#!/bin/sh\ncase "$*" in *view*) printf https://proxy/c/1;; *staging*--raw=/c/1/metrics) printf '%s' '${caseOf('apiserver-1.25.txt')}';; *) echo Forbidden >&2; exit 1;; esac`;
  vi.stubEnv('PATH', dirname(save('kubectl', script)));
  expect((await planned('--apiserver', kubeconfig, '--context', 'staging')).databaseBytes.value).toBeCloseTo(2.1e8);
  expect((await runCli(['plan', '--apiserver', kubeconfig, '--context', 'production'])).stderr).toContain(
    'kubectl: Forbidden',
  );
});

it.each([
  ['', /neither a kubeconfig nor kube-apiserver metrics/],
  [caseOf('apiserver-1.25.txt').repeat(2), /several scrapes/],
  [caseOf('apiserver-1.25.txt').replace(/^process.*/, ''), /metrics are incomplete/],
  [caseOf('apiserver-1.25.txt').replace(/(objects.*) \d+/g, '$1 -1'), /not counted its objects/],
])('rejects an empty, duplicated or incomplete metrics file (%#)', async (text, reason) => {
  const { stdout, stderr } = await runCli(['plan', '--apiserver', save('m.txt', text)]);
  expect([stdout, stderr]).toEqual(['', expect.stringMatching(reason)]);
});

// Recorded from kube-apiserver 1.34.3, after 16 min with --etcd-compaction-interval=0.
it.each([
  ['the file could hold all writes', 1, '', true],
  ['ten times as much was written', 10, '', false],
  ['etcd compacts too', 1, '--auto-compaction-retention=10m', false],
  ['etcd keeps an hour of history', 1, '--auto-compaction-retention=1h', false],
  ['etcd keeps two hours of history', 1, '--auto-compaction-retention=2h', true],
  ['etcd keeps days of history', 1, '--auto-compaction-retention=72h', true],
  ['the user states it', 1, '--compaction-interval=5m', undefined],
])('assumes compaction in its headline or not if %s', async (_, factor, option, isDeciding) => {
  const metrics = caseOf('apiserver-uncompacted.txt');
  const valueOf = (name) => Number(new RegExp(`^${name} (.+)`, 'm').exec(metrics)![1]);
  const endS = valueOf('go_memstats_last_gc_time_seconds');
  const startS = endS - factor * (endS - valueOf('process_start_time_seconds'));
  const longer = metrics
    .replace(/^(etcd_requests_total\S+) (.+)/gm, (_line, name, count) => `${name} ${factor * count}`)
    .replace(/^(process_start_time_seconds) .+/m, `$1 ${startS}`);
  const { answer } = await planned('--apiserver', save('uncompacted.txt', longer), ...(option ? [option] : []));
  const assumption = answer.assumptions.find(({ id }) => id === 'compaction');
  expect(assumption && Boolean(assumption.isDeciding)).toBe(isDeciding);
});

it('does not assume compaction in its headline if the objects explain the file', async () => {
  const metrics = caseOf('apiserver-uncompacted.txt').replace(/^(apiserver_storage_size_bytes\S*) .+/m, '$1 9e6');
  const younger = metrics.replace(/^(etcd_requests_total\S+) (.+)/gm, (_line, name, count) => `${name} ${count >> 1}`);
  const { file, answer } = await planned('--apiserver', save('explained.txt', younger));
  expect(file.unexplainedBytes).toBeLessThan(0.2 * file.fileBytes);
  expect(answer.assumptions.find(({ id }) => id === 'compaction')).not.toHaveProperty('isDeciding');
});

// These metrics were written to match a load under which etcd 3.5.35 used 2.59 GiB: one ConfigMap of 100 kB was rewritten every second.
it.each([
  ['3.5', '2GiB', 'unknown'],
  ['3.5', '3GiB', 'unknown'],
  ['3.5', '6GiB', 'fits'],
  ['3.6', '2GiB', 'fits'],
])('allows for large writes, which it only counts, on etcd %s with %s', async (version, size, state) => {
  const { answer } = await planned(
    ...['--apiserver', save('rewritten.txt', caseOf('apiserver-rewritten-object.txt')), '--growth=0'],
    ...['--dedicated-host', '--cpus=4', `--memory=${size}`, `--etcd-version=${version}`],
  );
  expect(answer.rows.find(({ resource }) => resource === 'memoryBytes').state).toBe(state);
});
