/** Detects a database that was evicted from the page cache, so that etcd reads it from disk page by page. */
import { MIB } from '../../../../common/base/byte-units.ts';
import { longestMs } from '../../../results/run/buckets.ts';
import { sum } from '../../../base/stats/index.ts';
import type { DiagnosisContext, MemberFinding, ObservedMember } from '../context.ts';

/** Assumed: a smaller database is paged back in before anyone notices. */
const MIN_DATABASE_BYTES = 100 * MIB;
/** etcd maps its whole database at startup. Assumed: pages written since then and never read are less than half of it. */
const RESIDENT_SHARE = 0.5;
/** Assumed: a process whose files are cached has far fewer major page faults. */
const MIN_MAJOR_FAULTS = 1000;

type EvictionEvidence =
  { readonly majorFaults: number } | { readonly residentBytes: number; readonly inUseBytes: number };

/** `measured` is the slowest read, if it reached the limit. */
export type MemoryCause = MemberFinding<
  'cold-database',
  { needed: number; slowRequests: number; coldness: EvictionEvidence }
>;

export function coldDatabases({ members, limits }: DiagnosisContext): MemoryCause[] {
  const needed = limits.slowRange.value;
  return members.flatMap((member) => {
    const { info, answered } = member;
    const slowRequests = sum(answered.map((sample) => sample.slowRequests ?? 0));
    const readMs = Math.max(0, ...answered.map(({ rangeTimes }) => (rangeTimes ? longestMs(rangeTimes) : 0)));
    const measured = readMs >= needed ? readMs : undefined;
    const coldness = findEvictionEvidence(member);
    if (coldness === undefined || (measured === undefined && slowRequests <= 0)) return [];
    return { id: 'cold-database', cause: 'memory', member: info.name, measured, needed, slowRequests, coldness };
  });
}

/** For a local member, the kernel counts major page faults. For a remote one, the only evidence is its resident memory. */
function findEvictionEvidence({ answered }: ObservedMember): EvictionEvidence | undefined {
  const faults = answered.flatMap(({ process }) => process?.majorFaults ?? []);
  if (faults.length > 0) return sum(faults) < MIN_MAJOR_FAULTS ? undefined : { majorFaults: sum(faults) };
  // Saved metrics are cumulative since startup, so their slow requests can be from any time.
  const cold = answered.find(
    ({ source, inUseBytes = 0, residentBytes = Infinity }, i) =>
      source !== 'saved' &&
      inUseBytes >= MIN_DATABASE_BYTES &&
      residentBytes < RESIDENT_SHARE * inUseBytes &&
      // Requests must be slow in this sample, or shortly afterwards while the pages are read back.
      answered.slice(i, i + 10).some(({ slowRequests }) => slowRequests),
  );
  return cold && { residentBytes: cold.residentBytes!, inUseBytes: cold.inUseBytes! };
}
