/** Says which control plane a plan describes, if several share one etcd. */
import type { ByteString } from '../../../../common/base/bytes.ts';
import { inferKubernetesPrefix } from '../../../measure/cluster/key-prefix.ts';
import { decodeKey } from '../../../measure/cluster/resources.ts';
import { KeyTable } from './contents/key-table.ts';
import { isKubernetesObject } from './contents/writer.ts';

/** Counts the control planes in a backup, other than the one under `root`. One whose objects were all deleted does not count. */
export class ControlPlaneTally {
  readonly #root: ByteString;
  readonly #exists = new KeyTable();
  readonly #objects = new Map<ByteString, number>();

  constructor(root: ByteString) {
    this.#root = root;
  }

  /** Records a write, or a deletion if `value` is undefined. */
  add(key: ByteString, value: Uint8Array | undefined): void {
    const prefix = inferKubernetesPrefix(key);
    if (prefix === undefined || prefix === this.#root) return;
    const state = this.#exists.numbersOf(key);
    const exists = Number(value !== undefined && isKubernetesObject(value));
    this.#objects.set(prefix, (this.#objects.get(prefix) ?? 0) + exists - state[0]!);
    state[0] = exists;
  }

  count(): number {
    return [...this.#objects.values()].filter((objects) => objects > 0).length;
  }
}

/** `others` is the number of control planes besides the one under `root`. */
export function sharedEtcdWarnings(root: ByteString, others: number, isExact = true): string[] {
  if (others === 0) return [];
  return [
    `This etcd holds ${isExact ? '' : 'at least '}${others + 1} Kubernetes control planes. The plan’s nodes and pods are those under ${decodeKey(root)}, and all other keys count as live data ("other") that grows with those pods. To describe another control plane, set --etcd-prefix.`,
  ];
}
