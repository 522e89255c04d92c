/**
 * Sends a snapshot to another member with one POST request. The body consists of chunks, each with its length (u32,
 * little-endian) in front. The first chunk is JSON with the Raft term and index. An empty chunk marks the end. Without it
 * the transfer is incomplete.
 */
import type { IncomingMessage } from 'node:http';
import { once } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import { OperationError } from '../../common/base/errors.ts';
import type { MemberId, SnapshotMetadata } from '../raft/index.ts';
import { requestPeer, identityHeaders, SNAPSHOT_PATH, type PeerIdentity } from './peer-http.ts';
import { MAX_FRAME_BYTES } from './frames.ts';
import type { OutgoingSnapshot, SnapshotSink } from './transport.ts';

const LENGTH_BYTES = 4;
const MAX_HEAD_BYTES = 1024 * 1024;
/** The last record in a chunk may be as large as the largest log entry. */
const MAX_CHUNK_BYTES = MAX_FRAME_BYTES + 1024 * 1024;
/** Give up if the peer neither reads nor answers for this long. Raft sends it nothing else until then. */
const IDLE_TIMEOUT_MS = 30_000;

export interface PostOptions {
  readonly idleTimeoutMs?: number;
  /** Cancels the transfer. */
  readonly signal?: AbortSignal;
}

/** Resolves when the peer has stored the snapshot. */
export async function postSnapshot(
  url: string,
  identity: PeerIdentity,
  tls: ConnectionOptions | undefined,
  snapshot: OutgoingSnapshot,
  { idleTimeoutMs = IDLE_TIMEOUT_MS, signal }: PostOptions = {},
): Promise<void> {
  const headers = identityHeaders(identity);
  const request = requestPeer(url, SNAPSHOT_PATH, tls, { method: 'POST', headers, ...(signal && { signal }) });
  request.setTimeout(idleTimeoutMs, () => request.destroy(new Error(`no progress within ${idleTimeoutMs} ms`)));
  const answered = once(request, 'response') as Promise<[IncomingMessage]>;
  // Handle errors from the start. One may occur while this function waits for the socket to drain.
  const failed = answered.then(
    () => undefined,
    (error: unknown) => error,
  );
  request.write(encodeHead(snapshot.term, snapshot.metadata));
  for (let chunk = snapshot.next(); chunk !== undefined; chunk = snapshot.next()) {
    const length = Buffer.allocUnsafe(LENGTH_BYTES);
    length.writeUInt32LE(chunk.length);
    request.write(length);
    const hasRoom = request.write(chunk);
    if (!hasRoom) await Promise.race([once(request, 'drain'), failed]);
    // A fast connection never applies backpressure, so yield between chunks to let heartbeats through.
    await nextTurn();
    if (request.destroyed) break;
  }
  request.end(Buffer.alloc(LENGTH_BYTES));
  const [response] = await answered;
  response.resume();
  if (response.statusCode !== 204)
    throw new OperationError(`the peer refused the snapshot with status ${response.statusCode}`);
}

/** Reads a snapshot from a request into the sink that `open` returns. */
export async function receiveSnapshot(
  request: AsyncIterable<Buffer>,
  open: (term: number, metadata: SnapshotMetadata) => SnapshotSink,
): Promise<void> {
  let sink: SnapshotSink | undefined;
  let pieces: Buffer[] = [];
  let gatheredBytes = 0;
  let wantedBytes = LENGTH_BYTES;
  try {
    for await (const piece of request) {
      pieces.push(piece);
      gatheredBytes += piece.length;
      // Wait until the whole chunk has arrived, so that its buffers are concatenated only once.
      if (gatheredBytes < wantedBytes) continue;
      let pending = pieces.length === 1 ? piece : Buffer.concat(pieces);
      wantedBytes = LENGTH_BYTES;
      while (pending.length >= LENGTH_BYTES) {
        const length = pending.readUInt32LE(0);
        if (length > (sink === undefined ? MAX_HEAD_BYTES : MAX_CHUNK_BYTES)) {
          throw new OperationError(`a snapshot chunk has ${length} bytes, which is too many`);
        }
        const end = LENGTH_BYTES + length;
        if (pending.length < end) {
          wantedBytes = end;
          break;
        }
        const body = pending.subarray(LENGTH_BYTES, end);
        pending = pending.subarray(end);
        if (sink === undefined) {
          const { term, metadata } = decodeHead(body);
          sink = open(term, metadata);
        } else if (length > 0) {
          sink.write(body);
        } else {
          sink.finish();
          return;
        }
      }
      pieces = [pending];
      gatheredBytes = pending.length;
    }
    throw new OperationError('the snapshot is incomplete');
  } catch (error) {
    sink?.abort();
    throw error;
  }
}

function encodeHead(term: number, metadata: SnapshotMetadata): Buffer {
  const text = JSON.stringify({
    term,
    index: metadata.index,
    markTerm: metadata.term,
    voters: metadata.confState.voters.map(String),
    learners: metadata.confState.learners.map(String),
  });
  const head = Buffer.allocUnsafe(LENGTH_BYTES + Buffer.byteLength(text));
  head.writeUInt32LE(head.length - LENGTH_BYTES);
  head.write(text, LENGTH_BYTES);
  return head;
}

function decodeHead(bytes: Buffer): { term: number; metadata: SnapshotMetadata } {
  const head = JSON.parse(bytes.toString()) as Record<string, unknown>;
  const whole = (name: string): number => {
    const value = head[name];
    if (!Number.isSafeInteger(value)) throw new OperationError(`the snapshot has no valid ${name}`);
    return value as number;
  };
  const ids = (name: string): MemberId[] => {
    const value = head[name];
    if (!Array.isArray(value)) throw new OperationError(`the snapshot has no valid ${name}`);
    return value.map((id) => BigInt(String(id)));
  };
  const confState = { voters: ids('voters'), learners: ids('learners') };
  return { term: whole('term'), metadata: { index: whole('index'), term: whole('markTerm'), confState } };
}
