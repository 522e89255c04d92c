/** Online consistency checks for response revisions and watch events. */
import type { ByteString } from '../../common/base/bytes.ts';
import type { Call } from './model.ts';

/** Each checker keeps the text of only this many violations. */
const MAX_VIOLATION_LINES = 5;

/**
 * Checks that revisions are linearizable: a request sent after a response must not see an older revision than that
 * response, and a write must get a higher one.
 */
export class RevisionChecker {
  /** The highest revision in any response so far. */
  highest = 0;
  regressions = 0;
  readonly violations: string[] = [];

  /** `highestAtSend`: the value of `highest` when the request was sent. */
  answered(method: Call['method'], revision: number, wrote: boolean, highestAtSend: number): void {
    // Other methods are served from one member's local state, which may be stale.
    if (method !== 'put' && method !== 'txn' && method !== 'range' && method !== 'deleteRange') return;
    if (revision < highestAtSend || (wrote && revision === highestAtSend)) {
      this.regressions++;
      if (this.violations.length < MAX_VIOLATION_LINES) {
        const what = wrote ? 'a write' : 'a request';
        this.violations.push(`${what} sent after revision ${highestAtSend} returned revision ${revision}`);
      }
    }
    if (revision > this.highest) this.highest = revision;
  }
}

/** The watch event fields that are checked. */
export interface WatchedEvent {
  readonly kind: 'put' | 'delete';
  readonly key: ByteString;
  readonly modRevision: number;
  /** The version of the key; 0 for a deletion. */
  readonly version: number;
  /** ModRevision of prev_kv; 0 if there was none. */
  readonly prevModRevision: number;
}

/** How many deleted keys are remembered, to detect missing and late events if they are recreated. Source: assumed. */
const MAX_DELETED_KEYS = 10_000;
/** Caps the per-key state at about 50 MB. Beyond this, the state is reset. The final event count still detects every gap. */
const MAX_TRACKED_KEYS = 250_000;

/**
 * Checks the events of a watch: ordered by revision, none missing, none twice, none from before the start, and none at or
 * below a revision that progress was already reported for.
 */
export class WatchChecker {
  events = 0;
  deletions = 0;
  gaps = 0;
  disorders = 0;
  readonly violations: string[] = [];
  private lastRevision: number;
  /** No more events may come at or below this revision. */
  private settledRevision: number;
  private readonly keys: Map<ByteString, { modRevision: number; version: number }> | undefined;
  private readonly name: string;
  /** Ring buffer of recently deleted keys. */
  private readonly deleted: ByteString[] = [];
  private nextDeleted = 0;

  /** With `byKey`, the last version of every key is tracked, which detects missing events immediately. */
  constructor(name: string, startRevision: number, byKey: boolean) {
    this.name = name;
    this.lastRevision = startRevision;
    this.settledRevision = startRevision;
    this.keys = byKey ? new Map() : undefined;
  }

  /** The last delivered revision. A reopened watch starts after it. */
  get seenRevision(): number {
    return this.lastRevision;
  }

  /** Takes events in the order in which they were received. */
  event(event: WatchedEvent): void {
    this.events++;
    if (event.kind === 'delete') this.deletions++;
    // Events of one transaction have the same revision.
    if (event.modRevision < this.lastRevision || event.modRevision <= this.settledRevision) {
      this.disorder(`${event.key} at revision ${event.modRevision} after revision ${this.lastRevision}`);
    }
    this.lastRevision = Math.max(this.lastRevision, event.modRevision);
    this.checkKey(event);
  }

  /** Takes a response without events: everything up to `revision` was delivered. */
  progress(revision: number): void {
    if (revision < this.lastRevision) {
      this.disorder(`progress ${revision} after revision ${this.lastRevision}`);
    }
    this.lastRevision = Math.max(this.lastRevision, revision);
    this.settledRevision = this.lastRevision;
  }

  private checkKey(event: WatchedEvent): void {
    if (this.keys === undefined) return;
    const before = this.keys.get(event.key);
    if (before !== undefined && event.modRevision <= before.modRevision) {
      this.disorder(`${event.key} at revision ${event.modRevision} repeated or late`);
      return;
    }
    if (event.prevModRevision > 0 && before !== undefined && event.prevModRevision !== before.modRevision) {
      this.gap(`${event.key}: prev_kv at revision ${event.prevModRevision}, last event at ${before.modRevision}`);
    } else if (event.kind === 'put' && before !== undefined && event.version !== before.version + 1) {
      this.gap(`${event.key}: version ${event.version} after version ${before.version}`);
    }
    if (this.keys.size > MAX_TRACKED_KEYS) this.keys.clear();
    // A deleted key starts again at version 1.
    this.keys.set(event.key, { modRevision: event.modRevision, version: event.kind === 'put' ? event.version : 0 });
    if (event.kind === 'delete') this.remember(event.key, this.keys);
  }

  /** Keeps only the latest deleted keys, so that an hour of short-lived pods does not fill the memory. */
  private remember(deleted: ByteString, keys: Map<ByteString, { version: number }>): void {
    const oldest = this.deleted[this.nextDeleted];
    if (oldest !== undefined && keys.get(oldest)?.version === 0) keys.delete(oldest);
    this.deleted[this.nextDeleted] = deleted;
    this.nextDeleted = (this.nextDeleted + 1) % MAX_DELETED_KEYS;
  }

  private gap(line: string): void {
    this.gaps++;
    if (this.violations.length < MAX_VIOLATION_LINES) this.violations.push(`${this.name}: missing event: ${line}`);
  }

  private disorder(line: string): void {
    this.disorders++;
    if (this.violations.length < MAX_VIOLATION_LINES) this.violations.push(`${this.name}: event out of order: ${line}`);
  }
}
