/** Types of disk loads, and the protocol with the thread that runs them. */
import type { RecordSizes } from './record-sizes.ts';
import type { DiskError } from '../../../common/base/disk.ts';
import type { CompactionSize } from '../../judge/disk/writes.ts';
import type { WriteChain } from '../../workload/index.ts';

/** Appends records with a sync after each. Files are prepared in advance. */
export interface AppendSpec {
  readonly kind: 'append';
  readonly directory: string;
  readonly fileBytes: number;
  readonly recordSizes: RecordSizes;
  /**
   * What to do at the end of a file: `switch` to the next one like etcd's WAL, begin `again` at its start like fio's `--time_based`,
   * or `stop`.
   */
  readonly atEnd: 'switch' | 'again' | 'stop';
  /** Replaces `recordSizes` and the rate. */
  readonly schedule?: Schedule;
}

/** When writes are due. It repeats after `cycleMs`. */
export interface Schedule {
  readonly chains: readonly WriteChain[];
  readonly cycleMs: number;
  /** As in `CommitsSpec`, if commits run beside the WAL. */
  readonly backend?: Int32Array | undefined;
}

/** A sync takes no further write beyond this, so that a disk that falls behind cannot be filled. */
export const MOST_GROUP_BYTES = 16 << 20;

/** Commits to a database what a WAL beside it has synced. */
export interface CommitsSpec {
  readonly kind: 'commits';
  /** That of a `DatabaseSpec` which has filled it. */
  readonly directory: string;
  /** Shared with the WAL's thread: the values at `UNCOMMITTED_BYTES`, `COMMITTING` and `COMPACTING`. */
  readonly backend: Int32Array;
  readonly compaction?: Compaction | undefined;
}

export interface Compaction extends CompactionSize {
  readonly firstAtMs: number;
  readonly everyMs: number;
}

export const UNCOMMITTED_BYTES = 0;
/** 1 during a commit. */
export const COMMITTING = 1;
/** 1 during a compaction. */
export const COMPACTING = 2;

/** Work on a database, which stays in its directory for the next load. */
export interface DatabaseSpec {
  readonly kind: 'database';
  readonly directory: string;
  /** A step of `fill` and of `large reads` is one MiB. */
  readonly work: 'fill' | 'scattered writes' | 'page reads' | 'large reads';
  readonly steps: number;
}

/** Writes batches of scattered pages with one sync per batch, like a commit of etcd's backend. */
export interface PagesSpec {
  readonly kind: 'pages';
  readonly directory: string;
  readonly fileBytes: number;
  readonly pagesPerCommit: number;
}

/** Another load on the same volume. */
export interface NeighbourSpec {
  readonly kind: 'neighbour';
  readonly directory: string;
  readonly neighbour: NeighbourName;
}

export const NEIGHBOURS = ['image-pull', 'log-writer', 'snapshot-read', 'defragmentation'] as const;
export type NeighbourName = (typeof NEIGHBOURS)[number];

export type LoadShape = AppendSpec | CommitsSpec | DatabaseSpec | PagesSpec | NeighbourSpec;

export interface LoadSpec {
  readonly shape: LoadShape;
  /** Steps started per second. If undefined, each step starts when the last one has ended. */
  readonly ratePerS?: number;
  /** Without a rate: the pause between two steps. */
  readonly restMs?: number;
  /** It runs beside the measured load. */
  readonly isBeside?: boolean;
  /**
   * It pauses while a batch is recorded. Recording takes the CPU that would complete the next syncs, which doubles the p99 of a fast disk
   * if they follow each other without a break. A load with a schedule cannot pause.
   */
  readonly pausesForBatches?: boolean;
  readonly seed: number;
}

export interface Sample {
  readonly writeMs: number;
  readonly syncMs: number;
  /** The time of a switch to the next segment in this sample; 0 if there was none. */
  readonly switchMs: number;
  readonly bytes: number;
  readonly isCompacting?: boolean;
}

export interface TimedSample extends Sample {
  /** When the step ended, in ms since the load began. */
  readonly atMs: number;
  /** How much later than scheduled the step began; 0 without a rate. */
  readonly lateMs: number;
}

/** Samples in time order. A message for every sample would slow the measuring thread down. */
export type SampleBatch = readonly TimedSample[];

/** A load that runs step by step. `step` returns undefined when the load is complete. */
export interface Load {
  /** For a load with times of its own: when the next step is due, or when to ask again. */
  dueMs?(nowMs: number): number | undefined;
  step(): Sample | undefined;
  close(): void;
}

export interface RunningLoad {
  /** Stops the load. It ends a little later. */
  stop(): void;
  /** Resolves when the load has ended, or rejects with its error. */
  readonly ended: Promise<void>;
}

/** Runs loads: in worker threads, or simulated in tests. */
export interface LoadRunner {
  start(spec: LoadSpec, onBatch: (batch: SampleBatch) => void): RunningLoad;
}

export interface LoadWorkerData {
  readonly spec: LoadSpec;
  /** The two values at `STOP` and `READY`. */
  readonly control: Int32Array;
}

/** Index in `control`: 1 stops the load. */
export const STOP = 0;
/** Index in `control`: the number of prepared files. */
export const READY = 1;
/** Index in `control`: the number of recorded batches. */
export const RECORDED = 2;

export type LoadMessage =
  | { readonly kind: 'batch'; readonly batch: SampleBatch }
  | { readonly kind: 'taken'; readonly sequence: number }
  /** `cpuWaitMs` is how long the thread waited for a processor; undefined if the kernel does not report it. */
  | { readonly kind: 'ended'; readonly cpuWaitMs?: number }
  | {
      readonly kind: 'failed';
      readonly message: string;
      readonly disk?: Pick<DiskError, 'operation' | 'path' | 'code'>;
    };

/** The name of a file while it is prepared; then `fileName` is its name. */
export function preparedName(sequence: number): string {
  return `${sequence}.tmp`;
}

export function fileName(sequence: number): string {
  return `${sequence}.wal`;
}
