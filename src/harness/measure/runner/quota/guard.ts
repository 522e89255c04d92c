/**
 * Keeps all writes to a running cluster within its room. A writer sends only what its allowance covers, so a late or
 * failed reading of the size can stop a workload early, but never too late.
 */
import type { Clock } from '../../../../common/base/clock.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import { pause } from '../../../../common/platform/clock.ts';
import { formatBytes } from '../../../base/format/figures.ts';
import { sum } from '../../../base/stats/index.ts';
import { tombstoneBytes } from '../../../workload/stored-bytes.ts';
import { UNUSED, type Usage } from './allowance.ts';
import type { MemberSize } from './member-size.ts';
import { divideBudget, type PendingWrites, type Shortage, WriteBudget } from './budget.ts';
import type { PlannedWrites, WriteSizes } from './cost.ts';
import { outOfRoomText, roomText } from './messages.ts';
import { type Reserve, totalRoomBytes } from './room.ts';

/** Assumed: half of etcd's default commit interval, so that a portion is renewed soon after its commit. */
const CHECK_EVERY_MS = 50;
/** The sizes are read again when a writer has spent this share of its allowance, because a reading costs etcd CPU time. */
const READ_AFTER_SHARE = 1 / 8;
/** Other runs and clients can use up the room while a writer holds its allowance. Source: assumed; as often as metrics are sampled. */
const MAX_READING_AGE_MS = 1_000;
/** An idle member has committed after this time. Source: assumed, 20 of etcd's default commit intervals. */
const QUIET_MS = 2_000;
/** Source: assumed; enough for the readings before and after a quiet time. */
const MAX_WAIT_MS = 3 * QUIET_MS;

/** More writes would leave a member too little room. */
export class NoRoomError extends OperationError {
  readonly shortage: Shortage;

  constructor(message: string, shortage: Shortage) {
    super(message);
    this.shortage = shortage;
  }
}

/** The members that responded, and the number of keys that the cleanup will delete. A count of many keys delays etcd's writes. */
export type ReadSizes = (
  countsKeys: boolean,
) => Promise<{ readonly sizes: readonly MemberSize[]; readonly keys: number }>;

export interface Writer {
  /** Sets the writer's allowance, and resolves with its usage after that. */
  allow(allowedBytes: number): Promise<Usage>;
}

export interface GuardedWrites {
  /** Each writer's first allowance. */
  readonly allowedBytes: number;
  /** Aborts with NoRoomError when the writers must stop. */
  readonly signal: AbortSignal;
  /** Resolves when the sizes show the preload and earlier writes, so that the workload starts with a whole portion. */
  readonly settle: () => Promise<void>;
  /** Stops renewing the allowances. Takes the writers' final usage, which can still abort `signal`. */
  readonly end: (usages?: readonly Usage[]) => void;
}

/** The last writes to a cluster. Its guards share this, because each trial and each point of a sweep has its own. */
export interface WriteHistory {
  last?: { readonly pending: readonly PendingWrites[]; readonly endedMs: number };
}

export interface Room {
  readonly sizes: readonly MemberSize[];
  readonly reserve: Reserve;
  readonly fullest: MemberSize;
  /** How much can be written to the fullest member. Infinite without a quota. */
  readonly roomBytes: number;
}

export class QuotaGuard {
  private readonly read: ReadSizes;
  private readonly clock: Clock;
  /** Includes earlier workloads, whose keys may still exist. */
  private longestKeyBytes = 0;
  private lastSizes: readonly MemberSize[];
  private readonly history: WriteHistory;

  /** `first` applies until a member has reported its size again. */
  constructor(read: ReadSizes, first: readonly MemberSize[], clock: Clock, history: WriteHistory = {}) {
    this.history = history;
    this.read = read;
    this.lastSizes = first;
    this.clock = clock;
  }

  /** Throws NoRoomError if the preload does not fit. */
  async assertRoom(planned: PlannedWrites): Promise<Room> {
    this.longestKeyBytes = Math.max(this.longestKeyBytes, planned.longestKeyBytes);
    const { sizes: current, keys } = await this.read(true);
    if (current.length > 0) this.lastSizes = current;
    const sizes = this.lastSizes;
    const reserve = this.reserve(keys, planned);
    const [fullest] = sizes.toSorted((a, b) => totalRoomBytes(a, reserve) - totalRoomBytes(b, reserve));
    const room = totalRoomBytes(fullest!, reserve);
    if (planned.preloadBytes > room) {
      const text = `the preload needs about ${formatBytes(planned.preloadBytes)}, but ${roomText(room, fullest!)}`;
      throw new NoRoomError(text, { size: fullest! });
    }
    return { sizes, reserve, fullest: fullest!, roomBytes: room };
  }

