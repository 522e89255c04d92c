/** Compaction of the store: when the leader compacts by itself, and how a compaction is carried out. */
import type { Timer } from '../../common/base/clock.ts';
import { codecs } from '../../common/wire/messages/index.ts';
import { exponentialBuckets, type Counter, type Gauge, type Histogram } from '../metrics/registry.ts';
import type { Member } from './member.ts';

const HOUR_MS = 3_600_000;
const SAMPLES_PER_PERIOD = 10;
const REVISION_MODE_INTERVAL_MS = 5 * 60_000;

/** Decides when to compact, and at which revision. Source: etcd server/etcdserver/api/v3compactor. */
export interface CompactionSchedule {
  /** How often to call `tick`. */
  readonly intervalMs: number;
  /** The revision to compact now, if any. To be called on the leader only. */
  tick(nowMs: number, currentRevision: number): number | undefined;
  /** To be called when this member does not lead. */
  reset(): void;
}

/**
 * etcd's periodic mode: keeps the revisions of the last `retentionMs`. The period is the retention, but at most an hour. The
 * first compaction comes after one retention, the next ones after a period each.
 */
export function periodicSchedule(retentionMs: number): CompactionSchedule {
  const periodMs = Math.min(retentionMs, HOUR_MS);
  const intervalMs = periodMs / SAMPLES_PER_PERIOD;
  let samples: { readonly atMs: number; readonly revision: number }[] = [];
  let lastCompactionMs: number | undefined;
  return {
    intervalMs,
    tick: (nowMs, currentRevision) => {
      samples.push({ atMs: nowMs, revision: currentRevision });
      const isTime = lastCompactionMs === undefined || nowMs - lastCompactionMs >= periodMs;
      const oldEnough = samples.filter((sample) => nowMs - sample.atMs >= retentionMs);
      const target = oldEnough.at(-1);
      if (!isTime || target === undefined) return undefined;
      lastCompactionMs = nowMs;
      samples = samples.slice(oldEnough.length);
      return target.revision;
    },
    reset: () => {
      samples = [];
      lastCompactionMs = undefined;
    },
  };
}

/** etcd's revision mode: keeps the last `revisions` revisions. */
export function revisionSchedule(revisions: number): CompactionSchedule {
  return {
    intervalMs: REVISION_MODE_INTERVAL_MS,
    tick: (_nowMs, currentRevision) => (currentRevision > revisions ? currentRevision - revisions : undefined),
    reset: () => undefined,
  };
}

/** Proposes compactions by a schedule while this member leads. */
export class AutoCompactor {
  readonly #schedule: CompactionSchedule;
  readonly #member: Member;
  #timer: Timer | undefined;

  constructor(schedule: CompactionSchedule, member: Member) {
    this.#schedule = schedule;
    this.#member = member;
  }

  onLeadership(isLeader: boolean): void {
    if (!isLeader) {
      this.stop();
      this.#schedule.reset();
    } else if (this.#timer === undefined) {
      this.#tick();
      this.#scheduleTick();
    }
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #scheduleTick(): void {
    this.#timer = this.#member.parts.clock.after(this.#schedule.intervalMs, () => {
      this.#tick();
      this.#scheduleTick();
    });
  }

  #tick(): void {
    const { clock, log } = this.#member.parts;
    const revision = this.#schedule.tick(clock.nowMs(), this.#member.store.currentRevision);
    if (revision === undefined || revision <= this.#member.store.compactRevision) return;
    log.info('starting auto compaction', { revision });
    this.#member.propose('compaction', codecs.CompactionRequest.encode({ revision }), {
      applied: ({ error }) => {
        if (error === undefined || error.name === 'compacted') log.info('completed auto compaction', { revision });
        else log.warn('failed auto compaction', { revision, error: error.message });
      },
      failed: (error) => log.warn('failed auto compaction', { revision, error: error.message }),
    });
  }
}

