/** The runner's handle to a load generator process, and the messages that they exchange. */
// Not execa: `onExit` must follow the last message, and execa's IPC delivers messages from a queue, after a delay.
import { spawn } from 'node:child_process';
import type { ByteString } from '../../../../common/base/bytes.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import { ownProgram, programEnv } from '../../host/own-program.ts';
import type { LedgerReport, Profile } from '../../../workload/index.ts';
import type { ChangedTtl, ConnectOptions, ListMethod } from '../client/index.ts';
import type { Usage } from '../quota/allowance.ts';
import type { ClassRecord, SecondRecord, SparseCounts } from './recorder.ts';

/** The task of one generator process: one of `shards` parts of the profile. */
export interface LoadTaskConfig {
  readonly kind: 'load';
  readonly connect: ConnectOptions;
  /** The final profile: includes resolved, stretched and scaled. */
  readonly profile: Profile;
  readonly seed: number;
  /** Overrides `seed` for the schedule only, to get a different schedule on the same keys. */
  readonly planSeed?: number;
  /** How long to repeat a failed write of the preload. */
  readonly preloadRetryMs?: number | undefined;
  /** Lets the preload write several small objects per request. */
  readonly batchesPreload?: boolean;
  /** The ledgers of the earlier tasks that wrote the preload. */
  readonly preloaded?: readonly LedgerReport[] | undefined;
  readonly prefix: ByteString;
  readonly shard: number;
  readonly shards: number;
  readonly mayCompact?: boolean;
  /** Clients with a rate send every request, however late. The sides of a gate must do the same work. */
  readonly sendsAll?: boolean;
  /** The in-flight limit. */
  readonly mostInFlight?: number;
  /** The first allowance for writes to a running cluster. */
  readonly allowedBytes?: number | undefined;
}

/** The task of the process that holds the watches. */
export interface WatchTaskConfig {
  readonly kind: 'watch';
  readonly connect: ConnectOptions;
  readonly watches: readonly WatchConfig[];
  /** Delivery times are not recorded for writes during the warm-up. */
  readonly warmupMs: number;
}

export interface WatchConfig {
  readonly name: string;
  /** A single key, or a prefix that ends in a slash. */
  readonly key: ByteString;
  readonly startRevision: number;
  /** If true, the watch is opened as kube-apiserver's watch cache opens it. If false, as a direct client does. */
  readonly cached: boolean;
  readonly progressEveryMs: number | undefined;
  /** Whether to check the version of every key. One watch per prefix is enough for that. */
  readonly byKey: boolean;
  /** Makes the watch a slow reader, which reads one response per interval. */
  readonly readEveryMs?: number | undefined;
  /** When to open the watch, relative to the end of the warm-up. By default it opens before the workload starts. */
  readonly opensAtMs?: number | undefined;
}

export type ToWorker =
  /** Sent first to a remote generator: the offset of the runner's clock from that host's clock. */
  | { readonly kind: 'clock'; readonly aheadMs: number }
  | { readonly kind: 'prepare'; readonly task: LoadTaskConfig | WatchTaskConfig }
  /** `startMs`: when the profile starts (CLOCK_MONOTONIC). */
  | { readonly kind: 'start'; readonly startMs: number }
  /** Start no new operations and finish those in flight. */
  | { readonly kind: 'stop' }
  /** Sets the allowance for writes. */
  | { readonly kind: 'allow'; readonly allowedBytes: number }
  /** An interim report has an empty ledger, because copying the real one would stall the workload. */
  | { readonly kind: 'report'; readonly isInterim?: boolean }
  | { readonly kind: 'quit' };

export type FromWorker =
  | { readonly kind: 'ready' }
  | { readonly kind: 'second'; readonly record: SecondRecord }
  | { readonly kind: 'idle'; readonly usage?: Usage | undefined }
  | { readonly kind: 'usage'; readonly usage: Usage }
  | { readonly kind: 'report'; readonly report: LoadReport | WatchReport }
  | { readonly kind: 'failed'; readonly message: string };

export interface LoadReport {
  readonly kind: 'load';
  readonly classes: readonly ClassRecord[];
  /** Whole paged lists. Their pages are in `classes`. */
  readonly lists?: readonly ClassRecord[];
  /** The first error message of each code. */
  readonly errorTexts: Readonly<Record<string, string>>;
  /** Schedule lag per phase. The warm-up, if any, is the first phase. */
  readonly scheduleLag: readonly SparseCounts[];
  /** Requests due per second with zero latency, and the due time of the last one. */
  readonly planned: { readonly bySecond: readonly number[]; readonly endMs: number };
  readonly loopDelay: SparseCounts;
  readonly ledger: LedgerReport;
  readonly changedTtls?: readonly ChangedTtl[];
  /** Leases that etcd reported as gone, and standing leases about which it did not answer. */
  readonly leases: { readonly expired: number; readonly unconfirmed: number };
  readonly regressions: number;
  readonly violations: readonly string[];
  /** User and system time from the start of the workload to this report. */
  readonly cpuUs: number;
  readonly requests: number;
  /** The gRPC methods that lists used. Empty without `streamsLists`. */
  readonly listMethods: readonly ListMethod[];
}

export interface WatchReport {
  readonly kind: 'watch';
  readonly watches: readonly {
    readonly name: string;
    readonly key: ByteString;
    readonly startRevision: number;
    readonly events: number;
    /** How many of the events were deletions. */
    readonly deletions?: number;
    readonly gaps: number;
    readonly disorders: number;
    readonly violations: readonly string[];
    /** Why the server ended the watch too early; undefined if it did not. */
    readonly ended: string | undefined;
    /**
     * True if a compaction removed events that this deliberately lagging watch had not read. etcd is correct to cancel
     * it.
     */
    readonly isOvertaken?: boolean;
  }[];
  readonly delivery: SparseCounts;
}

