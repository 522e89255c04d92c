/**
 * Messages as bytes, for the stream between two members. All numbers are little-endian.
 *
 *     message := u8 version (1), u32 crc32c of the head, head, [block]
 *     head    := u8 type, u64 from, u64 to, u64 term, fields of the type
 *
 * The block holds the entries of an append, or the data of a forwarded proposal. Its count, length and crc32c are the last
 * fields of the head. A batch that goes to several followers has one block, which is encoded once.
 *
 *     block := count × ( u8 flags, [u64 term], u32 length, data )
 *     flags := bit 0 membership change, bit 1 a term follows (else the term of the entry before)
 *
 * The reader refuses another version, an unknown type, a wrong checksum and every wrong length with OperationError. The
 * stream must then be closed.
 */
import { crc32c } from '../../common/base/crc32c.ts';
import { assert, OperationError } from '../../common/base/errors.ts';
import type { Message, MessageType } from './messages.ts';
import { ENTRY_CONF_CHANGE, ENTRY_NORMAL, type Entry, type MemberId } from './types.ts';

export const CODEC_VERSION = 1;

/** A message type's wire code is its index in this list, so append new types at the end. */
const TYPES: readonly MessageType[] = [
  'append',
  'appendAnswer',
  'heartbeat',
  'heartbeatAnswer',
  'vote',
  'voteAnswer',
  'preVote',
  'preVoteAnswer',
  'snapshot',
  'timeoutNow',
  'propose',
  'readIndex',
  'readIndexAnswer',
  'commit',
];

const CRC_AT = 1;
const SUMMED_FROM = 5;
/** Room for version, CRC, type, from, to, term and up to six numbers. Excludes a snapshot's member list. */
const MAX_FIXED_HEAD_BYTES = 96;
/** More members than any cluster has. Limits the memory that a broken message can demand. */
const MAX_MEMBERS = 1024;

/**
 * The bytes of a message in one or two pieces, to be sent one after the other: its head, and the block that all messages
 * of a batch share.
 */
export function encodeMessageParts(message: Message): readonly Uint8Array[] {
  const block = blockOf(message);
  const members = message.type === 'snapshot' ? message.snapshot.confState : undefined;
  const memberCount = members === undefined ? 0 : members.voters.length + members.learners.length;
  assert(memberCount <= MAX_MEMBERS, `raft: a snapshot of ${memberCount} members`);
  const writer = new FieldWriter(new Uint8Array(MAX_FIXED_HEAD_BYTES + 8 * memberCount), 0);
  writer.u8(CODEC_VERSION);
  writer.u32(0);
  writer.u8(TYPES.indexOf(message.type));
  writer.id(message.from);
  writer.id(message.to);
  writer.u53(message.term);
  writeFields(writer, message, block);
  const head = writer.bytes.subarray(0, writer.at);
  new FieldWriter(head, CRC_AT).u32(crc32c(head, 0, SUMMED_FROM));
  return block === undefined || block.bytes.length === 0 ? [head] : [head, block.bytes];
}

function blockOf(message: Message): Block | undefined {
  if (message.type === 'append') return entryBlockOf(message.entries);
  return message.type === 'propose' ? dataBlockOf(message.data) : undefined;
}

function writeFields(writer: FieldWriter, message: Message, block: Block | undefined): void {
  switch (message.type) {
    case 'append':
      writer.u53(message.previousIndex);
      writer.u53(message.previousTerm);
      writer.u53(message.commit);
      writeBlockHead(writer, message.entries.length, block!);
      break;
    case 'appendAnswer':
      writer.u8(message.rejected ? 1 : 0);
      writer.u53(message.index);
      writer.u53(message.hintIndex);
      writer.u53(message.hintTerm);
      writer.u53(message.commit);
      break;
    case 'heartbeat':
    case 'heartbeatAnswer':
      writer.u53(message.commit);
      writer.u53(message.readRound);
      break;
    case 'vote':
    case 'preVote':
      writer.u53(message.lastIndex);
      writer.u53(message.lastTerm);
      writer.u8(message.transfer ? 1 : 0);
      break;
    case 'voteAnswer':
    case 'preVoteAnswer':
      writer.u8(message.rejected ? 1 : 0);
      break;
    case 'snapshot':
      writer.u53(message.snapshot.index);
      writer.u53(message.snapshot.term);
      writeMembers(writer, message.snapshot.confState.voters);
      writeMembers(writer, message.snapshot.confState.learners);
      break;
    case 'timeoutNow':
      break;
    case 'propose':
      writer.u53(message.session);
      writer.u53(message.sequence);
      writer.u8(message.entryType);
      writeBlockHead(writer, message.data.length, block!);
      break;
    case 'readIndex':
      writer.u53(message.session);
      writer.u53(message.request);
      break;
    case 'readIndexAnswer':
      writer.u53(message.session);
      writer.u53(message.request);
      writer.u53(message.index);
      break;
    case 'commit':
      writer.u53(message.commit);
      writer.u53(message.lastIndex);
      writer.u53(message.lastTerm);
      break;
  }
}

