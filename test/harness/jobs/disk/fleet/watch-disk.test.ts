import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { nodeDisk } from '../../../../../src/common/platform/node-disk.ts';
import { extractBuckets, parseMetrics } from '../../../../../src/harness/measure/cluster/metrics/text.ts';
import { fsyncHistogram, watchDisk } from '../../../../../src/harness/jobs/disk/fleet/watch-disk.ts';

const NAME = 'etcdmark_disk_fsync_duration_seconds';

describe('continuous disk monitoring', () => {
  it('counts fsyncs in cumulative histogram buckets', () => {
    const histogram = fsyncHistogram();
    [0.5, 1, 3, 20_000].forEach(histogram.add);
    const { bounds, count, sumS } = extractBuckets(parseMetrics(histogram.text()), NAME)!;
    expect(bounds.slice(0, 4).map((one) => one.count)).toEqual([2, 2, 3, 3]);
    expect(bounds.at(-1)).toEqual({ leS: Infinity, count: 4 });
    expect(count).toBe(4);
    expect(sumS).toBeCloseTo(20.0045, 6);
  });

  it('serves the metrics until it is stopped, and removes its files', async () => {
    const path = mkdtempSync(join(tmpdir(), 'etcdmark-watch-'));
    const stop = new AbortController();
    let port = 0;
    const options = { path, port: 0, clock: realClock(), disk: nodeDisk(), signal: stop.signal };
    const ended = watchDisk({ ...options, onListening: (at) => (port = at) });
    await expect.poll(() => port).toBeGreaterThan(0);
    const metrics = async (): Promise<number> => {
      const response = await fetch(`http://127.0.0.1:${port}/metrics`);
      return extractBuckets(parseMetrics(await response.text()), NAME)!.count;
    };
    await expect.poll(metrics).toBeGreaterThan(1);
    expect((await fetch(`http://127.0.0.1:${port}/other`)).status).toBe(404);
    stop.abort();
    await ended;
    expect(readdirSync(path)).toEqual([]);
    rmSync(path, { recursive: true });
  });
});
