// For server.mjs: the load generator of one server, in its own process so that its CPU time is not the server's.
// The parent sends { job, ...options }; the jobs are listed in `jobs`.
import { Buffer } from 'node:buffer';
import { performance } from 'node:perf_hooks';
import { setTimeout } from 'node:timers';
import { CompareTarget, METHODS } from '../../../dist/common/api/index.js';
import { realClock } from '../../../dist/common/platform/clock.js';
import { ClientPool, Metadata, PreparedMethod, tcpNetwork } from '../../../dist/common/wire/index.js';
import { codecs } from '../../../dist/common/wire/messages/index.js';

const { host, port } = JSON.parse(process.argv[2]);
const CONNECTIONS = 10;
const STREAMS_PER_CONNECTION = 10;
const UNAVAILABLE = 14;
const RETRY_MS = 25;
const VALUE = Buffer.alloc(256, 'v');

const pool = new ClientPool({
  endpoints: [{ host, port }],
  connections: CONNECTIONS,
  clock: realClock(),
  network: tcpNetwork(),
});
const methodsWith = (metadata) =>
  Object.fromEntries(Object.entries(METHODS).map(([name, { path }]) => [name, new PreparedMethod(path, metadata)]));
let methods = methodsWith(Metadata.empty);

const numbered = (prefix, number) => prefix + String(number).padStart(8, '0');
const random = (below) => Math.floor(Math.random() * below);

let lastNew = 0;
let lastInTurn = 0;
let keysInTurn = 1;
let lastFilled = 0;
const leases = [];
/** Last mod_revision of the keys that `txnUpdate` changes, one per caller. */
const revisions = new Map();

const put = (key) => ({ method: 'put', request: codecs.PutRequest.encode({ key, value: VALUE }) });
const range = (request) => ({ method: 'range', request: codecs.RangeRequest.encode(request) });

/** Each returns the method and bytes of a request, and optionally a handler for the answer. */
const operations = {
  put: () => put(numbered('k', random(100_000))),
  putNew: () => put(numbered('n', lastNew++)),
  /** Writes `keysInTurn` keys one after another and then starts again. */
  putInTurn: () => put(numbered('t', lastInTurn++ % keysInTurn)),
  /** Writes the keys that the range operations read. */
  fill: () => put(numbered('f', lastFilled++)),
  rangeOne: () => range({ key: numbered('f', random(lastFilled)) }),
  rangeOneSerializable: () => range({ key: numbered('f', random(lastFilled)), serializable: true }),
  rangeMany: () => range({ key: 'f', rangeEnd: 'g', limit: 10_000 }),
  leaseGrant: () => ({
    method: 'leaseGrant',
    request: codecs.LeaseGrantRequest.encode({ ttl: 3600 }),
    answered: (bytes) => leases.push(codecs.LeaseGrantResponse.decode(bytes).id),
  }),
  /** The transaction with which kube-apiserver creates an object. */
  txnCreate: () => {
    const key = numbered('c', lastNew++);
    return txn({ key, target: CompareTarget.MOD, modRevision: 0 });
  },
  /** The transaction with which kube-apiserver updates an object. */
  txnUpdate: (caller) => {
    const key = numbered('u', caller);
    const answered = (bytes) => {
      const { succeeded, header, responses } = codecs.TxnResponse.decode(bytes);
      revisions.set(key, succeeded ? header.revision : responses[0].responseRange.kvs[0].modRevision);
    };
    return { ...txn({ key, target: CompareTarget.MOD, modRevision: revisions.get(key) ?? 0 }), answered };
  },
};

function txn(compare) {
  const { key } = compare;
  return {
    method: 'txn',
    request: codecs.TxnRequest.encode({
      compare: [compare],
      success: [{ requestPut: { key, value: VALUE } }],
      failure: [{ requestRange: { key } }],
    }),
  };
}

function call(operation, caller, done) {
  const { method, request, answered } = operations[operation](caller);
  pool.unary(methods[method], request, { connection: caller % CONNECTIONS }, (error, bytes) => {
    // Retry as etcd's own client does. The waiting is part of the latency.
    if (error?.code === UNAVAILABLE) setTimeout(() => call(operation, caller, done), RETRY_MS);
    else if (error !== undefined) throw error;
    else {
      answered?.(bytes);
      done();
    }
  });
}

function summary(latenciesMs, seconds) {
  const sorted = Float64Array.from(latenciesMs).sort();
  const at = (quantile) => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * quantile))];
  return { seconds, count: sorted.length, p50Ms: at(0.5), p99Ms: at(0.99), worstMs: sorted.at(-1) };
}

