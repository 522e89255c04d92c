/** Handles the pauses in a light workload. They could hide a stall, and they let a disk go to sleep. */
import { ALLOWED_SLOW_SHARE } from '../../../rules/disk/percentile.ts';
import { BACKEND_COMMITS_PER_S } from '../../../rules/disk/writes.ts';
import { ascending, nearestRank } from '../../../base/stats/index.ts';
import type { WriteChain } from '../../../workload/index.ts';

const MAX_GAP_MS = 100;
const LEASE_BYTES = 1000;
const COMMIT_EVERY_MS = 1000 / BACKEND_COMMITS_PER_S;

/** Fills longer gaps with lease renewals, so that every stall hits an fsync. */
export function fillLongGaps(chains: readonly WriteChain[], cycleMs: number): WriteChain[] {
  return [{ atMs: 0, bytes: [LEASE_BYTES] }, ...chains].flatMap((chain, i) => {
    const length = Math.ceil(((chains[i]?.atMs ?? cycleMs) - chain.atMs) / MAX_GAP_MS) - 1;
    const times = Array.from({ length }, (_, gap) => chain.atMs + (gap + 1) * MAX_GAP_MS);
    return [chain, ...times.map((atMs) => ({ atMs, bytes: [LEASE_BYTES] }))];
  });
}

/** Returns the p99 of the time for which the disk rests before a write, if filling the gaps removes rests of that length. */
export function findLongRestMs(chains: readonly WriteChain[], cycleMs: number): number | undefined {
  const restsMs = chains.flatMap(({ atMs, bytes }, i) => {
    const previousMs = chains[i - 1]?.atMs ?? chains.at(-1)!.atMs - cycleMs;
    const committedMs = COMMIT_EVERY_MS * Math.ceil(previousMs / COMMIT_EVERY_MS);
    return bytes.map((_, write) => (write === 0 ? atMs - committedMs : 0));
  });
  const restMs = restsMs.length === 0 ? cycleMs : nearestRank(ascending(restsMs), 1 - ALLOWED_SLOW_SHARE);
  return restMs > MAX_GAP_MS ? Math.ceil(restMs) : undefined;
}
