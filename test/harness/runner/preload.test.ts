import { expect, it } from 'vitest';
import { realClock } from '../../../src/common/platform/clock.ts';
import { loadProfile } from '../../../src/harness/profiles/load.ts';
import type { LoadClient } from '../../../src/harness/runner/client/index.ts';
import { preload } from '../../../src/harness/runner/worker/preload.ts';
import { buildKeyspace, newLedger, type ModelContext } from '../../../src/harness/workload/index.ts';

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
