/** The directories in which `etcdmark cluster` keeps its data for the next start. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { errorCode, errorMessage, OperationError, UsageError } from '../../../common/base/errors.ts';
import type { Interrupt } from '../../../common/platform/interrupt.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { lockDirectory } from '../../../common/platform/pid-lock.ts';
import { membersInDirectory } from './stored-members.ts';
import { type Directories, hasWal, openWorkingCopy, type WorkingCopy } from './working-copy.ts';

/** In the data directory of several members, this file has their --initial-cluster, because each must keep its peer URL. */
const PEERS_FILE = 'initial-cluster';
/** The --wal-dir of a data directory. Any other one may be etcd's, whose files look the same. */
const WAL_PATH_FILE = 'wal-path';
/** Marks a copy that has dropped the original's peers. Doing that again would discard writes whose commit the WAL has not recorded. */
const DETACHED_FILE = 'detached';

export interface KeptData extends Directories {
  readonly copy?: WorkingCopy;
  /** The --initial-cluster with which the data was first used. */
  readonly peers: string | undefined;
  /** Set if the data is a copy of one member of a larger cluster, which has no quorum until it drops its peers. */
  readonly mustDetach?: boolean;
}

/** Throws UsageError if the directories hold a cluster of another size, and OperationError if they are in use. */
export async function openKeptData(given: Directories, members: number, signal: Interrupt): Promise<KeptData> {
  const names = members === 1 ? [''] : Array.from({ length: members }, (_, i) => `member-${i + 1}`);
  // A single member's WAL can share its directory with the subdirectories of several.
  const recordsDir = given.dataDir ?? (members === 1 && hasWal(given.walDir) ? undefined : given.walDir);
  if (recordsDir) assertSize(recordsDir, members);
  const peers = readPeers(recordsDir);
  const walPath = given.dataDir && given.walDir && relative(given.dataDir, given.walDir);
  const isOtherWal = (readRecord(given.dataDir, WAL_PATH_FILE) ?? walPath) !== walPath;
  const copy = await openWorkingCopy({ ...given, isOtherWal }, names, signal);
  const dataDir = copy?.directory ?? given.dataDir;
  if (dataDir !== undefined) assertUnused(dataDir, names);
  if (copy === undefined) {
    if (walPath) record(dataDir!, WAL_PATH_FILE, walPath);
    return { ...given, peers };
  }
  const stored = membersInDirectory(join(copy.original, names[0]!));
  const localPeers = stored.flatMap(({ name, peerUrls: [url = ''] }) =>
    members > 1 && names.includes(name) && /^http:\/\/(127\.0\.0\.1|localhost):/.test(url) ? `${name}=${url}` : [],
  );
  return {
    dataDir,
    copy,
    peers: readPeers(dataDir) ?? (localPeers.length === members ? localPeers.join(',') : peers),
    mustDetach: members === 1 && stored.length > 1 && !existsSync(join(copy.directory, DETACHED_FILE)),
  };
}

/** Call this once the member is ready. */
export function recordDetachment({ dataDir, mustDetach }: KeptData): void {
  if (mustDetach) record(dataDir!, DETACHED_FILE, '');
}

export function recordPeers({ dataDir, walDir }: KeptData, peers: string): void {
  const directory = dataDir ?? walDir;
  if (directory !== undefined && peers.includes(',')) record(directory, PEERS_FILE, `${peers}\n`);
}

function record(directory: string, name: string, text: string): void {
  if (existsSync(join(directory, name))) return;
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    writeFileSync(join(directory, name), text, { flush: true });
  } catch (error) {
    throw new UsageError(`cannot keep the members' data in ${directory}: ${errorMessage(error)}`);
  }
}

function readPeers(directory: string | undefined): string | undefined {
  return readRecord(directory, PEERS_FILE);
}

function readRecord(directory: string | undefined, name: string): string | undefined {
  const file = directory && join(directory, name);
  return file && existsSync(file) ? readFileSync(file, 'utf8').trim() : undefined;
}

function assertSize(directory: string, members: number): void {
  const held = existsSync(join(directory, 'member')) ? 1 : readPeers(directory)?.split(',').length;
  if (held !== undefined && held !== members)
    throw new UsageError(`${directory} holds a ${held}-member cluster: use --members ${held}, or another directory`);
}

function assertUnused(dataDir: string, subdirectories: readonly string[]): void {
  for (const name of subdirectories) {
    try {
      lockDirectory(nodeDisk(), join(dataDir, name, 'member')).release();
    } catch (error) {
      // The member creates a missing directory, and reports any other problem itself.
      if (errorCode(error) === 'EBUSY')
        throw new OperationError(`${dataDir} is in use by a running cluster: stop it, or use another directory`);
    }
  }
}
