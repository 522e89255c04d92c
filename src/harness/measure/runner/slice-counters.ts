/** Measures the resource usage of a target's members during a slice. */
import { mapDefined } from '../../../common/base/defined.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { describeHttpError } from '../cluster/http.ts';
import { fetchMemberMetrics } from '../cluster/metrics/source.ts';
import { loadedMembers, type Target } from '../cluster/target.ts';
import { changeBetween, parseReading, type Change, type Reading } from '../cluster/metrics/readings.ts';
import { parseMetrics, sumMetric } from '../cluster/metrics/text.ts';
import { hostTree } from '../host/index.ts';
import { processTreeCounters, processCounterIncrease, type ProcessCounters } from '../host/processes.ts';
import { sumIfKnown } from '../../base/stats/index.ts';

/** Resource usage of all members of a target. A field is undefined if the target does not report it. */
export interface ServerUsage {
  readonly cpuMs: number | undefined;
  /** Number of WAL fsyncs. */
  readonly walSyncs: number | undefined;
  readonly backendCommits: number | undefined;
  readonly writtenBytes: number | undefined;
  /** System calls that write to a socket or a file. */
  readonly writeCalls: number | undefined;
  readonly peerBytes: number | undefined;
  /** Number of Go heap allocations. */
  readonly allocations: number | undefined;
  readonly allocatedBytes: number | undefined;
  /** RSS of the largest member at the end of the slice. */
  readonly rssBytes: number | undefined;
  /** Peak RSS of the largest member since it started. */
  readonly peakRssBytes: number | undefined;
  readonly members: readonly (Change & { readonly name: string })[];
}

export type Moment = 'before the load' | 'after the load';

export interface MemberCounters {
  readonly reading: Reading;
  /** Kernel counters. Available only for a member on this host. */
  readonly kernel: ProcessCounters;
  readonly heap: HeapCounters;
}

/** Source: the Go collector in the Prometheus client, which every etcd includes. */
const HEAP_COUNTERS = {
  allocations: 'go_memstats_mallocs_total',
  allocatedBytes: 'go_memstats_alloc_bytes_total',
} as const;
type HeapCounters = Partial<Record<keyof typeof HEAP_COUNTERS, number>>;

function heapCounters(text: string): HeapCounters {
  const metrics = parseMetrics(text.match(/^go_memstats_.*/gm)?.join('\n') ?? '');
  return mapDefined(HEAP_COUNTERS, (name) => sumMetric(metrics, name));
}

function subtractCounters(counters: HeapCounters, other: HeapCounters): HeapCounters {
  return mapDefined(counters, (value, name) => (other[name] === undefined ? undefined : value - other[name]));
}

export function readMemberCounters(target: Target, moment: Moment, timeoutMs: number): Promise<MemberCounters[]> {
  const { kind, connection } = target;
  return Promise.all(
    loadedMembers(target).map(async (member) => {
      const { name, pid, metricsUrl } = member;
      const readProcess = (): ProcessCounters => (pid === undefined ? {} : processTreeCounters(hostTree(), pid));
      const scrape = (): Promise<string> =>
        fetchMemberMetrics(member, timeoutMs, connection).catch((error: unknown) => {
          // k3s and RKE2 serve no metrics on the client port. Latency can still be compared.
          if (kind === 'endpoints') return '';
          connection.signal?.throwIfAborted();
          const problem = describeHttpError(error, metricsUrl, timeoutMs, connection.tls);
          throw new OperationError(`${metricsUrl}/metrics ${problem}`);
        });
      // Serving /metrics costs the member milliseconds of CPU time, which must not be attributed to the workload.
      const early = moment === 'after the load' ? readProcess() : undefined;
      const text = await scrape();
      let heap = heapCounters(text);
      if (moment === 'after the load' && heap.allocations !== undefined) {
        // A scrape also allocates as much as dozens of requests. Measure that with a second scrape, and subtract it.
        const scrapeOverhead = subtractCounters(heapCounters(await scrape()), heap);
        heap = subtractCounters(heap, scrapeOverhead);
      }
      return { reading: parseReading(name, 0, text), kernel: early ?? readProcess(), heap };
    }),
  );
}

export function usageBetween(before: readonly MemberCounters[], after: readonly MemberCounters[]): ServerUsage {
  const members = after.map(({ reading, kernel, heap }, i) => ({
    name: reading.member,
    ...changeBetween(before[i]!.reading, reading),
    kernel: processCounterIncrease(before[i]!.kernel, kernel),
    heap: subtractCounters(heap, before[i]!.heap),
  }));
  // A restarted member has lost part of its counts.
  const sum = (pick: (member: (typeof members)[number]) => number | undefined): number | undefined =>
    sumIfKnown(members.map((member) => (member.isRestarted ? undefined : pick(member))));
  return {
    // Prefer the kernel's counters, which are more precise and include what the member cannot measure.
    cpuMs: sum(({ kernel, values: { cpuSeconds } }) => kernel.cpuMs ?? (cpuSeconds && cpuSeconds * 1_000)),
    walSyncs: sum(({ walFsync }) => walFsync?.count),
    backendCommits: sum(({ backendCommit }) => backendCommit?.count),
    writtenBytes: sum(({ kernel }) => kernel.writtenBytes),
    writeCalls: sum(({ kernel }) => kernel.writeCalls),
    peerBytes: sum(({ values }) => values.peerSentBytes),
    allocations: sum(({ heap }) => heap.allocations),
    allocatedBytes: sum(({ heap }) => heap.allocatedBytes),
    rssBytes: Math.max(0, ...members.map(({ values }) => values.rssBytes ?? NaN)) || undefined,
    peakRssBytes: 1024 * Math.max(0, ...after.map(({ kernel }) => kernel.peakRssKiB ?? NaN)) || undefined,
    members,
  };
}
