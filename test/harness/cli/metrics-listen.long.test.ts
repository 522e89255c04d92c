import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { dashboard } from '../../../src/harness/jobs/operations/diagnose/dashboard.ts';
import type { Run } from '../../../src/harness/results/run/index.ts';
import { finalWaitMs } from '../../../src/harness/jobs/benchmark/metrics-listen.ts';
import { runCli, TextStream } from '../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

async function holdPort(): Promise<{ address: string; release: () => Promise<unknown> }> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    release: () => once(server.close(), 'close'),
  };
}

describe('--metrics-listen', () => {
  it.each(['probe', 'assess', 'run'])('fails %s before any load if the port is in use', async (command) => {
    const [directory, { address, release }] = [newDirectory(), await holdPort()];
    const where = command === 'run' ? ['event-flood', '--data-root', directory] : [directory];
    const { exitCode, stderr } = await runCli([command, ...where, '--metrics-listen', address]).finally(release);
    expect([exitCode, readdirSync(directory)]).toEqual([1, []]);
    expect(stderr).toBe(
      `etcdmark: --metrics-listen: cannot listen on ${address}: the port is already in use: choose another port\n`,
    );
  });

  it.each([':9464', '9464', 'localhost', '127.0.0.1:70000'])(
    'rejects the address %s, which is not a valid HOST:PORT',
    async (address) => {
      const { exitCode, stderr } = await runCli(['probe', '--metrics-listen', address]);
      expect([exitCode, stderr]).toEqual([2, expect.stringContaining('is not HOST:PORT')]);
    },
  );

  it('serves fsync metrics until the probe ends', async () => {
    const [stderr, stop] = [new TextStream(), new AbortController()];
    const flags = ['--recipe', 'wal', '--duration', '5m', '--live-etcd-at-risk', '--metrics-listen', '127.0.0.1:0'];
    const probing = runCli(['probe', newDirectory(), ...flags], { stderr, signal: stop.signal });
    await expect.poll(() => stderr.text).toMatch(/http:\S+/);
    const url = /http:\S+/.exec(stderr.text)![0];
    await expect
      .poll(async () => (await fetch(url)).text())
      .toMatch(/^etcdmark_probe_fsync_duration_seconds_count\S+ [1-9]/m);
    stop.abort();
    await probing;
    await expect(fetch(url)).rejects.toThrow();
  });

  it.each([
    ['was never scraped', [], 0],
    ['was fetched once', [9_000], 0],
    ['is scraped every 2 s', [7_000, 9_000], 2_000],
    ['is no longer scraped', [1_000, 3_000], 0],
    ['is scraped every minute', [-51_000, 9_000], 0],
  ])('if the endpoint %s (scrape times: %j), waits %d ms for a final scrape', (_, scrapedAtMs, waitMs) => {
    expect(finalWaitMs(scrapedAtMs, 10_000)).toBe(waitMs);
  });
});

describeWithPeers(['prometheus'], 'a real Prometheus', () => {
  it('agrees with the report of a run, and has data for every query of the dashboard row', async () => {
    const [directory, target, web] = [newDirectory(), await holdPort(), await holdPort()];
    await Promise.all([target.release(), web.release()]);
    const job = { job_name: 'etcdmark', scrape_interval: '500ms', static_configs: [{ targets: [target.address] }] };
    writeFileSync(join(directory, 'config.yaml'), JSON.stringify({ scrape_configs: [job] }));
    const flags = ['--config.file=config.yaml', '--storage.tsdb.path=data', `--web.listen-address=${web.address}`];
    const prometheus = spawn(peerPath('prometheus'), flags, { cwd: directory, stdio: 'ignore' });
    onTestFinished(async () => void (prometheus.kill('SIGKILL') && (await once(prometheus, 'exit'))));
    const query = async (expr: string, timeS = Date.now() / 1_000): Promise<number[]> => {
      const response = await fetch(
        `http://${web.address}/api/v1/query?time=${timeS}&query=${encodeURIComponent(expr)}`,
      );
      const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
      return data.result.map(({ value }) => Number(value[1]));
    };
    await expect.poll(() => query('up').catch(() => [])).toHaveLength(1);

    const workload = ['rate=200', 'reads=50%', 'keys=100', 'value-size=1kB', 'clients=10'].flatMap((one) => [
      '--set',
      one,
    ]);
    const options = ['--members', '1', '--duration', '3s', '--output', directory, '--json'];
    const { stdout } = await runCli([
      'run',
      'mixed-read-write',
      ...workload,
      ...options,
      '--metrics-listen',
      target.address,
    ]);
    const { total, warmup, operations, startedAt } = JSON.parse(stdout) as Run;
    expect([total.scheduled, Object.keys(operations)]).toEqual([600, ['put', 'range']]);

    const last = (series: string): string => `max_over_time(${series}[10m])`;
    const requests = total.completed + warmup!.total.completed;
    await expect.poll(() => query(last('etcdmark_requests_completed_total'))).toEqual([requests]);
    expect((await query(last('etcdmark_requests_planned_total')))[0]).toBeCloseTo(requests, -1);
    expect(await query(last('etcdmark_request_duration_seconds_count'))).toEqual([total.completed]);
    const [p99S] = await query(`histogram_quantile(0.99, ${last('etcdmark_request_duration_seconds_bucket')})`);
    // No bucket is wider than this factor.
    expect(Math.abs(Math.log((1_000 * p99S!) / total.responseMs.p99!))).toBeLessThan(Math.log(5 / 3));

    const [gaugeAtS] = await query(`max_over_time(timestamp(etcdmark_wal_fsync_p99_seconds)[10m:250ms])`);
    expect(1_000 * gaugeAtS!).toBeGreaterThan(Date.parse(startedAt));
    const { panels } = dashboard([]) as { panels: { targets?: { expr: string }[] }[] };
    const exprs = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
    const results = await Promise.all(exprs.map((expr) => query(expr.replaceAll('$__rate_interval', '30s'), gaugeAtS)));
    expect(results.map((values) => values.filter(Number.isFinite).length)).toEqual([1, 1, 1, 1, 1, 1, 0, 0]);

    // The last two panels are for the finished run's metrics.prom.
    const stored = readdirSync(directory).find((name) => name.includes('mixed-read-write'));
    const exporter = createHttpServer((_, response) =>
      response.setHeader('content-type', 'text/plain').end(readFileSync(join(directory, stored, 'metrics.prom'))),
    );
    exporter.listen(Number(target.address.split(':')[1]), '127.0.0.1');
    onTestFinished(() => void exporter.close().closeAllConnections());
    await expect
      .poll(() => Promise.all(exprs.slice(-2).map((expr) => query(expr))))
      .toEqual([[expect.any(Number)], [expect.closeTo(total.responseMs.p99 / 1_000, 5)]]);
  });
});
