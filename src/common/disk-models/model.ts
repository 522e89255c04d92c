/**
 * A disk model.
 *
 * One fdatasync of a growing file costs `writesPerSync` device writes, and waits until every limit admits them. Its latency is then drawn
 * from the distribution for the current rate, plus the transfer time for bytes beyond 8 KB. A slow episode multiplies the latency by a
 * factor. Stalls and competing I/O delay the start of the call.
 */
export interface DiskModel {
  /** The value of `--disk-model`. */
  readonly name: string;
  /** Only for display, like `sources` and `note`. */
  readonly title: string;
  /** The date of the published limits, which providers change over time. */
  readonly asOf: string;
  readonly sources: readonly string[];
  /**
   * Where the latencies come from: a probe of this volume (`measured`), several published measurements (`high`), one or two (`medium`), or
   * an assumption (`low`).
   */
  readonly confidence: 'measured' | 'high' | 'medium' | 'low';
  readonly note?: string;
  readonly writesPerSync: number;
  /** The transfer rate for the bytes of a sync beyond 8 KB. */
  readonly bytesPerS: number;
  readonly latency: LatencyModel;
  readonly limits: readonly LimitModel[];
  /**
   * The burst allowance: how many seconds of unused IOPS and throughput the volume can accumulate. Absent if unknown.
   * Only capacity planning uses it, so model files omit it.
   */
  readonly savedS?: number;
  readonly episodes?: EpisodeModel;
  /** Periodic stalls: the volume blocks I/O for `lengthMs` once every `everyS` seconds. */
  readonly stalls?: { readonly everyS: number; readonly lengthMs: number };
  /** A known problem that prevents a passing verdict even if WAL latencies look good, such as slow backend commits. */
  readonly objection?: {
    readonly verdict: 'fail' | 'inconclusive';
    /** A description of the problem, as a lowercase clause without a period. */
    readonly text: string;
    /** The workload that revealed the problem. */
    readonly profile?: string | undefined;
    /** `load` means that the probe only exceeded the volume's measured limit. Any other objection applies under every load. */
    readonly kind?: 'load' | 'durability' | undefined;
  };
  /** Volume properties recorded by `etcdmark probe`. `sizeBytes` is the space available to etcd. */
  readonly volume?: {
    readonly sizeBytes?: number | undefined;
    readonly iops?: number | undefined;
    /**
     * The fsync latency without throttling. Set if a rate limit slowed the fsyncs measured in `latency`, in which case
     * `latency` is valid only for the probed workload.
     */
    readonly unthrottledSyncMs?: number | undefined;
    readonly passedLoad?: PassedLoad | undefined;
    /** The minimum that the probe's --plan required. Without `passedLoad`, the probe covers the loads that need no more. */
    readonly probedFor?: { readonly iops: number; readonly mibPerS: number } | undefined;
    readonly limit?: MeasuredLimit | undefined;
    readonly failedAt?: FailedLoad | undefined;
    /** The latency of an fsync after a rest. Set only if that is over the limit. */
    readonly wakeUpMs?: number | undefined;
    /** Uncached read throughput: sequential, and page by page. */
    readonly readBytesPerS?: number | undefined;
    readonly pagewiseBytesPerS?: number | undefined;
    /** The read or write throughput may be that of a burst. */
    readonly mayBeBurst?: true | undefined;
  };
  /** What the metrics of the etcd on this disk show. Only capacity planning uses it, so model files omit it. */
  readonly inService?: InService;
  /** Set for a probed model. */
  readonly probe?: ProbeFacts;
  /** I/O from another process that competes for the volume's rate limits. Set per run, so model files omit it. */
  readonly neighbour?: { readonly stepBytes: number; readonly syncEvery: number; readonly stepsPerS: number };
}

export type InService =
  | { readonly verdict: 'fail'; readonly text: string }
  | { readonly verdict: 'pass'; readonly syncP99Ms: number; readonly passedLoad: PassedLoad };

