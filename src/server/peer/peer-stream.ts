/**
 * The outgoing stream to another member. It reconnects by itself. The other member answers on it, and also sends its own
 * messages on it if it cannot connect to this member.
 */
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Duplex as NodeStream } from 'node:stream';
import type { ConnectionOptions } from 'node:tls';
import type { Clock, Timer } from '../../common/base/clock.ts';
import { errorMessage } from '../../common/base/errors.ts';
import type { Logger } from '../../common/platform/log.ts';
import { hexId } from './membership.ts';
import { requestPeer, GONE, identityHeaders, STREAM_PATH, UPGRADE_PROTOCOL, type PeerIdentity } from './peer-http.ts';
import { encodeFrame, FRAME_PING, FRAME_PONG, FrameReader } from './frames.ts';
import type { NetworkFaults } from '../config/experiments.ts';
import type { Random } from '../../common/base/random.ts';
import type { PeerMetrics } from './peer-metrics.ts';

/** A peer with this much unsent data counts as unreachable, so that it does not fill the memory. */
export const MAX_UNSENT_BYTES = 64 * 1024 * 1024;
const FIRST_REDIAL_MS = 50;
const LONGEST_REDIAL_MS = 1000;
const DIAL_TIMEOUT_MS = 5000;
const PING_INTERVAL_MS = 1000;
/** Without a pong for this long the connection is lost, even if TCP has not noticed. */
export const PONG_TIMEOUT_MS = 5000;

export interface PeerStreamOptions {
  readonly identity: PeerIdentity;
  readonly tls: ConnectionOptions | undefined;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: PeerMetrics;
  /** Injects network delay into pings and incoming frames. `TcpTransport` delays the other outgoing frames. */
  readonly faultyLink?: FaultyLink | undefined;
  /** A frame has arrived that is not a pong. False if it cannot be read, which ends the stream. */
  readonly onFrame: (kind: number, payload: Buffer, answer: (frame: Buffer) => void) => boolean;
  readonly onConnected: () => void;
  readonly onLost: () => void;
  /** The peer says that this member was removed. */
  readonly onRemoved: () => void;
}

export class PeerStream {
  readonly #options: PeerStreamOptions;
  #urls: readonly string[];
  #nextUrl = 0;
  #socket: NodeStream | undefined;
  #request: ClientRequest | undefined;
  #redial: Timer | undefined;
  #dialTimeout: Timer | undefined;
  #ping: Timer | undefined;
  #redialMs = FIRST_REDIAL_MS;
  #activeSinceMs: number | undefined;
  #lastPongMs = 0;
  #isCorked = false;
  #isClosed = false;
  #lastFailure = '';

  constructor(urls: readonly string[], options: PeerStreamOptions) {
    this.#urls = urls;
    this.#options = options;
    this.#dial();
  }

  get activeSinceMs(): number | undefined {
    return this.#activeSinceMs;
  }

  /** The URL of the connection, or the next one to try. */
  get url(): string {
    return this.#urls[this.#nextUrl % this.#urls.length] ?? '';
  }

