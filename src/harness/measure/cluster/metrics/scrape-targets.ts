/** Groups Prometheus targets into clusters and members. No etcd metric identifies the cluster. */
import { formatMatchers, type Labels } from './prometheus.ts';

export interface ScrapeTarget {
  readonly labels: Labels;
  /** Hexadecimal member ID. Undefined if Prometheus drops that metric. */
  readonly id: string | undefined;
  readonly peerIds: readonly string[];
}

export function scrapeTargetName({ labels }: ScrapeTarget): string {
  return labels['instance'] ?? labels['pod'] ?? formatMatchers(labels);
}

export function groupByCluster(targets: readonly ScrapeTarget[]): ScrapeTarget[][] {
  return connectedGroups(targets, (a, b) => {
    const agree = (pattern: RegExp): boolean =>
      Object.keys({ ...a.labels, ...b.labels }).every(
        (name) => !pattern.test(name) || a.labels[name] === b.labels[name],
      );
    if (a.id === undefined || b.id === undefined) return agree(/cluster|^namespace$|^job$/);
    // Member IDs are derived from addresses, so identically configured clusters have the same IDs.
    if (!agree(/cluster/)) return false;
    const isSamePod = a.labels['pod'] !== undefined && agree(/^pod$|^namespace$/);
    if (a.id === b.id) return scrapeTargetName(a) === scrapeTargetName(b) || isSamePod;
    return a.peerIds.includes(b.id) || b.peerIds.includes(a.id);
  });
}

/** A member has several targets if two jobs scrape it, or if its address changed. */
export function groupByMember(cluster: readonly ScrapeTarget[]): ScrapeTarget[][] {
  return connectedGroups(
    cluster,
    (a, b) => scrapeTargetName(a) === scrapeTargetName(b) || (a.id !== undefined && a.id === b.id),
  );
}

/** A selector that matches this cluster and no other. */
export function buildClusterSelector(cluster: readonly ScrapeTarget[], all: readonly ScrapeTarget[]): string {
  const others = all.filter((target) => !cluster.includes(target));
  const shared = Object.entries(cluster[0]!.labels).filter(([name, value]) =>
    cluster.every(({ labels }) => labels[name] === value),
  );
  const own = shared.find(([name, value]) => others.every(({ labels }) => labels[name] !== value));
  if (own !== undefined) return formatMatchers(Object.fromEntries([own]));
  const instances = cluster.map((target) => scrapeTargetName(target).replace(/[[\]]/g, '\\$&')).join('|');
  return [formatMatchers(Object.fromEntries(shared)), `instance=~${JSON.stringify(instances)}`]
    .filter(Boolean)
    .join(',');
}

function connectedGroups<T>(items: readonly T[], areLinked: (a: T, b: T) => boolean): T[][] {
  let groups: T[][] = [];
  for (const item of items) {
    const linked = groups.filter((group) => group.some((other) => areLinked(item, other)));
    groups = [...groups.filter((group) => !linked.includes(group)), [...linked.flat(), item]];
  }
  return groups;
}