export interface ProbeFacts {
  /** The probe or its trials were shorter than the default, and can have missed stalls. */
  readonly isProvisional: boolean;
  /** The probe found a cloud volume of unknown type, and did not outlast the burst credits that some types have. */
  readonly mayHaveCredits: boolean;
}

export type ProbedWrites = Readonly<
  Record<'writesPerS' | 'walBytesPerS' | 'burstWritesPerS' | 'burstWalBytesPerS' | 'burstRevocationsPerS', number>
>;

/** The load under which the disk passed a complete probe. */
export interface PassedLoad {
  /** That load in the user's unit. Absent for a plan or a replayed profile. */
  readonly size?: { readonly unit: 'nodes' | 'jobs'; readonly count: number } | undefined;
  readonly writes: ProbedWrites;
  readonly databaseBytes: number;
  readonly isStrict: boolean;
}

/** The highest load that `probe --find-knee` confirmed. */
export interface MeasuredLimit {
  /** That load in the user's unit, such as `about 350 jobs`. */
  readonly text: string;
  readonly writes: ProbedWrites;
  /** The lowest multiple of these writes that clearly failed. */
  readonly failedFactor?: number | undefined;
  readonly isLowerBound: boolean;
  /** A higher load missed, but no second trial confirmed that. */
  readonly isUnconfirmed?: true | undefined;
  readonly isStrict: boolean;
  /** What the volume needs more of, if the probe found out. */
  readonly resource?: 'iops' | 'mibPerS' | undefined;
  /** Absent if the probe did not record them. */
  readonly conditions?: LimitConditions | undefined;
}

/** The trial that confirmed a limit. */
export interface LimitConditions {
  readonly trialS?: number | undefined;
  readonly databaseBytes: number;
  readonly jobDurationS?: number | undefined;
  readonly syncP99Ms?: number | undefined;
  /** How long the search used up burst credits. Absent for a local drive, which has none. */
  readonly drainedS?: number | undefined;
}

/** The lowest load that clearly failed in a search, whether or not that search confirmed a limit. */
export interface FailedLoad extends Pick<MeasuredLimit, 'text' | 'isStrict' | 'resource'> {
  readonly writesPerS: number;
  readonly walBytesPerS: number;
}

export type LatencyModel = LognormalLatency | MeasuredLatencies;

/** A lognormal distribution with a share of outliers, which are uniform between `fromMs` and `toMs`. */
export interface LognormalLatency {
  readonly kind: 'lognormal';
  readonly medianUs: number;
  readonly sigma: number;
  readonly outliers: { readonly share: number; readonly fromMs: number; readonly toMs: number };
}

/**
 * Measured latency quantiles, with one table per fsync rate in ascending order. The first table at or above the current
 * rate applies.
 */
interface MeasuredLatencies {
  readonly kind: 'measured';
  readonly tables: readonly { readonly ratePerS: number; readonly quantiles: readonly QuantilePoint[] }[];
}

export interface QuantilePoint {
  /** The quantile, ascending from 0 to 1 within a table. */
  readonly q: number;
  readonly us: number;
}

/**
 * A token bucket. The limit is `burstPerS` while there are credits and `baselinePerS` when they are used up. Credits
 * refill at the baseline rate, up to `credits`.
 */
export interface LimitModel {
  readonly unit: 'writes' | 'bytes';
  readonly baselinePerS: number;
  readonly burstPerS: number;
  readonly credits: number;
}

interface EpisodeModel {
  readonly everyS: number;
  readonly lengthS: number;
  readonly factor: number;
}

export const lognormal = (
  medianUs: number,
  sigma: number,
  share: number,
  fromMs: number,
  toMs: number,
): LognormalLatency => ({ kind: 'lognormal', medianUs, sigma, outliers: { share, fromMs, toMs } });

/** Creates a limit without burst credits. */
export function flatLimit(unit: LimitModel['unit'], perS: number): LimitModel {
  return { unit, baselinePerS: perS, burstPerS: perS, credits: 0 };
}

/** The `bytesPerS` of a model whose latencies already include the transfer. */
export const INSTANT_BYTES_PER_S = 1e12;