/** A process that has not quit after this time is killed. */
const QUIT_MS = 2_000;

/**
 * Node flags for a generator process. The young generation must hold one round of requests from 1,000 waiting clients:
 * with 4 MB they are promoted to the old generation, and a closed-loop put costs 25% more CPU. Collecting 8 MB still
 * takes under a millisecond (`npm run bench -- generator-timing`: p99 lag at 10,000/s is 0.85 ms with 2 to 8 MB and 1.0
 * ms with 16).
 *
 * Scavenging is single-threaded. With parallel threads, a pause lasts until the last one has been scheduled: 3.4 ms
 * instead of 1.3 ms on two busy CPUs (--trace-gc).
 */
const GENERATOR_FLAGS = ['--min-semi-space-size=8', '--max-semi-space-size=8', '--no-parallel-scavenge'];

/** A running load generator process, which exits when this connection closes. */
export interface GeneratorProcess {
  readonly send: (message: ToWorker) => void;
  /** Kills the process immediately. */
  readonly kill: () => void;
}

interface GeneratorEvents {
  readonly onMessage: (message: FromWorker) => void;
  /** Called once, after the last message. */
  readonly onExit: (reason: string) => void;
}

/** Starts a local or remote load generator process. */
export type StartGenerator = (events: GeneratorEvents) => GeneratorProcess;

/** Load generators on other hosts. */
export interface RemoteGenerators {
  readonly places: readonly { readonly host: string; readonly start: StartGenerator }[];
  /** Maximum difference between the generators' start times, because their clocks are synchronized over the network. */
  readonly startSkewMs: number;
}

export const startLocalGenerator: StartGenerator = ({ onMessage, onExit }) => {
  const program = ownProgram('harness/measure/runner/worker/load-process.js', GENERATOR_FLAGS);
  const child = spawn(program.file, program.args, {
    env: { ...process.env, ...programEnv(program) },
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    // Use a separate process group, because a group signal could arrive before the child has installed its handlers.
    detached: true,
  });
  child.on('message', onMessage);
  child.once('exit', (code, signal) => onExit(signal ?? `exit code ${code}`));
  return {
    send: (message) => {
      // Writing to an exiting process fails. Ignore that, because `onExit` reports the exit.
      if (child.connected) child.send(message, () => undefined);
    },
    kill: () => void child.kill('SIGKILL'),
  };
};

type Kind = FromWorker['kind'];

export interface GeneratorListeners {
  readonly onSecond?: (record: SecondRecord) => void;
  /** Called when the process has exited for any reason, or its host has become unreachable. */
  readonly onExit?: (error: Error) => void;
}

export class Generator {
  private readonly process: GeneratorProcess;
  private readonly awaited = new Map<Kind, { resolve(message: never): void; reject: (error: Error) => void }>();
  private readonly exited = Promise.withResolvers<void>();
  private failure: Error | undefined;
  isRunning = true;
  lastReport: LoadReport | WatchReport | undefined;

  constructor({ onSecond, onExit }: GeneratorListeners = {}, start = startLocalGenerator) {
    this.process = start({
      onMessage: (message) => {
        if (message.kind === 'second') onSecond?.(message.record);
        else if (message.kind === 'failed') this.fail(new OperationError(message.message));
        else this.settle(message);
      },
      onExit: (reason) => {
        this.isRunning = false;
        const error = new OperationError(`a load generator process exited: ${reason}`);
        onExit?.(error);
        this.fail(error);
        this.exited.resolve();
      },
    });
  }

  /** Replaces the previous task, even if that task failed. */
  async prepare(task: LoadTaskConfig | WatchTaskConfig): Promise<void> {
    if (this.isRunning) this.failure = undefined;
    this.process.send({ kind: 'prepare', task });
    await this.expect('ready');
  }

  /** Starts a load task and resolves when the workload is done, with the final usage of its allowance. */
  async run(startMs: number): Promise<Usage | undefined> {
    this.start(startMs);
    return (await this.expect('idle')).usage;
  }

  async allow(allowedBytes: number): Promise<Usage> {
    this.process.send({ kind: 'allow', allowedBytes });
    return (await this.expect('usage')).usage;
  }

  start(startMs: number): void {
    this.process.send({ kind: 'start', startMs });
  }

  stop(): void {
    this.process.send({ kind: 'stop' });
  }

  async report({ isInterim = false } = {}): Promise<LoadReport | WatchReport> {
    this.process.send({ kind: 'report', isInterim });
    this.lastReport = (await this.expect('report')).report;
    return this.lastReport;
  }

  /** Resolves when the process has exited. */
  async quit(): Promise<void> {
    if (!this.isRunning) return;
    this.process.send({ kind: 'quit' });
    const timer = setTimeout(() => this.process.kill(), QUIT_MS);
    await this.exited.promise;
    clearTimeout(timer);
  }

  private expect<One extends Kind>(kind: One): Promise<Extract<FromWorker, { kind: One }>> {
    return new Promise((resolve, reject) => {
      if (this.failure === undefined) this.awaited.set(kind, { resolve, reject });
      else reject(this.failure);
    });
  }

  private settle(message: FromWorker): void {
    this.awaited.get(message.kind)?.resolve(message as never);
    this.awaited.delete(message.kind);
  }

  private fail(error: Error): void {
    this.failure ??= error;
    for (const { reject } of this.awaited.values()) reject(this.failure);
    this.awaited.clear();
  }
}
