/** The Prometheus metrics that `--metrics-listen` serves while a workload or a probe runs. */
import type { LiveFigures, RequestCounts } from '../base/progress/progress.ts';
import { family, seconds, type Labels, type Sample } from './formats/exposition.ts';

/** Six buckets per decade from 0.1 ms to 75 s. They include the usual limits of 10, 50 and 150 ms. */
const BOUNDS_US = [100, 1e3, 1e4, 1e5, 1e6, 1e7].flatMap((decade) =>
  [1, 1.5, 2, 3, 5, 7.5].map((step) => step * decade),
);

class Histogram {
  /** Non-cumulative counts per bucket. The last bucket is +Inf. */
  private readonly counts = new Array<number>(BOUNDS_US.length + 1).fill(0);
  private sumUs = 0;

  observe(us: number, count = 1): void {
    let bucket = 0;
    while (bucket < BOUNDS_US.length && us > BOUNDS_US[bucket]!) bucket++;
    this.counts[bucket]! += count;
    this.sumUs += us * count;
  }

  samples(labels: Labels): Sample[] {
    let total = 0;
    const buckets = this.counts.map((count, i) => {
      const le = i < BOUNDS_US.length ? String(seconds(BOUNDS_US[i]! / 1_000)) : '+Inf';
      return { suffix: '_bucket', labels: { ...labels, le }, value: (total += count) };
    });
    return [
      ...buckets,
      { suffix: '_sum', labels, value: seconds(this.sumUs / 1_000) },
      { suffix: '_count', labels, value: total },
    ];
  }
}

interface WorkloadTotals {
  planned: number | undefined;
  completed: number;
  errors: number;
  readonly latency: Histogram;
}

/** The only labels are the names of workloads and the probed directories, so no key or credential can reach a scrape. */
export class LiveMetrics {
  private readonly workloads = new Map<string, WorkloadTotals>();
  private readonly probes = new Map<string, Histogram>();
  private walFsyncP99: Sample[] = [];

  addRequests(workload: string, requests: RequestCounts, { walFsyncP99Ms }: LiveFigures): void {
    const totals = this.workloads.get(workload) ?? {
      planned: undefined,
      completed: 0,
      errors: 0,
      latency: new Histogram(),
    };
    this.workloads.set(workload, totals);
    if (requests.planned !== undefined) totals.planned = (totals.planned ?? 0) + requests.planned;
    totals.completed += requests.completed;
    totals.errors += requests.errors;
    for (const pairs of requests.latencies) {
      for (let i = 0; i < pairs.length; i += 2) totals.latency.observe(pairs[i]!, pairs[i + 1]);
    }
    this.walFsyncP99 = walFsyncP99Ms === undefined ? [] : [{ labels: { workload }, value: seconds(walFsyncP99Ms) }];
  }

  readonly addSync = (path: string, syncMs: number): void => {
    const histogram = this.probes.get(path) ?? new Histogram();
    this.probes.set(path, histogram);
    histogram.observe(1_000 * syncMs);
  };

  /** Renders the text exposition format. */
  text(): string {
    const workloads = [...this.workloads];
    const counter = (name: string, help: string, field: Exclude<keyof WorkloadTotals, 'latency'>): string =>
      family(
        name,
        'counter',
        help,
        workloads.flatMap(([workload, { [field]: value }]) =>
          value === undefined ? [] : { labels: { workload }, value },
        ),
      );
    return [
      counter('etcdmark_requests_planned_total', 'Requests that were scheduled to be sent.', 'planned'),
      counter('etcdmark_requests_completed_total', 'Requests that succeeded.', 'completed'),
      counter('etcdmark_request_errors_total', 'Requests that failed or timed out.', 'errors'),
      family(
        'etcdmark_request_duration_seconds',
        'histogram',
        'Latency of successful requests from their scheduled time, excluding the warm-up.',
        workloads.flatMap(([workload, { latency }]) => latency.samples({ workload })),
      ),
      family(
        'etcdmark_wal_fsync_p99_seconds',
        'gauge',
        'WAL fsync p99 of the slowest member over the last few seconds.',
        this.walFsyncP99,
      ),
      family(
        'etcdmark_probe_fsync_duration_seconds',
        'histogram',
        'Latency of the fdatasync calls of the disk probe.',
        [...this.probes].flatMap(([path, histogram]) => histogram.samples({ path })),
      ),
    ].join('');
  }
}
