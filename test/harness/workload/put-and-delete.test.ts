import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { codecs } from '../../../src/common/wire/messages/index.ts';
import { deriveObjects } from '../../../src/harness/measure/capacity/sources/from-profile.ts';
import { decodeReply } from '../../../src/harness/measure/runner/client/messages.ts';
import {
  buildKeyspace,
  dryRun,
  KeyAudit,
  newLedger,
  startModel,
  writeChains,
} from '../../../src/harness/workload/index.ts';
import { constant, PODS, profileOf } from './profiles.ts';
import { Store } from './store.ts';

const profileFor = (rates: Record<string, string>) =>
  profileOf({
    objects: { pod: PODS },
    sources: Object.entries(rates).map(([model, rate]) => ({
      name: model,
      model,
      object: 'pod',
      arrivals: constant(rate),
    })),
  });

it('counts puts and deletes in dry runs, disk tests and capacity plans', () => {
  const profile = profileFor({ put: '30/s', delete: '10/s' });
  expect(dryRun({ profile, seed: 1 })).toMatchObject({
    classes: ['delete', 'put'],
    sources: [
      { requests: 300, writtenBytes: 300 * 1_024 },
      { requests: 100, writtenBytes: 0 },
    ],
  });
  expect(writeChains(profile, 10_000, 1)).toHaveLength(400);
  expect(deriveObjects(profile, {})).toMatchObject({
    isKubernetes: false,
    kinds: [{ count: 100, updatesPerS: 20, createsPerS: 10, isKept: false }],
  });
});

it.each([0, 1])('decodes a DeleteRange response as succeeded only if it deleted a key (%i deleted)', (deleted) => {
  const response = codecs.DeleteRangeResponse.encode({ header: { revision: 7 }, deleted });
  expect(decodeReply('deleteRange', response)).toMatchObject({ revision: 7, succeeded: deleted > 0 });
});

/** Runs concurrent operations on one key. Requests are applied and answered in random order, and `lostShare` of them time out. */
function race(profile: ReturnType<typeof profileFor>, seed: number, lostShare: number) {
  const random = seededRandom(seed);
  const store = new Store();
  const ledger = newLedger([100]);
  const keyspace = buildKeyspace(profile, '/p', 1);
  const models = profile.sources.map((source) => startModel(source, { keyspace, ledger, mayCompact: false }));
  function* client() {
    for (let sequence = 0; sequence < 3; sequence++) {
      const source = random.below(models.length);
      const script = models[source]({ atMs: 0, source, sequence, object: 0, chance: 0 });
      for (let step = script.next(undefined, 0); step.kind === 'send';) {
        const { call } = step;
        const isLost = call.write !== undefined && random.float() < lostShare;
        if (isLost) ledger.unanswered(call.write);
        yield;
        const reply = store.answer(call);
        if (isLost) break;
        yield;
        if (call.write && reply.succeeded) ledger.acknowledged(call.write, reply.revision);
        step = script.next(reply, 0);
      }
    }
  }
  const clients = [client(), client(), client()];
  while (clients.length > 0) {
    const next = random.below(clients.length);
    if (clients[next].next().done) clients.splice(next, 1);
  }
  const audit = () => {
    const keys = new KeyAudit([ledger.report()], () => 'key');
    for (const [key, stored] of store.keys)
      keys.found({ key, place: { space: 0, object: 0 }, intact: true, ...stored });
    return keys.finish(0);
  };
  return { store, audit };
}

it('finds no consistency violation if puts and deletes race and time out', () => {
  const profile = profileFor({ put: '1/s', delete: '1/s' });
  for (let seed = 0; seed < 300; seed++)
    expect(race(profile, seed, 0.2).audit().violations, `seed ${seed}`).toEqual([]);
});

it.each(['put', 'update', 'apply', 'replace'])(
  'detects lost writes without false positives if deletes race with puts and "%s" operations',
  (model) => {
    const profile = profileFor({ put: '1/s', delete: '1/s', [model]: '1/s' });
    for (let seed = 0; seed < 200; seed++) {
      const { store, audit } = race(profile, seed, 0);
      expect(audit(), `seed ${seed}`).toMatchObject({ violations: [], acknowledgedWrites: store.revision - 1 });
      if (store.keys.size > 0) store.keys.clear();
      else store.put('key', new Uint8Array(1));
      expect(audit().violations, `seed ${seed}`).toHaveLength(1);
    }
  },
);
