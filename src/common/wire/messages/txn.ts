import type { Compare, MessageInput, RequestOp, ResponseOp, TxnRequest, TxnResponse } from '../../api/index.ts';
import { writeKey } from '../../api/key-value.ts';
import { skipUnknown, tagOf, varintSize, writeVarint } from '../../api/protobuf.ts';
import { deleteRangeRequestCodec, deleteRangeResponseCodec } from './delete-range.ts';
import {
  type BufferReader,
  type RawCodec,
  readBytes,
  readKey,
  shortTag,
  sizeBigVarint,
  sizeDelimited,
  sizeList,
  sizeNested,
  sizeVarint,
  writeBigVarintField,
  writeBytesField,
  writeKeyField,
  writeList,
  writeNested,
  writeTrue,
  writeVarintField,
} from './fields.ts';
import { putRequestCodec, putResponseCodec } from './put.ts';
import { rangeRequestCodec, rangeResponseCodec } from './range.ts';
import { responseHeaderCodec } from './response-header.ts';

const REQUEST_RANGE = shortTag('RequestOp', 'requestRange');
const REQUEST_PUT = shortTag('RequestOp', 'requestPut');
const REQUEST_DELETE_RANGE = shortTag('RequestOp', 'requestDeleteRange');
const REQUEST_TXN = shortTag('RequestOp', 'requestTxn');

export const requestOpCodec: RawCodec<'RequestOp'> = {
  size: (op) =>
    sizeNested(rangeRequestCodec, op.requestRange) +
    sizeNested(putRequestCodec, op.requestPut) +
    sizeNested(deleteRangeRequestCodec, op.requestDeleteRange) +
    sizeNested(txnRequestCodec, op.requestTxn),
  write(op, into, offset) {
    offset = writeNested(rangeRequestCodec, REQUEST_RANGE, op.requestRange, into, offset);
    offset = writeNested(putRequestCodec, REQUEST_PUT, op.requestPut, into, offset);
    offset = writeNested(deleteRangeRequestCodec, REQUEST_DELETE_RANGE, op.requestDeleteRange, into, offset);
    return writeNested(txnRequestCodec, REQUEST_TXN, op.requestTxn, into, offset);
  },
  read(reader) {
    let op = requestOp();
    while (reader.pos < reader.end) {
      const tag = reader.tag();
      if (tag !== REQUEST_PUT && tag !== REQUEST_RANGE && tag !== REQUEST_DELETE_RANGE && tag !== REQUEST_TXN) {
        skipUnknown('RequestOp', reader, tag);
        continue;
      }
      // If several members of the oneof are present, the last one wins.
      op = requestOp();
      const outer = reader.open();
      if (tag === REQUEST_PUT) op.requestPut = putRequestCodec.read(reader);
      else if (tag === REQUEST_RANGE) op.requestRange = rangeRequestCodec.read(reader);
      else if (tag === REQUEST_DELETE_RANGE) op.requestDeleteRange = deleteRangeRequestCodec.read(reader);
      else op.requestTxn = readTxnRequest(reader);
      reader.close(outer);
    }
    return op;
  },
};

function requestOp(): RequestOp {
  return { requestRange: undefined, requestPut: undefined, requestDeleteRange: undefined, requestTxn: undefined };
}

const COMPARE = shortTag('TxnRequest', 'compare');
const SUCCESS = shortTag('TxnRequest', 'success');
const FAILURE = shortTag('TxnRequest', 'failure');

export const txnRequestCodec: RawCodec<'TxnRequest'> = {
  size: (txn) =>
    sizeList(compareCodec, txn.compare) + sizeList(requestOpCodec, txn.success) + sizeList(requestOpCodec, txn.failure),
  write(txn, into, offset) {
    offset = writeList(compareCodec, COMPARE, txn.compare, into, offset);
    offset = writeList(requestOpCodec, SUCCESS, txn.success, into, offset);
    return writeList(requestOpCodec, FAILURE, txn.failure, into, offset);
  },
  read: readTxnRequest,
};

