/**
 * Takes over the data directory of a real etcd. etcd's database is the file `member/snap/db`, but here `db` is a
 * directory, so the first start imports the file and keeps it as `db.etcd`. The WAL has the same format.
 *
 * A database without a WAL is a snapshot that was copied there. It becomes the content of a new cluster, as with
 * `etcdutl snapshot restore`.
 */
import { join } from 'node:path';
import { type Disk, DiskError } from '../../common/base/disk.ts';
import { BUCKETS } from '../../common/base/backend.ts';
import { byteStringFrom } from '../../common/base/bytes.ts';
import { errorMessage, OperationError } from '../../common/base/errors.ts';
import { checksumMatches } from '../../common/platform/snapshot-checksum.ts';
import { readBolt, type BoltReader } from '../../common/bolt/reader.ts';
import { REVISION_BUCKET, storedRevision } from '../../common/bolt/revisions.ts';
import type { Logger } from '../../common/platform/log.ts';
import { FILE_ENTRIES } from '../disk/backend/etcd-buckets.ts';
import type { ImportTarget } from '../disk/backend/import-database.ts';
import { SnapshotFiles } from '../disk/snapshot-files.ts';
import { LogDamageError, LogIncompleteError, readLog } from '../disk/wal/index.ts';
import { storeMember } from '../member/membership-changes.ts';
import { memberFromJson, type Member } from '../peer/membership.ts';
import {
  CONF_ADD_VOTER,
  CONF_REMOVE,
  CONF_UPDATE,
  confChangeIn,
  ENTRY_CONF_CHANGE,
  type ConfState,
  type Entry,
  type MemberId,
} from '../raft/index.ts';

export interface EtcdDatabaseOptions {
  readonly disk: Disk;
  readonly snapDirectory: string;
  readonly walDirectory: string;
  readonly hasLog: boolean;
  /** The first members of a new cluster. Undefined for a member that joins a running one. */
  readonly firstMembers: readonly Member[] | undefined;
  readonly openImport: (directory: string) => ImportTarget;
  readonly log: Logger;
  /** Called as soon as etcd can no longer use the directory, with the new path of its database. */
  readonly onConverted?: ((original: string) => void) | undefined;
}

/** Imports etcd's database, if the directory has one. After a crash, the next start repeats or finishes the import. */
export async function takeOverEtcdDatabase(options: EtcdDatabaseOptions): Promise<void> {
  const { disk, snapDirectory, hasLog, log } = options;
  const database = join(snapDirectory, 'db');
  const imported = `${database}.import`;
  const original = `${database}.etcd`;
  const adopt = (): void => {
    options.onConverted?.(original);
    disk.rename(imported, database);
    disk.syncDirectory(snapDirectory);
  };
  const found = disk.stat(database);
  // Finish after a crash between the two renames. The original is renamed only once the import is complete.
  if (found === undefined && disk.stat(original) !== undefined && disk.stat(imported) !== undefined) adopt();
  if (found?.kind !== 'file') return;

  log.info('importing the database of etcd', { path: database, 'size-bytes': found.sizeBytes, 'new-cluster': !hasLog });
  const lock = lockDatabase(disk, database, hasLog);
  const file = disk.open(database, 'read');
  try {
    if ((await checksumMatches(file, turn)) === false) {
      throw new OperationError('its checksum does not match; use another copy');
    }
    const bolt = readBolt(file);
    const state = hasLog ? stateInLog(options, bolt) : beginningWith(options.firstMembers);
    const target = options.openImport(imported);
    try {
      await copyContent(bolt, target, state);
    } finally {
      await target.close();
    }
    disk.syncDirectory(imported);
  } catch (error) {
    if (error instanceof DiskError) throw error;
    throw new OperationError(`cannot import ${database}: ${errorMessage(error)}`);
  } finally {
    file.close();
    lock.release();
  }
  disk.rename(database, original);
  disk.syncDirectory(snapDirectory);
  adopt();
  log.info('imported the database of etcd', { 'kept-as': original });
}

/**
 * Locks the database, which fails if etcd is running. A running etcd always has a WAL, so a snapshot without one may be
 * imported even where file locks are unsupported.
 */
function lockDatabase(disk: Disk, database: string, hasLog: boolean): ReturnType<Disk['lock']> {
  try {
    return disk.lock(database);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOLCK' && !hasLog) return { release: () => undefined };
    if (!(error instanceof DiskError) || error.code !== 'EBUSY') throw error;
    throw new OperationError(`a running etcd uses ${database}; stop it first`);
  }
}

