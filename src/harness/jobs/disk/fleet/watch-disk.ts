/**
 * Monitors a disk continuously with one fsync per second, and exports the latencies to Prometheus. This catches what a
 * short probe misses, such as a noisy neighbor at night or exhausted burst credits.
 */
import { once } from 'node:events';
import type { Disk } from '../../../../common/base/disk.ts';
import { errorMessage, OperationError } from '../../../../common/base/errors.ts';
import { serveMetrics, type MetricsServer } from '../../../measure/host/metrics-server.ts';
import { stallLimitMs } from '../../../rules/disk/stalls.ts';
import { lightSyncs } from '../../../measure/probe/index.ts';

export interface WatchOptions {
  readonly path: string;
  readonly port: number;
  readonly disk: Disk;
  readonly signal: AbortSignal;
  /** Called once the metrics endpoint is listening. */
  readonly onListening: (port: number) => void;
}

const RATE_PER_S = 1;

/**
 * The same buckets as etcd's histogram, so that the two are comparable. Source: etcd 3.6,
 * server/storage/wal/metrics.go.
 */
const BOUNDS_S = Array.from({ length: 14 }, (_, i) => 0.001 * 2 ** i);

/** Resolves when the signal aborts. Throws OperationError if the disk fails or the port is taken. */
export async function watchDisk({ path, port, disk, signal, onListening }: WatchOptions): Promise<void> {
  const histogram = fsyncHistogram();
  const syncs = lightSyncs({ path, disk, ratePerS: RATE_PER_S }, (syncsMs) => syncsMs.forEach(histogram.add));
  let server: MetricsServer | undefined;
  const stopped = signal.aborted ? undefined : once(signal, 'abort');
  try {
    server = await serveMetrics({ port }, histogram.text).catch((error: unknown) => {
      throw new OperationError(`cannot listen on port ${port}: ${errorMessage(error)}`);
    });
    onListening(server.port);
    await Promise.race([stopped, syncs.ended]);
  } finally {
    server?.close();
    await syncs.stop();
  }
}

interface FsyncHistogram {
  readonly add: (ms: number) => void;
  /** Renders the Prometheus text format. */
  readonly text: () => string;
}

export function fsyncHistogram(): FsyncHistogram {
  const counts = BOUNDS_S.map(() => 0);
  let count = 0;
  let sumS = 0;
  let stalls = 0;
  return {
    add(ms) {
      count += 1;
      if (ms >= stallLimitMs()) stalls += 1;
      sumS += ms / 1_000;
      for (const [i, bound] of BOUNDS_S.entries()) if (ms / 1_000 <= bound) counts[i]! += 1;
    },
    text() {
      const name = 'etcdmark_disk_fsync_duration_seconds';
      return [
        `# HELP ${name} Latency of fdatasync on the etcd disk, sampled once per second.`,
        `# TYPE ${name} histogram`,
        ...BOUNDS_S.map((bound, i) => `${name}_bucket{le="${bound}"} ${counts[i]}`),
        `${name}_bucket{le="+Inf"} ${count}`,
        `${name}_sum ${sumS}`,
        `${name}_count ${count}`,
        '# HELP etcdmark_disk_stalls_total Total number of fsync calls slow enough to trigger a leader election.',
        '# TYPE etcdmark_disk_stalls_total counter',
        `etcdmark_disk_stalls_total ${stalls}`,
        '',
      ].join('\n');
    },
  };
}