function readTxnRequest(reader: BufferReader): TxnRequest {
  const txn: TxnRequest = { compare: [], success: [], failure: [] };
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag !== COMPARE && tag !== SUCCESS && tag !== FAILURE) {
      skipUnknown('TxnRequest', reader, tag);
      continue;
    }
    const outer = reader.open();
    if (tag === COMPARE) txn.compare.push(compareCodec.read(reader));
    else if (tag === SUCCESS) txn.success.push(requestOpCodec.read(reader));
    else txn.failure.push(requestOpCodec.read(reader));
    reader.close(outer);
  }
  return txn;
}

const RESPONSE_RANGE = shortTag('ResponseOp', 'responseRange');
const RESPONSE_PUT = shortTag('ResponseOp', 'responsePut');
const RESPONSE_DELETE_RANGE = shortTag('ResponseOp', 'responseDeleteRange');
const RESPONSE_TXN = shortTag('ResponseOp', 'responseTxn');

export const responseOpCodec: RawCodec<'ResponseOp'> = {
  size: (op) =>
    sizeNested(rangeResponseCodec, op.responseRange) +
    sizeNested(putResponseCodec, op.responsePut) +
    sizeNested(deleteRangeResponseCodec, op.responseDeleteRange) +
    sizeNested(txnResponseCodec, op.responseTxn),
  write(op, into, offset) {
    offset = writeNested(rangeResponseCodec, RESPONSE_RANGE, op.responseRange, into, offset);
    offset = writeNested(putResponseCodec, RESPONSE_PUT, op.responsePut, into, offset);
    offset = writeNested(deleteRangeResponseCodec, RESPONSE_DELETE_RANGE, op.responseDeleteRange, into, offset);
    return writeNested(txnResponseCodec, RESPONSE_TXN, op.responseTxn, into, offset);
  },
  read(reader) {
    let op = responseOp();
    while (reader.pos < reader.end) {
      const tag = reader.tag();
      if (tag !== RESPONSE_PUT && tag !== RESPONSE_RANGE && tag !== RESPONSE_DELETE_RANGE && tag !== RESPONSE_TXN) {
        skipUnknown('ResponseOp', reader, tag);
        continue;
      }
      op = responseOp();
      const outer = reader.open();
      if (tag === RESPONSE_PUT) op.responsePut = putResponseCodec.read(reader);
      else if (tag === RESPONSE_RANGE) op.responseRange = rangeResponseCodec.read(reader);
      else if (tag === RESPONSE_DELETE_RANGE) op.responseDeleteRange = deleteRangeResponseCodec.read(reader);
      else op.responseTxn = readTxnResponse(reader);
      reader.close(outer);
    }
    return op;
  },
};

function responseOp(): ResponseOp {
  return { responseRange: undefined, responsePut: undefined, responseDeleteRange: undefined, responseTxn: undefined };
}

const HEADER = shortTag('TxnResponse', 'header');
const SUCCEEDED = shortTag('TxnResponse', 'succeeded');
const RESPONSES = shortTag('TxnResponse', 'responses');

export const txnResponseCodec: RawCodec<'TxnResponse'> = {
  size: (txn) =>
    sizeNested(responseHeaderCodec, txn.header) + (txn.succeeded ? 2 : 0) + sizeList(responseOpCodec, txn.responses),
  write(txn, into, offset) {
    offset = writeNested(responseHeaderCodec, HEADER, txn.header, into, offset);
    if (txn.succeeded) offset = writeTrue(SUCCEEDED, into, offset);
    return writeList(responseOpCodec, RESPONSES, txn.responses, into, offset);
  },
  read: readTxnResponse,
};

function readTxnResponse(reader: BufferReader): TxnResponse {
  const txn: TxnResponse = { header: undefined, succeeded: false, responses: [] };
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === HEADER) {
      const outer = reader.open();
      txn.header = responseHeaderCodec.read(reader);
      reader.close(outer);
    } else if (tag === SUCCEEDED) {
      txn.succeeded = reader.bool();
    } else if (tag === RESPONSES) {
      const outer = reader.open();
      txn.responses.push(responseOpCodec.read(reader));
      reader.close(outer);
    } else {
      skipUnknown('TxnResponse', reader, tag);
    }
  }
  return txn;
}

