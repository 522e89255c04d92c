/** One address that a workload sends requests to. */

export interface Member {
  readonly name: string;
  readonly clientUrl: string;
  /** The base URL of /metrics. For a running cluster, use `membersWithMetrics` instead. */
  readonly metricsUrl: string;
  /** Set only for started members, while they are running. */
  readonly pid?: number | undefined;
  readonly dataDir?: string;
}