  /** Keeps an open stream, as etcd does, because the peer may not listen on its new URLs yet. */
  setUrls(urls: readonly string[]): void {
    if (urls.join() === this.#urls.join()) return;
    this.#urls = urls;
    this.#nextUrl = 0;
    this.#redialMs = FIRST_REDIAL_MS;
  }

  /**
   * Connects immediately, because the peer is known to be running. A pending attempt is restarted, because a load
   * balancer may have accepted it before the peer was up.
   */
  connectNow(): void {
    if (this.#socket !== undefined || this.#isClosed) return;
    this.#redialMs = FIRST_REDIAL_MS;
    this.#dial();
  }

  /** False if the frame was dropped. */
  send(frame: readonly Uint8Array[]): boolean {
    const socket = this.#socket;
    if (socket === undefined || socket.writableLength > MAX_UNSENT_BYTES) {
      this.#options.metrics.sentFailures.value++;
      return false;
    }
    if (!this.#isCorked) {
      this.#isCorked = true;
      socket.cork();
      this.#options.clock.soon(() => this.flush());
    }
    for (const piece of frame) {
      socket.write(piece);
      this.#options.metrics.sentBytes.value += piece.length;
    }
    return true;
  }

  /** Writes all sent frames now, in one system call, instead of at the end of this turn of the event loop. */
  flush(): void {
    if (!this.#isCorked) return;
    this.#isCorked = false;
    this.#socket?.uncork();
  }

  close(): void {
    this.#isClosed = true;
    this.#redial?.cancel();
    this.#ping?.cancel();
    this.#abandonDial();
    this.#socket?.destroy();
    this.#socket = undefined;
    this.#activeSinceMs = undefined;
    this.#options.metrics.active.value = 0;
  }

  #dial(): void {
    this.#redial?.cancel();
    this.#redial = undefined;
    this.#abandonDial();
    const { clock, identity, tls } = this.#options;
    const headers = { ...identityHeaders(identity), Connection: 'Upgrade', Upgrade: UPGRADE_PROTOCOL };
    let request: ClientRequest;
    try {
      request = requestPeer(this.url, STREAM_PATH, tls, { headers });
    } catch (error) {
      this.#failed(`cannot connect to ${this.url}: ${errorMessage(error)}`);
      return;
    }
    this.#request = request;
    // Node's own timeout starts again after the TCP connection, so it would take twice as long with TLS.
    this.#dialTimeout = clock.after(DIAL_TIMEOUT_MS, () => {
      request.destroy(new Error(`no answer within ${DIAL_TIMEOUT_MS} ms`));
    });
    const onFailed = (reason: string): void => {
      if (this.#request !== request) return;
      this.#abandonDial();
      this.#failed(reason);
    };
    request.on('upgrade', (_response, socket, head) => {
      if (this.#request === request) this.#connected(socket, head);
      else socket.destroy();
    });
    request.on('response', (response) => this.#refused(response, onFailed));
    request.on('error', (error) => onFailed(errorMessage(error)));
    request.end();
  }

  #abandonDial(): void {
    const request = this.#request;
    this.#request = undefined;
    this.#dialTimeout?.cancel();
    request?.destroy();
  }

  #connected(socket: NodeStream, head: Buffer): void {
    this.#request = undefined;
    this.#dialTimeout?.cancel();
    const { clock, log, metrics, identity } = this.#options;
    const reader = new FrameReader((kind, payload) => this.#onFrame(kind, payload));
    const onData = (chunk: Buffer): void => {
      metrics.receivedBytes.value += chunk.length;
      if (!reader.push(chunk)) socket.destroy(new Error('received bytes that are not a frame'));
    };
    socket.on('data', onData);
    socket.on('error', (error) => this.#onGone(socket, errorMessage(error)));
    socket.on('close', () => this.#onGone(socket, 'the peer closed the stream'));
    if (head.length > 0) onData(head);
    this.#socket = socket;
    this.#isCorked = false;
    this.#activeSinceMs = clock.nowMs();
    this.#lastPongMs = clock.nowMs();
    this.#redialMs = FIRST_REDIAL_MS;
    this.#lastFailure = '';
    metrics.active.value = 1;
    log.info('established TCP streaming connection with remote peer', {
      'remote-peer-id': hexId(identity.to),
      'remote-peer-url': this.url,
    });
    this.#schedulePing();
    this.#options.onConnected();
  }

  #refused(response: IncomingMessage, onFailed: (reason: string) => void): void {
    if (response.statusCode === GONE) this.#options.onRemoved();
    let reason = '';
    response.setEncoding('utf8');
    response.on('data', (text: string) => (reason += text.slice(0, 500)));
    response.on('end', () => onFailed(`the peer answered ${response.statusCode}: ${reason.trim()}`));
    response.on('error', (error) => onFailed(errorMessage(error)));
  }

  #onGone(socket: NodeStream, reason: string): void {
    if (this.#socket === socket) this.#lose(reason);
  }

  #lose(reason: string): void {
    const { metrics, onLost } = this.#options;
    if (this.#socket !== undefined) {
      this.#socket.destroy();
      this.#socket = undefined;
      metrics.disconnected.value++;
      onLost();
    }
    this.#ping?.cancel();
    this.#activeSinceMs = undefined;
    metrics.active.value = 0;
    this.#failed(reason);
  }

  #failed(reason: string): void {
    if (this.#isClosed) return;
    const { clock, log, identity } = this.#options;
    if (reason !== this.#lastFailure) {
      // Log a repeated failure only once.
      this.#lastFailure = reason;
      log.warn('peer became inactive (message send to peer failed)', { 'peer-id': hexId(identity.to), error: reason });
    }
    this.#nextUrl++;
    this.#redial?.cancel();
    this.#redial = clock.after(this.#redialMs, () => this.#dial());
    this.#redialMs = Math.min(2 * this.#redialMs, LONGEST_REDIAL_MS);
  }

  #schedulePing(): void {
    const { clock } = this.#options;
    this.#ping?.cancel();
    this.#ping = clock.after(PING_INTERVAL_MS, () => {
      if (clock.nowMs() - this.#lastPongMs > PONG_TIMEOUT_MS) {
        this.#lose(`no pong within ${PONG_TIMEOUT_MS} ms`);
        return;
      }
      const payload = Buffer.allocUnsafe(8);
      payload.writeDoubleLE(clock.nowMs());
      this.#throughLink(() => this.send([encodeFrame(FRAME_PING, payload)]));
      this.#schedulePing();
    });
  }

  #throughLink(deliver: () => void): void {
    const { faultyLink } = this.#options;
    if (faultyLink === undefined) deliver();
    else faultyLink.pass(deliver);
  }

  #onFrame(kind: number, payload: Buffer): boolean {
    if (this.#options.faultyLink === undefined) return this.#take(kind, payload);
    this.#throughLink(() => this.#take(kind, payload));
    return true;
  }

  #take(kind: number, payload: Buffer): boolean {
    if (kind !== FRAME_PONG) return this.#options.onFrame(kind, payload, (frame) => this.send([frame]));
    if (payload.length === 8) {
      const nowMs = this.#options.clock.nowMs();
      this.#lastPongMs = nowMs;
      this.#options.metrics.roundTripSeconds.observe((nowMs - payload.readDoubleLE()) / 1000);
    }
    return true;
  }
}

/** Injects message delay and loss. Preserves message order, as a TCP connection does. */
export class FaultyLink {
  readonly #faults: NetworkFaults;
  readonly #clock: Clock;
  readonly #random: Random;
  #lastArrivalMs = 0;

  constructor(faults: NetworkFaults, clock: Clock, random: Random) {
    this.#faults = faults;
    this.#clock = clock;
    this.#random = random;
  }

  pass(deliver: () => void): void {
    const { delayMs, jitterMs, lossRatio } = this.#faults;
    if (lossRatio > 0 && this.#random.float() < lossRatio) return;
    const nowMs = this.#clock.nowMs();
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, nowMs + delayMs + jitterMs * this.#random.float());
    this.#clock.after(this.#lastArrivalMs - nowMs, deliver);
  }
}
