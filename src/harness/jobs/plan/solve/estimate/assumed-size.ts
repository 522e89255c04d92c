/** Detects whether a plan depends on unmeasured object sizes. */
import { isCustomResource } from '../../../../measure/cluster/resources.ts';
import type { ClusterNeeds, KindNeeds, Needs } from '../../../../results/plan.ts';
import { sum } from '../../../../base/stats/index.ts';
import { type Cluster, TYPICAL_MIX } from '../../../../rules/estimate/cluster.ts';
import type { Figure } from '../../../../rules/estimate/estimate.ts';
import { hasAssumedSizes, hasPipelines } from '../../../../rules/estimate/job-objects.ts';

/** Source: Kyverno's own test has about 17 kB of database per policy report, where 1.8 kB are assumed. */
const MAX_SIZE_ERROR = 10;

/** A name from --object often lacks its API group, so any type that a typical cluster does not have counts. */
export function hasCustomResources(cluster: Cluster): boolean {
  const isTypical = (name: string): boolean => TYPICAL_MIX.some((kind) => kind.name.split(' and ').includes(name));
  return (
    hasPipelines(cluster) ||
    cluster.kinds.some(({ name, isUncounted }) => isCustomResource(name) || (isUncounted && !isTypical(name)))
  );
}

/** The resource type that takes the most space, with its share of all objects and history. */
export function largestKind({ kinds }: Pick<Needs, 'kinds'>): (KindNeeds & { share: number }) | undefined {
  const bytesOf = ({ liveBytes, historyBytes }: KindNeeds): number => liveBytes + historyBytes;
  const [first] = kinds.toSorted((a, b) => bytesOf(b) - bytesOf(a));
  return first && { ...first, share: bytesOf(first) / Math.max(1, sum(kinds, bytesOf)) };
}

/** `restsOnSizes` is set if the real sizes could take the database beyond `limitBytes`. */
export function checkAssumedSizes(
  cluster: Cluster,
  needs: Needs,
  limitBytes: number,
): Pick<ClusterNeeds['order'], 'assumedSize' | 'restsOnSizes'> {
  const assumedSize = findAssumedSize(cluster, needs);
  return {
    ...(assumedSize && { assumedSize }),
    ...(worstDatabaseBytes(cluster, needs) > limitBytes && { restsOnSizes: true }),
  };
}

function findAssumedSize(cluster: Cluster, needs: Needs): ClusterNeeds['order']['assumedSize'] {
  const { name: kind, valueBytes, share } = largestKind(needs)!;
  // Only custom resources keep their API group in their name.
  const isDominant =
    cluster.measured === undefined && share > 0.5 && isCustomResource(kind) && isSizeAssumed(cluster, kind);
  return isDominant ? { kind, valueBytes, share } : undefined;
}

/** The database if the assumed sizes are far too low. Zero if the sizes cannot change the verdict. */
export function worstDatabaseBytes(cluster: Cluster, needs: Needs): number {
  const { value, high } = needs.databaseBytes;
  const assumedShare = findAssumedSize(cluster, needs)?.share ?? 0;
  // The range of a pipeline's sizes already covers such an error.
  if (hasAssumedSizes(cluster)) return high;
  return assumedShare > 0 ? Math.max(high, value * (1 + (MAX_SIZE_ERROR - 1) * assumedShare)) : 0;
}

function isSizeAssumed(cluster: Cluster, name: string): boolean {
  const kinds = cluster.kinds.filter((kind) => kind.name === name);
  // A profile's figures count as assumed, but the user can set the sizes of a pipeline's objects.
  if (hasPipelines(cluster) && kinds.some(({ growsWith }) => growsWith === 'jobs')) return hasAssumedSizes(cluster);
  const figures: Figure[] = [];
  const record = (figure: Figure): number => {
    figures.push(figure);
    return figure.value;
  };
  for (const kind of kinds) kind.valueBytes(record);
  return figures.some(({ origin }) => origin === 'assumed');
}
