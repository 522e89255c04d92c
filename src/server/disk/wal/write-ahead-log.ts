/** The log as a member writes it. Saves that arrive during a sync are written together with the next one. */
import { assert } from '../../../common/base/errors.ts';
import type { Entry, HardState, SnapshotMetadata } from '../../raft/types.ts';
import { RecordEncoder } from './encoder.ts';
import { KEPT_SEGMENTS, SEGMENT_BYTES } from '../../../common/api/limits.ts';
import { METADATA_RECORD, SNAPSHOT_RECORD, STATE_RECORD, type SegmentName } from './format.ts';
import type { FatalHandler, LogHost, WriteOutcome, WritePiece } from './segment-writer.ts';
import { encodeHardState, encodeMetadata, encodeSnapshotRecord } from './messages.ts';
import type { RecoveredLog } from './recovery.ts';

/** How long a save took. Saves that shared a write get the same values. */
export interface SaveInfo extends WriteOutcome {
  /** The number of saves that shared the write. */
  readonly saves: number;
}

export type SaveDone = (info: SaveInfo) => void;

export interface SaveRequest {
  /** A snapshot that is available, so that the log can be read from it. It is written before the entries. */
  readonly snapshot?: SnapshotMetadata | undefined;
  /** In order. They replace all logged entries from their first index on. */
  readonly entries: readonly Entry[];
  readonly hardState?: HardState | undefined;
  /** False if no answer depends on these records, for example for a commit index alone. */
  readonly mustSync: boolean;
}

export interface LogOptions {
  readonly host: LogHost;
  readonly recovered: RecoveredLog;
  /** Called once when the log can no longer be written. The member must stop, because unanswered saves may be lost. */
  readonly onFatal: FatalHandler;
  /** The size at which a new segment begins. */
  readonly segmentBytes?: number;
  /** The number of segments that are always kept; etcd's --max-wals. 0 keeps all. */
  readonly maxSegments?: number;
}

const BUFFER_BYTES = 256 << 10;
/** A buffer that grew beyond this size for a large write is replaced by a small one. */
const MAX_KEPT_BUFFER_BYTES = 8 << 20;

/**
 * Calls `done` for each save, in order, when its records are durable, or written if `mustSync` is false. After a
 * failure it calls no `done` any more.
 */
export class WriteAheadLog {
  private readonly host: LogHost;
  private readonly encoder: RecordEncoder;
  private readonly metadata: Uint8Array;
  private readonly segmentBytes: number;
  private readonly maxSegments: number;
  private readonly segments: SegmentName[];
  private state: Uint8Array;
  /** Whether the latest HardState, encoded in `state`, has yet to be written to the WAL. */
  private stateIsUnwritten = false;
  private lastIndex: number;

  /**
   * The file offset in the last WAL segment for the pending bytes, which begin at `pieceStart` in the encoder's buffer.
   */
  private position: number;
  private pieceStart = 0;
  private pieces: WritePiece[] = [];
  private previous: WritePiece['previous'];

  private waiting: SaveDone[] = [];
  private mustSync = false;
  private removals: SegmentName[] = [];
  private running = false;
  /** Whether all submitted writes will be durable once the current job completes. */
  private allSynced = true;
  private spare: Uint8Array;
  private closing: (() => void) | undefined;
  private closed = false;
  private failed = false;

  constructor(options: LogOptions) {
    const { host, recovered } = options;
    this.host = host;
    host.watch((error) => this.fail(error, options.onFatal));
    this.segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.maxSegments = options.maxSegments ?? KEPT_SEGMENTS;
    this.segments = [...recovered.segments];
    this.metadata = encodeMetadata(recovered.metadata);
    this.state = encodeHardState(recovered.hardState);
    this.lastIndex = recovered.snapshot.index + recovered.entries.length;
    this.position = recovered.tail.offset;
    this.encoder = new RecordEncoder((capacity) => host.allocate(capacity), BUFFER_BYTES, recovered.tail.crc);
    this.spare = host.allocate(BUFFER_BYTES);
  }

