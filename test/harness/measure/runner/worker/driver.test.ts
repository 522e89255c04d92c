import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { NO_REPLY } from '../../../../../src/harness/measure/runner/client/messages.ts';
import type { Store } from '../../../workload/store.ts';
import { DueHeap } from '../../../../../src/harness/workload/control-loop.ts';
import { iterateEntries, planOperations, selectShard } from '../../../../../src/harness/workload/index.ts';
import { constant, PODS, profileOf } from '../../../workload/profiles.ts';
import { ManualTime, drive, getsAt, server } from './driven.ts';

describe('an open-loop load generator', () => {
  it('sends on schedule even if no answers arrive', async () => {
    const time = new ManualTime();
    const client = server(time, { serviceMs: 1e6 });
    drive(getsAt(constant('100/s')), time, client);
    await time.to(5_000);
    expect(client.sent).toHaveLength(500);
  });

  it('sends requests that are due together on one connection, and the next batch on another', async () => {
    const time = new ManualTime();
    const client = server(time, { serviceMs: 1 });
    drive(getsAt({ kind: 'recorded', offsets: ['10ms', '10ms', '10ms', '20ms', '20ms'] }), time, client);
    await time.to(1_000);
    const [first, second] = [client.connections[0]!, client.connections[3]!];
    expect(client.connections).toEqual([first, first, first, second, second]);
    expect(second).not.toBe(first);
  });

  it('sends overdue requests when a response arrives, even without a timer wake-up', async () => {
    const time = new ManualTime();
    const client = server(time, { serviceMs: 15 });
    const { driver, isDone } = drive(getsAt({ kind: 'recorded', offsets: ['10ms', '20ms'] }), time, client, 1e9, false);
    driver.tick();
    await time.to(12);
    driver.tick();
    await time.to(60);
    expect(isDone()).toBe(true);
    expect(client.sent).toHaveLength(2);
  });

  it('shows a stall in the response time of every request that was due during the stall', async () => {
    const time = new ManualTime();
    // The server stalls for one of ten seconds, at 1,000 requests/s.
    const client = server(time, { serviceMs: 1, stall: { fromMs: 4_000, toMs: 5_000 } });
    const { figures, isDone } = drive(getsAt(constant('1000/s')), time, client);
    await time.to(11_000);
    expect(isDone()).toBe(true);
    const { responseMs, completed } = figures().total;
    expect(completed).toBe(10_000);
    // One request in ten waits, evenly between 0 and 1,000 ms, so the overall p99 is the p90 of those.
    expect(responseMs.p99! / 901).toBeCloseTo(1, 1);
    expect(responseMs.p50).toBeCloseTo(1, 2);
    expect(responseMs.max! / 1_001).toBeCloseTo(1, 2);
  });

  it('shows its own delay in the response time but not in the service time', async () => {
    const time = new ManualTime();
    const client = server(time, { serviceMs: 2 });
    const { figures } = drive(getsAt(constant('100/s')), time, client);
    // The process is suspended for a second.
    await time.to(3_000);
    const held = time.nowMs.bind(time);
    time.nowMs = () => held() + 1_000;
    await time.to(20_000);
    const { responseMs, serviceMs } = figures().total;
    expect(serviceMs.p99).toBeLessThan(3);
    expect(responseMs.max).toBeGreaterThan(990);
  });

  it('skips and counts scheduled operations while too many are in flight', async () => {
    const time = new ManualTime();
    const client = server(time, { serviceMs: 1, stall: { fromMs: 0, toMs: 1_000 } });
    const { figures, isDone } = drive(getsAt(constant('100/s')), time, client, 30);
    await time.to(12_000);
    expect(isDone()).toBe(true);
    expect(figures().total).toMatchObject({ scheduled: 1_000, completed: 930, skipped: 70, errors: 0 });
  });

  it('does not count a multi-request operation as in flight while it waits between requests', async () => {
    const time = new ManualTime();
    const lease = { model: 'lease', object: 'pod', ttl: '1m', keepAlives: 1, keepAliveEvery: '5s' };
    const profile = profileOf({
      objects: { pod: PODS },
      sources: [{ name: 'held', arrivals: constant('10/s'), ...lease }],
    });
    const { figures } = drive(profile, time, server(time, { serviceMs: 1 }), 5);
    await time.to(16_000);
    expect(figures().total).toMatchObject({ completed: 400, skipped: 0 });
  });

  it('counts errors by code and records that a failed write may have been applied', async () => {
    const time = new ManualTime();
    const profile = profileOf({
      objects: { pod: PODS },
      sources: [{ name: 'new', model: 'create', object: 'pod', arrivals: constant('10/s') }],
    });
    const client = server(time, { serviceMs: 1, fails: (_, nth) => nth % 10 === 0 });
    const { figures, ledger } = drive(profile, time, client);
    await time.to(11_000);
    expect(figures().operations['create pods']).toMatchObject({
      scheduled: 100,
      completed: 90,
      errors: 10,
      errorsByCode: { UNAVAILABLE: 10 },
    });
    expect([...iterateEntries(ledger.report(), 0)].filter((entry) => entry.uncertain === 1)).toHaveLength(10);
  });

  it('shares a lease, waits until it is granted, and skips the waiting requests if the grant fails', async () => {
    const time = new ManualTime();
    const profile = profileOf({
      objects: { event: { resource: 'events', size: '900B' } },
      sources: [
        {
          name: 'events',
          model: 'create',
          object: 'event',
          arrivals: { kind: 'recorded', offsets: ['0ms', '1ms', '2ms', '3s', '3001ms'] },
          lease: { ttl: '1h', reuseFor: '60s', reuseObjects: 1000 },
        },
      ],
    });
    const client = server(time, {
      serviceMs: 100,
      fails: (request, nth) => request.method === 'leaseGrant' && nth === 1,
    });
    const { figures, isDone } = drive(profile, time, client);
    await time.to(12_000);
    expect(isDone()).toBe(true);
    expect(client.sent.map(({ method }) => method)).toEqual(['leaseGrant', 'leaseGrant', 'txn', 'txn']);
    const { operations } = figures();
    expect(operations['grant lease']).toMatchObject({ scheduled: 4, completed: 1, errors: 1, skipped: 2 });
    expect(operations['create events']?.completed).toBe(2);
    // The wait for the lease is part of the response time.
    expect(operations['create events']?.responseMs.max).toBeGreaterThan(190);
  });

  it('waits between the requests of an operation, and measures each from its own scheduled time', async () => {
    const time = new ManualTime();
    const profile = profileOf({
      objects: { pod: PODS },
      sources: [
        {
          name: 'pods',
          model: 'pod',
          object: 'pod',
          arrivals: { kind: 'recorded', offsets: ['0ms'] },
          statusWrites: 2,
          events: 0,
          bindAfter: '200ms',
          statusEvery: '1s',
          runFor: '3s',
        },
      ],
    });
    const { figures, isDone } = drive(profile, time, server(time, { serviceMs: 5 }));
    await time.to(5_000);
    expect(isDone()).toBe(false);
    await time.to(5_300);
    expect(isDone()).toBe(true);
    expect(figures().total).toMatchObject({ completed: 10, errors: 0 });
    expect(figures().total.responseMs.max).toBeLessThan(6);
  });

  it('sends nothing more after a stop', async () => {
    const time = new ManualTime();
    const client = server(time, { serviceMs: 50 });
    const { driver, isDone } = drive(getsAt(constant('100/s')), time, client);
    await time.to(1_000);
    const { length } = client.sent;
    driver.stop();
    await time.to(1_100);
    expect(isDone()).toBe(true);
    expect(client.sent).toHaveLength(length);
  });

  it.each([true, false])('counts a stale read as a violation unless it is serializable: %s', async (serializable) => {
    const time = new ManualTime();
    const reads = { name: 'reads', model: 'get', object: 'pod', serializable, arrivals: constant('10/s') };
    let revision = 100;
    const stale = server(time, { serviceMs: 1 }, {
      answer: () => ({ ...NO_REPLY, revision: revision-- }),
    } as unknown as Store);
    const { revisions } = drive(profileOf({ objects: { pod: PODS }, sources: [reads] }), time, stale);
    await time.to(500);
    expect(revisions.regressions === 0).toBe(serializable);
  });

  it('asks for no more pages of a list after a stop', async () => {
    const time = new ManualTime();
    const list = {
      name: 'list',
      model: 'list',
      object: 'pod',
      page: 1,
      arrivals: { kind: 'recorded', offsets: ['0ms'] },
    };
    const endless = server(time, { serviceMs: 100 }, {
      answer: () => ({ ...NO_REPLY, more: true }),
    } as unknown as Store);
    const { driver, isDone } = drive(profileOf({ objects: { pod: PODS }, sources: [list] }), time, endless);
    await time.to(250);
    driver.stop();
    await time.to(1_000);
    expect([isDone(), endless.sent.length]).toEqual([true, 3]);
  });
});

