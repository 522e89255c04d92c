/** Converts a profile into the writes that a member's disk sees, with their times and sizes. */
import { UsageError } from '../../common/base/errors.ts';
import { measuredMs } from './compose.ts';
import { toPodSource } from './jobs-model.ts';
import { createSimulator, valueBytes } from './simulate.ts';
import { buildBlankKeyspace } from './keyspace.ts';
import type { Call, Operation } from './model.ts';
import { hasRounds } from './models.ts';
import { planOperations } from './plan.ts';
import type { Profile } from './profile.ts';

/** Sequential writes from one client. The first is due at `atMs`, and each later one when the previous one completes. */
export interface WriteChain {
  readonly atMs: number;
  readonly bytes: readonly number[];
  /** The last write revokes a lease, which forces a backend commit. */
  readonly endsWithRevocation?: boolean;
}

const WRITES: readonly Call['method'][] = ['put', 'deleteRange', 'txn', 'compact', 'leaseGrant', 'leaseRevoke'];
/** Estimated WAL entry overhead besides the value: three copies of the key (compare, put, read on conflict) and headers. */
const ENTRY_BYTES = 250;
/** Bounds memory use. The heaviest `etcdctl check perf` workload has 900,000 chains per minute. */
export const MAX_CHAINS = 1_000_000;

/**
 * Returns one cycle of the profile's writes at its own rates, in time order. Writes that fall after the end of the
 * cycle wrap around to its start, as on a cluster that has run this workload for a long time. Throws UsageError if the
 * profile has no writes, or no rate for them.
 */
export function writeChains(profile: Profile, cycleMs: number, seed: number): WriteChain[] {
  const chains: WriteChain[] = [];
  for (const chain of simulateChains(profile, cycleMs, seed)) {
    if (chains.push(chain) > MAX_CHAINS) refuse(`profile ${profile.name} has more writes than a probe can schedule`);
  }
  if (chains.length === 0) refuse(`profile ${profile.name} sends no writes during the probe`);
  return chains.sort((a, b) => a.atMs - b.atMs);
}

/** Whether the profile writes, and all its sources have a rate. Simulates only up to the first write. */
export function hasPacedWrites(profile: Profile): boolean {
  try {
    return simulateChains(profile, MINUTE_MS, 1).next().done !== true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

function refuse(problem: string): never {
  throw new UsageError(`${problem}: use another --profile, or --rate`);
}

function* simulateChains(given: Profile, cycleMs: number, seed: number): Generator<WriteChain> {
  const profile = fitToCycle(withoutStartup(given), cycleMs);
  const simulateSteps = createSimulator(profile, buildBlankKeyspace(profile, '/probe', seed));
  for (const operation of pacedOperations(profile, seed)) {
    const chains: WriteChain[] = [];
    let afterMs = 0;
    let bytes: number[] = [];
    for (const step of simulateSteps(operation)) {
      if (step.kind === 'wait' && step.afterMs > afterMs) [afterMs, bytes] = [step.afterMs, []];
      if (step.kind !== 'send' || !WRITES.includes(step.call.method)) continue;
      if (bytes.length === 0) chains.push({ atMs: (operation.atMs + afterMs) % cycleMs, bytes });
      bytes.push(ENTRY_BYTES + valueBytes(step.call));
      if (step.call.method === 'leaseRevoke') chains.push({ ...chains.pop()!, endsWithRevocation: true });
    }
    yield* chains;
  }
}

/** Throws UsageError before the first operation if a closed loop has no rate. */
function* pacedOperations(profile: Profile, seed: number): Generator<Operation> {
  const plan = planOperations(profile, seed);
  const loops = plan.closed.map((loop) => ({
    loop,
    limit: loop.limit ?? refuse(`profile ${profile.name} has no rate for '${profile.sources[loop.source]!.name}'`),
  }));
  for (let operation = plan.next(); operation !== undefined; operation = plan.next()) yield operation;
  for (const { loop, limit } of loops) {
    for (let atMs = limit(); atMs !== undefined; atMs = limit()) yield loop.next(atMs);
  }
}

/**
 * Removes startup effects, because a cycle repeats: jobs finish in a later cycle, and a rollout does not wait for a
 * warm-up.
 */
function withoutStartup(profile: Profile): Profile {
  if (!profile.sources.some(hasRounds)) return profile;
  const sources = profile.sources.map((source) => (source.model === 'jobs' ? toPodSource(source) : source));
  return { ...profile, warmup: 0, sources };
}

const MINUTE_MS = 60_000;

/**
 * Fits the phases into one cycle. Pauses are removed, because they would hide a stall. Steady phases are stretched, but
 * bursts are not, because that would change the workload. In a cycle under a minute, bursts keep the share that they
 * have of a minute.
 */
function fitToCycle(profile: Profile, cycleMs: number): Profile {
  const busy = profile.phases.filter(({ kind }) => kind !== 'pause');
  const busyMs = profile.warmup + measuredMs({ ...profile, phases: busy });
  const steadyMs = measuredMs({ ...profile, phases: busy.filter(({ kind }) => kind !== 'burst') });
  const burstScale = cycleMs / (steadyMs === 0 ? busyMs : Math.max(busyMs, cycleMs, MINUTE_MS));
  const steadyScale = (cycleMs - (busyMs - steadyMs) * burstScale) / steadyMs;
  const phases = busy.map((phase) => ({
    ...phase,
    duration: phase.duration * (phase.kind === 'burst' ? burstScale : steadyScale),
  }));
  return { ...profile, warmup: profile.warmup * burstScale, phases };
}
