/**
 * A cluster that begins with the snapshot of another one: what the other one held, and the disks of the members, on which the
 * snapshot lies until a member imports it.
 */
import { DiskError, type Disk } from '../../src/common/base/disk.ts';
import type { Random } from '../../src/common/base/random.ts';
import { PermissionType, type InternalRaftRequest, type MessageName } from '../../src/common/api/index.ts';
import { silentLogger } from '../../src/common/platform/log.ts';
import {
  codecs,
  raftRequestMessage,
  raftRequestSize,
  writeRaftRequest,
  type Codec,
  type RaftRequestKind,
} from '../../src/common/wire/messages/index.ts';
import { AuthStore } from '../../src/server/auth/auth-store.ts';
import { AuthApplier } from '../../src/server/auth/permissions.ts';
import { SimpleTokens } from '../../src/server/auth/simple-tokens.ts';
import type { ImportTarget } from '../../src/server/disk/backend/import-database.ts';
import { SnapshotFiles } from '../../src/server/disk/snapshot-files.ts';
import { hasLog, readLog } from '../../src/server/disk/wal/index.ts';
import { storeMember } from '../../src/server/member/membership-changes.ts';
import { memberMetrics } from '../../src/server/metrics/member-metrics.ts';
import { Store } from '../../src/server/mvcc/index.ts';
import { hexId, type Member } from '../../src/server/peer/membership.ts';
import { confChangeIn } from '../../src/server/raft/index.ts';
import { ENTRY_NORMAL } from '../../src/server/raft/types.ts';
import { takeOverEtcdDatabase } from '../../src/server/start/etcd-database.ts';
import type { FirstStart } from '../../src/server/start/first-start.ts';
import { openLog } from '../../src/server/start/open-log.ts';
import type { SimulatedDisk } from '../support/disks/simulated-disk.ts';
import { watchedDisk } from '../support/disks/watched-disk.ts';
import { MemoryBackend, memoryMedia, type MemoryMedia } from '../support/memory-backend.ts';
import { DATA_DIRECTORY, inThreadLog, SETTINGS } from '../support/member-parts.ts';
import type { AgreedStore } from './agreed-store.ts';

export const RESTORED_LEASES = [
  { id: 1n, ttl: 1 },
  { id: 2n, ttl: 2 },
] as const;

const OLD_KEYS = { permType: PermissionType.READWRITE, key: 'old/', rangeEnd: 'old0' };

/** The clients of the simulation use keys with an L too, and the users root and alice. */
const REQUESTS: readonly (readonly [RaftRequestKind, object])[] = [
  ...RESTORED_LEASES.map((lease) => ['leaseGrant', lease] as const),
  ...Array.from({ length: 20 }, (_, i) => ['put', { key: `old/${i % 7}`, value: Buffer.from(`old ${i}`) }] as const),
  ['put', { key: 'L0', value: Buffer.from('old'), lease: 1n }],
  ['put', { key: 'L1', value: Buffer.from('old'), lease: 2n }],
  ['put', { key: 'L2', value: Buffer.from('old'), lease: 2n }],
  ['deleteRange', { key: 'old/5', rangeEnd: 'old0' }],
  ['compaction', { revision: 9 }],
  ['put', { key: 'old/0', value: Buffer.from('last') }],
  ['authUserAdd', { name: 'root', options: { noPassword: true } }],
  ['authUserGrantRole', { user: 'root', role: 'root' }],
  ['authUserAdd', { name: 'alice', options: { noPassword: true } }],
  ['authRoleAdd', { name: 'old' }],
  ['authRoleGrantPermission', { name: 'old', perm: OLD_KEYS }],
  ['authUserGrantRole', { user: 'alice', role: 'old' }],
  ['authEnable', {}],
];

/** Applies the requests to `agreed` too. The other cluster had other members, and had removed those of the new one. */
export function snapshotOfAnother(agreed: AgreedStore, newMembers: readonly Member[]): Uint8Array {
  const backend = new MemoryBackend(memoryMedia());
  const auth = new AuthStore(backend, new SimpleTokens(Infinity));
  const store = new Store(backend, SETTINGS.store, (next, inner) => new AuthApplier(next, auth, inner));
  for (const [i, [kind, fields]] of REQUESTS.entries()) {
    const codec = codecs[raftRequestMessage(kind)] as unknown as Codec<MessageName>;
    const encoded = codec.encode(fields);
    const data = Buffer.alloc(raftRequestSize(0, '', 0, kind, encoded));
    writeRaftRequest(0, '', 0, kind, encoded, data, 0);
    agreed.applyEntry({ type: ENTRY_NORMAL, term: 5, index: i + 1, data });
    store.apply({ [kind]: codec.decode(encoded) } as unknown as InternalRaftRequest, i + 1, 5, 0);
  }
  storeMember(backend, { id: 99n, name: 'm1', peerUrls: ['http://old:2380'], clientUrls: [], isLearner: false });
  for (const { id } of newMembers) backend.put('members_removed', hexId(id), Buffer.from('removed'));
  store.commit();
  return Buffer.concat(backupOf(backend));
}

/** An etcd database and its checksum. */
function backupOf(backend: MemoryBackend): Uint8Array[] {
  const blocks: Uint8Array[] = [];
  const backup = backend.backup();
  for (let i = 0; i < 2; i++) backup.next((_error, block) => blocks.push(block!.bytes));
  return blocks;
}

