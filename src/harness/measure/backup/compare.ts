/** Compares a restored member with its backup. */
import { ApiError } from '../../../common/api/index.ts';
import { encodeKeyValue } from '../../../common/api/key-value.ts';
import { crc32c } from '../../../common/base/crc32c.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import { prefixRange } from '../cluster/key-ranges.ts';
import { readPages } from '../cluster/pages.ts';
import type { RetryOptions } from '../cluster/retries.ts';
import type { Contents } from './contents.ts';
import type { Inspection } from './inspect.ts';

type Member = Pick<ControlClient, 'range' | 'hashKV'>;

const ALL_KEYS = prefixRange('');
const PAGE_KEYS = 2_000;

/**
 * Resolves with the first difference. Reads at the backup's revision, because the member deletes keys as their leases expire.
 *
 * A hash can only confirm the restore: etcd's versions hash compacted history differently, so otherwise the keys themselves decide.
 */
export async function compareKeys(
  { keys, revision: lastRevision, compactedRevision }: Inspection,
  member: Member,
  { clock, signal }: RetryOptions,
): Promise<string | undefined> {
  const { header } = await member.range({ key: '\0', countOnly: true });
  const revision = Math.min(header?.revision ?? Infinity, Math.max(lastRevision, compactedRevision));
  if (await hashMatches(keys, member, revision)) return undefined;
  let found = 0;
  for await (const kvs of readPages(member, ALL_KEYS, { clock, signal, revision, maxKeys: PAGE_KEYS })) {
    for (const kv of kvs) {
      const expected = keys.crcOf(kv.key);
      if (expected === undefined) return 'the restored member has a key that is not in the backup';
      if (crc32c(encodeKeyValue(kv)) !== expected) return 'a restored key has a different value';
    }
    found += kvs.length;
  }
  return found === keys.size ? undefined : `the restored member has ${found} of ${keys.size} keys`;
}

/** The hash covers every key and value in the member's database, and the count shows that its index has them too. */
async function hashMatches(keys: Contents, member: Member, revision: number): Promise<boolean> {
  try {
    const [{ hash, compactRevision }, { count }] = await Promise.all([
      member.hashKV({ revision }),
      member.range({ ...ALL_KEYS, revision, countOnly: true }),
    ]);
    return count === keys.size && hash === keys.hashKV(compactRevision);
  } catch (error) {
    // Hashing can require the root role, and older versions reject the compacted revision itself.
    if (error instanceof ApiError) return false;
    throw error;
  }
}
