/** Facts about a cluster that are not part of its timeline. */

export interface EndpointFacts {
  readonly member: string;
  readonly usesTls: boolean;
  /** Also true for a Unix socket. */
  readonly isLoopback: boolean;
  /** The certificate's expiry as Unix time. Set only with TLS. */
  readonly certificateEndsAtMs?: number;
  /** Whether the member accepts clients without a certificate. */
  readonly acceptsAnybody?: boolean;
  /** How far the member's clock is ahead of this host's, accurate to one second. */
  readonly clockAheadS?: number;
}

export interface ObjectKind {
  readonly name: string;
  readonly count: number;
  /** Estimated from a few objects. */
  readonly meanBytes?: number;
}

export interface ClusterFacts {
  readonly atMs: number;
  readonly endpoints: readonly EndpointFacts[];
  /** Object counts by resource type, largest first. Absent if the cluster has no Kubernetes objects or did not respond. */
  readonly kinds?: readonly ObjectKind[];
  /** Whether the first Secret is encrypted; absent if there is none. */
  readonly secretsAreEncrypted?: boolean;
  /** This host's settings, if a member runs here. */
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
