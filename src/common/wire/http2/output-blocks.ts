/**
 * A pool of buffers for outgoing bytes, shared by all connections. Allocating new buffers would trigger a full garbage
 * collection every few large responses, which stalls all calls.
 */
import { assert } from '../../base/errors.ts';

export const BLOCK_BYTES = 65_536;
/** 8 MiB, enough for two concurrent responses with 10,000 keys of 256 bytes. Excess blocks are garbage collected. */
const MAX_POOLED_BLOCKS = 128;
const pool: Buffer[] = [];

/** Takes an uninitialized block from the pool. Blocks that are never returned are garbage collected. */
export function takeBlock(): Buffer {
  return pool.pop() ?? Buffer.allocUnsafeSlow(BLOCK_BYTES);
}

/** Returns a block to the pool. The block must not be used afterwards. */
export function giveBlock(block: Buffer): void {
  if (pool.length >= MAX_POOLED_BLOCKS) return;
  assert(!pool.includes(block), 'a block was given back twice');
  pool.push(block);
}

/** Bytes that wait to be sent. */
export interface OutgoingPart {
  readonly bytes: Buffer;
  /** The pooled buffer to release once `bytes` are sent or dropped. Undefined if a later part shares that buffer. */
  readonly block: Buffer | undefined;
}

/** Wraps bytes as a part with no pooled block to release. The bytes must not be modified afterwards. */
export function ownPart(bytes: Buffer): OutgoingPart {
  return { bytes, block: undefined };
}

export function freeParts(parts: Iterable<OutgoingPart>): void {
  for (const { block } of parts) if (block !== undefined) giveBlock(block);
}
