/**
 * For --experimental-initial-corrupt-check: compares the data with other members before the member serves clients.
 *
 * Source: etcd v3.6.16 server/etcdserver/corrupt.go (InitialCheck, HashByRev).
 */
import type { ConnectionOptions } from 'node:tls';
import { errorMessage, OperationError } from '../../common/base/errors.ts';
import { PEER_HASH_PATH } from '../api/http/peer-port.ts';
import type { Logger } from '../../common/platform/log.ts';
import type { RevisionHash } from '../member/corruption-check.ts';
import { hexId, type Member } from '../peer/membership.ts';
import { requestTimeoutMs } from '../member/parts.ts';
import { askPeer } from '../peer/peer-http.ts';
import type { MemberServices } from './services.ts';

export interface InitialCheckOptions {
  readonly id: bigint;
  readonly revision: number;
  readonly own: RevisionHash;
  readonly peers: readonly Member[];
  readonly tls: ConnectionOptions | undefined;
  /** How long to wait for the answer of each peer. */
  readonly timeoutMs: number;
  readonly log: Logger;
}

/** Rejects if another member has different data. */
export async function compareWithPeers(services: MemberServices, tls: ConnectionOptions | undefined): Promise<void> {
  const { store, parts } = services.member;
  const { id, log, membership, settings } = parts;
  const revision = store.currentRevision;
  const own = await new Promise<RevisionHash | undefined>((resolve) => services.hashAt(revision, resolve));
  if (own === undefined) throw new OperationError(`cannot hash the data of this member at revision ${revision}`);
  const timeoutMs = requestTimeoutMs(settings);
  await initialCheck({ id, revision, own, peers: membership.list(), tls, timeoutMs, log });
}

/** Rejects if another member has different data at this revision. Members that do not answer are ignored. */
export async function initialCheck(options: InitialCheckOptions): Promise<void> {
  const { id, revision, own, peers, tls, timeoutMs, log } = options;
  const local = { 'local-member-id': hexId(id), 'local-member-revision': revision };
  log.info('starting initial corruption check', local);
  let mismatches = 0;
  const compare = async (peer: Member): Promise<void> => {
    const remote = { ...local, 'remote-peer-id': hexId(peer.id) };
    try {
      const theirs = await askHash(peer.peerUrls[0]!, revision, tls, timeoutMs);
      if (theirs.hash === own.hash) return;
      if (theirs.compactRevision === own.compactRevision) {
        log.warn('found different hash values from remote peer', remote);
        mismatches++;
      } else log.warn('found different compact revision values from remote peer', remote);
    } catch (error) {
      log.warn('cannot fetch hash from remote peer', { ...remote, error: errorMessage(error) });
    }
  };
  await Promise.all(peers.filter((peer) => peer.id !== id).map(compare));
  if (mismatches > 0) throw new OperationError(`${hexId(id)} found data inconsistency with peers`);
  log.info('initial corruption checking passed; no corruption', local);
}

async function askHash(
  peerUrl: string,
  revision: number,
  tls: ConnectionOptions | undefined,
  timeoutMs: number,
): Promise<RevisionHash> {
  const { status, text } = await askPeer(peerUrl, PEER_HASH_PATH, { tls, timeoutMs, json: { revision } });
  if (status !== 200) throw new OperationError(text.trim());
  return readHash(text);
}

/** Parses a peer's hash response. Missing fields default to 0, because etcd's JSON omits zero values. */
function readHash(text: string): RevisionHash {
  const { hash = 0, compact_revision: compactRevision = 0 } = JSON.parse(text) as {
    hash?: number;
    compact_revision?: number;
  };
  return { hash, compactRevision };
}