function writeBlockHead(writer: FieldWriter, count: number, block: Block): void {
  writer.u32(count);
  writer.u32(block.bytes.length);
  writer.u32(block.crc);
}

function writeMembers(writer: FieldWriter, ids: readonly MemberId[]): void {
  writer.u32(ids.length);
  for (const id of ids) writer.id(id);
}

/** Reads one whole message. Entry data are views of `bytes`, which must not change after that. */
export function decodeMessage(bytes: Uint8Array): Message {
  const reader = new FieldReader(bytes, 0);
  const version = reader.u8();
  if (version !== CODEC_VERSION) {
    throw new OperationError(`peer message: version ${version}, but this member speaks version ${CODEC_VERSION}`);
  }
  const crc = reader.u32();
  const code = reader.u8();
  const type = TYPES[code];
  if (type === undefined) throw new OperationError(`peer message: unknown type ${code}`);
  const from = reader.id();
  const to = reader.id();
  const term = reader.u53();
  const envelope = { from, to, term };
  const checkSum = (): void => {
    if (crc32c(bytes, 0, SUMMED_FROM, reader.at) !== crc) throw new OperationError('peer message: wrong checksum');
  };
  const message = readMessage(reader, type, envelope, checkSum);
  if (reader.left > 0) throw new OperationError(`peer message: ${reader.left} bytes too many`);
  return message;
}

type Envelope = Pick<Message, 'from' | 'to' | 'term'>;

/** Decodes a message's header fields, verifies them with `checkSum` before using any, and then decodes its entries. */
function readMessage(reader: FieldReader, type: MessageType, envelope: Envelope, checkSum: () => void): Message {
  switch (type) {
    case 'append': {
      const previousIndex = reader.u53();
      const previousTerm = reader.u53();
      const commit = reader.u53();
      const { count, block } = readBlock(reader, checkSum);
      const entries = entriesOf(block, count, previousIndex);
      return { type, ...envelope, previousIndex, previousTerm, entries, commit };
    }
    case 'propose': {
      const session = reader.u53();
      const sequence = reader.u53();
      const entryType = reader.flag() ? ENTRY_CONF_CHANGE : ENTRY_NORMAL;
      const { count, block } = readBlock(reader, checkSum);
      return { type, ...envelope, session, sequence, entryType, data: dataOf(block, count) };
    }
    default: {
      const message = readPlain(reader, type, envelope);
      checkSum();
      return message;
    }
  }
}

function readPlain(reader: FieldReader, type: Exclude<MessageType, 'append' | 'propose'>, envelope: Envelope): Message {
  switch (type) {
    case 'appendAnswer': {
      const rejected = reader.flag();
      const index = reader.u53();
      const hintIndex = reader.u53();
      const hintTerm = reader.u53();
      return { type, ...envelope, rejected, index, hintIndex, hintTerm, commit: reader.u53() };
    }
    case 'heartbeat':
    case 'heartbeatAnswer':
      return { type, ...envelope, commit: reader.u53(), readRound: reader.u53() };
    case 'vote':
    case 'preVote':
      return { type, ...envelope, lastIndex: reader.u53(), lastTerm: reader.u53(), transfer: reader.flag() };
    case 'voteAnswer':
    case 'preVoteAnswer':
      return { type, ...envelope, rejected: reader.flag() };
    case 'snapshot': {
      const index = reader.u53();
      const term = reader.u53();
      const confState = { voters: readMembers(reader), learners: readMembers(reader) };
      return { type, ...envelope, snapshot: { index, term, confState } };
    }
    case 'timeoutNow':
      return { type, ...envelope };
    case 'readIndex':
      return { type, ...envelope, session: reader.u53(), request: reader.u53() };
    case 'readIndexAnswer':
      return { type, ...envelope, session: reader.u53(), request: reader.u53(), index: reader.u53() };
    case 'commit':
      return { type, ...envelope, commit: reader.u53(), lastIndex: reader.u53(), lastTerm: reader.u53() };
  }
}

function readBlock(reader: FieldReader, checkSum: () => void): { count: number; block: Uint8Array } {
  const count = reader.u32();
  const length = reader.u32();
  const crc = reader.u32();
  checkSum();
  if (count * MIN_ITEM_BYTES > length) throw new OperationError(`peer message: ${count} entries in ${length} bytes`);
  const block = reader.raw(length);
  if (crc32c(block) !== crc) throw new OperationError('peer message: wrong checksum of the entries');
  return { count, block };
}

function readMembers(reader: FieldReader): MemberId[] {
  const count = reader.u32();
  if (count > MAX_MEMBERS) throw new OperationError(`peer message: the snapshot has ${count} members`);
  return Array.from({ length: count }, () => reader.id());
}

const FLAG_CONF_CHANGE = 1;
const FLAG_TERM = 2;
/** The smallest encoded entry: one byte of flags and four of length. */
const MIN_ITEM_BYTES = 5;
const TERM_BYTES = 8;

interface Block {
  readonly bytes: Uint8Array;
  readonly crc: number;
}

/** Caches the encoded entries of each batch. The messages of a batch share one immutable entry array. */
const BLOCKS = new WeakMap<readonly Entry[], Block>();

