import { describe, expect, it } from 'vitest';
import { type ByteSource, byteStringOf, bytesFrom } from '../../../src/common/base/bytes.ts';
import {
  type Call,
  buildKeyspace,
  startModel,
  newLedger,
  type Operation,
  readStamp,
  type Source,
} from '../../../src/harness/workload/index.ts';
import { PODS, constant, profileOf } from './profiles.ts';
import { Store } from './store.ts';
import { walk } from './walk.ts';

const LEASE = { ttl: '1h', reuseFor: '60s', reuseObjects: 3 };
const arrivals = constant('1/s');
const OBJECTS = {
  pod: PODS,
  job: { resource: 'jobs', size: '2KiB' },
  event: { resource: 'events', size: '900B' },
  masterlease: { resource: 'masterleases', count: 2, size: '62B' },
};

const isByteSource = (value: unknown): boolean => typeof value === 'object' && value !== null && 'writeTo' in value;

/** A request without its values and random key suffixes. */
function shape(call: Call): unknown {
  return JSON.parse(
    JSON.stringify({ method: call.method, ...call.request }, (name, value: unknown) => {
      if (value instanceof Uint8Array || isByteSource(value)) return '<value>';
      if (typeof value === 'bigint') return `lease ${value}`;
      return name === 'key' ? String(value).replace(/-\d+-\w{7}$/, '-N') : value;
    }),
  );
}

/** Runs operations of one source against an in-memory store. */
function setUp(source: Record<string, unknown>) {
  const profile = profileOf({ objects: OBJECTS, sources: [{ name: 's', arrivals, ...source }] });
  const context = { keyspace: buildKeyspace(profile, '/p/registry', 1), ledger: newLedger(), mayCompact: true };
  const model = startModel(profile.sources[0]!, context);
  const store = new Store();
  let sequence = 0;
  const run = (change: Partial<Operation> = {}, before?: (call: Call, nth: number) => void) =>
    walk(
      model({ atMs: 0, source: 0, sequence: sequence++, object: 4, chance: 0.5, ...change }),
      store,
      context.ledger,
      before,
    );
  return { run, store, context, key: context.keyspace.of('pod').keyOf(4), space: context.keyspace.of('pod') };
}

/** A compare of ModRevision for equality. */
const MOD = { result: 0, target: 2 };