/** Revisions to compact per turn of the event loop, which takes about 0.3 ms. */
const REVISIONS_PER_TURN = 500;

/**
 * Carries out compactions in batches, with a pause after each. A batch takes several turns of the event loop, so that
 * requests go on in between.
 */
export class CompactionDriver {
  readonly #member: Member;
  readonly #pauseMs: Histogram;
  readonly #indexPauseMs: Histogram;
  readonly #deleted: Counter;
  readonly #totalMs: Histogram;
  readonly #lastFinished: Gauge;
  #waiting: (() => void)[] = [];
  #timer: Timer | undefined;
  /** The number of revisions left in the current batch. */
  #leftRevisions = 0;
  #isRunning = false;
  #startedMs = 0;

  constructor(member: Member) {
    this.#member = member;
    const { registry } = member.parts.metrics;
    this.#pauseMs = registry.histogram(
      'etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds',
      'Bucketed histogram of db compaction pause duration.',
      exponentialBuckets(1, 2, 13),
    );
    this.#indexPauseMs = registry.histogram(
      'etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds',
      'How long a step of the compaction of the key index blocked everything else.',
      exponentialBuckets(0.5, 2, 14),
    );
    this.#deleted = registry.counter(
      'etcd_debugging_mvcc_db_compaction_keys_total',
      'Total number of db keys compacted.',
    );
    this.#totalMs = registry.histogram(
      'etcd_debugging_mvcc_db_compaction_total_duration_milliseconds',
      'Bucketed histogram of the duration of whole compactions of the backend.',
      exponentialBuckets(100, 2, 14),
    );
    this.#lastFinished = registry.gauge(
      'etcd_debugging_mvcc_db_compaction_last',
      'The Unix time at which the last compaction of the backend ended; 0 before the first.',
    );
  }

  /** To be called whenever there may be a new compaction. */
  wake(): void {
    if (this.#isRunning || !this.#member.store.compactor.isRunning) return;
    this.#isRunning = true;
    this.#startedMs = this.#member.parts.clock.nowMs();
    this.#scheduleBatch(0);
  }

  /** Calls back when no compaction is running. */
  whenFinished(done: () => void): void {
    if (!this.#member.store.compactor.isRunning) {
      done();
      return;
    }
    this.#waiting.push(done);
    this.wake();
  }

  stop(): void {
    this.#isRunning = false;
    this.#timer?.cancel();
    this.#waiting = [];
  }

  #scheduleBatch(delayMs: number): void {
    const { clock, settings } = this.#member.parts;
    this.#leftRevisions = settings.compactionBatchRevisions;
    this.#timer = clock.after(delayMs, () => this.#step());
  }

  #step(): void {
    if (!this.#isRunning) return;
    const { store } = this.#member;
    const { clock, settings } = this.#member.parts;
    const startedMs = clock.nowMs();
    const { isInIndex } = store.compactor;
    const revisions = Math.min(this.#leftRevisions, REVISIONS_PER_TURN);
    const pauseMs = isInIndex ? this.#indexPauseMs : this.#pauseMs;
    this.#deleted.value += store.compactStep(revisions);
    pauseMs.observe(clock.nowMs() - startedMs);
    if (store.compactor.isRunning) {
      // As in etcd, only backend compaction pauses between batches, because index compaction does no disk I/O.
      const isOnlyMemory = isInIndex && store.compactor.hasBegun;
      if (!isOnlyMemory) this.#leftRevisions -= revisions;
      if (this.#leftRevisions > 0) clock.soon(() => this.#step());
      else this.#scheduleBatch(settings.compactionSleepMs);
      return;
    }
    this.#isRunning = false;
    this.#totalMs.observe(clock.nowMs() - this.#startedMs);
    this.#lastFinished.value = Math.floor(clock.wallMs() / 1000);
    // Commit now, so that the compaction's deletions are persisted even if no other write follows.
    this.#member.commitBackend();
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const done of waiting) done();
  }
}
