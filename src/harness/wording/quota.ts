/** The advice on the quota in words, for plans and runs. */
import type { QuotaAdvice, QuotaWithVolume } from '../judge/quota.ts';
import { formatBytes } from '../results/run/index.ts';

const OPERATORS =
  'Operators and their custom resources can be most of a database: published clusters outgrew 2 GB with 36 nodes (rancher/rancher#18741), and reached 8 GB with 100 (k3s-io/k3s#11122)';

/** A clause that follows the quota to set. */
export function quotaReason({ id, neededBytes, heldBytes = 0, largestBytes, volumeBytes }: QuotaWithVolume): string {
  const need = `the counted objects need ${formatBytes(neededBytes)}`;
  if (id === 'objects') return need;
  if (id === 'operators') return `${need}, but operators were not measured`;
  if (id === 'maximum') return 'this load outgrows it, and etcd recommends no more, so shrink the database';
  if (largestBytes <= heldBytes) return `${need}, and the volume holds no more for operators`;
  return `${need}, and the volume must grow to ${formatBytes(volumeBytes)} to hold ${formatBytes(largestBytes)}`;
}

/** Undefined unless the quota is larger than the objects need. */
export function quotaSources({ id }: QuotaAdvice): string | undefined {
  return id === 'operators' ? OPERATORS : undefined;
}

/** etcd maps its whole database into memory. */
export function quotaCost(quotaBytes: number, volumeBytes: number): string {
  return `A quota costs nothing until it fills. A full one of ${formatBytes(quotaBytes)} takes ${formatBytes(volumeBytes)} of disk to defragment, and ${formatBytes(quotaBytes)} of memory besides etcd’s heap`;
}
