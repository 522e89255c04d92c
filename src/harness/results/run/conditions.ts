/** The conditions that tell runs apart. Reports name runs by those that differ. */
import { formatBytes, formatMs, pluralize } from '../../base/format/figures.ts';
import type { Probe } from './probe.ts';
import type { Run } from './run.ts';

/** Maps each condition that is set to its text, such as `etcd 3.6.16` or `clients=100`. */
export type Conditions = Readonly<Record<string, string | false | null | undefined>>;

export function parameterKey(name: string): string {
  return `parameter ${name}`;
}

/** What the user set to shape the load. The size of a backup is not set, and changes from night to night. */
export function loadConditions({ cluster = {}, target }: Run): Conditions {
  const { nodes, pods, databaseBytes, parameters = {} } = cluster;
  return {
    nodes: nodes !== undefined && pluralize(nodes, 'node'),
    pods: pods !== undefined && pluralize(pods, 'pod'),
    database: databaseBytes !== undefined && target.snapshot === undefined && `${formatBytes(databaseBytes)} database`,
    ...asPairs(parameters, parameterKey),
  };
}

/** The workload and the target. */
export function runConditions(run: Run): Conditions {
  const { profile, target, disk } = run;
  return {
    profile: profile.name,
    ...loadConditions(run),
    backup: target.snapshot && `${formatBytes(target.snapshot.sizeBytes)} backup`,
    server: target.kind === 'bundled' ? 'bundled' : `etcd ${target.version}`,
    members: pluralize(target.members, 'member'),
    disk: target.diskModel === undefined ? (disk?.path ?? target.volume?.mountPoint) : `${target.diskModel} model`,
    // Started members get new ports each time.
    endpoints: target.kind === 'endpoints' && target.endpoints?.toSorted()[0],
    tls: target.tls === true && 'TLS',
    links: target.links && `${formatMs(target.links.rttMs)} RTT`,
    neighbour: target.neighbour,
    ...asPairs(target.flags, (name) => `flag ${name}`),
  };
}

export function labelConditions({ environment }: Pick<Probe, 'environment'>): Conditions {
  return asPairs(environment?.labels, (name) => `label ${name}`);
}

function asPairs(values: Readonly<Record<string, string>> = {}, keyOf: (name: string) => string): Conditions {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [keyOf(name), `${name}=${value}`]));
}

/** Names each entry by the conditions that are not the same in all. A name is empty if the entry sets none of those. */
export function nameByDifferences(all: readonly Conditions[]): string[] {
  const keys = [...new Set(all.flatMap((conditions) => Object.keys(conditions)))];
  const differing = keys.filter((key) => new Set(all.map((conditions) => conditions[key] || '')).size > 1);
  return all.map((conditions) => differing.flatMap((key) => conditions[key] || []).join(', '));
}
