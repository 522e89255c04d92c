/** A real VictoriaMetrics with its default options, and two hours of two clusters that end now. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { freePorts } from '../../../../../src/harness/measure/cluster/ports.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';
import { planned } from '../../plan/planned.ts';
import { histogram, offline } from './support.ts';

const SCRAPES = 240;
const EVERY_MS = 30_000;

/** `slow` has 2,000 slow syncs in the ten scrapes after the hundredth. */
function scrape(cluster: string, i: number): string {
  const slow = cluster === 'slow' ? 200 * Math.min(10, Math.max(0, i - 100)) : 0;
  const lines = [
    'up 1',
    'etcd_server_has_leader 1',
    'etcd_server_id{server_id="a1"} 1',
    'process_start_time_seconds 1',
    'etcd_mvcc_db_total_size_in_bytes 2e+08',
    `etcd_server_proposals_applied_total ${1_000 + 300 * i}`,
  ];
  return `${lines.join('\n')}\n${histogram({ 1: 1_000 * i, 100: slow })}`;
}

describeWithPeers(['victoria-metrics'], '--prometheus with VictoriaMetrics', () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-victoria-'));
  const startMs = Date.now() - SCRAPES * EVERY_MS;
  let prometheus = '';
  let child: ChildProcess | undefined;

  beforeAll(async () => {
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const flags = [`-storageDataPath=${folder}`, `-httpListenAddr=${address}`];
    child = spawn(peerPath('victoria-metrics'), flags, { stdio: 'ignore' });
    prometheus = `http://${address}`;
    await vi.waitFor(() => fetch(`${prometheus}/health`), 60_000);
    const body = Array.from({ length: SCRAPES + 1 }, (_, i) =>
      ['healthy', 'slow'].map((cluster) =>
        scrape(cluster, i).replace(
          /^(\w+)(?:\{(.*)\})? (.*)$/gm,
          (_, metric, own, value) =>
            `${metric}{cluster="${cluster}",instance="m1"${own ? `,${own}` : ''}} ${value} ${startMs + i * EVERY_MS}`,
        ),
      ),
    );
    await fetch(`${prometheus}/api/v1/import/prometheus`, { method: 'POST', body: body.flat().join('') });
    await vi.waitFor(async () => {
      await fetch(`${prometheus}/internal/force_flush`);
      const stored = await fetch(`${prometheus}/api/v1/export?match[]=up`);
      expect(await stored.text()).toContain(String(startMs + SCRAPES * EVERY_MS));
    }, 60_000);
  });

  afterAll(async () => {
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
    rmSync(folder, { recursive: true });
  });

  it.each([
    [{ selector: 'cluster=healthy' }, 'none'],
    [{ selector: 'cluster=slow' }, 'disk'],
    [{ selector: 'cluster=slow', since: '10m' }, 'none'],
    [{ selector: 'cluster=slow', until: new Date(startMs + 100 * EVERY_MS).toISOString() }, 'none'],
  ])('finds slow fsyncs only in the selected cluster and time range (%#)', async (options, cause) => {
    const diagnosis = await offline({ prometheus, ...options });
    expect(diagnosis.cause, diagnosis.text).toBe(cause);
  });

  it('accepts the vmui URL in plan --prometheus', async () => {
    const { kinds } = await planned('--prometheus', `${prometheus}/vmui/`, '--selector', 'cluster=healthy');
    expect(kinds[0]!.writesPerS).toBeCloseTo(10, 0);
  });

  it.each([
    [undefined, /has 2 etcd clusters/],
    ['a=~"("', /rejected the query.*--selector/],
  ])('explains why the query fails with the label selector %s', (selector, message) =>
    expect(offline({ prometheus, selector })).rejects.toThrow(message),
  );
});
