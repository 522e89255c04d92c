/** Restores a backup into a temporary member, and compares every key with the backup. */
import { GIB, MIB } from '../../common/base/byte-units.ts';
import { encodeKeyValue } from '../../common/api/key-value.ts';
import type { Clock } from '../../common/base/clock.ts';
import { crc32c } from '../../common/base/crc32c.ts';
import { type ControlOptions, withControl } from '../cluster/control/index.ts';
import type { Restored } from '../judge/backup.ts';
import type { Inspection } from './inspect.ts';
import { startFromBackup } from './start.ts';

export type RestorePhase = 'restoring' | 'comparing';

export interface RestoreOptions {
  /** An etcd binary with etcdutl or etcdctl in the same directory. Defaults to the bundled server. */
  readonly etcd: string | undefined;
  /** The parent of the member's data directory. */
  readonly dataRoot: string | undefined;
  readonly user: ControlOptions['user'];
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onPhase: (phase: RestorePhase) => void;
}

/** etcd's default quota. */
const MIN_QUOTA_BYTES = 2 * GIB;

export async function restoreBackup(path: string, backup: Inspection, options: RestoreOptions): Promise<Restored> {
  const { etcd, dataRoot, clock, signal, onPhase } = options;
  const startedMs = clock.nowMs();
  // The quota must fit the restored database, or the member rejects writes.
  const flags = [`--quota-backend-bytes=${Math.max(MIN_QUOTA_BYTES, 2 * backup.bytes)}`];
  const shared = { members: 1, flags, ...(dataRoot === undefined ? {} : { dataRoot }) };
  onPhase('restoring');
  const target = await startFromBackup(
    etcd === undefined ? { kind: 'bundled', ...shared } : { kind: 'etcd', binary: etcd, ...shared },
    { path, bytes: backup.bytes },
    { clock, signal, isOnlyReader: true },
  );
  try {
    const restoreS = Math.round(clock.nowMs() - startedMs) / 1000;
    if (backup.hasAuth && options.user === undefined) return { restoreS, difference: undefined, isLocked: true };
    onPhase('comparing');
    const user = options.user === undefined || !backup.hasAuth ? {} : { user: options.user };
    const difference = await compareKeys(backup, { ...target.connection, ...user }, signal);
    return { restoreS, difference, isLocked: false };
  } finally {
    await target.stop();
  }
}

/** Target response size, regardless of value size. */
const PAGE_BYTES = 4 * MIB;
const MAX_PAGE_KEYS = 1000;

/** Reads at the backup's revision, because the member deletes keys as their leases expire. */
export async function compareKeys(
  { keys, bytes, revision: lastRevision, compactedRevision }: Inspection,
  connection: ControlOptions,
  signal: AbortSignal,
): Promise<string | undefined> {
  const limit = Math.max(1, Math.min(MAX_PAGE_KEYS, Math.floor((PAGE_BYTES * keys.size) / Math.max(1, bytes))));
  return withControl(connection, async (control) => {
    const { header } = await control.range({ key: '\0', countOnly: true });
    const revision = Math.min(header?.revision ?? Infinity, Math.max(lastRevision, compactedRevision));
    let found = 0;
    for (let from: string | undefined = '\0'; from !== undefined;) {
      signal.throwIfAborted();
      const { kvs, more } = await control.range({ key: from, rangeEnd: '\0', limit, revision });
      for (const kv of kvs) {
        const expected = keys.get(kv.key);
        if (expected === undefined) return 'the restored member has a key that is not in the backup';
        if (crc32c(encodeKeyValue(kv)) !== expected) return 'a restored key has a different value';
      }
      found += kvs.length;
      from = more ? `${kvs.at(-1)!.key}\0` : undefined;
    }
    return found === keys.size ? undefined : `the restored member has ${found} of ${keys.size} keys`;
  });
}