function entryBlockOf(entries: readonly Entry[]): Block {
  const known = BLOCKS.get(entries);
  if (known !== undefined) return known;
  let size = 0;
  let term = 0;
  for (const entry of entries) {
    size += MIN_ITEM_BYTES + entry.data.length + (entry.term === term ? 0 : TERM_BYTES);
    term = entry.term;
  }
  const writer = new FieldWriter(new Uint8Array(size), 0);
  term = 0;
  for (const entry of entries) {
    const flags = entry.type === ENTRY_CONF_CHANGE ? FLAG_CONF_CHANGE : 0;
    if (entry.term === term) {
      writer.u8(flags);
    } else {
      writer.u8(flags | FLAG_TERM);
      writer.u53(entry.term);
      term = entry.term;
    }
    writer.u32(entry.data.length);
    writer.raw(entry.data);
  }
  const block = { bytes: writer.bytes, crc: crc32c(writer.bytes) };
  BLOCKS.set(entries, block);
  return block;
}

/** The entries after `previousIndex`. Their data are views of `bytes`. */
function entriesOf(bytes: Uint8Array, count: number, previousIndex: number): Entry[] {
  const reader = new FieldReader(bytes, 0);
  const entries: Entry[] = [];
  let term = 0;
  for (let index = previousIndex + 1; index <= previousIndex + count; index++) {
    const flags = reader.u8();
    if (flags > (FLAG_CONF_CHANGE | FLAG_TERM)) throw new OperationError(`peer message: unknown entry flags ${flags}`);
    if ((flags & FLAG_TERM) !== 0) term = reader.u53();
    const type = (flags & FLAG_CONF_CHANGE) !== 0 ? ENTRY_CONF_CHANGE : ENTRY_NORMAL;
    entries.push({ type, term, index, data: reader.raw(reader.u32()) });
  }
  checkEnd(reader);
  return entries;
}

function dataBlockOf(data: readonly Uint8Array[]): Block {
  let size = 0;
  for (const item of data) size += MIN_ITEM_BYTES + item.length;
  const writer = new FieldWriter(new Uint8Array(size), 0);
  for (const item of data) {
    writer.u8(0);
    writer.u32(item.length);
    writer.raw(item);
  }
  return { bytes: writer.bytes, crc: crc32c(writer.bytes) };
}

function dataOf(bytes: Uint8Array, count: number): Uint8Array[] {
  const reader = new FieldReader(bytes, 0);
  const data: Uint8Array[] = [];
  for (let i = 0; i < count; i++) {
    if (reader.u8() !== 0) throw new OperationError('peer message: flags on forwarded data');
    data.push(reader.raw(reader.u32()));
  }
  checkEnd(reader);
  return data;
}

function checkEnd(reader: FieldReader): void {
  if (reader.left > 0) throw new OperationError(`peer message: ${reader.left} bytes too many`);
}

const TWO_TO_32 = 2 ** 32;

/** Writes little-endian fields. */
class FieldWriter {
  readonly bytes: Uint8Array;
  readonly #view: DataView;
  at: number;

  constructor(bytes: Uint8Array, at: number) {
    this.bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.at = at;
  }

  u8(value: number): void {
    this.#view.setUint8(this.at, value);
    this.at += 1;
  }

  u32(value: number): void {
    this.#view.setUint32(this.at, value, true);
    this.at += 4;
  }

  /** A whole number of at most 53 bits, written as 64. */
  u53(value: number): void {
    this.u32(value % TWO_TO_32);
    this.u32(Math.floor(value / TWO_TO_32));
  }

  id(value: bigint): void {
    this.#view.setBigUint64(this.at, value, true);
    this.at += 8;
  }

  raw(bytes: Uint8Array): void {
    this.bytes.set(bytes, this.at);
    this.at += bytes.length;
  }
}

/** Reads little-endian fields. Throws OperationError if the message is truncated. */
class FieldReader {
  readonly bytes: Uint8Array;
  readonly #view: DataView;
  at: number;

  constructor(bytes: Uint8Array, at: number) {
    this.bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.at = at;
  }

  get left(): number {
    return this.bytes.length - this.at;
  }

  u8(): number {
    return this.#view.getUint8(this.#advance(1));
  }

  u32(): number {
    return this.#view.getUint32(this.#advance(4), true);
  }

  u53(): number {
    const low = this.u32();
    const value = this.u32() * TWO_TO_32 + low;
    if (value > Number.MAX_SAFE_INTEGER) throw new OperationError('peer message: a number has more than 53 bits');
    return value;
  }

  id(): bigint {
    return this.#view.getBigUint64(this.#advance(8), true);
  }

  flag(): boolean {
    const value = this.u8();
    if (value > 1) throw new OperationError(`peer message: got ${value}, expected 0 or 1`);
    return value === 1;
  }

  /** A view of the next bytes, not a copy. */
  raw(length: number): Uint8Array {
    const start = this.#advance(length);
    return this.bytes.subarray(start, start + length);
  }

  #advance(length: number): number {
    const start = this.at;
    if (length > this.left) throw new OperationError(`peer message: cut short at byte ${this.bytes.length}`);
    this.at += length;
    return start;
  }
}