function writeFile(disk: SimulatedDisk, path: string, bytes: Uint8Array): void {
  const file = disk.open(path, 'create');
  file.write(bytes, 0);
  file.sync();
  file.close();
  disk.syncDirectory(SNAP_DIRECTORY);
}

const SNAP_DIRECTORY = `${DATA_DIRECTORY}/snap`;
const WAL_DIRECTORY = `${DATA_DIRECTORY}/wal`;
const DATABASE = `${SNAP_DIRECTORY}/db`;
/** An import needs a few calls less. */
const MAX_CALLS = 40;
const BATCH_OPERATIONS = 10;

export interface RestoredSnapshot {
  readonly bytes: Uint8Array;
  /** The members of the new cluster. */
  readonly members: readonly Member[];
}

export class RestoredDisk {
  readonly #disk: SimulatedDisk;
  readonly #members: readonly Member[];
  readonly #random: Random;
  /** A folder with a database has one file. Its name is the position in this list. */
  readonly #databases: MemoryMedia[] = [];

  /** Either somebody has copied the snapshot there, or `etcdutl snapshot restore` has also made a log. */
  constructor(disk: SimulatedDisk, { bytes, members }: RestoredSnapshot, first: FirstStart, random: Random) {
    this.#disk = disk;
    this.#members = members;
    this.#random = random;
    disk.makeDirectory(SNAP_DIRECTORY);
    if (random.below(2) === 0) writeLog(disk, first);
    writeFile(disk, DATABASE, bytes);
    for (const directory of ['/', DATA_DIRECTORY]) disk.syncDirectory(directory);
  }

  /** What a real member does first at every start. False if the power failed meanwhile. */
  async takeOver(): Promise<boolean> {
    if (this.#random.below(4) === 0) this.#turnIntoFile();
    let callsLeft = this.#random.below(2) === 0 ? this.#random.below(MAX_CALLS) : Infinity;
    const disk = watchedDisk(this.#disk, {
      before: ({ operation, path }) => {
        if (callsLeft-- <= 0) throw new DiskError(operation, path, 'EIO');
      },
    });
    try {
      await takeOverEtcdDatabase({
        disk,
        snapDirectory: SNAP_DIRECTORY,
        walDirectory: WAL_DIRECTORY,
        hasLog: hasLog(disk, WAL_DIRECTORY),
        firstMembers: this.#members,
        openImport: (directory) => this.#openImport(disk, directory),
        log: silentLogger,
      });
    } catch (error) {
      if (callsLeft >= 0) throw error;
    }
    return callsLeft >= 0;
  }

  /** The member's database. It is new if the directory has none. */
  open(): MemoryMedia {
    this.#disk.makeDirectory(DATABASE);
    return this.#databases[Number(this.#disk.list(DATABASE)[0])] ?? memoryMedia();
  }

  /** As if a real etcd had run on the data folder, and was stopped. */
  #turnIntoFile(): void {
    const disk = this.#disk;
    if (disk.stat(DATABASE)?.kind !== 'directory' || !hasLog(disk, WAL_DIRECTORY)) return;
    const backend = new MemoryBackend(this.open());
    const { snapshot, entries } = readLog(disk, WAL_DIRECTORY, new SnapshotFiles(disk, SNAP_DIRECTORY).list());
    // The database of etcd is never ahead of its log.
    if (backend.consistentIndex > snapshot.index + entries.length) return;
    for (const name of disk.list(DATABASE)) disk.remove(`${DATABASE}/${name}`);
    disk.syncDirectory(DATABASE);
    disk.rename(DATABASE, `${DATABASE}.empty`);
    writeFile(disk, DATABASE, backupOf(backend)[0]!);
  }

  #openImport(disk: Disk, directory: string): ImportTarget {
    disk.makeDirectory(directory);
    for (const name of disk.list(directory)) disk.remove(`${directory}/${name}`);
    const media = memoryMedia();
    const backend = new MemoryBackend(media);
    const file = disk.open(`${directory}/${this.#databases.push(media) - 1}`, 'create');
    return {
      put: (bucket, key, value) => backend.put(bucket, key, value),
      putRevision: (main, sub, tombstone, kv) => backend.putRevision(main, sub, tombstone, kv.slice()),
      get isFull() {
        return backend.pendingOperations >= BATCH_OPERATIONS;
      },
      flush: (index, term) => {
        file.datasync();
        backend.commit(index, term);
        backend.flush();
      },
      close: () => Promise.resolve(),
    };
  }
}

/** As `etcdutl snapshot restore` does: the log adds the first members, and a snapshot is recorded after them. */
function writeLog(disk: SimulatedDisk, first: FirstStart): void {
  const snapshots = new SnapshotFiles(disk, SNAP_DIRECTORY);
  const options = inThreadLog({
    disk,
    backend: new MemoryBackend(memoryMedia()),
    metrics: memberMetrics(),
    snapshots,
    firstStart: () => first,
    segmentBytes: 32 * 1024,
    nowMs: () => 0,
    later: (finish) => finish(),
    onFatal: (error) => {
      throw error;
    },
  });
  openLog(options, (log) => {
    const confState = { voters: first.entries.map((entry) => confChangeIn(entry.data).member), learners: [] };
    log.snapshotSaver.save({ index: first.entries.length, term: 1, confState }, () => log.close(() => undefined));
  });
}