  /** Starts to renew the writers' allowances. Throws NoRoomError if the preload does not fit. */
  async start(planned: PlannedWrites, writers: readonly Writer[]): Promise<GuardedWrites> {
    const { last } = this.history;
    const earlier = last && this.clock.nowMs() - last.endedMs <= QUIET_MS ? last.pending : [];
    const { sizes, reserve } = await this.assertRoom(planned);
    const budget = new WriteBudget(sizes, reserve, earlier);
    const allowedBytes = Math.max(0, budget.nextLimit.limitBytes) / writers.length;
    const full = new AbortController();
    const ended = new AbortController();
    const stop = (): void => full.abort(new NoRoomError(outOfRoomText(budget.nextLimit), budget.nextLimit));
    const guarded = writers.map((writer) => ({ writer, allowedBytes, usage: UNUSED }));
    // This rejects if a writer is lost, which the workload reports itself.
    this.renew(budget, guarded, planned, ended.signal).then(stop, () => undefined);
    const lastUsages = (): Usage[] => guarded.map(({ usage }) => usage);
    // The last renewal can predate the end of a preload.
    const sentBytes = (usages: readonly Usage[]): number =>
      Math.max(
        planned.preloadBytes,
        sum(usages, (usage) => usage.sentBytes),
      );
    const settle = async (): Promise<void> => {
      const untilMs = this.clock.nowMs() + MAX_WAIT_MS;
      while (!budget.isSettled(sentBytes(lastUsages())) && this.clock.nowMs() < untilMs && !ended.signal.aborted)
        await pause(this.clock, CHECK_EVERY_MS, ended.signal);
    };
    const end = (usages: readonly Usage[] = lastUsages()): void => {
      if (!ended.signal.aborted)
        this.history.last = { pending: budget.pending(sentBytes(usages)), endedMs: this.clock.nowMs() };
      ended.abort();
      if (usages.some(({ state }) => state === 'stopped')) stop();
    };
    return { allowedBytes, signal: full.signal, settle, end };
  }

  /** Resolves when there is no more room. Rejects when `signal` aborts. */
  private async renew(
    budget: WriteBudget,
    writers: readonly { readonly writer: Writer; allowedBytes: number; usage: Usage }[],
    planned: PlannedWrites,
    signal: AbortSignal,
  ): Promise<void> {
    const exchange = async (): Promise<void> => {
      signal.throwIfAborted();
      await Promise.all(writers.map(async (one) => (one.usage = await one.writer.allow(one.allowedBytes))));
      signal.throwIfAborted();
    };
    const total = (name: Exclude<keyof Usage, 'state'>): number => sum(writers, ({ usage }) => usage[name]);
    const isAny = (state: Usage['state']): boolean => writers.some(({ usage }) => usage.state === state);
    const readAfterBytes = writers.map(({ allowedBytes }) => READ_AFTER_SHARE * allowedBytes);
    let readAtMs = this.clock.nowMs();
    let active = { sentBytes: 0, atMs: this.clock.nowMs() };
    for (;;) {
      await pause(this.clock, CHECK_EVERY_MS, signal);
      await exchange();
      if (isAny('stopped')) return;
      const nowMs = this.clock.nowMs();
      if (total('inFlight') > 0 || total('sentBytes') > active.sentBytes)
        active = { sentBytes: total('sentBytes'), atMs: nowMs };
      if (isAny('waiting') && nowMs - active.atMs > MAX_WAIT_MS) return;
      const hasSpent = isAny('waiting') || writers.some(({ usage }, i) => usage.sentBytes > readAfterBytes[i]!);
      if (!hasSpent && nowMs - readAtMs < MAX_READING_AGE_MS && budget.isSettled(total('sentBytes'))) continue;

      readAtMs = nowMs;
      const answeredBeforeBytes = total('answeredBytes');
      const { sizes, keys } = await this.read(hasSpent);
      await exchange();
      const largestBytes = Math.max(planned.largestWriteBytes, ...writers.map(({ usage }) => usage.largestWriteBytes));
      budget.update({
        sizes,
        reserve: this.reserve(keys, { ...planned, largestWriteBytes: largestBytes }),
        answeredBeforeBytes,
        sentAfterBytes: total('sentBytes'),
        isQuiet: nowMs - active.atMs > QUIET_MS,
      });
      const spent = writers.map(({ allowedBytes, usage }) => ({ allowedBytes, sentBytes: usage.sentBytes }));
      for (const [i, allowedBytes] of divideBudget(budget.nextLimit.limitBytes, spent).entries()) {
        const { sentBytes } = spent[i]!;
        writers[i]!.allowedBytes = allowedBytes;
        if (hasSpent) readAfterBytes[i] = sentBytes + READ_AFTER_SHARE * (allowedBytes - sentBytes);
      }
      await exchange();
    }
  }

  private reserve(keys: number, { smallestWriteBytes, largestWriteBytes }: WriteSizes): Reserve {
    return { cleanupBytes: keys * tombstoneBytes(this.longestKeyBytes), smallestWriteBytes, largestWriteBytes };
  }
}
