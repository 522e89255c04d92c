/** etcdserverpb.Watch. One stream carries many watches. The watches themselves are in `src/server/mvcc/watch/`. */
import { ApiError, DecodeError, METHODS, type WatchCreateRequest, type WatchRequest } from '../../common/api/index.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { WatchDelivery, WatchStream } from '../mvcc/index.ts';
import type { StreamCall, MessageWriter } from '../../common/wire/grpc/call.ts';
import { statusName } from '../../common/wire/grpc/status.ts';
import type { GrpcServer } from '../../common/wire/grpc/server.ts';
import {
  codecs,
  encodeHeader,
  encodeWatchEvents,
  watchEventsSize,
  writeWatchEvents,
} from '../../common/wire/messages/index.ts';
import type { WatchDriver } from '../member/watch-driver.ts';
import type { Member } from '../member/member.ts';
import { PendingEvents } from '../metrics/member-metrics.ts';
import { MonitoredStream, type LeaderMonitor } from './leader-monitor.ts';
import { awaitLogin, checkCall, failCall } from './serving.ts';

/** A watch stream gets no more events while this many bytes are buffered for it. Other clients are not affected. */
const FULL_BYTES = 4 * 1024 * 1024;
/** Replaces FULL_BYTES while the total buffered for all clients exceeds the server's limit. */
const FAIR_BYTES = 128 * 1024;

export function registerWatch(server: GrpcServer, member: Member, driver: WatchDriver, monitor: LeaderMonitor): void {
  const streams: WatchStreams = {
    server,
    member,
    driver,
    monitor,
    events: new EventWriter(member),
    pending: new PendingEvents(member.parts.metrics.registry),
    pacer: new WatchPacer(member.parts.clock),
  };
  server.stream(METHODS.watch.path, (call) => {
    try {
      checkCall(member, call);
    } catch (error) {
      failCall(call, error);
      return;
    }
    awaitLogin(member, call);
    serveStream(call, streams);
  });
}

/** Shared by all watch streams. */
interface WatchStreams {
  readonly server: GrpcServer;
  readonly member: Member;
  readonly driver: WatchDriver;
  readonly monitor: LeaderMonitor;
  readonly events: EventWriter;
  readonly pending: PendingEvents;
  readonly pacer: WatchPacer;
}

