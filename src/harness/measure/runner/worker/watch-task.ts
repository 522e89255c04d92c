/** Holds the watches, checks every event, and records its delivery time, measured from the write's intended send time. */
import type { Clock } from '../../../../common/base/clock.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import type { LoadClient, LoadWatch } from '../client/index.ts';
import { WatchChecker, readStamp, watchRequest } from '../../../workload/index.ts';
import type { WatchConfig, WatchReport, WatchTaskConfig } from './generator.ts';
import { bucketOf, newCounts, sparse } from './recorder.ts';

interface OpenWatch {
  readonly config: WatchConfig;
  readonly checker: WatchChecker;
  watch: LoadWatch | undefined;
  ended: string | undefined;
  isCompacted?: boolean;
}

/** After a lost connection a watch is reopened with this delay, on the next connection. */
const REOPEN_MS = 100;
/** Timeout for creating all watches. Source: assumed. A server under load creates thousands in a few seconds. */
const CREATE_TIMEOUT_MS = 60_000;

function isLagging({ readEveryMs, opensAtMs }: WatchConfig): boolean {
  return readEveryMs !== undefined || opensAtMs !== undefined;
}

export class WatchTask {
  private readonly config: WatchTaskConfig;
  private readonly clock: Clock;
  private readonly client: LoadClient;
  private readonly delivery = newCounts();
  private readonly timers: NodeJS.Timeout[] = [];
  private readonly openWatches: readonly OpenWatch[];
  private closed = false;
  private measureFromMs = Infinity;
  private isCatchingUp = false;

  constructor(config: WatchTaskConfig, clock: Clock, client: LoadClient) {
    this.config = config;
    this.clock = clock;
    this.client = client;
    this.openWatches = config.watches.map((watch) => ({
      config: watch,
      checker: new WatchChecker(watch.name, watch.startRevision, watch.byKey),
      watch: undefined,
      ended: undefined,
    }));
  }

  /** Resolves when the server has created every watch. Throws OperationError if it refuses one or takes too long. */
  prepare(): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = this.clock.after(CREATE_TIMEOUT_MS, () => {
        reject(new OperationError(`the server did not create all watches within ${CREATE_TIMEOUT_MS / 1_000} s`));
      });
      Promise.all(
        this.openWatches.flatMap((watch, i) => (watch.config.opensAtMs === undefined ? this.create(watch, i) : [])),
      )
        .finally(() => timer.cancel())
        .then(() => resolve(), reject);
    });
  }

  /** Delivery times are recorded from the end of the warm-up. */
  start(startMs: number): void {
    this.measureFromMs = startMs + this.config.warmupMs;
    for (const [number, { config }] of this.openWatches.entries()) {
      if (config.opensAtMs === undefined) continue;
      const waitMs = this.measureFromMs + config.opensAtMs - this.clock.nowMs();
      this.clock.after(Math.max(0, waitMs), () => this.openLate(number));
    }
  }

  /** Opens and resumes all lagging watches, because the final audit needs every event from every watch. */
  private catchUp(): void {
    this.isCatchingUp = true;
    for (const [number, { watch }] of this.openWatches.entries()) {
      this.openLate(number);
      watch?.resume();
    }
  }

  /** Opens a watch during the workload. A rejection shows up in the report. */
  private openLate(number: number): void {
    const openWatch = this.openWatches[number]!;
    if (openWatch.watch === undefined && !this.closed) this.open(openWatch, number, () => undefined);
  }

  report(isInterim = false): WatchReport {
    if (!isInterim) this.catchUp();
    return {
      kind: 'watch',
      watches: this.openWatches.map(({ config, checker, ended, isCompacted = false }) => ({
        name: config.name,
        key: config.key,
        startRevision: config.startRevision,
        events: checker.events,
        deletions: checker.deletions,
        gaps: checker.gaps,
        disorders: checker.disorders,
        violations: checker.violations,
        ended,
        isOvertaken: isLagging(config) && isCompacted,
      })),
      delivery: sparse(this.delivery),
    };
  }

  close(): void {
    this.closed = true;
    for (const timer of this.timers) clearInterval(timer);
    for (const { watch } of this.openWatches) watch?.close();
    this.client.close();
  }

  private create(openWatch: OpenWatch, connection: number): Promise<void> {
    const { config } = openWatch;
    return new Promise((resolve, reject) => {
      this.open(openWatch, connection, (refusal) => {
        if (refusal === undefined) resolve();
        else reject(new OperationError(`the server refused the watch "${config.name}": ${refusal}`));
      });
    });
  }

  /** Opens the watch after the last revision seen, as kube-apiserver's reflector does. */
  private open(openWatch: OpenWatch, connection: number, onDecided: (refusal?: string) => void): void {
    const { config, checker } = openWatch;
    const watch = this.client.watch(watchRequest(config.key, checker.seenRevision, config.cached), connection, {
      onCreated: () => onDecided(),
      onEvents: (events) => {
        const now = this.clock.nowMs();
        for (const event of events) {
          checker.event(event);
          // Skip deliberately lagging watches, whose delay is not etcd's.
          if (event.kind === 'put' && !isLagging(config)) this.recordDelivery(event.value, now);
        }
        if (config.readEveryMs === undefined || this.isCatchingUp) return;
        watch.pause();
        this.clock.after(config.readEveryMs, () => watch.resume());
      },
      onProgress: (revision) => checker.progress(revision),
      onEnd: (reason, cause) => {
        clearInterval(progress);
        // If the server canceled the watch (compacted, no permission), it stays closed. After a lost connection it is reopened.
        if (cause !== 'disconnected') {
          openWatch.ended = reason;
          openWatch.isCompacted = cause === 'compacted';
          onDecided(reason);
        } else if (!this.closed) {
          this.clock.after(REOPEN_MS, () => this.open(openWatch, connection + 1, onDecided));
        }
      },
    });
    openWatch.watch = watch;
    const everyMs = config.progressEveryMs;
    const progress = everyMs === undefined ? undefined : setInterval(() => watch.requestProgress(), everyMs);
    if (progress !== undefined) this.timers.push(progress);
  }

  private recordDelivery(value: Uint8Array, nowMs: number): void {
    const stamp = readStamp(value);
    if (stamp === undefined || stamp.intendedMs < this.measureFromMs) return;
    this.delivery[bucketOf(nowMs - stamp.intendedMs)]!++;
  }
}
