import { expect, it } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { loadProfile, loadProfiles } from '../../../../src/harness/workload/profiles/load.ts';
import type { LoadClient } from '../../../../src/harness/measure/runner/client/index.ts';
import { Allowance } from '../../../../src/harness/measure/runner/quota/allowance.ts';
import { preload } from '../../../../src/harness/measure/runner/worker/preload.ts';
import { buildKeyspace, newLedger, type ModelContext, type Profile } from '../../../../src/harness/workload/index.ts';

const TIMED_OUT = { code: 'UNAVAILABLE', message: 'etcdserver: request timed out' };

/** Preloads one object, and resolves to the revision that the ledger gets. */
async function preloadWith(...answers: object[]): Promise<number> {
  const profile = loadProfile('steady-state');
  const keyspace = buildKeyspace(profile, '/test', 1);
  const first = keyspace.objects.find(({ kind }) => kind.preload > 0)!;
  let stored = 0;
  const ledger = newLedger();
  ledger.preloaded = (_, revision) => void (stored = revision);
  const call: LoadClient['call'] = (_request, _connection, _atMs, caller) => {
    const answer = answers.shift()!;
    setImmediate(() => caller.answered(('code' in answer ? answer : undefined) as never, answer as never));
  };
  const context = { keyspace: { ...keyspace, objects: [first] }, ledger } as unknown as ModelContext;
  await preload({ call } as LoadClient, context, (object) => object === 0, {
    clock: realClock(),
    profile,
    signal: new AbortController().signal,
  });
  return stored;
}

it('retries a write that timed out', async () => {
  expect(await preloadWith(TIMED_OUT, { succeeded: true, revision: 7 })).toBe(7);
});

it('reads the revision of a write that timed out but was applied', async () => {
  expect(await preloadWith(TIMED_OUT, { succeeded: false, revision: 9 }, { modRevision: 5 })).toBe(5);
});

it.each([
  [{ succeeded: false }],
  [{ code: 'RESOURCE_EXHAUSTED', message: 'etcdserver: mvcc: database space exceeded' }],
])('fails the preload without retrying after the response %j', async (answer) => {
  await expect(preloadWith(answer)).rejects.toThrow('preload failed');
});

const UNBATCHED = 4_000;
const SMALL_KEYS = loadProfiles(['mixed-read-write'], { parameters: { keys: `${UNBATCHED + 40}` } })[0]!;

interface Scenario {
  readonly profile?: Profile;
  readonly allowance?: Allowance;
  /** What happens to a transaction with several objects. */
  readonly batch?: { readonly error: object; readonly isApplied: boolean };
}

/** Checks that the ledger has each object's revision, and resolves with the number of objects of each transaction beyond the warm-up. */
async function preloadInBatches({ profile = SMALL_KEYS, allowance, batch }: Scenario): Promise<number[]> {
  const keyspace = buildKeyspace(profile, '/test', 1);
  const [stored, recorded] = [new Map<string, number>(), new Map<string, number>()];
  const ledger = newLedger();
  ledger.preloaded = ({ object }, revision) => void recorded.set(keyspace.objects[0]!.keyOf(object), revision);
  const sizes: number[] = [];
  const call = ({ method, request }, _connection, _atMs, caller): void => {
    if (method === 'range') return caller.answered(undefined, { modRevision: stored.get(request.key) });
    const keys: string[] = request.success.map(({ requestPut }) => requestPut.key);
    expect(request.compare.map(({ key }) => key)).toEqual(keys);
    const revision = sizes.push(keys.length);
    const fault = keys.length > 1 ? batch : undefined;
    const succeeded = !keys.some((key) => stored.has(key));
    if (succeeded && fault?.isApplied !== false) for (const key of keys) stored.set(key, revision);
    caller.answered(fault?.error, { succeeded, revision });
  };
  const options = { clock: realClock(), profile, allowance, mayBatch: true, signal: new AbortController().signal };
  await preload({ call } as LoadClient, { keyspace, ledger } as ModelContext, () => true, options);
  expect([recorded.size, recorded]).toEqual([UNBATCHED + 40, stored]);
  return sizes.sort((a, b) => a - b).slice(UNBATCHED);
}

it('writes small objects in batches, and counts each as a write of its own size', async () => {
  const allowance = new Allowance(Infinity);
  expect(await preloadInBatches({ allowance })).toEqual([8, 16, 16]);
  const { sentBytes, answeredBytes, inFlight, largestWriteBytes } = allowance.usage();
  expect([answeredBytes, inFlight]).toEqual([sentBytes, 0]);
  expect(sentBytes / largestWriteBytes).toBeGreaterThan(0.9 * UNBATCHED);
});

it.each([
  { error: { code: 'INVALID_ARGUMENT', message: 'etcdserver: too many operations in txn request' }, isApplied: false },
  { error: { ...TIMED_OUT, mayHaveHappened: true }, isApplied: false },
  { error: { ...TIMED_OUT, mayHaveHappened: true }, isApplied: true },
])('writes the objects one by one after a batch ends with %j', async (batch) => {
  expect(await preloadInBatches({ batch })).toHaveLength(3 + 40);
});

it('sends no batch that exceeds the allowance', async () => {
  const allowance = new Allowance(Infinity);
  const spend = allowance.spend.bind(allowance);
  allowance.spend = (bytes, largestBytes) => bytes < 2_000 && spend(bytes, largestBytes);
  expect(await preloadInBatches({ allowance })).toHaveLength(40);
});

it('keeps a revision per object for a watch that starts behind', async () => {
  const profile = { ...SMALL_KEYS, watches: [{ name: 'late', object: 'key', count: 1, behind: 20 }] };
  expect(await preloadInBatches({ profile })).toHaveLength(40);
});
