/** Collects profiles from a member's /debug/pprof endpoint while a slice runs. */
import type { Clock } from '../../../../common/base/clock.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import { pause } from '../../../../common/platform/clock.ts';
import type { TlsOptions } from '../../../measure/cluster/control/index.ts';
import { httpGetBytes } from '../../../measure/cluster/http.ts';
import type { CostKind } from '../../../results/gate.ts';
import type { Stack } from '../rules/growth.ts';
import { encodeProfile, decodeStacks } from './pprof.ts';

/** Profiles by resource. Costs are in nanoseconds or bytes. */
export type Recordings = Partial<Record<CostKind, { readonly file: Uint8Array; readonly stacks: readonly Stack[] }>>;

export interface ProfileTarget {
  readonly url: string;
  readonly tls: TlsOptions | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export const PROFILER_FLAG = '--enable-pprof';

/** Request timeout, in addition to the requested duration of the profile. */
const TIMEOUT_MS = 60_000;
/** Go's runtime.MemProfileRate. */
const BYTES_PER_SAMPLE = 512 * 1024;
/** The mutex profile fraction that etcd's debugutil.PProfHandlers sets. Go scales the counts back up. */
const CONTENTIONS_PER_SAMPLE = 5;
/** Goroutine sampling interval, chosen not to line up with the gate's turns or etcd's timers. */
const DUMP_INTERVAL_MS = 13;
/**
 * Each goroutine dump pauses the member briefly, and stays in memory until the end. Assumed: enough dumps to catch a stall that
 * takes 1% of the time.
 */
const MAX_GOROUTINE_DUMPS = 1_500;
/** Only sleeps and syscalls count as blocking. A goroutine that waits for another goroutine or for a client is not the cause of a delay. */
const BLOCKING = /^(time\.Sleep$|syscall\.)/;

async function get(path: string, { url, tls, signal }: ProfileTarget, seconds = 0): Promise<Uint8Array> {
  const timeoutMs = TIMEOUT_MS + 1_000 * seconds;
  const { status, body } = await httpGetBytes(`${url}/debug/pprof/${path}`, timeoutMs, { tls, signal });
  if (status === 404)
    throw new OperationError(`${new URL(url).host} does not serve /debug/pprof: start it with ${PROFILER_FLAG}`);
  if (status !== 200)
    throw new OperationError(
      `${url}/debug/pprof/${path} returned HTTP ${status}: retry when no other profile is running`,
    );
  return body;
}

/** Throws OperationError if the member does not serve /debug/pprof. */
export async function assertProfiler(member: ProfileTarget): Promise<void> {
  await get('goroutine', member);
}

/** Fetches a heap profile. Forces a garbage collection, because the profile only reflects the most recent one. */
export function heapProfile(member: ProfileTarget): Promise<Uint8Array> {
  return get('heap?gc=1', member);
}

/** Averages heap profiles. The last profile is kept as the file to save. */
export function averageHeapProfiles(files: readonly Uint8Array[]): Recordings {
  const of = (measured: string): Stack[] =>
    files
      .flatMap((file) => decodeStacks(file, measured))
      .map((stack) => ({ ...stack, cost: stack.cost / files.length, samples: stack.cost / BYTES_PER_SAMPLE }));
  const file = files.at(-1)!;
  return { heap: { file, stacks: of('inuse_space') }, allocations: { file, stacks: of('alloc_space') } };
}

export interface Heap {
  /** The exact heap size, not an estimate from samples. */
  readonly bytes: number;
  readonly file: Uint8Array;
}

/** Measures the heap after two garbage collections. The second one is needed to empty Go's pools. */
export async function measureLiveHeap(member: ProfileTarget): Promise<Heap> {
  const file = await heapProfile(member);
  const [, bytes] = /^# HeapAlloc = (\d+)$/m.exec(Buffer.from(await get('heap?gc=1&debug=1', member)).toString()) ?? [];
  if (bytes === undefined) throw new OperationError(`${member.url}/debug/pprof/heap did not report HeapAlloc`);
  return { bytes: Number(bytes), file };
}

export async function recordTime(member: ProfileTarget, seconds: number, isLoaded: () => boolean): Promise<Recordings> {
  const [cpu, locks, blocked] = await Promise.all([
    get(`profile?seconds=${seconds}`, member, seconds),
    get(`mutex?seconds=${seconds}`, member, seconds),
    blockedStacks(member, seconds, isLoaded),
  ]);
  const waits = decodeStacks(locks, 'delay', 'contentions');
  return {
    cpu: { file: cpu, stacks: decodeStacks(cpu, 'cpu', 'samples') },
    locks: { file: locks, stacks: waits.map((wait) => ({ ...wait, samples: wait.samples / CONTENTIONS_PER_SAMPLE })) },
    blocked: { file: encodeProfile(blocked, 'blocked'), stacks: blocked },
  };
}

/**
 * Samples goroutines to find where they sleep or make syscalls. Go's mutex profile is not enough: it names only the function that
 * unlocks, and only under contention.
 */
async function blockedStacks(member: ProfileTarget, seconds: number, isLoaded: () => boolean): Promise<Stack[]> {
  const { clock } = member;
  const startMs = clock.nowMs();
  const dumps: Uint8Array[] = [];
  while (isLoaded() && clock.nowMs() - startMs < 1_000 * seconds) {
    dumps.push(await get('goroutine', member));
    await pause(clock, Math.max(DUMP_INTERVAL_MS, (1_000 * seconds) / MAX_GOROUTINE_DUMPS), member.signal);
  }
  const nsPerDump = (1e6 * (clock.nowMs() - startMs)) / dumps.length;
  return dumps
    .flatMap((dump) => decodeStacks(dump, 'goroutine'))
    .filter(({ functions }) => functions.some((name) => BLOCKING.test(name)))
    .map((stack) => ({ ...stack, cost: stack.cost * nsPerDump }));
}