/** Lets `callers` callers call `next(caller, done)` again and again until `count` calls are done. */
function closedLoop(callers, count, next) {
  return new Promise((resolve) => {
    const latenciesMs = [];
    let begun = 0;
    const originMs = performance.now();
    const again = (caller) => {
      if (begun >= count) return;
      begun++;
      const startMs = performance.now();
      next(caller, () => {
        latenciesMs.push(performance.now() - startMs);
        if (latenciesMs.length === count) resolve(summary(latenciesMs, (performance.now() - originMs) / 1000));
        else again(caller);
      });
    };
    for (let caller = 0; caller < callers; caller++) again(caller);
  });
}

/** Sends calls at fixed times until `isOver` returns true. Latency starts when a call is due, even if it is sent late. */
function openLoop(rate, operation, isOver) {
  return new Promise((resolve) => {
    const latenciesMs = [];
    const originMs = performance.now();
    let sent = 0;
    const tick = () => {
      const elapsedS = (performance.now() - originMs) / 1000;
      const over = isOver(sent);
      while (!over && sent < elapsedS * rate && !isOver(sent)) {
        const dueMs = originMs + (sent / rate) * 1000;
        call(operation, sent++, () => latenciesMs.push(performance.now() - dueMs));
      }
      if (isOver(sent) && latenciesMs.length === sent) resolve(summary(latenciesMs, elapsedS));
      else setTimeout(tick, 1);
    };
    tick();
  });
}

/** Opens `count` watchers of one key on a hundred streams. `onEvent` is called for each event that a watcher gets. */
function openWatchers(count, onEvent) {
  const streams = CONNECTIONS * STREAMS_PER_CONNECTION;
  return new Promise((resolve) => {
    let created = 0;
    const opened = Array.from({ length: streams }, (_, i) => {
      const stream = pool.stream(
        methods.watch,
        {
          onMessage: () => {
            // The first `count` messages confirm the watchers. Each later message is one event for one watcher.
            if (created < count) {
              if (++created === count) resolve(() => opened.forEach((one) => one.cancel()));
            } else onEvent();
          },
          onEnd: () => undefined,
        },
        { connection: i % CONNECTIONS },
      );
      const createRequest = codecs.WatchRequest.encode({ createRequest: { key: 'watched' } });
      for (let watcher = i; watcher < count; watcher += streams) stream.send(createRequest);
      return stream;
    });
  });
}

let pace;
const jobs = {
  /** All later calls are made by this user. */
  logIn: (user) =>
    new Promise((resolve, reject) => {
      pool.unary(methods.authenticate, codecs.AuthenticateRequest.encode(user), undefined, (error, bytes) => {
        if (error !== undefined) {
          reject(error);
          return;
        }
        methods = methodsWith(Metadata.of({ token: codecs.AuthenticateResponse.decode(bytes).token }));
        resolve({});
      });
    }),

  closed: ({ operation, callers, count, keys }) => {
    keysInTurn = keys ?? keysInTurn;
    return closedLoop(callers, count, (caller, done) => call(operation, caller, done));
  },
  open: ({ operation, rate, count }) => openLoop(rate, operation, (sent) => sent >= count),

  /** Starts a load that runs until `stopPace`, which answers its latencies. */
  startPace: ({ operation, rate }) => {
    let isOver = false;
    pace = { summary: openLoop(rate, operation, () => isOver), stop: () => (isOver = true) };
    return Promise.resolve({});
  },
  stopPace: () => {
    pace.stop();
    return pace.summary;
  },

  /** Writes again when every watcher has received the last event. Latency is the time from a write to each delivery. */
  watch: async ({ watchers, puts }) => {
    const latenciesMs = [];
    let startMs;
    let heard;
    const close = await openWatchers(watchers, () => {
      latenciesMs.push(performance.now() - startMs);
      if (latenciesMs.length % watchers === 0) heard();
    });
    const originMs = performance.now();
    for (let i = 0; i < puts; i++) {
      await new Promise((resolve) => {
        heard = resolve;
        startMs = performance.now();
        pool.unary(methods.put, put('watched').request, undefined, (error) => {
          if (error !== undefined) throw error;
        });
      });
    }
    const seconds = (performance.now() - originMs) / 1000;
    close();
    return summary(latenciesMs, seconds);
  },

  /** Renews leases on `callers` streams. Each sends its next renewal when the last one is answered. */
  keepAlive: async ({ callers, count }) => {
    const answers = [];
    const streams = Array.from({ length: callers }, (_, i) =>
      pool.stream(
        methods.leaseKeepAlive,
        { onMessage: () => answers[i](), onEnd: () => undefined },
        { connection: i % CONNECTIONS },
      ),
    );
    const result = await closedLoop(callers, count, (caller, done) => {
      answers[caller] = done;
      streams[caller].send(codecs.LeaseKeepAliveRequest.encode({ id: leases[random(leases.length)] }));
    });
    for (const stream of streams) stream.cancel();
    return result;
  },
};

process.on('message', async ({ job, ...options }) => process.send(await jobs[job](options)));
process.on('disconnect', () => process.exit(0));
await new Promise((resolve) => pool.onceReady(resolve));
process.send({ ready: true });
