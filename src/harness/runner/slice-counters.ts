/** What the members of a target used for a slice. */
import { mapDefined } from '../../common/base/defined.ts';
import { httpGet, type Target } from '../cluster/index.ts';
import { changeBetween, readingOf, type Change, type Reading } from '../cluster/metrics/readings.ts';
import { parseMetrics, sumOf } from '../cluster/metrics/text.ts';
import { hostTree } from '../host/index.ts';
import { familyCounters, processGrowth, type ProcessCounters } from '../host/processes.ts';
import { sumIfKnown } from '../results/stats/index.ts';

/** What all members of a target used. A figure is undefined if the target does not report it. */
export interface ServerUse {
  readonly cpuMs: number | undefined;
  /** Syncs of the write-ahead log. */
  readonly walSyncs: number | undefined;
  readonly backendCommits: number | undefined;
  readonly writtenBytes: number | undefined;
  /** System calls that write to a socket or a file. */
  readonly writeCalls: number | undefined;
  readonly peerBytes: number | undefined;
  /** On Go's heap. */
  readonly allocations: number | undefined;
  readonly allocatedBytes: number | undefined;
  /** Of the largest member, at the end. */
  readonly rssBytes: number | undefined;
  /** Of the largest member, since it started. */
  readonly peakRssBytes: number | undefined;
  readonly members: readonly (Change & { readonly name: string })[];
}

/** /metrics of a loaded member. */
export const METRICS_TIMEOUT_MS = 5_000;

type Moment = 'before the load' | 'after the load';

interface MemberCounters {
  readonly reading: Reading;
  /** Only of a member on this machine. */
  readonly kernel: ProcessCounters;
  readonly heap: HeapCounters;
}

/** Source: the Go collector of Prometheus' client, which every etcd has. */
const HEAP_COUNTERS = {
  allocations: 'go_memstats_mallocs_total',
  allocatedBytes: 'go_memstats_alloc_bytes_total',
} as const;
type HeapCounters = Partial<Record<keyof typeof HEAP_COUNTERS, number>>;

function heapCounters(text: string): HeapCounters {
  const metrics = parseMetrics(text.match(/^go_memstats_.*/gm)?.join('\n') ?? '');
  return mapDefined(HEAP_COUNTERS, (name) => sumOf(metrics, name));
}

function minus(counters: HeapCounters, other: HeapCounters): HeapCounters {
  return mapDefined(counters, (value, name) => (other[name] === undefined ? undefined : value - other[name]));
}

export function countersOf({ kind, members, connection }: Target, moment: Moment): Promise<MemberCounters[]> {
  return Promise.all(
    members.map(async ({ name, pid, metricsUrl }) => {
      const readProcess = (): ProcessCounters => (pid === undefined ? {} : familyCounters(hostTree(), pid));
      const scrape = (): Promise<string> =>
        httpGet(`${metricsUrl}/metrics`, METRICS_TIMEOUT_MS, connection.tls).then(
          ({ body }) => body,
          (error: unknown) => {
            // k3s and RKE2 serve no metrics on the client port. Response times can still be compared.
            if (kind === 'endpoints') return '';
            throw error;
          },
        );
      // The answer of /metrics costs the member milliseconds, which must not count as load.
      const early = moment === 'after the load' ? readProcess() : undefined;
      const text = await scrape();
      let heap = heapCounters(text);
      if (moment === 'after the load' && heap.allocations !== undefined) {
        // It also allocates as much as dozens of requests. A second answer shows how much.
        const ofOneScrape = minus(heapCounters(await scrape()), heap);
        heap = minus(heap, ofOneScrape);
      }
      return { reading: readingOf(name, 0, text), kernel: early ?? readProcess(), heap };
    }),
  );
}

export function useBetween(before: readonly MemberCounters[], after: readonly MemberCounters[]): ServerUse {
  const members = after.map(({ reading, kernel, heap }, i) => ({
    name: reading.member,
    ...changeBetween(before[i]!.reading, reading),
    kernel: processGrowth(before[i]!.kernel, kernel),
    heap: minus(heap, before[i]!.heap),
  }));
  // A restarted member has lost a part of its count.
  const sum = (pick: (member: (typeof members)[number]) => number | undefined): number | undefined =>
    sumIfKnown(members.map((member) => (member.isRestarted ? undefined : pick(member))));
  return {
    // The kernel counts finer than the member, and what the member cannot count.
    cpuMs: sum(({ kernel, values: { cpuSeconds } }) => kernel.cpuMs ?? (cpuSeconds && cpuSeconds * 1_000)),
    walSyncs: sum(({ walFsync }) => walFsync?.count),
    backendCommits: sum(({ backendCommit }) => backendCommit?.count),
    writtenBytes: sum(({ kernel }) => kernel.writtenBytes),
    writeCalls: sum(({ kernel }) => kernel.writeCalls),
    peerBytes: sum(({ values }) => values.peerSentBytes),
    allocations: sum(({ heap }) => heap.allocations),
    allocatedBytes: sum(({ heap }) => heap.allocatedBytes),
    rssBytes: Math.max(...members.map(({ values }) => values.rssBytes ?? NaN)) || undefined,
    peakRssBytes: 1024 * Math.max(...after.map(({ kernel }) => kernel.peakRssKiB ?? NaN)) || undefined,
    members,
  };
}
