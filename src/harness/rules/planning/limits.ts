/** Cluster size limits: those above which no plan passes, and those above which plans were not validated. */
import { GIB } from '../../../common/base/byte-units.ts';

export const KUBERNETES_LIMITS = {
  nodes: 5000,
  pods: 150_000,
  source: 'Kubernetes documentation, "Considerations for large clusters"',
};

/** The largest node count, database size and average write rate that were validated on real systems. Source: docs/internals/validation.md. */
export const VALIDATED_SIZES = { nodes: 1000, databaseBytes: 3 * GIB, writesPerS: 500 };

/** The number of nodes or jobs that a grown cluster has. Allows for rounding errors. */
export function wholeCount(count: number): number {
  return Math.floor(count + 1e-6);
}
