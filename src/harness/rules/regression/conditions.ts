/** The conditions that runs must share for a difference between them to be attributable to etcd. */
import type { Run, Volume } from '../../results/run/index.ts';
import { comparedProfileValues, formatProfileValues } from '../../results/run/profile-values.ts';
import { sum } from '../../base/stats/index.ts';
import type { Ruling } from '../ruling.ts';

/** Maps the name of each condition to its getter. Values are compared as JSON. */
export type Conditions = Readonly<Record<string, (run: Run) => unknown>>;

/** A condition in which the runs differ. `values` has no duplicates. */
export type Difference = Ruling<'differs', { verdict: 'inconclusive'; condition: string; values: unknown[] }>;

/** A placeholder that matches any value. A run whose volume is unknown stays comparable. */
const NOT_STORED = '';

function volumeCondition(read: (volume: Volume) => unknown): Conditions[string] {
  return ({ target, disk }) => {
    const volume = target.volume ?? disk?.volume;
    return volume === undefined ? NOT_STORED : read(volume);
  };
}

export const HOST_CONDITIONS: Conditions = {
  'CPU model': (run) => run.environment.cpu,
  'instance type': (run) => run.environment.instanceType,
  'number of CPUs': (run) => run.environment.cpuCount,
  'CPU limit': (run) => run.environment.cpuLimit,
  kernel: (run) => run.environment.kernel,
  'disk model': (run) => run.target.diskModel,
  // Prefer the mount point, because device names can change on each boot.
  disk: volumeCondition((volume) => ({
    model: volume.model ?? volume.class,
    place: volume.mountPoint ?? volume.device,
  })),
  'file system': volumeCondition(({ filesystem }) => filesystem),
};

export const SETUP_CONDITIONS: Conditions = {
  profile: (run) => run.profile.name,
  'number of members': (run) => run.target.members,
  scale: (run) => JSON.stringify(run.profile.scale),
  cluster: ({ cluster: { nodes, pods } = {} }) => ({ nodes: nodes ?? 0, pods: pods ?? 0 }),
  'profile parameters': ({ cluster }) =>
    Object.entries(cluster?.parameters ?? {})
      .map((pair) => pair.join('='))
      .sort()
      .join(', ') || 'default',
  TLS: (run) => Boolean(run.target.tls),
  'peer RTT': (run) => run.target.links?.rttMs,
  backup: ({ target: { snapshot: one } }) =>
    one && { sizeBytes: one.sizeBytes, revision: one.revision, hash: one.hash },
  'number of clients': (run) => run.profile.clients,
};

/** Assumed: random arrivals change a profile's request count by less than this. */
const WORKLOAD_TOLERANCE = 0.1;

/** Lists the differences between the workloads of two runs. For an incomplete run, only the setup is compared. */
export function workloadDifferences(a: Run, b: Run): Difference[] {
  const setup = differences([a, b], SETUP_CONDITIONS);
  if (setup.length > 0 || a.partial || b.partial) return setup;
  const plannedS = (run: Run): number =>
    run.schedule?.plannedS ?? (sum(run.phases ?? [], ({ durationS }) => durationS) || run.durationS);
  const isFar = (of: (run: Run) => number): boolean => exceedsTolerance(of(a), of(b));
  // In a closed loop, the request count is an outcome, not a setting.
  const isOtherCount = b.profile.loop !== 'closed' && isFar(({ total }) => total.scheduled);
  const amounts = differences([a, b], {
    ...(isOtherCount && { 'number of requests': ({ total }) => total.scheduled }),
    ...(isFar(plannedS) && { duration: plannedS }),
  });
  return amounts.length > 0 ? amounts : differences([a, b], editedProfileCondition(a, b));
}

function exceedsTolerance(a: number, b: number): boolean {
  return Math.abs(a - b) > WORKLOAD_TOLERANCE * Math.abs(b);
}

/** The first edited value. Only runs of one version are compared, because the spelling of a profile can change. */
function editedProfileCondition(a: Run, b: Run): Conditions {
  const [before, after] = [a, b].map(comparedProfileValues);
  if (!before || !after || a.environment.etcdmark !== b.environment.etcdmark) return {};
  // --database-size can be the change under test, and it adds a compaction.
  const isOneFilled = !a.cluster?.databaseBytes !== !b.cluster?.databaseBytes;
  const path = Object.keys({ ...after, ...before }).find((key) => {
    if (isOneFilled && key.startsWith('actions.')) return false;
    const from = before[key];
    const to = after[key];
    return typeof from === 'number' && typeof to === 'number' ? exceedsTolerance(from, to) : from !== to;
  });
  return path === undefined
    ? {}
    : { [`the profile's ${path}`]: (run) => formatProfileValues(run)[path] ?? 'not specified' };
}

export function differences(runs: readonly Run[], conditions: Conditions): Difference[] {
  return Object.entries(conditions).flatMap(([condition, read]) => {
    const stored = runs.map((run) => read(run) ?? null).filter((value) => value !== NOT_STORED);
    const values = [...new Map(stored.map((value) => [JSON.stringify(value), value])).values()];
    return values.length > 1 ? { id: 'differs', verdict: 'inconclusive', condition, values } : [];
  });
}

export function haveSameConditions(a: Run, b: Run, conditions: Conditions): boolean {
  return differences([a, b], conditions).length === 0;
}
