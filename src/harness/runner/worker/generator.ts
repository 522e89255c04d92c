/** A load generator process as the runner controls it, and the messages between them. */
import { fork } from 'node:child_process';
import { isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';
import type { ByteString } from '../../../common/base/bytes.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { bundledEntry } from '../../../common/platform/bundled.ts';
import type { LedgerReport, Profile } from '../../workload/index.ts';
import type { ConnectOptions, ListMethod } from '../client/index.ts';
import type { ClassRecord, SecondRecord, SparseCounts } from './recorder.ts';

/** The load of one generator process: one of `shards` parts of the profile. */
export interface LoadTaskConfig {
  readonly kind: 'load';
  readonly connect: ConnectOptions;
  /** Without includes, stretched and scaled. */
  readonly profile: Profile;
  readonly seed: number;
  /** For another schedule on the same keys. */
  readonly planSeed?: number;
  /** The ledgers of the earlier tasks that have written the preload. */
  readonly preloaded?: readonly LedgerReport[] | undefined;
  readonly prefix: ByteString;
  readonly shard: number;
  readonly shards: number;
  readonly mayCompact?: boolean;
  readonly mostInFlight?: number;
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
  /** The key of one object, or a prefix that ends in a slash. */
  readonly key: ByteString;
  readonly startRevision: number;
  /** True: open it as kube-apiserver's watch cache does. False: as a client that watches directly. */
  readonly cached: boolean;
  readonly progressEveryMs: number | undefined;
  /** Whether to check the version of every key. One watch per prefix is enough for that. */
  readonly byKey: boolean;
  /** It reads one response in this time. */
  readonly readEveryMs?: number | undefined;
  /** From the end of the warm-up. Without it, the watch is open before the load. */
  readonly opensAtMs?: number | undefined;
}

export type ToWorker =
  /** For a generator on another machine, before all others: how far the runner's clock is ahead of that machine's. */
  | { readonly kind: 'clock'; readonly aheadMs: number }
  | { readonly kind: 'prepare'; readonly task: LoadTaskConfig | WatchTaskConfig }
  /** `startMs`: when the profile starts (CLOCK_MONOTONIC). */
  | { readonly kind: 'start'; readonly startMs: number }
  /** Start no new operations and finish those in flight. */
  | { readonly kind: 'stop' }
  /** An interim report has an empty ledger: copying the real one would hold up the load. */
  | { readonly kind: 'report'; readonly isInterim?: boolean }
  | { readonly kind: 'quit' };

export type FromWorker =
  | { readonly kind: 'ready' }
  | { readonly kind: 'second'; readonly record: SecondRecord }
  | { readonly kind: 'idle' }
  | { readonly kind: 'report'; readonly report: LoadReport | WatchReport }
  | { readonly kind: 'failed'; readonly message: string };

export interface LoadReport {
  readonly kind: 'load';
  readonly classes: readonly ClassRecord[];
  /** The first error message of each code. */
  readonly errorTexts: Readonly<Record<string, string>>;
  /** One per phase. A warm-up is the first phase. */
  readonly scheduleLag: readonly SparseCounts[];
  /** The requests that were due if every answer had come at once, and when the last was. Releases up to 1.1.0 do not send it. */
  readonly planned?: { readonly bySecond: readonly number[]; readonly endMs: number };
  readonly loopDelay: SparseCounts;
  readonly ledger: LedgerReport;
  readonly regressions: number;
  readonly violations: readonly string[];
  /** User and system time from the start of the load to this report. */
  readonly cpuUs: number;
  readonly requests: number;
  /** The gRPC methods that lists used. Empty without `streamsLists`. Generators of earlier releases do not send it. */
  readonly listMethods?: readonly ListMethod[];
}

export interface WatchReport {
  readonly kind: 'watch';
  readonly watches: readonly {
    readonly name: string;
    readonly key: ByteString;
    readonly startRevision: number;
    readonly events: number;
    /** Those of the events that delete a key. */
    readonly deletions?: number;
    readonly gaps: number;
    readonly disorders: number;
    readonly violations: readonly string[];
    /** Why the server ended the watch too early; undefined if it did not. */
    readonly ended: string | undefined;
    /** It was made to lag, and a compaction took the events that it had not read. etcd is right to end it. */
    readonly isOvertaken?: boolean;
  }[];
  readonly delivery: SparseCounts;
}

/** A process that has not quit after this time is killed. */
const QUIT_MS = 2_000;

/**
 * Node flags of a generator process. The young generation must hold one round of requests of a thousand waiting clients:
 * with 4 MB they are promoted to the old generation, and a put in a closed loop costs a quarter more CPU. Collecting 8 MB
 * still takes a fraction of a millisecond (`npm run bench -- generator-timing`: p99 lateness at 10,000/s is 0.85 ms with 2 to
 * 8 MB and 1.0 ms with 16).
 *
 * One thread collects. With parallel threads a pause lasts until the last of them has had a CPU: 3.4 ms instead of 1.3 ms
 * on two busy CPUs (--trace-gc).
 */
const GENERATOR_FLAGS = ['--min-semi-space-size=8', '--max-semi-space-size=8', '--no-parallel-scavenge'];

/** A running load generator process. It ends when this connection ends. */
export interface GeneratorProcess {
  readonly send: (message: ToWorker) => void;
  /** Ends it at once. */
  readonly kill: () => void;
}

interface GeneratorEvents {
  readonly onMessage: (message: FromWorker) => void;
  /** Called once, after the last message. */
  readonly onExit: (reason: string) => void;
}

/** Starts a load generator process on some machine. */
export type StartGenerator = (events: GeneratorEvents) => GeneratorProcess;

/** Load generators on other machines. */
export interface RemoteGenerators {
  readonly places: readonly { readonly host: string; readonly start: StartGenerator }[];
  /** How far apart they can start, because their clocks are compared over a network. */
  readonly startSkewMs: number;
}

/** The argument that makes the executable file a load generator. */
export const LOAD_PROCESS = 'load-process';

export const startGeneratorHere: StartGenerator = ({ onMessage, onExit }) => {
  const [entry, execArgv] = isSea()
    ? [LOAD_PROCESS, []]
    : [fileURLToPath(bundledEntry('harness/runner/worker/load-process.js')), GENERATOR_FLAGS];
  const child = fork(entry, [], {
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    execArgv,
    // A signal for the whole process group could come before this process handles signals.
    detached: true,
  });
  child.on('message', onMessage);
  child.once('exit', (code, signal) => onExit(signal ?? `exit code ${code}`));
  return {
    send: (message) => {
      // A process that is just ending cannot be written to. `onExit` reports that.
      if (child.connected) child.send(message, () => undefined);
    },
    kill: () => void child.kill('SIGKILL'),
  };
};

type Kind = FromWorker['kind'];

export class Generator {
  private readonly process: GeneratorProcess;
  private readonly awaited = new Map<Kind, { resolve(message: never): void; reject: (error: Error) => void }>();
  private readonly exited: Promise<void>;
  private failure: Error | undefined;
  isRunning = true;

  constructor(onSecond?: (record: SecondRecord) => void, start = startGeneratorHere) {
    let exit = (): void => undefined;
    this.exited = new Promise((resolve) => (exit = resolve));
    this.process = start({
      onMessage: (message) => {
        if (message.kind === 'second') onSecond?.(message.record);
        else if (message.kind === 'failed') this.fail(new OperationError(message.message));
        else this.settle(message);
      },
      onExit: (reason) => {
        this.isRunning = false;
        this.fail(new OperationError(`a load generator process exited: ${reason}`));
        exit();
      },
    });
  }

  /** Replaces the task before it, even if that one has failed. */
  async prepare(task: LoadTaskConfig | WatchTaskConfig): Promise<void> {
    if (this.isRunning) this.failure = undefined;
    this.process.send({ kind: 'prepare', task });
    await this.expect('ready');
  }

  /** Starts a load task and resolves when the load is done. */
  async run(startMs: number): Promise<void> {
    this.start(startMs);
    await this.expect('idle');
  }

  start(startMs: number): void {
    this.process.send({ kind: 'start', startMs });
  }

  stop(): void {
    this.process.send({ kind: 'stop' });
  }

  async report({ isInterim = false } = {}): Promise<LoadReport | WatchReport> {
    this.process.send({ kind: 'report', isInterim });
    return (await this.expect('report')).report;
  }

  /** Resolves when the process has exited. */
  async quit(): Promise<void> {
    if (!this.isRunning) return;
    this.process.send({ kind: 'quit' });
    const timer = setTimeout(() => this.process.kill(), QUIT_MS);
    await this.exited;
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
