/** HTTP requests between members, and the headers by which a member identifies itself. */
import {
  type IncomingHttpHeaders,
  request as httpRequest,
  type ClientRequest,
  type IncomingMessage,
  type RequestOptions,
} from 'node:http';
import { backgroundTimers } from '../../common/platform/clock.ts';
import type { MemberId } from '../raft/types.ts';
import { parseUrl } from '../config/values.ts';
import { hexId } from './membership.ts';
import { request as httpsRequest } from 'node:https';
import type { ConnectionOptions } from 'node:tls';

/** Increment this version when older members cannot read a new message or frame. */
const PEER_PROTOCOL_VERSION = 1;

export const STREAM_PATH = '/etcdmark/stream';
export const SNAPSHOT_PATH = '/etcdmark/snapshot';
export const UPGRADE_PROTOCOL = 'etcdmark-peer';

/** The status that tells a member that it was removed, as in etcd. */
export const GONE = 410;

export interface PeerIdentity {
  readonly clusterId: bigint;
  readonly from: MemberId;
  readonly to: MemberId;
}

export function identityHeaders(identity: PeerIdentity): Record<string, string> {
  return {
    'X-Etcd-Cluster-ID': hexId(identity.clusterId),
    'X-Server-From': hexId(identity.from),
    'X-Raft-To': hexId(identity.to),
    'X-Etcdmark-Peer-Version': String(PEER_PROTOCOL_VERSION),
  };
}

export type Refusal = { readonly status: number; readonly reason: string };

/** The member that sent the request, or why it is refused. */
export function checkIdentity(
  headers: IncomingHttpHeaders,
  own: { readonly clusterId: bigint; readonly id: MemberId },
  isRemoved: (id: MemberId) => boolean,
): { readonly from: MemberId } | Refusal {
  const version = headers['x-etcdmark-peer-version'];
  if (version !== String(PEER_PROTOCOL_VERSION)) {
    return {
      status: 412,
      reason: `peer protocol version is ${String(version)}, but this member needs ${PEER_PROTOCOL_VERSION}`,
    };
  }
  const clusterId = parseHexId(headers['x-etcd-cluster-id']);
  if (clusterId !== own.clusterId) {
    return {
      status: 412,
      reason: `cluster ID mismatch: want ${hexId(own.clusterId)}, got ${String(headers['x-etcd-cluster-id'])}`,
    };
  }
  const to = parseHexId(headers['x-raft-to']);
  if (to !== own.id) {
    return { status: 412, reason: `member ID mismatch: want ${hexId(own.id)}, got ${String(headers['x-raft-to'])}` };
  }
  const from = parseHexId(headers['x-server-from']);
  if (from === undefined) return { status: 400, reason: 'X-Server-From has no member ID' };
  if (isRemoved(from)) return { status: GONE, reason: 'the member has been permanently removed from the cluster' };
  return { from };
}

function parseHexId(header: string | string[] | undefined): bigint | undefined {
  return typeof header === 'string' && /^[0-9a-f]{1,16}$/i.test(header) ? BigInt(`0x${header}`) : undefined;
}

/** Sends a request to a peer URL on a new connection. */
export function requestPeer(
  peerUrl: string,
  path: string,
  tls: ConnectionOptions | undefined,
  options: RequestOptions,
  onResponse?: (response: IncomingMessage) => void,
): ClientRequest {
  const { secure, host, port } = parseUrl('peer-urls', peerUrl);
  const address = port === undefined ? { socketPath: host } : { host, port };
  const send = secure ? httpsRequest : httpRequest;
  return send({ ...address, path, ...options, agent: false, ...tls }, onResponse);
}

export interface PeerQuestion {
  readonly tls: ConnectionOptions | undefined;
  readonly timeoutMs: number;
  /** The body. etcd also sends one with GET. */
  readonly json?: unknown;
}

export interface PeerAnswer {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

/** Sends a GET request and reads the whole answer. Rejects if that takes longer than `timeoutMs`. */
export function askPeer(peerUrl: string, path: string, { tls, timeoutMs, json }: PeerQuestion): Promise<PeerAnswer> {
  return new Promise((resolve, reject) => {
    const request = requestPeer(peerUrl, path, tls, { method: 'GET' }, (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (piece: string) => (text += piece));
      response.on('error', reject);
      response.on('end', () => resolve({ status: response.statusCode, headers: response.headers, text }));
    });
    // Node's own timeout starts again after the TCP connection, so it would take twice as long with TLS.
    const timer = backgroundTimers.after(timeoutMs, () => {
      request.destroy(new Error(`no answer within ${timeoutMs} ms`));
    });
    request.on('close', () => timer.cancel());
    request.on('error', reject);
    if (json === undefined) {
      request.end();
      return;
    }
    const body = Buffer.from(JSON.stringify(json));
    request.setHeader('Content-Type', 'application/json');
    // Node does not set a length for GET.
    request.setHeader('Content-Length', body.length);
    request.end(body);
  });
}