function serveStream(
  call: StreamCall,
  { server, member, driver, monitor, events, pending, pacer }: WatchStreams,
): void {
  const ownEvents = pending.open(call);
  const stream: WatchStream = driver.openStream({
    send: (answer) => send(call, member, answer),
    offer: (delivery) => {
      if (monitored.isEnded) return true;
      if (call.bufferedBytes >= (server.hasTooMuchQueued ? FAIR_BYTES : FULL_BYTES)) return false;
      if (delivery.events.length > 0) {
        ownEvents.add(delivery.events.length);
        events.send(call, delivery);
      } else send(call, member, delivery);
      return true;
    },
  });
  const monitored = new MonitoredStream(call, monitor, () => {
    ownEvents.close();
    driver.closeStream(stream);
  });
  call.onDrain(() => {
    if (!monitored.isEnded) driver.resume(stream);
  });
  // As in etcd, a client still gets events after it has half-closed the stream.
  call.onMessage((bytes) => {
    if (monitored.isEnded) return;
    let request: WatchRequest;
    try {
      request = codecs.WatchRequest.decode(bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      member.parts.metrics.streamReceiveFailures('watch').value++;
      monitored.fail(error);
      return;
    }
    if (request.createRequest !== undefined) {
      const refusal = refusalOf(member, call, request.createRequest);
      if (refusal === undefined) stream.create(request.createRequest);
      else stream.refuse(refusal);
      driver.wake();
    } else if (request.cancelRequest !== undefined) stream.cancel(request.cancelRequest.watchId);
    else if (request.progressRequest !== undefined) {
      stream.requestProgress();
      pacer.count(call, stream.size / WATCHES_PER_UNIT);
    }
    pacer.count(call, 1);
  });
}

/**
 * etcd's error text if the user may not watch these keys. As in etcd, a watch continues if the permission is revoked
 * later.
 */
function refusalOf(member: Member, call: StreamCall, create: WatchCreateRequest): string | undefined {
  // The error for a negative start revision takes precedence over a permission error.
  if (create.startRevision < 0) return undefined;
  try {
    member.access.checkRead(call, create.key === '' ? '\0' : create.key, create.rangeEnd);
    return undefined;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return `rpc error: code = ${statusName(error.code)} desc = ${error.message}`;
  }
}

/** Work budget per turn of the event loop. Creating a watch costs one unit, about 10 µs. */
const UNITS_PER_TURN = 256;
/** A progress request visits every watch of the stream. Visiting this many costs one unit of work. */
const WATCHES_PER_UNIT = 500;

/**
 * Limits the work for watch requests in one turn of the event loop. The other requests wait in their streams, so that thousands
 * of them do not delay other clients.
 */
export class WatchPacer {
  readonly #clock: Pick<Clock, 'afterOthers'>;
  /** The paused streams, in the order in which they will resume. */
  readonly #paused = new Set<Pick<StreamCall, 'resume'>>();
  #units = 0;
  #isTurnScheduled = false;

  constructor(clock: Pick<Clock, 'afterOthers'>) {
    this.#clock = clock;
  }

  /** Charges a stream's work to the budget of this event loop turn, and pauses the stream if the budget is used up. */
  count(call: Pick<StreamCall, 'pause' | 'resume'>, units: number): void {
    this.#units += units;
    this.#scheduleTurn();
    if (this.#units < UNITS_PER_TURN) return;
    call.pause();
    this.#paused.add(call);
  }

  #scheduleTurn(): void {
    if (this.#isTurnScheduled) return;
    this.#isTurnScheduled = true;
    this.#clock.afterOthers(() => {
      this.#isTurnScheduled = false;
      this.#units = 0;
      const [next] = this.#paused;
      if (next !== undefined) {
        this.#paused.delete(next);
        next.resume();
      }
      if (this.#paused.size > 0) this.#scheduleTurn();
    });
  }
}

function send(call: StreamCall, member: Member, delivery: WatchDelivery): void {
  const header = encodeHeader(member.headerPrefix, delivery.revision, member.term);
  const message = { ...delivery, header };
  const codec = codecs.WatchResponse;
  call.sendWith(codec.size(message), (into, offset) => codec.write(message, into, offset));
}

const NO_BYTES = new Uint8Array(0);

/**
 * Sends events. One write can cause ten thousand of them, so it creates no objects, and encodes an event with many watchers
 * only once.
 */
class EventWriter {
  readonly #member: Member;
  readonly #write: MessageWriter;
  /** The most recently encoded event array, cached because all watchers of an event receive the same array. */
  #list: readonly Uint8Array[] = [];
  #encoded: Uint8Array = NO_BYTES;
  /** Fields of the response being sent, stored here for the `#write` callback. */
  #revision = 0;
  #term = 0;
  #watchId = 0n;
  #fragment = false;

  constructor(member: Member) {
    const { headerPrefix } = member;
    this.#member = member;
    this.#write = (into, offset) =>
      writeWatchEvents(
        headerPrefix,
        this.#revision,
        this.#term,
        this.#watchId,
        this.#fragment,
        this.#encoded,
        into,
        offset,
      );
  }

  send(call: StreamCall, { revision, watchId, fragment, events }: WatchDelivery): void {
    if (events !== this.#list) {
      this.#list = events;
      this.#encoded = encodeWatchEvents(events);
    }
    const { headerPrefix, term } = this.#member;
    this.#revision = revision;
    this.#term = term;
    this.#watchId = watchId;
    this.#fragment = fragment;
    call.sendWith(watchEventsSize(headerPrefix, revision, term, watchId, fragment, this.#encoded), this.#write);
  }
}
