/** Decides whether stored runs compare disks, and names those disks. */
import type { Run } from '../../../results/run/index.ts';
import { usesProbedVolume } from '../../../rules/run/disks.ts';
import { type Conditions, differences, SETUP_CONDITIONS } from '../../../rules/regression/conditions.ts';

const SHARED_CONDITIONS: Conditions = {
  server: ({ target }) => [target.kind, target.version, target.flags],
  neighbor: ({ target }) => target.neighbour,
  simulation: ({ target }) => target.diskModel !== undefined,
};

/** Returns the name of each run's disk. Undefined unless there are several disks, each with one run per workload, under equal conditions. */
export function nameComparedDisks(runs: readonly Run[]): string[] | undefined {
  const hasSeveralHosts = new Set(runs.map(({ environment }) => environment.hostName)).size > 1;
  const names = runs.flatMap((run) => nameDisk(run, hasSeveralHosts) ?? []);
  const workloads = [...new Set(runs.map(({ profile }) => profile.name))];
  const columns = workloads.map((name) => runs.filter(({ profile }) => profile.name === name));
  const cells = new Set(runs.map(({ profile }, i) => JSON.stringify([names[i], profile.name])));
  const isGrid = names.length === runs.length && cells.size === runs.length && workloads.length < runs.length;
  const isFair =
    differences(runs, SHARED_CONDITIONS).length === 0 &&
    columns.every((column) => differences(column, SETUP_CONDITIONS).length === 0);
  return isGrid && isFair ? names : undefined;
}

/** Only an assessment's disk is told apart by its host, because nightly runs often get a new host name each time. */
export function nameDisk(run: Run, hasSeveralHosts = false): string | undefined {
  const { target, disk, environment } = run;
  if (target.diskModel !== undefined) return target.diskModel;
  if (disk === undefined) return target.volume?.mountPoint ?? undefined;
  if (!usesProbedVolume({ ...run, target: { ...target, neighbour: undefined } })) return undefined;
  return hasSeveralHosts && environment.hostName ? `${environment.hostName}:${disk.path}` : disk.path;
}
