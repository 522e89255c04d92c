/**
 * v3lockpb.Lock and v3electionpb.Election. Both work with a queue: everybody who wants the lock or the leadership creates a
 * key `NAME/LEASE` that disappears with its lease, and the oldest key wins. Source: etcd client/v3/concurrency.
 */
import {
  ApiError,
  CompareResult,
  CompareTarget,
  createRevisionOf,
  EventType,
  GrpcCode,
  keyOf,
  METHODS,
  SortOrder,
  SortTarget,
  valueOf,
  type Event,
  type Message,
  type MessageInput,
  type MessageName,
  type TxnResponse,
} from '../../common/api/index.ts';
import { equalBytes, type ByteString } from '../../common/base/bytes.ts';
import type { StreamCall } from '../../common/wire/grpc/call.ts';
import type { GrpcServer } from '../../common/wire/grpc/server.ts';
import { codecs, encodeHeader } from '../../common/wire/messages/index.ts';
import { EmbeddedClient, keysWithPrefix, type ClientServices } from './embedded-client.ts';
import { MonitoredStream, type LeaderMonitor } from './leader-monitor.ts';
import { checkCall, respond, serveUnary, type UnaryMethod } from './serving.ts';

export function registerLocksAndElections(server: GrpcServer, services: ClientServices, monitor: LeaderMonitor): void {
  registerLock(server, services);
  registerElection(server, services);
  server.stream(METHODS.observe.path, (call) => observe(call, services, monitor));
}

function registerLock(server: GrpcServer, services: ClientServices): void {
  serveWithClient(server, services, METHODS.lock, (client, { name, lease }, reply) => {
    const prefix = queuePrefix(name);
    client.ensureLease(lease, (id) => {
      const key = queueKey(name, id);
      const owner = { requestRange: oldestKey(prefix) };
      const enter = {
        compare: [wasCreatedAt(key, 0)],
        success: [{ requestPut: { key, lease: id } }, owner],
        failure: [{ requestRange: { key } }, owner],
      };
      client.txn(enter, (response, revision) => {
        const own = ownCreateRevision(response, revision);
        const [oldest] = response.responses[1]!.responseRange!.kvs;
        if (oldest === undefined || createRevisionOf(oldest) === own) {
          reply(revision, { key });
          return;
        }
        client.onFailure(() => client.delete(key, () => undefined));
        client.waitForOlderKeys(prefix, own, () => {
          // If the lease has expired in the meantime, the key is gone and somebody else has the lock. etcd checks this since 3.5.
          client.read({ key }, ({ kvs }, readRevision) => {
            if (kvs.length === 0) throw unknownError('mutex: session is expired');
            reply(readRevision, { key });
          });
        });
      });
    });
  });

  serveWithClient(server, services, METHODS.unlock, (client, { key }, reply) => {
    client.delete(key, (revision) => reply(revision, {}));
  });
}

type LeaderKey = Omit<Message<'LeaderKey'>, 'name'>;

function registerElection(server: GrpcServer, services: ClientServices): void {
  serveWithClient(server, services, METHODS.campaign, (client, { name, lease, value }, reply) => {
    // The bytes of a request are only valid until the handler returns.
    const proposal = Uint8Array.from(value);
    client.ensureLease(lease, (id) => {
      const key = queueKey(name, id);
      const enter = {
        compare: [wasCreatedAt(key, 0)],
        success: [{ requestPut: { key, value: proposal, lease: id } }],
        failure: [{ requestRange: { key } }],
      };
      client.txn(enter, (response, revision) => {
        const leader: LeaderKey = { key, rev: ownCreateRevision(response, revision), lease: id };
        client.onFailure(() => resign(client, leader, () => undefined));
        const wait = (): void =>
          client.waitForOlderKeys(queuePrefix(name), leader.rev, () =>
            reply(revision, { leader: { name, ...leader } }),
          );
        const existing = response.succeeded ? undefined : response.responses[0]!.responseRange!.kvs[0]!;
        if (existing === undefined || equalBytes(valueOf(existing), proposal)) wait();
        else proclaim(client, leader, proposal, wait);
      });
    });
  });

  serveWithClient(server, services, METHODS.proclaim, (client, { leader, value }, reply) => {
    const proposal = Uint8Array.from(value);
    withLease(client, leader, (key) => proclaim(client, key, proposal, (revision) => reply(revision, {})));
  });

  serveWithClient(server, services, METHODS.resign, (client, { leader }, reply) => {
    withLease(client, leader, (key) => resign(client, key, (revision) => reply(revision, {})));
  });

  serveWithClient(server, services, METHODS.leader, (client, { name }, reply) => {
    client.read(oldestKey(queuePrefix(name)), ({ kvs: [kv] }, revision) => {
      if (kv === undefined) throw unknownError('election: no leader');
      reply(revision, { kv });
    });
  });
}

/** Runs `next` with the leader key of a Proclaim or Resign request. As in etcd, creates a lease if the key has none. */
function withLease(
  client: EmbeddedClient,
  leader: Message<'LeaderKey'> | undefined,
  next: (key: LeaderKey) => void,
): void {
  if (leader === undefined) throw unknownError('"leader" field must be provided');
  client.ensureLease(leader.lease, (lease) => next({ ...leader, lease }));
}