describe('a closed-loop load generator', () => {
  it('lets each client wait for its answer', async () => {
    const time = new ManualTime();
    const { figures, isDone } = drive(getsAt({ kind: 'closed', clients: 10 }), time, server(time, { serviceMs: 100 }));
    await time.to(11_000);
    expect(isDone()).toBe(true);
    // Ten clients with ten requests/s each for ten seconds.
    expect(figures().total.completed).toBe(1_000);
  });

  it('sends the next request as soon as the answer arrives, with one connection per client', async () => {
    const time = new ManualTime();
    const client = server(time, { serviceMs: 100 });
    drive(getsAt({ kind: 'closed', clients: 3 }), time, client, 1e9, false).driver.tick();
    await time.to(950);
    expect(client.connections).toEqual(Array.from({ length: 30 }, (_, i) => i % 3));
  });

  it('sends rate-limited requests that are due together on one connection, and rotates connections between batches', async () => {
    const time = new ManualTime();
    const client = server(time, { serviceMs: 1 });
    const { driver } = drive(getsAt({ kind: 'closed', clients: 4, rate: '100/s' }), time, client, 1e9, false);
    const batches = [];
    for (const nowMs of [28, 58, 88, 118]) {
      await time.to(nowMs);
      client.connections.length = 0;
      driver.tick();
      expect(client.connections.length).toBeGreaterThan(1);
      batches.push([...new Set(client.connections)]);
    }
    expect(batches.sort()).toEqual([[0], [1], [2], [3]]);
  });

  it('keeps the rate limit that all clients share', async () => {
    const time = new ManualTime();
    const limited = getsAt({ kind: 'closed', clients: 10, rate: '20/s' });
    const { figures } = drive(limited, time, server(time, { serviceMs: 100 }));
    await time.to(11_000);
    expect(figures().total.completed).toBe(200);
  });

  it('counts the wait for a free client as response time, not as generator delay', async () => {
    const time = new ManualTime();
    const limited = getsAt({ kind: 'closed', clients: 2, rate: '20/s' });
    // Two clients with 200 ms per request reach 10/s, and the limit is 20/s.
    const { figures, lag } = drive(limited, time, server(time, { serviceMs: 200 }));
    await time.to(25_000);
    const { responseMs, serviceMs } = figures().total;
    expect(serviceMs.max).toBeLessThan(201);
    expect(responseMs.max).toBeGreaterThan(5_000);
    expect(lag().max).toBeLessThan(1);
  });

  it('stops at the end if it is behind its rate, and counts the requests that it never sent', async () => {
    const time = new ManualTime();
    const limited = getsAt({ kind: 'closed', clients: 1, rate: '5000/s' });
    const { figures, isDone, recorder } = drive(limited, time, server(time, { serviceMs: 200 }));
    await time.to(10_200);
    expect(isDone()).toBe(true);
    expect(figures().total).toMatchObject({ scheduled: 50_000, completed: 50, skipped: 49_950 });
    expect(recorder.plannedBySecond).toEqual(Array(10).fill(5_000));
  });

  it.each([1, 3])('leaves the backlog of the warm-up out of the measured time, on %d generators', async (shards) => {
    const profile = { ...getsAt({ kind: 'closed', clients: 3, rate: '5000/s' }), warmup: 3_000 };
    const totals = { completed: 0, scheduled: 0, inWarmup: 0 };
    for (let shard = 0; shard < shards; shard++) {
      const time = new ManualTime();
      const plan = selectShard(planOperations(profile, 1), profile, shard, shards);
      const { figures } = drive(profile, time, server(time, { serviceMs: 200 }), 1e9, true, plan);
      await time.to(14_000);
      const { total, warmup } = figures();
      totals.completed += total.completed;
      totals.scheduled += total.scheduled;
      totals.inWarmup += warmup!.total.scheduled;
    }
    expect(totals).toEqual({ completed: 150, scheduled: 50_000, inWarmup: 15_000 });
  });

  it('counts unsent requests in their own phases, and divides them among the classes', async () => {
    const time = new ManualTime();
    const arrivals = { kind: 'closed', clients: 5, rate: '1000/s' };
    const profile = profileOf({
      phases: [0.5, 1].map((level, i) => ({ name: `step-${i}`, kind: 'hold', duration: '5s', level })),
      objects: { pod: { ...PODS, preload: PODS.count } },
      sources: [{ name: 'mix', model: 'mixed', object: 'pod', reads: 0.5, arrivals }],
    });
    const { figures } = drive(profile, time, server(time, { serviceMs: 100 }));
    await time.to(11_000);
    const { phases, operations } = figures();
    expect(phases.map(({ ratePerS }) => Math.round(ratePerS!))).toEqual([500, 1_000]);
    expect(Object.values(operations).map(({ skipped }) => Math.round(skipped / 3_500))).toEqual([1, 1]);
  });

  it('counts only the requests that were due before a stop', async () => {
    const time = new ManualTime();
    const limited = getsAt({ kind: 'closed', clients: 1, rate: '100/s' });
    const { figures, driver } = drive(limited, time, server(time, { serviceMs: 100 }));
    await time.to(2_000);
    driver.stop();
    await time.to(3_000);
    expect(figures().total).toMatchObject({ scheduled: 200, completed: 20, skipped: 180 });
  });

  it('sends every request if the last response is only a little late', async () => {
    const time = new ManualTime();
    const stall = { fromMs: 9_950, toMs: 10_020 };
    const limited = getsAt({ kind: 'closed', clients: 1, rate: '100/s' });
    const { figures } = drive(limited, time, server(time, { serviceMs: 1, stall }));
    await time.to(11_000);
    expect(figures().total).toMatchObject({ completed: 1_000, skipped: 0 });
  });

  it('shows a stall at the end in the latency of the requests that it never sent', async () => {
    const time = new ManualTime();
    const stall = { fromMs: 9_500, toMs: 10_500 };
    const limited = getsAt({ kind: 'closed', clients: 1, rate: '100/s' });
    const { figures } = drive(limited, time, server(time, { serviceMs: 1, stall }));
    await time.to(11_000);
    const { skipped, responseMs } = figures().total;
    expect(skipped).toBe(49);
    expect(responseMs.p99).toBeGreaterThan(850);
  });

  it.each([
    [0.1, 1],
    [0, 1],
    [1, 0],
  ])('wakes each of 1,000 clients at most once on a ramp from %d to %d', async (from, to) => {
    const time = new ManualTime();
    const profile = profileOf({
      phases: [{ name: 'ramp', kind: 'ramp', duration: '1h', from, to }],
      objects: { pod: PODS },
      sources: [{ name: 'get', model: 'get', object: 'pod', arrivals: { kind: 'closed', clients: 1_000 } }],
    });
    let sent = 0;
    const silent = { ...server(time, { serviceMs: 1 }), call: () => void sent++ };
    const ticks = vi.spyOn(drive(profile, time, silent).driver, 'tick');
    await time.to(1_800_000 - 1);
    expect(sent).toBe(Math.round(1_000 * Math.max(from, (from + to) / 2)));
    expect(ticks.mock.calls.length).toBeLessThanOrEqual(sent);
  });

  it.each([
    [undefined, [550, 550]],
    ['steady', [1_000, 1_000]],
  ])('sends on a ramp up and down with the pace %s', async (pace, expected) => {
    const time = new ManualTime();
    const profile = profileOf({
      phases: [0, 1].map((from) => ({ name: `from-${from}`, kind: 'ramp', duration: '10s', from, to: 1 - from })),
      objects: { pod: PODS },
      sources: [{ name: 'get', model: 'get', object: 'pod', pace, arrivals: { kind: 'closed', clients: 10 } }],
    });
    const { figures } = drive(profile, time, server(time, { serviceMs: 100 }));
    await time.to(21_000);
    expect(figures().phases.map(({ total }) => total?.completed)).toEqual(expected);
  });

  it('shows a stall in response time but not service time, as each client sends one request during the stall', async () => {
    const time = new ManualTime();
    const stall = { fromMs: 4_000, toMs: 5_000 };
    // Twenty clients with 1 ms per request reach 20,000/s, twenty times the limit.
    const limited = getsAt({ kind: 'closed', clients: 20, rate: '1000/s' });
    const { figures, isDone, lag } = drive(limited, time, server(time, { serviceMs: 1, stall }));
    await time.to(11_000);
    expect(isDone()).toBe(true);
    const { responseMs, serviceMs, completed } = figures().total;
    expect(completed).toBe(10_000);
    // A request due u ms into the stall waits for its end and then for u earlier requests, at 20 per ms. The p99 is at u = 100.
    expect(responseMs.p99! / (1_000 - 100 * (1 - 1 / 20))).toBeCloseTo(1, 1);
    expect(serviceMs.p99).toBeLessThan(2);
    expect(lag().max).toBeLessThan(1);
  });

  it('scales the number of active clients with the load multiplier of the current phase', async () => {
    const time = new ManualTime();
    const profile = profileOf({
      phases: [
        { name: 'half', kind: 'hold', duration: '5s', level: 0.5 },
        { name: 'pause', kind: 'pause', duration: '5s' },
      ],
      objects: { pod: PODS },
      sources: [{ name: 'get', model: 'get', object: 'pod', arrivals: { kind: 'closed', clients: 10 } }],
    });
    const { figures } = drive(profile, time, server(time, { serviceMs: 100 }));
    await time.to(11_000);
    const [half, pause] = figures().phases;
    expect(half?.total?.completed).toBe(250);
    expect(pause?.total?.completed).toBe(0);
  });

  it('starts its clients as soon as a pause ends', async () => {
    const time = new ManualTime();
    const profile = profileOf({
      phases: ['pause', 'hold', 'pause', 'hold'].map((kind, i) => ({ name: `turn-${i}`, kind, duration: '50ms' })),
      objects: { pod: PODS },
      sources: [{ name: 'get', model: 'get', object: 'pod', arrivals: { kind: 'closed', clients: 2 } }],
    });
    const { figures } = drive(profile, time, server(time, { serviceMs: 9.9 }));
    await time.to(1_000);
    expect(figures().phases.map(({ total }) => total?.completed)).toEqual([0, 12, 0, 12]);
  });
});

describe('DueHeap', () => {
  it('returns the item that is due first; items due at the same time keep their order', async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 20 })), (dues) => {
        const heap = new DueHeap<{ due: number; order: number }>();
        dues.forEach((due, order) => heap.push(due, { due, order }));
        const popped: { due: number; order: number }[] = [];
        while (heap.size > 0) {
          expect(heap.nextMs).toBe(
            Math.min(...dues.filter((_, order) => !popped.some((each) => each.order === order))),
          );
          popped.push(heap.pop()!);
        }
        expect(popped).toEqual(popped.toSorted((a, b) => a.due - b.due || a.order - b.order));
        expect(heap.pop()).toBeUndefined();
        expect(heap.nextMs).toBe(Infinity);
      }),
    );
  });
});
