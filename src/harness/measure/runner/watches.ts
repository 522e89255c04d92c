/** Plans a run's watches, waits for them to catch up, and verifies that they delivered every event. */
import { getHeapStatistics } from 'node:v8';
import { MIB } from '../../../common/base/byte-units.ts';
import type { ByteString } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { UsageError } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import type { Interrupt } from '../../../common/platform/interrupt.ts';
import { formatCount } from '../../base/format/figures.ts';
import { sum } from '../../base/stats/index.ts';
import {
  iterateEntries,
  entryOf,
  measuredMs,
  type Keyspace,
  type LedgerEntry,
  type LedgerReport,
  type Profile,
} from '../../workload/index.ts';
import type { Generator, WatchConfig, WatchReport } from './worker/generator.ts';

/** Measured: each of 20,000 watches retains 2.3 kB. The rest is an assumed allowance for opening watches and for reports. */
const HEAP_BYTES_PER_WATCH = 4_096;

/**
 * Throws UsageError if the watches would not fit in the heap. One process holds all watches of a host, and locally it
 * has the same heap limit as this process.
 */
export function assertWatchesFit({ name, watches }: Profile, heapBytes = getHeapStatistics().heap_size_limit): void {
  const count = sum(watches, (group) => group.count);
  const neededBytes = count * HEAP_BYTES_PER_WATCH;
  if (neededBytes <= heapBytes) return;
  throw new UsageError(
    `${name} opens ${formatCount(count)} watches, which would exceed the Node.js heap limit: ` +
      `use fewer watches, or set NODE_OPTIONS=--max-old-space-size=${Math.ceil(neededBytes / MIB)}`,
  );
}

export function planWatches(profile: Profile, keyspace: Keyspace, revision: number, version: string): WatchConfig[] {
  const checkedByKey = new Set<string>();
  return profile.watches.flatMap((group) => {
    const space = keyspace.of(group.object);
    return Array.from({ length: group.count }, (_, i): WatchConfig => {
      const key = group.scope === 'all' ? space.resourcePrefix : space.keyOf(i % space.kind.count);
      const byKey = !checkedByKey.has(key);
      checkedByKey.add(key);
      return {
        name: group.count === 1 ? group.name : `${group.name}-${i + 1}`,
        key,
        startRevision: Math.max(1, revision - (group.behind ?? 0)),
        cached: group.cached,
        progressEveryMs: supportsProgress(version) ? group.progressEvery : undefined,
        byKey,
        readEveryMs: group.readEvery,
        opensAtMs: group.behind === undefined ? undefined : (i * measuredMs(profile)) / group.count,
      };
    });
  });
}

export function hasLaggingWatches({ watches }: Profile): boolean {
  return watches.some(({ behind, readEvery }) => behind !== undefined || readEvery !== undefined);
}

/**
 * Whether kube-apiserver requests watch progress from this version of etcd. Older versions can report progress before they
 * have sent the events. Source: the feature support checker of kubernetes/apiserver: 3.4.31 and 3.5.13.
 */
export function supportsProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split(/[.-]/).map(Number);
  if (major !== 3) return major > 3;
  if (minor === 4) return patch >= 31;
  if (minor === 5) return patch >= 13;
  return minor > 5;
}

/**
 * Events may arrive this long after the last response before they count as missing. Source: assumed, far above healthy
 * delivery times. Waiting for a slow follower could take an hour.
 */
const CATCH_UP_MS = 10_000;
const CHECK_EVERY_MS = 100;

/** Resolves with the report of the watches when they have delivered every write, or after `CATCH_UP_MS`. */
export async function waitForWatches(
  watchers: readonly Generator[],
  ledgers: readonly LedgerReport[],
  keyspace: Keyspace,
  clock: Clock,
  signal: Interrupt,
): Promise<WatchReport | undefined> {
  if (watchers.length === 0) return undefined;
  const deadlineMs = clock.nowMs() + CATCH_UP_MS;
  const minEventsByRange = new Map<string, number>();
  for (;;) {
    // Asking for a final report also tells lagging watches to catch up.
    const reports = await Promise.all(watchers.map((watcher) => watcher.report()));
    const report = mergeWatchReports(reports as WatchReport[]);
    const haveCaughtUp = report.watches.every((watch) => {
      const range = `${watch.key}@${watch.startRevision}`;
      const min = minEventsByRange.get(range) ?? expectedEvents(ledgers, keyspace, watch.key, watch.startRevision).min;
      minEventsByRange.set(range, min);
      return countWriteEvents(watch, ledgers, keyspace) >= min || watch.ended !== undefined;
    });
    if (haveCaughtUp || clock.nowMs() > deadlineMs) return report;
    await pause(clock, CHECK_EVERY_MS, signal);
    signal?.throwIfAborted();
  }
}

