/** Runs the scripts of operations against a simulated server on which every write succeeds. */
import { type ByteString, byteStringOf } from '../../common/base/bytes.ts';
import type { Keyspace } from './keyspace.ts';
import { type Ledger, newLedger } from './ledger.ts';
import type { Call, Operation, Step } from './model.ts';
import { startModel } from './models.ts';
import type { Profile } from './profile.ts';

/** Returns a function that yields the steps of an operation. A step is valid only until the next one. */
export function createSimulator(profile: Profile, keyspace: Keyspace): (operation: Operation) => Iterable<Step> {
  const ledger = newLedger(keyspace.objects.map(({ kind }) => kind.preload));
  const existing = new Set<ByteString>();
  const models = profile.sources.map((source) => startModel(source, { keyspace, ledger, mayCompact: true }));
  const spaces = profile.sources.map((source) =>
    [...('object' in source ? [source.object] : []), ...(source.model === 'jobs' ? [source.ownerObject] : [])].map(
      (name) => keyspace.of(name),
    ),
  );
  return function* (operation) {
    const { source, object } = operation;
    // Objects are preloaded when they are first used, because there can be millions.
    for (const space of spaces[source]!) {
      if (object >= space.kind.preload || ledger.writesOf(space.number, object) > 0) continue;
      ledger.acknowledged({ kind: 'create', space: space.number, object }, 1);
      existing.add(space.keyOf(object));
    }
    const script = models[source]!(operation);
    let step = script.next(undefined, 0);
    while (step.kind !== 'done') {
      yield step;
      step = script.next(step.kind === 'send' ? simulateReply(step.call, keyspace, ledger, existing) : undefined, 0);
    }
  };
}

function simulateReply(call: Call, { spaces }: Keyspace, ledger: Ledger, existing: Set<ByteString>) {
  const modRevision = call.method === 'range' && existing.has(byteStringOf(call.request.key ?? '')) ? 1 : 0;
  if (call.write !== undefined) {
    ledger.acknowledged(call.write, 1);
    const key = spaces[call.write.space]!.keyOf(call.write.object);
    if (call.write.kind === 'delete') existing.delete(key);
    else existing.add(key);
  }
  const kvs = modRevision > 0 ? 1 : 0;
  return { revision: 1, succeeded: true, modRevision, kvs, more: false, lastKey: '', leaseId: 1n, ttlS: 1 };
}

export function valueBytes(call: Call): number {
  if (call.method === 'put') return call.request.value?.length ?? 0;
  if (call.method !== 'txn') return 0;
  return (call.request.success ?? []).reduce((sum, op) => {
    if (op instanceof Uint8Array || op.requestPut === undefined || op.requestPut instanceof Uint8Array) return sum;
    return sum + (op.requestPut.value?.length ?? 0);
  }, 0);
}
