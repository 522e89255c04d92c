/** The state that a cluster is in now. All advice starts from this record. */

/** `observed`: read from the cluster, its logs or a backup. `given`: stated by the user. `assumed`: a default. */
export type Origin = 'observed' | 'given' | 'assumed';

export interface Known<T> {
  readonly value: T;
  readonly origin: Origin;
}

export type Compaction =
  /** kube-apiserver compacts once per interval, to the revision of one interval ago. */
  | { readonly mode: 'interval'; readonly everyS: number }
  | { readonly mode: 'periodic'; readonly retentionS: number }
  | { readonly mode: 'revision'; readonly revisions: number }
  | { readonly mode: 'none' };

/** A rule takes the fields that it needs, with `Pick`. */
export interface CurrentState {
  /** The active alarms, as etcd names them: NOSPACE or CORRUPT. */
  readonly alarms: Known<readonly string[]>;
  readonly quotaBytes: Known<number>;
  readonly compaction: Known<Compaction>;
  readonly heartbeatMs: Known<number>;
  readonly electionMs: Known<number>;
  /** An id that --distribution accepts. */
  readonly distribution: Known<string>;
}

/** A given value overrides an observed one, which overrides the assumption. */
export function resolveKnown<T>(sources: {
  readonly given?: T | undefined;
  readonly observed?: T | undefined;
  readonly assumed: T;
}): Known<T> {
  if (sources.given !== undefined) return { value: sources.given, origin: 'given' };
  if (sources.observed !== undefined) return { value: sources.observed, origin: 'observed' };
  return { value: sources.assumed, origin: 'assumed' };
}
