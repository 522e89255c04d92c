/** Starts members from a backup, times their maintenance, and selects the backup's objects for the workload's lists. */
import { prefixEnd } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { errorMessage, OperationError } from '../../../common/base/errors.ts';
import { prepareRestoredCluster, type Backup } from '../backup/for-workload.ts';
import { startFromBackup } from '../backup/start.ts';
import { type ControlClient, withControl } from '../cluster/control/index.ts';
import { volumeFault, type ListedRange, type StartedSpec, type Target } from '../cluster/index.ts';
import { findKubernetesPrefix, objectRoots } from '../cluster/key-prefix.ts';
import type { Snapshot } from '../../results/run/index.ts';
import { sum } from '../../base/stats/index.ts';
import { type Profile, rangeScanOf } from '../../workload/index.ts';
import { compactHistory } from './compact-history.ts';

export type MaintenanceTimes = Omit<Snapshot, 'listedObjects'>;

interface Timing {
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Assumed: enough to compact or defragment 8 GiB on a slow disk. */
const CALL_TIMEOUT_MS = 1_800_000;

/**
 * Times restore, start, compaction and defragmentation on one member with its own copy. In production each member has
 * its own disk, and the workload needs the backup unmodified.
 */
export async function timeMaintenance(
  spec: StartedSpec,
  backup: Backup,
  { clock, signal }: Timing,
): Promise<MaintenanceTimes> {
  let sinceMs = clock.nowMs();
  const lapS = (): number => {
    const fromMs = sinceMs;
    sinceMs = clock.nowMs();
    return Math.round(sinceMs - fromMs) / 1_000;
  };
  const { linkRttMs: _, ...alone } = { ...spec, members: 1 };
  const { bytes: sizeBytes, revision, hash, hasNoSpaceAlarm } = backup;
  let restoreS = 0;
  const onRestored = (): void => void (restoreS = lapS());
  const target = await startFromBackup(alone, backup, { clock, signal, allowsNoSpace: true, onRestored });
  const startS = lapS();
  const maintenanceTimes = await withSettledMembers(target, backup, signal, async (control) => {
    const callOptions = { timeoutMs: CALL_TIMEOUT_MS, signal };
    lapS();
    await compactHistory(control, callOptions);
    const compactS = lapS();
    await control.defragment({}, callOptions);
    return { compactS, defragmentS: lapS(), defragmentedBytes: (await control.status({})).dbSize };
  });
  await target.stop();
  const alarm = hasNoSpaceAlarm && { hasNoSpaceAlarm };
  return { sizeBytes, revision, hash: hash.toString(16), restoreS, startS, ...maintenanceTimes, ...alarm };
}

interface RestoredOptions extends Timing {
  readonly maintenanceTimes: MaintenanceTimes;
  readonly profiles: readonly Profile[];
  /** Limits each list to the first objects of its resource type, so that a large backup does not make it slower. */
  readonly isSampled?: boolean;
}

/** Starts members from the backup, and resolves when they are ready for these profiles. */
export async function startRestored(spec: StartedSpec, backup: Backup, options: RestoredOptions): Promise<Target> {
  const { clock, signal, maintenanceTimes } = options;
  const target = await startFromBackup(spec, backup, { clock, signal, allowsNoSpace: true });
  const found = await withSettledMembers(target, backup, signal, (control) => listedRanges(control, options));
  const listedObjects = sum([...new Map(found.map(({ key, count }) => [key, count])).values()]);
  return { ...target, listed: found, snapshot: { ...maintenanceTimes, listedObjects } };
}

/** Calls `use` once the restored members have settled. Stops the members if anything fails. */
async function withSettledMembers<T>(
  target: Target,
  backup: Backup,
  signal: AbortSignal,
  use: (control: ControlClient) => Promise<T>,
): Promise<T> {
  // A large database takes seconds to count.
  const connection = { ...target.connection, timeoutMs: 60_000, dialTimeoutMs: 30_000 };
  try {
    return await withControl(connection, async (control) => {
      await prepareRestoredCluster(control, backup, signal);
      return use(control);
    });
  } catch (error) {
    const reason = volumeFault(target)?.message ?? target.failure() ?? errorMessage(error);
    await target.stop();
    signal.throwIfAborted();
    throw new OperationError(`a member restored from the backup failed: ${reason}`);
  }
}

/** Objects per sampled list. Source: the gate/reads profile lists the same number. */
const SAMPLED_OBJECTS = 2_000;
/** The key prefix that workloads write under, unless --prefix is set. */
const WORKLOAD_PREFIX = '/etcdmark/';

type Range = Pick<ListedRange, 'key' | 'rangeEnd'>;
type CountedRange = Range & { readonly count: number };

/**
 * Finds the key ranges to list. Resource types that the backup lacks are omitted. Non-Kubernetes keys have no resource
 * types, so one sample represents them all.
 */
async function listedRanges(
  control: ControlClient,
  { profiles, isSampled = false }: RestoredOptions,
): Promise<(ListedRange & CountedRange)[]> {
  const kinds = profiles.flatMap(({ sources, objects }) =>
    sources.flatMap((source) => ('object' in source && rangeScanOf(source) ? objects[source.object]! : [])),
  );
  if (kinds.length === 0) return [];
  const { prefix } = await findKubernetesPrefix(control);
  const candidateRanges = (resource: string): Range[] =>
    prefix === undefined
      ? [
          { key: '\0', rangeEnd: WORKLOAD_PREFIX },
          { key: prefixEnd(WORKLOAD_PREFIX), rangeEnd: '\0' },
        ]
      : objectRoots(prefix).map((root) => ({ key: `${root}${resource}/`, rangeEnd: prefixEnd(`${root}${resource}/`) }));
  const listed: (ListedRange & CountedRange)[] = [];
  for (const [resource, { preload }] of new Map(kinds.map((kind) => [kind.resource, kind]))) {
    const whole = await findLargestRange(control, candidateRanges(resource));
    if (whole.count === 0) continue;
    const range = isSampled || prefix === undefined ? await sampleRange(control, whole) : whole;
    listed.push({ resource, ...range, withCreated: preload === 0 });
  }
  return listed;
}

async function findLargestRange(control: ControlClient, ranges: readonly Range[]): Promise<CountedRange> {
  const counted = await Promise.all(
    ranges.map(async (range) => ({ ...range, count: (await control.range({ ...range, countOnly: true })).count })),
  );
  return counted.reduce((a, b) => (b.count > a.count ? b : a));
}

async function sampleRange(control: ControlClient, { key, rangeEnd, count }: CountedRange): Promise<CountedRange> {
  if (count <= SAMPLED_OBJECTS) return { key, rangeEnd, count };
  const { kvs } = await control.range({ key, rangeEnd, keysOnly: true, limit: SAMPLED_OBJECTS });
  return { key, rangeEnd: `${kvs.at(-1)!.key}\0`, count: kvs.length };
}
