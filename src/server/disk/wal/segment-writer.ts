/**
 * The disk side of the log. It appends to the last segment, opens the next one, prepares one in advance and removes old
 * ones.
 */
import { SEGMENT_BYTES } from '../../../common/api/limits.ts';
import { DiskError, type Disk, type DiskFile } from '../../../common/base/disk.ts';
import { assert } from '../../../common/base/errors.ts';
import { type SegmentName, formatSegmentName } from './format.ts';

/** The bytes [start, end) of a job's buffer, all for one segment. */
export interface WritePiece {
  readonly segment: SegmentName;
  /** Set if the segment is new: the segment before it and the final size of that segment. */
  readonly previous: { readonly segment: SegmentName; readonly sizeBytes: number } | undefined;
  /** Where the bytes go in the segment. */
  readonly position: number;
  readonly start: number;
  readonly end: number;
}

export interface WriteJob {
  readonly pieces: readonly WritePiece[];
  /** Whether the bytes must be synced to disk before the job is reported as done. */
  readonly sync: boolean;
  /** Whether another job was running when this one was created. */
  readonly wasQueued: boolean;
  /** WAL segments to delete after the job is reported as done, oldest first. */
  readonly remove: readonly SegmentName[];
}

/** The timings and byte count of a write job. */
export interface WriteOutcome {
  /** Milliseconds for writing. */
  readonly writeMs: number;
  /** Milliseconds for each fdatasync or fsync, in order. */
  readonly syncMs: readonly number[];
  readonly bytes: number;
}

/** Runs write jobs, one at a time, on a thread that it chooses. */
export interface LogHost {
  /** Registers the handler for fatal errors. Call once, before any other method. */
  watch(onFatal: FatalHandler): void;
  /** A buffer for `submit`. */
  allocate(capacity: number): Uint8Array;
  /** Runs a job on `buffer`, which must not change until `done` is called. Do not call it while another job runs. */
  submit(job: WriteJob, buffer: Uint8Array, done: (outcome: WriteOutcome) => void): void;
  /** Closes files and threads. Call it when no job runs, or after a failure. */
  close(done: () => void): void;
}

/**
 * Called once when a write or sync has failed. Jobs are not answered after that, and their data may or may not be
 * durable.
 */
export type FatalHandler = (error: Error) => void;

interface SegmentWriterOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** Monotonic milliseconds with fractions. */
  readonly nowMs: () => number;
  /** Segments are preallocated to this size. */
  readonly segmentBytes?: number;
}

export class SegmentWriter {
  private readonly disk: Disk;
  private readonly directory: string;
  private readonly nowMs: () => number;
  private readonly segmentBytes: number;
  private file: DiskFile | undefined;
  private sequence = -1;
  private prepared: DiskFile | undefined;
  private durationsMs: number[] = [];

  constructor(options: SegmentWriterOptions) {
    this.disk = options.disk;
    this.directory = options.directory;
    this.nowMs = options.nowMs;
    this.segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
  }

  /** Writes, and syncs if the job asks for it. */
  run(job: WriteJob, buffer: Uint8Array): WriteOutcome {
    const written = this.write(job, buffer);
    return this.finish(job, written);
  }

  /** The write phase of `run`. */
  write(job: WriteJob, buffer: Uint8Array): { bytes: number; writeMs: number } {
    this.durationsMs = [];
    const startedMs = this.nowMs();
    let bytes = 0;
    for (const piece of job.pieces) {
      const view = buffer.subarray(piece.start, piece.end);
      if (piece.previous) this.openNext(piece, piece.previous, view);
      else this.append(piece, view);
      bytes += view.length;
    }
    const syncedMs = this.durationsMs.reduce((sum, ms) => sum + ms, 0);
    return { bytes, writeMs: this.nowMs() - startedMs - syncedMs };
  }

  /** The sync phase of `run`. */
  finish(job: WriteJob, written: { bytes: number; writeMs: number }): WriteOutcome {
    const last = job.pieces.at(-1);
    // A new segment was synced before it was renamed into place.
    if (job.sync && last && !last.previous) this.timed(() => this.file!.datasync());
    return { ...written, syncMs: this.durationsMs };
  }

  /** Deletes old WAL segments and preallocates the next one. This can wait until the write is reported as done. */
  houseKeep(job: WriteJob): void {
    for (const segment of job.remove) this.disk.remove(this.pathOf(segment));
    if (job.remove.length > 0) this.disk.syncDirectory(this.directory);
    try {
      this.prepareNext();
    } catch (error) {
      // There is no space for the next segment yet, but the current one may still have room.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  close(): void {
    this.file?.close();
    this.file = undefined;
    if (!this.prepared) return;
    this.prepared.close();
    this.disk.remove(this.prepared.path);
    this.prepared = undefined;
  }

  /**
   * Appends the records without zero-filling ahead, as etcd does. On ext4 and XFS, a sync that reaches a new block then
   * also commits the journal. Zero-filling would avoid that flush and make the disk look faster than it is for etcd.
   */
  private append(piece: WritePiece, bytes: Uint8Array): void {
    if (this.sequence !== piece.segment.sequence) this.openExisting(piece.segment);
    this.file!.write(bytes, piece.position);
  }

  /** Ends the last segment. Writes and syncs the next one, then renames it into place. */
  private openNext(piece: WritePiece, ended: NonNullable<WritePiece['previous']>, bytes: Uint8Array): void {
    assert(piece.position === 0, 'a new segment must be written from its start');
    if (this.sequence !== ended.segment.sequence) this.openExisting(ended.segment);
    const last = this.file!;
    // The last segment must be complete before the next one exists.
    last.truncate(ended.sizeBytes);
    this.timed(() => last.datasync());
    last.close();
    this.file = undefined;
    const next = this.prepareNext();
    this.prepared = undefined;
    next.write(bytes, 0);
    this.timed(() => next.sync());
    next.close();
    const path = this.pathOf(piece.segment);
    this.disk.rename(next.path, path);
    this.timed(() => this.disk.syncDirectory(this.directory));
    this.openExisting(piece.segment);
  }

  private openExisting(segment: SegmentName): void {
    const file = this.disk.open(this.pathOf(segment), 'read-write');
    this.file?.close();
    this.file = file;
    this.sequence = segment.sequence;
  }

  private prepareNext(): DiskFile {
    if (this.prepared) return this.prepared;
    const file = this.disk.open(`${this.directory}/next.tmp`, 'create');
    try {
      file.preallocate(this.segmentBytes);
      file.sync();
    } catch (error) {
      file.close();
      this.disk.remove(file.path);
      throw error;
    }
    this.prepared = file;
    return file;
  }

  private timed(sync: () => void): void {
    const startedMs = this.nowMs();
    sync();
    this.durationsMs.push(this.nowMs() - startedMs);
  }

  private pathOf(segment: SegmentName): string {
    return `${this.directory}/${formatSegmentName(segment)}`;
  }
}
