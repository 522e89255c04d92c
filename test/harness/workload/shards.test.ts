import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type OperationPlan, planOperations, selectShard, writingShards } from '../../../src/harness/workload/index.ts';
import { constant, PODS, profileOf } from './profiles.ts';

const level = fc.integer({ min: 1, max: 100 }).map((percent) => percent / 100);
const load = fc.record({
  shards: fc.integer({ min: 2, max: 32 }),
  clients: fc.oneof(fc.integer({ min: 1, max: 4 }), fc.integer({ min: 1, max: 200 })),
  count: fc.integer({ min: 1, max: 100 }),
  model: fc.constantFrom('update', 'get'),
  held: level,
  rampTo: level,
});

/** A closed loop and an open one on the same objects, with one generator and with several. */
function divided({
  shards,
  clients,
  count,
  model,
  held,
  rampTo,
}: typeof load extends fc.Arbitrary<infer Load> ? Load : never) {
  const profile = profileOf({
    objects: { pod: { ...PODS, count, preload: count } },
    phases: [
      { name: 'up', kind: 'ramp', duration: '5s', from: 0, to: rampTo },
      { name: 'held', kind: 'hold', duration: '5s', level: held },
    ],
    sources: [
      { name: 'closed', model, object: 'pod', arrivals: { kind: 'closed', clients } },
      { name: 'open', model: 'update', object: 'pod', arrivals: constant('20/s') },
    ],
  });
  const parts = Array.from({ length: shards }, (_, i) => selectShard(planOperations(profile, 1), profile, i, shards));
  return { whole: planOperations(profile, 1), parts, writers: writingShards(profile, shards) };
}

function sending({ closed: [loop] }: OperationPlan, atMs: number): number {
  const clients = Array.from({ length: loop?.clients ?? 0 }, (_, client) => client);
  return clients.filter((client) => loop!.activeFrom(client, atMs) === atMs).length;
}

function open(plan: OperationPlan) {
  const operations = [];
  for (let one = plan.next(); one !== undefined; one = plan.next()) operations.push(one);
  return operations;
}

const OPERATIONS = 300;

/** Those among the first operations of the closed loop that this plan sends while the level is held. */
function closed(plan: OperationPlan) {
  const operations = [];
  const next = () => plan.closed[0]!.next(7_000);
  if (sending(plan, 7_000) > 0) for (let one = next(); one.sequence < OPERATIONS; one = next()) operations.push(one);
  return operations;
}

it('keeps the same number of active clients with any number of generators, also on a ramp', async () => {
  await fc.assert(
    fc.property(load, fc.integer({ min: 0, max: 9_999 }), (given, atMs) => {
      const { whole, parts } = divided(given);
      expect(parts.reduce((sum, part) => sum + sending(part, atMs), 0)).toBe(sending(whole, atMs));
    }),
  );
});

it.each([open, closed])('sends the same operations with any number of generators: %o', async (sent) => {
  await fc.assert(
    fc.property(load, (given) => {
      const { whole, parts } = divided(given);
      expect(parts.flatMap(sent).sort((a, b) => a.sequence - b.sequence)).toEqual(sent(whole));
    }),
  );
});

it('sends all writes of an object from the load generator that initially created it', async () => {
  await fc.assert(
    fc.property(load, (given) => {
      const { parts, writers } = divided(given);
      const writes = parts.map((part) => [...open(part), ...(given.model === 'update' ? closed(part) : [])]);
      expect(writes.flatMap((own, shard) => own.filter(({ object }) => object % writers !== shard))).toEqual([]);
    }),
  );
});