function proclaim(
  client: EmbeddedClient,
  { key, rev, lease }: LeaderKey,
  value: Uint8Array,
  next: (revision: number) => void,
): void {
  const success = [{ requestPut: { key, value, lease } }];
  client.txn({ compare: [wasCreatedAt(key, rev)], success }, ({ succeeded }, revision) => {
    if (!succeeded) throw unknownError('election: not leader');
    next(revision);
  });
}

/** Does nothing if the key belongs to somebody else by now. */
function resign(client: EmbeddedClient, { key, rev }: LeaderKey, next: (revision: number) => void): void {
  const success = [{ requestDeleteRange: { key } }];
  client.txn({ compare: [wasCreatedAt(key, rev)], success }, (_response, revision) => next(revision));
}

/** An Observe stream pauses while this many bytes are buffered for its client. */
const FULL_BYTES = 1024 * 1024;

/** Streams the leader and the values that it proclaims. Values may be skipped, but never the last one. */
function observe(call: StreamCall, services: ClientServices, monitor: LeaderMonitor): void {
  const { member } = services;
  let resume = (): void => undefined;
  const client = new EmbeddedClient(services, call, () => {
    // As in etcd, an error ends the Observe stream with status OK.
    stream.end();
    call.end();
  });
  const stream = new MonitoredStream(call, monitor, () => client.close());
  const send = (revision: number, kv: Uint8Array | MessageInput<'KeyValue'>): void => {
    const header = encodeHeader(member.headerPrefix, revision, member.term);
    call.send(codecs.LeaderResponse.encode({ header, kv }));
  };

  const findLeader = (prefix: ByteString): void =>
    client.read(oldestKey(prefix), ({ kvs: [kv] }, revision) => {
      if (kv === undefined) waitForFirst(prefix, revision);
      else {
        send(revision, kv);
        follow(prefix, keyOf(kv), revision + 1);
      }
    });

  /** Waits for the first candidate key in an election without a leader. That key becomes the leader. */
  const waitForFirst = (prefix: ByteString, startRevision: number): void => {
    const onEvents = (events: readonly Event[]): void => {
      const first = events.find(({ type }) => type === EventType.PUT)?.kv;
      if (first === undefined) return;
      send(first.modRevision, first);
      follow(prefix, first.key, first.modRevision + 1);
    };
    const watched = { ...keysWithPrefix(prefix), startRevision };
    client.watch(watched, { onEvents, onCompacted: () => findLeader(prefix) });
  };

  /** Sends the values of the leader until its key is deleted. */
  const follow = (prefix: ByteString, key: ByteString, startRevision: number): void => {
    const onEvents = (events: readonly Event[], revision: number): void => {
      for (const { type, kv } of events) {
        if (type === EventType.DELETE) {
          client.endWatch();
          findLeader(prefix);
          return;
        }
        send(revision, kv!);
      }
    };
    const isFull = (): boolean => call.bufferedBytes >= FULL_BYTES;
    resume = client.watch({ key, startRevision }, { onEvents, onCompacted: () => findLeader(prefix), isFull });
  };

  let isStarted = false;
  call.onDrain(() => resume());
  call.onMessage((bytes) => {
    if (isStarted) return;
    isStarted = true;
    try {
      checkCall(member, call);
      const { name } = codecs.LeaderRequest.decode(bytes);
      client.run(() => findLeader(queuePrefix(name)));
    } catch (error) {
      stream.fail(error);
    }
  });
}

/** Ends the call with an answer. */
type Reply<A extends MessageName> = (revision: number, fields: Omit<MessageInput<A>, 'header'>) => void;

/**
 * Registers a method that uses the store through an `EmbeddedClient`. As in etcd, all its errors have the status Unknown and
 * keep their text.
 */
function serveWithClient<Q extends MessageName, A extends MessageName>(
  server: GrpcServer,
  services: ClientServices,
  method: UnaryMethod<Q> & { readonly response: A },
  handle: (client: EmbeddedClient, request: Message<Q>, reply: Reply<A>) => void,
): void {
  const { member } = services;
  serveUnary(server, member, method, (request, call) => {
    const client = new EmbeddedClient(services, call, (error) => call.fail(GrpcCode.UNKNOWN, error.message));
    call.onCancel(() => client.fail(unknownError('context canceled')));
    client.run(() =>
      handle(client, request, (revision, fields) => {
        client.close();
        respond(call, member, method.response, revision, fields);
      }),
    );
  });
}

function unknownError(message: string): ApiError {
  return new ApiError('other', GrpcCode.UNKNOWN, message);
}

function queuePrefix(name: ByteString): ByteString {
  return `${name}/`;
}

function queueKey(name: ByteString, lease: bigint): ByteString {
  return queuePrefix(name) + lease.toString(16);
}

function oldestKey(prefix: ByteString): MessageInput<'RangeRequest'> {
  return { ...keysWithPrefix(prefix), sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND, limit: 1 };
}

/** Compares the create revision of a key. It is 0 if the key does not exist. */
function wasCreatedAt(key: ByteString, createRevision: number): MessageInput<'Compare'> {
  return { key, target: CompareTarget.CREATE, result: CompareResult.EQUAL, createRevision };
}

/** The create revision of the caller's own key, which the transaction has either created or found. */
function ownCreateRevision(response: TxnResponse<Uint8Array>, revision: number): number {
  if (response.succeeded) return revision;
  return createRevisionOf(response.responses[0]!.responseRange!.kvs[0]!);
}