export function mergeWatchReports(reports: readonly WatchReport[]): WatchReport {
  return {
    kind: 'watch',
    watches: reports.flatMap(({ watches }) => watches),
    delivery: Uint32Array.from(reports.flatMap(({ delivery }) => [...delivery])),
  };
}

/** Counts a watch's events, excluding deletions caused by lease expiry. */
function countWriteEvents(
  { key, events, deletions = 0 }: WatchReport['watches'][number],
  ledgers: readonly LedgerReport[],
  { spaces }: Keyspace,
): number {
  const shelves = spaces
    .filter(({ resourcePrefix }) => key.startsWith(resourcePrefix))
    .flatMap(({ number }) => ledgers.flatMap((ledger) => ledger.shelves[number] ?? []));
  if (!shelves.some(({ hasLeases }) => hasLeases)) return events;
  return events - Math.max(0, deletions - sum(shelves, (shelf) => shelf.deletions));
}

/**
 * Returns bounds on a watch's event count: at least all acknowledged writes, and at most those plus the writes without
 * a response.
 */
function expectedEvents(
  ledgers: readonly LedgerReport[],
  { spaces }: Keyspace,
  key: ByteString,
  startRevision: number,
): { min: number; max: number } {
  const total = { min: 0, unanswered: 0 };
  const add = (entry: LedgerEntry): void => {
    total.min += entry.acknowledged;
    total.unanswered += entry.unanswered;
    // The watch starts after this write.
    if (entry.preloadedAt > 0 && entry.preloadedAt <= startRevision) total.min--;
  };
  for (const space of spaces) {
    const { number, resourcePrefix } = space;
    const object = space.objectOf(key);
    for (const ledger of ledgers) {
      if (object !== undefined) {
        const entry = entryOf(ledger, number, object);
        if (entry !== undefined) add(entry);
      } else if (resourcePrefix === key) {
        const gone = ledger.shelves[number]?.gone;
        total.min += gone?.acknowledged ?? 0;
        total.unanswered += gone?.unanswered ?? 0;
        for (const entry of iterateEntries(ledger, number)) add(entry);
      }
    }
  }
  return { min: total.min, max: total.min + total.unanswered };
}

interface WatchAudit {
  readonly gaps: number;
  readonly disorders: number;
  readonly violations: readonly string[];
  /** The subset of `violations` where a watch was merely still behind when the wait ended. */
  readonly late: readonly string[];
}

/** Compares the events that each watch delivered with the writes in the ledgers. */
export function auditWatches(report: WatchReport, ledgers: readonly LedgerReport[], keyspace: Keyspace): WatchAudit {
  let gaps = 0;
  let disorders = 0;
  const violations: string[] = [];
  const late: string[] = [];
  const expected = new Map<string, { min: number; max: number }>();
  for (const watch of report.watches) {
    gaps += watch.gaps;
    disorders += watch.disorders;
    violations.push(...watch.violations);
    const range = `${watch.key}@${watch.startRevision}`;
    const { min, max } = expected.get(range) ?? expectedEvents(ledgers, keyspace, watch.key, watch.startRevision);
    expected.set(range, { min, max });
    const name = `watch "${watch.name}" on ${watch.key}`;
    const events = countWriteEvents(watch, ledgers, keyspace);
    if (watch.isOvertaken) continue;
    if (watch.ended !== undefined) {
      gaps++;
      violations.push(`${name} ended: ${watch.ended}`);
    } else if (events < min) {
      gaps += min - events;
      const text = `${name} had delivered only ${events} of ${min} events ${CATCH_UP_MS / 1_000} s after the workload ended`;
      violations.push(text);
      late.push(text);
    } else if (events > max) {
      disorders += events - max;
      violations.push(`${name} delivered ${events} events for at most ${max} writes`);
    }
  }
  return { gaps, disorders, violations, late };
}
