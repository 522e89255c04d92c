/** Observes the writes to a running etcd through a watch. */
import { EventType, type KeyValue } from '../../../../common/api/index.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import type { ControlClient } from '../../../measure/cluster/control/index.ts';
import { objectRoots } from '../../../measure/cluster/key-prefix.ts';
import { type KeyRange, prefixRange } from '../../../measure/cluster/key-ranges.ts';
import { resourceTypeFromKey, resourceRoot, type Store } from '../../../measure/capacity/sources/store.ts';

export interface Write {
  readonly kind: string;
  readonly change: 'create' | 'update' | 'delete';
  readonly valueBytes: number;
  readonly hasLease: boolean;
  /** The value may be secret, and must never appear in any output. */
  readonly kv: KeyValue;
}

export async function* watchWrites(
  control: Pick<ControlClient, 'watch'>,
  store: Store,
  { clock, durationS, signal }: { clock: Clock; durationS: number; signal?: AbortSignal | undefined },
): AsyncGenerator<Write> {
  const stream = await control.watch(signal && { signal });
  for (const range of listWatchedRanges(store)) stream.send({ createRequest: { ...range, progressNotify: true } });
  const end = clock.after(1000 * durationS, () => stream.cancel());
  try {
    for await (const { events, canceled, cancelReason } of stream) {
      if (canceled) throw new OperationError(`etcd canceled the watch: ${cancelReasonText(cancelReason)}`);
      for (const { type, kv } of events) {
        if (kv === undefined) continue;
        const change = type === EventType.DELETE ? 'delete' : kv.version === 1 ? 'create' : 'update';
        const kind = resourceTypeFromKey(kv.key, resourceRoot(store));
        yield { kind, change, valueBytes: kv.value.length, hasLease: kv.lease !== 0n, kv };
      }
    }
  } finally {
    end.cancel();
    stream.cancel();
  }
}

function listWatchedRanges({ root, otherControlPlanes, otherRanges }: Store): KeyRange[] {
  const roots = objectRoots(root);
  const outside = otherRanges.filter(({ key }) => !roots.some((each) => key.startsWith(each)));
  return [
    ...[...roots, ...otherControlPlanes.map(({ prefix }) => prefix)].map(prefixRange),
    ...outside.map(({ key, rangeEnd }) => ({ key, rangeEnd })),
  ];
}

/** etcd gives no reason if a watch fell behind a compaction. */
function cancelReasonText(reason: string): string {
  if (reason === '') return 'the client fell behind. Retry from a host closer to the members';
  const next = /permission|auth|user/i.test(reason)
    ? 'Use a --user with read access to the Kubernetes keys'
    : 'Retry the command';
  return `${reason}. ${next}`;
}
