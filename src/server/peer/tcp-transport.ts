/**
 * Connects members over TCP or TLS. Each member has one outgoing stream to every other member. If it cannot connect, for example
 * because the other member is behind a firewall, it sends on the stream that the other member has opened.
 */
import type { IncomingMessage, RequestListener } from 'node:http';
import type { ConnectionOptions } from 'node:tls';
import type { ConnectionLimit } from '../../common/wire/transport/connection-limit.ts';
import type { ServerTlsFiles } from '../../common/wire/transport/tls.ts';
import type { Clock } from '../../common/base/clock.ts';
import { errorMessage } from '../../common/base/errors.ts';
import type { Random } from '../../common/base/random.ts';
import { SequenceMap } from '../../common/base/sequence-map.ts';
import { decodeMessage, encodeMessageParts, type MemberId, type Message } from '../raft/index.ts';
import type { AllowedPeers } from '../config/tls-settings.ts';
import type { MemberUrl } from '../config/values.ts';
import type { Logger } from '../../common/platform/log.ts';
import { hexId } from './membership.ts';
import type { MetricsRegistry } from '../metrics/registry.ts';
import { logRejected } from './http-port.ts';
import { encodeFrame, encodeFrameParts, FRAME_MESSAGE, FRAME_REQUEST, FRAME_RESPONSE } from './frames.ts';
import { hasFaults, type NetworkFaults } from '../config/experiments.ts';
import { PeerListener } from './peer-listener.ts';
import { metered, peerMetrics, type PeerMetrics } from './peer-metrics.ts';
import { FaultyLink, PeerStream } from './peer-stream.ts';
import { postSnapshot, receiveSnapshot } from './snapshot-transfer.ts';
import type { OutgoingSnapshot, PeerHandlers, PeerTransport } from './transport.ts';

export interface TcpTransportOptions {
  readonly clusterId: bigint;
  readonly id: MemberId;
  readonly listenUrls: readonly MemberUrl[];
  readonly serverTls: ServerTlsFiles | undefined;
  readonly clientTls: ConnectionOptions | undefined;
  readonly allowed: AllowedPeers;
  readonly connectionLimit: ConnectionLimit;
  readonly faults: NetworkFaults;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly registry: MetricsRegistry;
  readonly isRemoved: (id: MemberId) => boolean;
  /** A peer says that this member was removed. The member may never receive the log entry about it. */
  readonly onRemoved: () => void;
  /** Handles all requests to the peer port other than Raft streams and snapshots. */
  readonly onRequest: RequestListener;
}

interface Peer {
  readonly stream: PeerStream;
  readonly metrics: PeerMetrics;
  readonly faultyLink: FaultyLink | undefined;
}

export class TcpTransport implements PeerTransport {
  readonly #options: TcpTransportOptions;
  readonly #listener: PeerListener;
  readonly #peers = new Map<MemberId, Peer>();
  readonly #waiting = new SequenceMap<(response: Uint8Array | undefined) => void>();
  /** Cancels snapshot transfers when the member stops. The backend cannot be closed while they read it. */
  readonly #stopping = new AbortController();
  #handlers: PeerHandlers | undefined;
  #lastRequest = 0;

