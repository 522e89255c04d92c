/** Builds one write schedule that is as demanding as each of several, without adding them up. */
import { BURST } from '../../../rules/disk/writes.ts';
import { sum } from '../../../base/stats/index.ts';
import type { WriteChain } from '../../../workload/index.ts';

type Chains = readonly WriteChain[];
type Measure = (chain: WriteChain) => number;

/** Assumed: a WAL entry with a key and no value. */
const SMALL_WRITE_BYTES = 250;

export const countBytes: Measure = ({ bytes }) => sum(bytes);
export const countWrites: Measure = ({ bytes }) => bytes.length;
export const countRevocations: Measure = ({ endsWithRevocation }) => (endsWithRevocation ? 1 : 0);

/** Splits a cycle into parts that are as long as a plan's burst. */
export function splitCycle(chains: Chains, cycleMs: number): Chains[] {
  const partMs = (cycleMs * BURST.lengthS) / BURST.everyS;
  return Array.from({ length: BURST.everyS / BURST.lengthS }, (_, i) =>
    chains.filter(({ atMs }) => Math.floor(atMs / partMs) === i),
  );
}

/** Each part of the cycle replays the schedule with the most bytes in it, plus the revocations and writes by which another exceeds it. */
export function coveringChains(schedules: readonly Chains[], cycleMs: number): WriteChain[] {
  const split = schedules.map((chains) => splitCycle(chains, cycleMs));
  return split[0]!.flatMap((_, i) => {
    const busiest = (measure: Measure): Chains =>
      split.map((parts) => parts[i]!).sort((a, b) => sum(b, measure) - sum(a, measure))[0]!;
    return [countRevocations, countWrites]
      .reduce((chains, measure) => topUp(chains, busiest(measure), measure), busiest(countBytes))
      .toSorted((a, b) => a.atMs - b.atMs);
  });
}

/** Adds an even sample of `other`, as small writes, until `chains` measures as much. */
function topUp(chains: Chains, other: Chains, measure: Measure): Chains {
  const total = sum(other, measure);
  const missing = total - sum(chains, measure);
  const result = [...chains];
  let seen = 0;
  let added = 0;
  for (const chain of other) {
    seen += measure(chain);
    if (added * total >= seen * missing) continue;
    added += measure(chain);
    result.push({ ...chain, bytes: chain.bytes.map((bytes) => Math.min(bytes, SMALL_WRITE_BYTES)) });
  }
  return result;
}
