/** Finds keys that a killed run has left in a cluster. */
import { MIB } from '../../common/base/byte-units.ts';
import { type ByteString, prefixEnd } from '../../common/base/bytes.ts';
import type { ControlClient, ControlOptions } from '../cluster/control/index.ts';
import { readFirstKeys } from '../cluster/key-ranges.ts';
import { withoutCache } from '../cluster/non-members.ts';
import { pluralize } from '../format/figures.ts';
import type { Warning } from '../results/run/index.ts';
import { readStamp } from '../workload/index.ts';
import { buildDeleteCommand } from './clean-up.ts';

const MAX_RUN_PREFIXES = 10;
/** Assumed: the values that etcd may load for this check. */
const MAX_LOADED_BYTES = 6 * MIB;

/**
 * Warns about keys from other runs, but never deletes them, because those runs may still be active. Only prefixes in
 * the format of `chooseRunPrefix` count.
 */
export async function findLeftoverKeys(
  control: ControlClient,
  prefix: ByteString,
  connection: ControlOptions,
): Promise<Warning[]> {
  const warnings: Warning[] = [];
  const rangeEnd = prefixEnd(`${prefix}/`);
  let loadedBytes = 0;
  for (let key = `${prefix}/`, i = 0; i < MAX_RUN_PREFIXES && loadedBytes < MAX_LOADED_BYTES; i++) {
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
    const text = `another run has ${pluralize(count, 'key')} in this cluster. If that run has ended, delete them with: ${buildDeleteCommand(runPrefix, connection)}`;
    warnings.push({ code: 'keys-of-other-run', text });
  }
  return warnings;
}
