/** Turns the records of a log into the state that raft starts from. */
import { equalBytes } from '../../../common/base/bytes.ts';
import { DecodeError } from '../../../common/api/protobuf.ts';
import { ENTRY_CONF_CHANGE, type Entry, type HardState } from '../../raft/types.ts';
import {
  ByteArena,
  readEntry,
  readHardState,
  readMetadata,
  readSnapshotRecord,
  type LoggedSnapshot,
  type LogMetadata,
} from './messages.ts';
import type { ReadRecord } from './decoder.ts';
import { ENTRY_RECORD, METADATA_RECORD, SNAPSHOT_RECORD, STATE_RECORD } from './format.ts';

/** Where reading starts: an available snapshot, or { 0, 0 } for the beginning of the log. */
export interface LogStart {
  readonly index: number;
  readonly term: number;
}

export class Replay {
  private readonly start: LogStart;
  private metadataBytes: Uint8Array | undefined;
  /** The term of the entry at `start.index`, if the log contains it. */
  private startTerm: number | undefined;
  private atHead = false;
  private readonly arena = new ByteArena();

  metadata: LogMetadata | undefined;
  hardState: HardState = { term: 0, vote: 0n, commit: 0 };
  /** The snapshot record for `start`, once it has been read. */
  snapshot: LoggedSnapshot | undefined;
  /** All entries after `start`. The first one has the index `start.index + 1`. */
  readonly entries: Entry[] = [];

  constructor(start: LogStart) {
    this.start = start;
  }

  beginSegment(): void {
    this.atHead = true;
  }

  /** Whether the metadata record at the start of the current WAL segment has been read. */
  get hasHead(): boolean {
    return !this.atHead;
  }

  get lastIndex(): number {
    return this.start.index + this.entries.length;
  }

  /** Adds a record. Returns the reason if it is invalid. */
  accept(bytes: Uint8Array, record: ReadRecord): string | undefined {
    const { type, dataStart, dataEnd } = record;
    try {
      if (this.atHead !== (type === METADATA_RECORD)) {
        return this.atHead
          ? 'the segment does not start with the metadata'
          : 'the segment has a second metadata record';
      }
      if (type === METADATA_RECORD) return this.acceptMetadata(bytes, dataStart, dataEnd);
      if (type === ENTRY_RECORD) return this.acceptEntry(readEntry(bytes, dataStart, dataEnd, this.arena));
      if (type === STATE_RECORD) return this.acceptState(readHardState(bytes, dataStart, dataEnd));
      if (type === SNAPSHOT_RECORD) return this.acceptSnapshot(readSnapshotRecord(bytes, dataStart, dataEnd));
      return `record type ${type} is unknown; known types are 1 to 5`;
    } catch (error) {
      if (error instanceof DecodeError) return error.message;
      throw error;
    }
  }

  private acceptMetadata(bytes: Uint8Array, start: number, end: number): string | undefined {
    const data = bytes.slice(start, end);
    const metadata = readMetadata(data, 0, data.length);
    if (this.metadataBytes && !equalBytes(this.metadataBytes, data)) {
      return `the segment belongs to member ${metadata.nodeId} of cluster ${metadata.clusterId}, but the previous one does not`;
    }
    this.metadataBytes = data;
    this.metadata = metadata;
    this.atHead = false;
    return undefined;
  }

  private acceptEntry(entry: Entry): string | undefined {
    const { index, term } = entry;
    // The CRC covers a record's data but not its type. These checks keep a HardState record with a corrupt type from
    // being accepted as an entry.
    if (index === 0 || term === 0) return `an entry has index ${index} and term ${term}`;
    if (entry.type === ENTRY_CONF_CHANGE && entry.data.length === 0) return `membership change ${index} is empty`;
    if (index <= this.hardState.commit) return `entry ${index} follows a commit index of ${this.hardState.commit}`;
    if (index <= this.start.index) {
      // Raft replaced the log from this entry on.
      this.entries.length = 0;
      if (index === this.start.index) this.startTerm = term;
      return undefined;
    }
    const place = index - this.start.index - 1;
    if (place > this.entries.length) return `entry ${index} follows entry ${this.lastIndex}`;
    const before = place === 0 ? undefined : this.entries[place - 1];
    if (before && term < before.term) return `entry ${index} of term ${term} follows one of term ${before.term}`;
    this.entries.length = place;
    this.entries.push(entry);
    return undefined;
  }

  private acceptState(state: HardState): string | undefined {
    const { term, commit } = this.hardState;
    if (state.term < term) return `the term falls from ${term} to ${state.term}`;
    if (state.commit < commit) return `the commit index falls from ${commit} to ${state.commit}`;
    this.hardState = state;
    return undefined;
  }

  private acceptSnapshot(snapshot: LoggedSnapshot): string | undefined {
    if (snapshot.index !== this.start.index) return undefined;
    if (snapshot.term !== this.start.term) return undefined;
    this.snapshot = snapshot;
    // The snapshot came from the leader and does not continue this log. Raft dropped the entries after it.
    if (this.startTerm !== snapshot.term) this.entries.length = 0;
    return undefined;
  }
}