  constructor(options: TcpTransportOptions) {
    this.#options = options;
    this.#listener = new PeerListener({
      urls: options.listenUrls,
      tls: options.serverTls,
      allowed: options.allowed,
      connectionLimit: options.connectionLimit,
      onRejected: logRejected(options.log, 'peer'),
      log: options.log,
      clock: options.clock,
      own: { clusterId: options.clusterId, id: options.id },
      isRemoved: options.isRemoved,
      onStream: (from) => {
        const peer = this.#peers.get(from);
        if (peer === undefined || peer.stream.activeSinceMs !== undefined) return;
        peer.stream.connectNow();
        this.#handlers?.onReachable(from);
      },
      onFrame: (from, kind, payload, answer) => this.#onFrame(from, kind, payload, answer),
      onReceivedBytes: (from, bytes) => {
        const peer = this.#peers.get(from);
        if (peer !== undefined) peer.metrics.receivedBytes.value += bytes;
      },
      onUnreadable: (from) => {
        const peer = this.#peers.get(from);
        if (peer !== undefined) peer.metrics.receivedFailures.value++;
      },
      onSnapshot: (from, request) => this.#onSnapshot(from, request),
      onRequest: options.onRequest,
    });
  }

  /** Opens the peer port. Rejects if it cannot. */
  listen(): Promise<void> {
    return this.#listener.listen();
  }

  start(handlers: PeerHandlers): void {
    this.#handlers = handlers;
  }

  setPeer(id: MemberId, urls: readonly string[]): void {
    const known = this.#peers.get(id);
    if (known !== undefined) {
      known.stream.setUrls(urls);
      return;
    }
    const { clusterId, id: own, clientTls, clock, log, random, registry, faults, onRemoved } = this.#options;
    const metrics = peerMetrics(registry, own, id);
    const faultyLink = hasFaults(faults) ? new FaultyLink(faults, clock, random.fork()) : undefined;
    const stream = new PeerStream(urls, {
      identity: { clusterId, from: own, to: id },
      tls: clientTls,
      clock,
      log,
      metrics,
      faultyLink,
      onFrame: (kind, payload, answer) => this.#onFrame(id, kind, payload, answer),
      onConnected: () => this.#handlers?.onReachable(id),
      onLost: () => this.#handlers?.onUnreachable(id),
      onRemoved,
    });
    this.#peers.set(id, { stream, metrics, faultyLink });
  }

  removePeer(id: MemberId): void {
    this.#peers.get(id)?.stream.close();
    this.#peers.delete(id);
    // Close the peer's incoming streams. When it reconnects, it is told that it was removed from the cluster.
    this.#listener.disconnect(id);
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) {
      this.#sendFrame(message.to, encodeFrameParts(FRAME_MESSAGE, encodeMessageParts(message)));
    }
    // Write now, because the leader may sync its own log next and block the thread.
    for (const message of messages) this.#peers.get(message.to)?.stream.flush();
  }

  sendSnapshot(to: MemberId, snapshot: OutgoingSnapshot): void {
    const peer = this.#peers.get(to);
    if (peer === undefined) {
      snapshot.close(false);
      return;
    }
    const { clusterId, id, clientTls, clock, log } = this.#options;
    const { signal } = this.#stopping;
    const sent = postSnapshot(peer.stream.url, { clusterId, from: id, to }, clientTls, snapshot, { signal });
    metered(sent, peer.metrics.snapshotSend, clock)
      .then(() => snapshot.close(true))
      .catch((error: unknown) => {
        log.warn('failed to send database snapshot', { 'remote-peer-id': hexId(to), error: errorMessage(error) });
        snapshot.close(false);
      });
  }

  forward(
    to: MemberId,
    request: Uint8Array,
    timeoutMs: number,
    done: (response: Uint8Array | undefined) => void,
  ): void {
    const number = ++this.#lastRequest;
    const payload = Buffer.allocUnsafe(8 + request.length);
    payload.writeDoubleLE(number);
    payload.set(request, 8);
    const timer = this.#options.clock.after(timeoutMs, () => this.#finish(number, undefined));
    this.#waiting.set(number, (response) => {
      timer.cancel();
      done(response);
    });
    if (!this.#sendFrame(to, [encodeFrame(FRAME_REQUEST, payload)])) {
      this.#options.clock.soon(() => this.#finish(number, undefined));
    }
  }

  activeSinceMs(id: MemberId): number | undefined {
    const peer = this.#peers.get(id);
    return peer && (peer.stream.activeSinceMs ?? this.#listener.activeSinceMs(id));
  }

  stop(done: () => void): void {
    this.#stopping.abort();
    for (const peer of this.#peers.values()) peer.stream.close();
    this.#peers.clear();
    this.#listener.close();
    for (const [number] of this.#waiting.inOrder()) this.#finish(number, undefined);
    done();
  }

  #sendFrame(to: MemberId, frame: readonly Uint8Array[]): boolean {
    const peer = this.#peers.get(to);
    if (peer === undefined) return false;
    if (peer.faultyLink !== undefined) {
      peer.faultyLink.pass(() => this.#write(to, peer, frame));
      return true;
    }
    const isSent = this.#write(to, peer, frame);
    if (!isSent) this.#options.clock.soon(() => this.#handlers?.onUnreachable(to));
    return isSent;
  }

  #write(to: MemberId, { stream, metrics }: Peer, frame: readonly Uint8Array[]): boolean {
    if (stream.activeSinceMs !== undefined || !this.#listener.send(to, frame)) return stream.send(frame);
    for (const piece of frame) metrics.sentBytes.value += piece.length;
    return true;
  }

  #onFrame(from: MemberId, kind: number, payload: Buffer, answer: (frame: Buffer) => void): boolean {
    if (this.#handlers === undefined) return true;
    if (kind === FRAME_MESSAGE) return this.#onMessage(from, payload);
    if (kind === FRAME_RESPONSE) this.#onResponse(payload);
    else if (kind === FRAME_REQUEST && payload.length >= 8) {
      this.#handlers.onForward(from, payload.subarray(8), (response) => {
        answer(encodeFrame(FRAME_RESPONSE, Buffer.concat([payload.subarray(0, 8), response])));
      });
    }
    return true;
  }

  #onMessage(from: MemberId, payload: Buffer): boolean {
    let message: Message;
    try {
      message = decodeMessage(payload);
    } catch (error) {
      this.#options.log.warn('closed a peer stream with an unreadable message', {
        'remote-peer-id': hexId(from),
        error: errorMessage(error),
      });
      return false;
    }
    // The sender was checked when the stream was opened.
    if (message.from === from && message.to === this.#options.id) this.#handlers?.onMessage(message);
    return true;
  }

  #onResponse(payload: Buffer): void {
    if (payload.length >= 8) this.#finish(payload.readDoubleLE(), payload.subarray(8));
  }

  #finish(number: number, response: Uint8Array | undefined): void {
    const done = this.#waiting.get(number);
    this.#waiting.delete(number);
    done?.(response);
  }

  #onSnapshot(from: MemberId, request: IncomingMessage): Promise<void> {
    const handlers = this.#handlers;
    if (handlers === undefined) return Promise.reject(new Error('this member has not started yet'));
    const chunks = request as AsyncIterable<Buffer>;
    const received = receiveSnapshot(chunks, (term, metadata) => handlers.onSnapshot(from, term, metadata));
    const peer = this.#peers.get(from);
    return peer === undefined ? received : metered(received, peer.metrics.snapshotReceive, this.#options.clock);
  }
}
