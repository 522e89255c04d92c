/** Types of disk loads, and the protocol with the thread that runs them. */
import type { RecordSizes } from './record-sizes.ts';
import type { DiskError } from '../../../../common/base/disk.ts';
import type { CompactionSize } from '../../../rules/disk/writes.ts';
import type { WriteChain } from '../../../workload/index.ts';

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

/** The arrival times of writes. The schedule repeats every `cycleMs`. */
export interface Schedule {
  readonly chains: readonly WriteChain[];
  readonly cycleMs: number;
  /** The state shared with `CommitsSpec`, if backend commits run concurrently. */
  readonly backend?: Int32Array | undefined;
}

/** Caps the size of a group commit, so that a probe that falls behind cannot fill the disk. */
export const MAX_GROUP_COMMIT_BYTES = 16 << 20;

/** Commits the data that a concurrent WAL load has synced. */
export interface CommitsSpec {
  readonly kind: 'commits';
  /** The directory of a database file that a `DatabaseSpec` has filled. */
  readonly directory: string;
  /** Shared with the WAL's thread: the values at `UNCOMMITTED_BYTES`, `COMMITTING`, `COMPACTING` and `REVOCATIONS`. */
  readonly backend: Int32Array;
  /** The workload revokes leases. */
  readonly hasRevocations?: boolean;
  readonly compaction?: Compaction | undefined;
  /** The host's page size, if known. */
  readonly pageBytes?: number | undefined;
}

export interface Compaction extends CompactionSize {
  readonly firstAtMs: number;
  /** Postpones the later compactions in turn, as far as each can still end within `endWithinMs` of its regular start. */
  readonly shifts?: { readonly byMs: readonly number[]; readonly endWithinMs: number };
  readonly everyMs: number;
}

export const UNCOMMITTED_BYTES = 0;
/** Index in `backend`: 1 during a commit. */
export const COMMITTING = 1;
/** Index in `backend`: 1 during a compaction. */
export const COMPACTING = 2;
/** Index in `backend`: the number of synced lease revocations that still need their commit. */
export const REVOCATIONS = 3;

/** An operation on the database file, which is kept for the next load. */
export interface DatabaseSpec {
  readonly kind: 'database';
  readonly directory: string;
  /** A step of `fill` is one MiB. */
  readonly work: 'fill' | 'scattered writes' | 'large writes' | 'page reads' | 'large reads';
  readonly steps: number;
  /** The size of a step of `large writes` or `large reads`. */
  readonly stepMib?: number;
}

/** Writes batches of scattered pages with one sync per batch, like a commit of etcd's backend. */
export interface PagesSpec {
  readonly kind: 'pages';
  readonly directory: string;
  readonly fileBytes: number;
  readonly pagesPerCommit: number;
}

/** Competing I/O on the same volume. */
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
  /** The pause between steps, if no rate is set. */
  readonly restMs?: number;
  /** Each step writes far more than etcd does at once. */
  readonly isBulk?: boolean;
  /**
   * Pauses the load while a batch is recorded. Recording competes for the CPU that completes fsyncs, which doubles a fast disk's p99 when
   * they run back to back. A scheduled load cannot pause.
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
  /** The number of separate writes in a commit. */
  readonly writes?: number;
  readonly isCompacting?: boolean;
  /** A lease revocation forced this commit. */
  readonly isForced?: boolean;
  /** How long the oldest uncommitted revocation has waited. etcd applies writes in order, so later ones wait as long. */
  readonly applyWaitMs?: number;
}

export interface TimedSample extends Sample {
  /** When the step ended, in ms since the load began. */
  readonly atMs: number;
  /** How much later than scheduled the step began; 0 without a rate. */
  readonly lateMs: number;
  /** How long the thread was waiting for CPU during the step. */
  readonly cpuWaitMs?: number;
}

/** Samples in time order. A message for every sample would slow the measuring thread down. */
export type SampleBatch = readonly TimedSample[];

/** Receives a call that ended `endMs` after its load began. */
export type OnCall = (endMs: number, durationMs: number, isCompacting: boolean) => void;

/** A load that runs step by step. `step` returns undefined when the load is complete. */
export interface Load {
  /** Returns when the next step is due, or when to ask again. Only loads with their own schedule implement this. */
  dueMs?(nowMs: number): number | undefined;
  step(): Sample | undefined;
  close(): void;
}

export interface RunningLoad {
  /** Requests a stop. The load ends asynchronously. */
  stop(): void;
  /** Resolves when the load has ended, or rejects with its error. */
  readonly ended: Promise<void>;
}

/** `originMs` is when the load began, on the control's clock. */
export type OnBatch = (batch: SampleBatch, originMs: number) => void;

/** Runs loads: in worker threads, or simulated in tests. */
export interface LoadRunner {
  start(spec: LoadSpec, onBatch: OnBatch): RunningLoad;
}

export interface LoadWorkerData {
  readonly spec: LoadSpec;
  /** Shared memory with the values at `STOP`, `READY` and `RECORDED`. */
  readonly control: Int32Array;
}

/** Index in `control`: 1 stops the load. */
export const STOP = 0;
/** Index in `control`: the number of prepared files. */
export const READY = 1;
/** Index in `control`: the number of recorded batches. */
export const RECORDED = 2;

export type LoadMessage =
  | { readonly kind: 'batch'; readonly batch: SampleBatch; readonly originMs: number }
  | { readonly kind: 'taken'; readonly sequence: number }
  | {
      readonly kind: 'failed';
      readonly message: string;
      readonly disk?: Pick<DiskError, 'operation' | 'path' | 'code'>;
    };

/** The temporary name of a file, until it is renamed to `fileName`. */
export function preparedName(sequence: number): string {
  return `${sequence}.tmp`;
}

export function fileName(sequence: number): string {
  return `${sequence}.wal`;
}