/** Yields to the event loop, so that signal handlers and timers can run. */
function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Throws BoltDamage if the database is damaged. */
async function copyContent(bolt: BoltReader, target: ImportTarget, state: StateInLog): Promise<void> {
  const { index, term, newMembers, roles } = state;
  for (const member of newMembers) storeMember(target, member);
  for (const { name, entries } of bolt.all()) {
    const bucket = BUCKETS.find((known) => known === name);
    for (const { key, value } of entries) {
      if (name === REVISION_BUCKET) {
        const { main, sub, isTombstone, kv } = storedRevision(key, value);
        target.putRevision(main, sub, isTombstone, kv);
      } else if (bucket !== undefined) {
        const text = byteStringFrom(key);
        const isAboutFile = FILE_ENTRIES[bucket]?.includes(text) === true;
        const isOfOldCluster = bucket === 'members_removed' && newMembers.length > 0;
        if (bucket === 'members') copyMember(value, target, roles.get(BigInt(`0x${text}`)));
        else if (!isAboutFile && !isOfOldCluster) target.put(bucket, text, value);
      }
      if (target.isFull) {
        target.flush(0, 0);
        await turn();
      }
    }
  }
  target.flush(index, term);
}

type Role = 'voter' | 'learner';

/**
 * Copies a member with its role from the log. etcd 3.5 could leave a promoted member marked as a learner in its
 * database, and such a member would reject all requests.
 */
function copyMember(stored: Uint8Array, target: ImportTarget, role: Role | undefined): void {
  if (role === undefined) return;
  const { member } = memberFromJson(new TextDecoder().decode(stored));
  storeMember(target, { ...member, isLearner: role === 'learner' });
}

/** The imported database's log position and membership, according to the WAL. */
interface StateInLog {
  /** The last entry whose changes the database has. */
  readonly index: number;
  readonly term: number;
  /** The members of a new cluster. They are not in the database. */
  readonly newMembers: readonly Member[];
  /** The role of each member in the database that still belongs to the cluster. */
  readonly roles: ReadonlyMap<MemberId, Role>;
}

/**
 * The state of a new cluster that starts from a snapshot. The entries that add its members count as applied, so the log
 * begins after them. If it began at index 1, members that join later would get only the log, without the content of the
 * database.
 */
function beginningWith(newMembers: readonly Member[] | undefined): StateInLog {
  if (newMembers === undefined) {
    throw new OperationError(
      'only a new cluster can begin with a snapshot; move the file away, and this member gets its data from the others',
    );
  }
  return { index: newMembers.length, term: 1, newMembers, roles: new Map() };
}

/**
 * Finds the database's position in the log. Right after a restore, the log only has the entries that add the new
 * members. Otherwise the database's consistent index gives the position. The term and members are taken from the log,
 * because those in the database may predate a restore with etcd 3.4.
 */
function stateInLog(options: EtcdDatabaseOptions, bolt: BoltReader): StateInLog {
  const { disk, snapDirectory, walDirectory } = options;
  const restored = restoredMembers(options);
  if (restored !== undefined) return beginningWith(restored);
  const stored = [...bolt.entries('meta')].find(({ key }) => byteStringFrom(key) === 'consistent_index')?.value;
  if (stored?.length !== 8) throw new OperationError('it does not say which entry of the log it belongs to');
  const index = Number(new DataView(stored.buffer, stored.byteOffset, 8).getBigUint64(0));
  const snapshots = new SnapshotFiles(disk, snapDirectory, 0).list().filter((snapshot) => snapshot.index <= index);
  const { snapshot, entries } = readLog(disk, walDirectory, snapshots);
  const { voters, learners } = snapshots.find((each) => each.index === snapshot.index)?.confState ?? NO_MEMBERS;
  const roles = new Map<MemberId, Role>();
  for (const id of voters) roles.set(id, 'voter');
  for (const id of learners) roles.set(id, 'learner');
  const applied = entries.filter((entry) => entry.index <= index);
  for (const { type, data } of applied) {
    if (type !== ENTRY_CONF_CHANGE) continue;
    const change = confChangeIn(data);
    if (change.type === CONF_REMOVE) roles.delete(change.member);
    else if (change.type !== CONF_UPDATE)
      roles.set(change.member, change.type === CONF_ADD_VOTER ? 'voter' : 'learner');
  }
  const last = applied.at(-1) ?? snapshot;
  if (last.index !== index) throw new OperationError(`its last entry ${index} is not in the log`);
  return { index, term: last.term, newMembers: [], roles };
}

/** The members in a freshly restored log, which has only membership changes. Undefined for any other log. */
function restoredMembers({ disk, walDirectory }: EtcdDatabaseOptions): Member[] | undefined {
  let entries: readonly Entry[];
  try {
    ({ entries } = readLog(disk, walDirectory));
  } catch (error) {
    // Not a freshly restored log: its beginning was deleted, or the member joined later and never had it. Any
    // corruption is reported when the rest of the log is read.
    if (error instanceof LogIncompleteError || error instanceof LogDamageError) return undefined;
    throw error;
  }
  if (entries.some(({ type }) => type !== ENTRY_CONF_CHANGE)) return undefined;
  return entries.map(({ data }) => memberFromJson(new TextDecoder().decode(confChangeIn(data).context)).member);
}

const NO_MEMBERS: ConfState = { voters: [], learners: [] };