const RESULT = shortTag('Compare', 'result');
const TARGET = shortTag('Compare', 'target');
const KEY = shortTag('Compare', 'key');
const VERSION = shortTag('Compare', 'version');
const CREATE_REVISION = shortTag('Compare', 'createRevision');
const MOD_REVISION = shortTag('Compare', 'modRevision');
const VALUE = shortTag('Compare', 'value');
const LEASE = shortTag('Compare', 'lease');
// Field 64 is the only one here whose tag takes two bytes.
const RANGE_END = tagOf('Compare', 'rangeEnd');

export const compareCodec: RawCodec<'Compare'> = { size, write, read };

function size(compare: MessageInput<'Compare'>): number {
  const { rangeEnd } = compare;
  return (
    (compare.result ? sizeVarint(compare.result) : 0) +
    (compare.target ? sizeVarint(compare.target) : 0) +
    (compare.key ? sizeDelimited(compare.key.length) : 0) +
    (compare.version !== undefined ? sizeVarint(compare.version) : 0) +
    (compare.createRevision !== undefined ? sizeVarint(compare.createRevision) : 0) +
    (compare.modRevision !== undefined ? sizeVarint(compare.modRevision) : 0) +
    (compare.value !== undefined ? sizeDelimited(compare.value.length) : 0) +
    (compare.lease !== undefined ? sizeBigVarint(compare.lease) : 0) +
    (rangeEnd ? varintSize(RANGE_END) + varintSize(rangeEnd.length) + rangeEnd.length : 0)
  );
}

function write(compare: MessageInput<'Compare'>, into: Buffer, offset: number): number {
  if (compare.result) offset = writeVarintField(RESULT, compare.result, into, offset);
  if (compare.target) offset = writeVarintField(TARGET, compare.target, into, offset);
  if (compare.key) offset = writeKeyField(KEY, compare.key, into, offset);
  if (compare.version !== undefined) offset = writeVarintField(VERSION, compare.version, into, offset);
  if (compare.createRevision !== undefined) {
    offset = writeVarintField(CREATE_REVISION, compare.createRevision, into, offset);
  }
  if (compare.modRevision !== undefined) offset = writeVarintField(MOD_REVISION, compare.modRevision, into, offset);
  if (compare.value !== undefined) offset = writeBytesField(VALUE, compare.value, into, offset);
  if (compare.lease !== undefined) offset = writeBigVarintField(LEASE, compare.lease, into, offset);
  if (compare.rangeEnd) {
    offset = writeVarint(RANGE_END, into, offset);
    offset = writeVarint(compare.rangeEnd.length, into, offset);
    offset = writeKey(compare.rangeEnd, into, offset);
  }
  return offset;
}

function read(reader: BufferReader): Compare {
  const compare: Compare = {
    result: 0,
    target: 0,
    key: '',
    version: undefined,
    createRevision: undefined,
    modRevision: undefined,
    value: undefined,
    lease: undefined,
    rangeEnd: '',
  };
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === RESULT) compare.result = reader.int32();
    else if (tag === TARGET) compare.target = reader.int32();
    else if (tag === KEY) compare.key = readKey(reader);
    else if (tag === RANGE_END) compare.rangeEnd = readKey(reader);
    else readOperand(compare, reader, tag);
  }
  return compare;
}

/** Reads the value to compare with. If several members of the oneof are present, the last one wins. */
function readOperand(compare: Compare, reader: BufferReader, tag: number): void {
  if (tag === MOD_REVISION) {
    clearOperand(compare);
    compare.modRevision = reader.int64();
  } else if (tag === VERSION) {
    clearOperand(compare);
    compare.version = reader.int64();
  } else if (tag === CREATE_REVISION) {
    clearOperand(compare);
    compare.createRevision = reader.int64();
  } else if (tag === VALUE) {
    clearOperand(compare);
    compare.value = readBytes(reader);
  } else if (tag === LEASE) {
    clearOperand(compare);
    compare.lease = reader.bigInt64();
  } else {
    skipUnknown('Compare', reader, tag);
  }
}

function clearOperand(compare: Compare): void {
  compare.version = undefined;
  compare.createRevision = undefined;
  compare.modRevision = undefined;
  compare.value = undefined;
  compare.lease = undefined;
}
