/** What a diagnosis knows about a cluster besides its timeline. */

export interface EndpointFacts {
  readonly member: string;
  readonly usesTls: boolean;
  readonly isLoopback: boolean;
  /** Since 1970; only with TLS. */
  readonly certificateEndsAtMs?: number;
  /** Whether it answers clients that show no certificate. */
  readonly acceptsAnybody?: boolean;
  /** How far its clock is ahead of this machine's. Exact to a second. */
  readonly clockAheadS?: number;
}

export interface ObjectKind {
  readonly name: string;
  readonly count: number;
  /** From a few objects. */
  readonly meanBytes?: number;
}

export interface ClusterFacts {
  readonly atMs: number;
  readonly endpoints: readonly EndpointFacts[];
  /** The most numerous first; absent if the cluster holds no Kubernetes objects or did not answer. */
  readonly kinds?: readonly ObjectKind[];
  /** Whether the first Secret is encrypted; absent if there is none. */
  readonly secretsAreEncrypted?: boolean;
  /** Of this machine, if a member runs here. */
  readonly host?: {
    readonly swapBytes: number;
    readonly hugePages?: string;
    readonly schedulers: readonly {
      readonly disk: string;
      readonly scheduler: string;
      readonly isRotational: boolean;
    }[];
  };
}