  save(request: SaveRequest, done: SaveDone): void {
    assert(!this.closed, 'the log is closed');
    if (this.failed) return;
    const { snapshot, entries, hardState } = request;
    if (this.position + this.encoder.length - this.pieceStart >= this.segmentBytes) this.openSegment();
    else if (this.waiting.length === 0 && this.allSynced) this.encoder.crcRecord();
    this.writePendingState();
    if (snapshot) {
      this.encoder.record(SNAPSHOT_RECORD, encodeSnapshotRecord(snapshot));
      this.lastIndex = Math.max(this.lastIndex, snapshot.index);
    }
    for (const entry of entries) this.encoder.entry(entry);
    if (entries.length > 0) this.lastIndex = entries[entries.length - 1]!.index;
    if (hardState) {
      this.state = encodeHardState(hardState);
      this.encoder.record(STATE_RECORD, this.state);
    }
    this.mustSync ||= request.mustSync;
    this.waiting.push(done);
    if (!this.running) this.submit(false);
  }

  /**
   * Records a commit index without writing it at once, because no answer depends on it. It is written before the next
   * record. A snapshot record needs it: the snapshot counts only if its index is committed.
   */
  noteCommit(hardState: HardState): void {
    if (this.closed || this.failed) return;
    this.state = encodeHardState(hardState);
    this.stateIsUnwritten = true;
  }

  /**
   * Entries up to `index` are no longer needed. Removes the segments that contain nothing later, but keeps the last
   * `maxSegments`.
   */
  release(index: number): void {
    if (this.closed || this.failed || this.maxSegments === 0) return;
    while (this.segments.length > this.maxSegments && this.segments[1]!.firstIndex <= index) {
      this.removals.push(this.segments.shift()!);
    }
    if (this.removals.length > 0 && !this.running) this.submit(false);
  }

  /** Calls `done` when all saves have been answered and the files are closed. */
  close(done: () => void): void {
    assert(!this.closed, 'the log is already closed');
    this.closed = true;
    this.closing = done;
    if (!this.failed && this.stateIsUnwritten) {
      this.writePendingState();
      if (!this.running) this.submit(false);
    }
    if (!this.running || this.failed) this.finishClosing();
  }

  private writePendingState(): void {
    if (this.stateIsUnwritten) this.encoder.record(STATE_RECORD, this.state);
    this.stateIsUnwritten = false;
  }

  private openSegment(): void {
    this.endPiece();
    const before = this.segments.at(-1)!;
    this.previous = { segment: before, sizeBytes: this.position };
    this.segments.push({ sequence: before.sequence + 1, firstIndex: this.lastIndex + 1 });
    this.position = 0;
    this.encoder.crcRecord();
    this.encoder.record(METADATA_RECORD, this.metadata);
    this.encoder.record(STATE_RECORD, this.state);
  }

  private endPiece(): void {
    const start = this.pieceStart;
    const end = this.encoder.length;
    if (end > start) {
      const segment = this.segments.at(-1)!;
      this.pieces.push({ segment, previous: this.previous, position: this.position, start, end });
      this.position += end - start;
    }
    this.pieceStart = end;
    this.previous = undefined;
  }

  private submit(wasQueued: boolean): void {
    this.endPiece();
    const { pieces, waiting, mustSync, removals, encoder } = this;
    const buffer = encoder.buffer;
    encoder.swap(this.spare);
    this.pieceStart = 0;
    this.pieces = [];
    this.waiting = [];
    this.mustSync = false;
    this.removals = [];
    this.running = true;
    // A new segment is always synced before it is renamed into place.
    const last = pieces.at(-1);
    if (last) this.allSynced = mustSync || last.previous !== undefined;
    const job = { pieces, sync: mustSync, wasQueued, remove: removals };
    this.host.submit(job, buffer, (outcome) => {
      this.spare = buffer.length > MAX_KEPT_BUFFER_BYTES ? this.host.allocate(BUFFER_BYTES) : buffer;
      this.running = false;
      // Start the next write before running the completion callbacks, so that the disk does not sit idle.
      if (this.waiting.length > 0 || this.removals.length > 0) this.submit(true);
      const info = { ...outcome, saves: waiting.length };
      for (const done of waiting) done(info);
      if (!this.running) this.finishClosing();
    });
  }

  private fail(error: Error, onFatal: FatalHandler): void {
    this.failed = true;
    this.waiting = [];
    onFatal(error);
    this.finishClosing();
  }

  private finishClosing(): void {
    if (!this.closing) return;
    const closing = this.closing;
    this.closing = undefined;
    this.host.close(closing);
  }
}