describe('simulated operations that write', () => {
  it('apply: reads the key and creates a missing object', () => {
    const { run, key } = setUp({ model: 'apply', object: 'pod' });
    const calls = run().calls;
    const at = key.replace(/-\d+-\w{7}$/, '-N');
    expect(calls.map(shape)).toEqual([
      { method: 'range', key: at, limit: 1 },
      {
        method: 'txn',
        compare: [{ ...MOD, key: at, modRevision: 0 }],
        success: [{ requestPut: { key: at, value: '<value>' } }],
      },
    ]);
    expect(calls.map((call) => call.class)).toEqual(['get pods', 'create pods']);
  });

  it('apply: updates with a Txn that compares the revision that it read, and has a Range as its failure branch', () => {
    const { run, store, key } = setUp({ model: 'apply', object: 'pod' });
    store.put(key, bytesFrom('x'));
    const [, update] = run().calls;
    const at = key.replace(/-\d+-\w{7}$/, '-N');
    expect(shape(update!)).toEqual({
      method: 'txn',
      compare: [{ ...MOD, key: at, modRevision: 2 }],
      success: [{ requestPut: { key: at, value: '<value>' } }],
      failure: [{ requestRange: { key: at } }],
    });
  });

  it('apply: reads an unchanged object without writing it', () => {
    const { run, store, key } = setUp({ model: 'apply', object: 'pod', unchanged: 0.6 });
    store.put(key, bytesFrom('x'));
    expect(run({ chance: 0.59 }).calls).toHaveLength(1);
    expect(run({ chance: 0.61 }).calls).toHaveLength(2);
  });

  it('apply: retries a conflicting update from the revision in the answer', () => {
    const { run, store, key } = setUp({ model: 'apply', object: 'pod' });
    store.put(key, bytesFrom('x'));
    const { calls } = run({}, (_, nth) => {
      if (nth === 2 || nth === 3) store.put(key, bytesFrom('somebody else'));
    });
    expect(calls.map((call) => call.class)).toEqual(['get pods', 'update pods', 'update pods', 'update pods']);
    expect(store.keys.get(key)?.version).toBe(4);
  });

  it('apply: reads the object again after a conflicting create', () => {
    const { run, store, key } = setUp({ model: 'apply', object: 'pod' });
    const { calls } = run({}, (_, nth) => {
      if (nth === 2) store.put(key, bytesFrom('somebody else'));
    });
    expect(calls.map((call) => call.class)).toEqual(['get pods', 'create pods', 'get pods', 'update pods']);
  });

  it('apply: gives up after six conflicting updates', () => {
    const { run, store, key } = setUp({ model: 'apply', object: 'pod' });
    store.put(key, bytesFrom('x'));
    const { calls } = run({}, () => store.put(key, bytesFrom('somebody else')));
    expect(calls.filter((call) => call.class === 'update pods')).toHaveLength(6);
  });

  it('update: sends one Txn from the known revision, without a Get', () => {
    const { run } = setUp({ model: 'update', object: 'pod' });
    expect(run().calls.map((call) => call.class)).toEqual(['create pods']);
    expect(run().calls.map((call) => call.class)).toEqual(['update pods']);
  });

  it('create with a lease: grants one lease, with a slightly longer TTL, for all objects that may share it', () => {
    const { run, store } = setUp({ model: 'create', object: 'event', lease: LEASE });
    const calls = [0, 1, 2, 3].flatMap((object) => run({ object, atMs: object }).calls);
    expect(calls.map((call) => call.class)).toEqual([
      'grant lease', 'create events', 'create events', 'create events', 'grant lease', 'create events',
    ]); // prettier-ignore
    expect(shape(calls[0]!)).toEqual({ method: 'leaseGrant', ttl: 3_660 });
    const leases = [...store.keys.values()].map((stored) => stored.lease);
    expect(leases).toEqual([1000n, 1000n, 1000n, 1001n]);
  });

  it('create with a lease: replaces a lease that is too old', () => {
    const { run } = setUp({ model: 'create', object: 'event', lease: LEASE });
    const classes = [0, 59_999, 60_000].flatMap((atMs, object) =>
      run({ atMs, object }).calls.map((call) => call.class),
    );
    expect(classes).toEqual(['grant lease', 'create events', 'create events', 'grant lease', 'create events']);
  });

  it('create with a lease: waits for another operation’s pending grant of the shared lease', () => {
    const profile = profileOf({
      objects: OBJECTS,
      sources: [{ name: 's', arrivals, model: 'create', object: 'event', lease: LEASE }],
    });
    const context = { keyspace: buildKeyspace(profile, '/p', 1), ledger: newLedger(), mayCompact: true };
    const model = startModel(profile.sources[0]!, context);
    const operation = { atMs: 0, source: 0, sequence: 0, chance: 0 };
    const [first, second, third] = [0, 1, 2].map((object) => model({ ...operation, object }));
    const store = new Store();
    const grant = first!.next(undefined, 0);
    if (grant.kind !== 'send') throw new Error('no grant');
    const waiting = second!.next(undefined, 0);
    expect(waiting).toMatchObject({ kind: 'lease', slot: { id: undefined } });
    first!.next(store.answer(grant.call), 0);
    expect(second!.next(undefined, 0)).toMatchObject({
      call: { request: { success: [{ requestPut: { lease: 1000n } }] } },
    });
    // After the grant, the next operation sends its write at once.
    const failing = setUp({ model: 'create', object: 'event', lease: LEASE });
    expect(failing.run({ object: 0 }).calls[0]?.method).toBe('leaseGrant');
    expect(third!.next(undefined, 0)).toMatchObject({ kind: 'send' });
  });

  it('pod: writes the pod, its Job and its events, and then deletes all but the events', () => {
    const { run, store } = setUp({
      model: 'pod', object: 'pod', ownerObject: 'job', statusWrites: 3, events: 5, eventObject: 'event',
      eventLease: { ...LEASE, reuseObjects: 1000 }, bindAfter: '200ms', statusEvery: '1s', runFor: '10s',
    }); // prettier-ignore
    const { calls, waits } = run({ object: 7 });
    expect(calls.map((call) => call.class)).toEqual([
      'create jobs', 'create pods', 'update jobs',
      'update pods', 'grant lease', 'create events',
      'update pods', 'create events',
      'update pods', 'create events',
      'update pods', 'create events', 'update jobs',
      'create events', 'update pods', 'update jobs', 'update pods', 'update jobs',
      'get jobs', 'delete jobs', 'get pods', 'update pods', 'get pods', 'delete pods',
    ]); // prettier-ignore
    expect(new Set(waits)).toEqual(new Set([200, 1_200, 2_200, 3_200, 13_200]));
    expect([...store.keys.keys()].filter((key) => /\/(pods|jobs)\//.test(key))).toEqual([]);
    expect([...store.keys.keys()].filter((key) => key.includes('/events/'))).toHaveLength(5);
    expect(shape(calls.at(-1)!)).toMatchObject({
      compare: [MOD],
      success: [{ requestDeleteRange: { key: expect.any(String) as string } }],
      failure: [{ requestRange: { key: expect.any(String) as string } }],
    });
  });

  it('masterlease: renews the API server’s key with a new lease, then reads the published endpoints', () => {
    const { run, store } = setUp({ model: 'masterlease', object: 'masterlease' });
    const { calls } = run({ object: 1 });
    expect(calls.map((call) => call.class)).toEqual([
      'get masterleases', 'grant lease', 'update masterleases', 'get masterleases', 'list masterleases', 'get masterleases',
    ]); // prettier-ignore
    expect(shape(calls[1]!)).toEqual({ method: 'leaseGrant', ttl: 15 });
    run({ object: 1 });
    expect([...store.keys.values()].map(({ lease, version }) => [lease, version])).toEqual([[1001n, 2]]);
  });

  it('create with a lease: reads and updates a recurring Kubernetes Event', () => {
    const { run } = setUp({ model: 'create', object: 'event', lease: { ...LEASE, reuseObjects: 1000 }, repeats: 0.5 });
    run({ object: 3 });
    expect(run({ object: 3 }).calls.map((call) => call.class)).toEqual(['get events', 'update events']);
  });

  it('mixed: sends the requested share of Ranges, with padded keys', () => {
    const { run, context } = setUp({ model: 'mixed', object: 'pod', reads: 0.3, keyBytes: 256 });
    const [read, write] = [run({ chance: 0.29 }), run({ chance: 0.31 })].map(({ calls }) => calls[0]!);
    expect([read!.method, write!.method]).toEqual(['range', 'put']);
    const key = byteStringOf((write!.request as { key: ByteSource }).key);
    expect(key).toHaveLength(256);
    const padded = context.keyspace.of('pod', 256);
    expect([padded.objectOf(key), context.keyspace.of('pod').objectOf(key)]).toEqual([4, undefined]);
    expect(write!.write).toMatchObject({ space: padded.number, object: 4 });
  });

  it('mixed: keeps the key and value of a pending Put intact while other Puts are encoded', () => {
    const { context, space } = setUp({ model: 'mixed', object: 'pod', reads: 0 });
    const model = startModel({ model: 'mixed', object: 'pod', reads: 0, name: 's' } as unknown as Source, context);
    const operation = { atMs: 0, source: 3, chance: 0.5 };
    const start = (object: number, sequence: number) => {
      const script = model({ ...operation, object, sequence });
      const step = script.next(undefined, 1_000 + object);
      if (step.kind !== 'send' || step.call.method !== 'put') throw new Error('no put');
      return { script, call: step.call };
    };
    const [first, second] = [start(7, 70), start(8, 80)];
    for (const { call } of [first, second, first]) {
      const object = call.write!.object;
      const { key, value } = call.request;
      expect(byteStringOf(key!)).toBe(space.keyOf(object));
      expect(readStamp(bytesFrom(byteStringOf(value as ByteSource)))).toEqual({
        intendedMs: 1_000 + object,
        object,
        sequence: 10 * object,
        source: 3,
        step: 0,
        writes: 0,
      });
    }
    // Only a finished script is reused.
    expect(first.script.next(undefined, 0)).toEqual({ kind: 'done' });
    expect(start(9, 90).script).toBe(first.script);
    expect(second.call.write!.object).toBe(8);
  });

  it('lease: grants a lease, binds a key, keeps it alive on schedule, and revokes it', () => {
    const { run, store } = setUp({ model: 'lease', object: 'pod', ttl: '15s', keepAlives: 2, keepAliveEvery: '5s' });
    const { calls, waits } = run();
    expect(calls.map((call) => call.class)).toEqual(['grant lease', 'put', 'keep lease', 'keep lease', 'revoke lease']);
    expect(waits).toEqual([5_000, 10_000]);
    expect(store.keys.size + store.leases.size).toBe(0);
  });
});

describe('simulated kube-apiserver reads', () => {
  it('get: sends a Range of one key', () => {
    const { run } = setUp({ model: 'get', object: 'pod' });
    expect(run().calls.map(shape)).toEqual([{ method: 'range', key: expect.any(String) as string, limit: 1 }]);
  });

  it('list: continues after the last key, at the revision of the first page', () => {
    const { run, store, space } = setUp({ model: 'list', object: 'pod', page: 2 });
    for (let i = 0; i < 5; i++) store.put(space.keyOf(i), bytesFrom('x'));
    const { calls } = run({}, () => store.revision++);
    const requests = calls.map((call) => (call.method === 'range' ? call.request : {}));
    expect(requests).toHaveLength(3);
    expect(requests.every(({ rangeEnd, limit }) => rangeEnd === '/p/registry/pods0' && limit === 2)).toBe(true);
    expect(requests.map(({ revision }) => revision)).toEqual([0, 7, 7]);
    expect(requests[0]!.key).toBe('/p/registry/pods/');
    const keys = [...store.keys.keys()].sort();
    expect(requests.slice(1).map(({ key }) => key)).toEqual([`${keys[1]!}\0`, `${keys[3]!}\0`]);
  });

  it('list: with the exact option, fetches the current revision first and reads every page at it', () => {
    const { run, store, space } = setUp({ model: 'list', object: 'pod', page: 2, exact: true });
    for (let i = 0; i < 3; i++) store.put(space.keyOf(i), bytesFrom('x'));
    const { calls } = run({}, () => store.revision++);
    const requests = calls.map((call) => (call.method === 'range' ? call.request : {}));
    expect(requests[0]).toEqual({ key: '/p/registry/pods', limit: 1 });
    expect(requests.slice(1).map(({ revision }) => revision)).toEqual([5, 5]);
  });

  it('cached-list: fetches only the current revision, with a single-key Range on the resource path', () => {
    const { run, store, space } = setUp({ model: 'cached-list', object: 'pod' });
    store.put(space.keyOf(0), bytesFrom('x'));
    expect(run().calls.map(shape)).toEqual([{ method: 'range', key: '/p/registry/pods', limit: 1 }]);
  });

  it('count: requests only the count', () => {
    const { run } = setUp({ model: 'count', object: 'pod' });
    expect(run().calls.map(shape)).toEqual([
      { method: 'range', key: '/p/registry/pods/', rangeEnd: '/p/registry/pods0', countOnly: true },
    ]);
  });
});

describe('simulated kube-apiserver background requests', () => {
  it('compact: claims compact_rev_key with a Txn, then compacts to the revision of the previous round', () => {
    const { run, store } = setUp({ model: 'compact' });
    const first = run().calls;
    store.revision = 500;
    const second = run().calls;
    expect(first.map(shape)).toEqual([
      {
        method: 'txn',
        compare: [{ result: 0, target: 0, key: '/p/registry/compact_rev_key', version: 0 }],
        success: [{ requestPut: { key: '/p/registry/compact_rev_key', value: '<value>' } }],
        failure: [{ requestRange: { key: '/p/registry/compact_rev_key' } }],
      },
    ]);
    expect(second.map((call) => call.class)).toEqual(['compact txn', 'compact']);
    expect(shape(second[1]!)).toEqual({ method: 'compact', revision: 2 });
  });

  it('status sends one Status request, and health reads one key', () => {
    expect(setUp({ model: 'status' }).run().calls.map(shape)).toEqual([{ method: 'status' }]);
    expect(setUp({ model: 'health' }).run().calls.map(shape)).toEqual([{ method: 'range', key: '/p/registry/health' }]);
  });
});

it.each(['get', 'list', 'list-keys', 'count'])(
  'a %s request can be serializable, and is then reported separately from linearizable ones',
  (model) => {
    const sent: Call[] = [];
    setUp({ model, object: 'pod', serializable: true, ...(model === 'list' && { page: 0 }) }).run({}, (call) =>
      sent.push(call),
    );
    expect(sent).toMatchObject([{ class: `serializable ${model} pods`, request: { serializable: true } }]);
  },
);
