/** Finds keys and leases that a killed run has left in a cluster. */
import { MIB } from '../../../common/base/byte-units.ts';
import { type ByteString, prefixEnd } from '../../../common/base/bytes.ts';
import type { ControlClient, ControlOptions } from '../cluster/control/index.ts';
import { readFirstKeys } from '../cluster/key-ranges.ts';
import { withoutCache } from '../cluster/non-members.ts';
import { pluralize } from '../../base/format/figures.ts';
import type { Warning } from '../../results/run/index.ts';
import { readStamp } from '../../workload/index.ts';
import { buildCleanupCommand, buildRevokeCommand, listLeases } from './clean-up.ts';
import { leaseTagFor, leaseTagOf } from './lease-ids.ts';

const MAX_RUNS = 10;
/** Assumed: the values that etcd may load for this check. */
const MAX_LOADED_BYTES = 6 * MIB;

/**
 * Warns about the keys and leases of other runs, but never deletes them, because those runs may still be active. Only
 * prefixes in the format of `chooseRunPrefix` count.
 */
export async function findLeftoverKeys(
  control: ControlClient,
  prefix: ByteString,
  connection: ControlOptions,
): Promise<Warning[]> {
  const warnings: Warning[] = [];
  const listed = await listLeases(control);
  const leases = groupLeasesByRun(listed ?? []);
  const rangeEnd = prefixEnd(`${prefix}/`);
  let loadedBytes = 0;
  for (let key = `${prefix}/`, i = 0; i < MAX_RUNS && loadedBytes < MAX_LOADED_BYTES; i++) {
    const page = await readFirstKeys(withoutCache(control), { key, rangeEnd }, 1);
    loadedBytes += page.loadedBytes;
    const [first] = page.kvs;
    if (first === undefined) break;
    const [name = ''] = first.key.slice(prefix.length + 1).split('/');
    const runPrefix = `${prefix}/${name}/`;
    key = prefixEnd(runPrefix);
    // The user's own keys may have a similar name, but their values lack a generator's stamp.
    const isFromEtcdmark = readStamp(first.value) !== undefined || first.key === `${runPrefix}compact_rev_key`;
    if (!isFromEtcdmark || !/^[0-9a-f]{8}$/.test(name)) continue;
    const { count } = await control.range({ key: runPrefix, rangeEnd: key, countOnly: true });
    const tag = leaseTagFor(runPrefix);
    const ids = leases.get(tag);
    leases.delete(tag);
    const left = ids ? `${pluralize(count, 'key')} and ${pluralize(ids.length, 'lease')}` : pluralize(count, 'key');
    const command = buildCleanupCommand(`${prefix}/${name}`, connection, listed !== undefined);
    const unlisted = listed ? '' : ' This user cannot list leases, so any without keys stay until they expire.';
    const text = `another run has ${left} in this cluster.${unlisted} If that run has ended, delete them with: ${command}`;
    warnings.push({ code: 'keys-of-other-run', text });
  }
  for (const [tag, ids] of [...leases].slice(0, MAX_RUNS)) {
    // etcd lists the lease that expires last at the end.
    if (!(await isUnused(control, ids.at(-1)!))) continue;
    const command = buildRevokeCommand(tag, connection);
    const text = `another run has ${pluralize(ids.length, 'lease')} in this cluster. If that run has ended, revoke them with: ${command}`;
    warnings.push({ code: 'leases-of-other-run', text });
  }
  return warnings;
}

/** Returns the lease IDs of each tag. */
function groupLeasesByRun(ids: readonly bigint[]): Map<bigint, bigint[]> {
  return Map.groupBy(
    ids.filter((id) => leaseTagOf(id) !== undefined),
    (id) => leaseTagOf(id)!,
  );
}

/** One in 500,000 random IDs looks like a run's, so a lease with keys may be the user's. */
async function isUnused(control: ControlClient, id: bigint): Promise<boolean> {
  const { ttl, keys } = await control.leaseTimeToLive({ id, keys: true });
  return ttl > 0 && keys.length === 0;
}
