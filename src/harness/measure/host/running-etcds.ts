/** Finds the etcd processes on this host. */
import { definedOf } from '../../../common/base/defined.ts';
import { readEtcdSettings } from './etcd-settings.ts';
import type { Tree } from './tree.ts';

export interface Descriptor {
  /** The entry name in /proc/PID/fd. */
  readonly name: string;
  /** For a file, its path in the mount namespace of the process. */
  readonly link: string;
}

export interface RunningEtcd {
  readonly pid: number;
  readonly dataDirectory?: string;
  /** Set only with --wal-dir. */
  readonly walDirectory?: string;
  /** The open WAL and database files, which prove where the data is. Empty without permission. */
  readonly openFiles: readonly Descriptor[];
}

const DEFAULT_WAL = /\/member\/wal\/[^/]+\.wal$/;
/**
 * With --wal-dir, only the file name (sequence number and index) identifies a WAL. Source: etcd
 * server/storage/wal/util.go.
 */
export const ANY_WAL = /\/[0-9a-f]{16}-[0-9a-f]{16}\.wal$/;
const DATABASE = /\/member\/snap\/db$/;

/** Any process with an open WAL counts as etcd. If its open files are unreadable, its name and flags decide. */
export function runningEtcds(tree: Tree): RunningEtcd[] {
  return listPids(tree).flatMap((pid): RunningEtcd[] => {
    const descriptors = readDescriptors(tree, pid);
    const [usual, any, database] = [DEFAULT_WAL, ANY_WAL, DATABASE].map((file) =>
      descriptors.find(({ link }) => file.test(link)),
    );
    const wal = usual ?? (database && any);
    if (wal !== undefined) {
      const directories = definedOf({
        dataDirectory: database?.link.replace(DATABASE, '') ?? wal.link.replace(DEFAULT_WAL, ''),
        walDirectory: usual === undefined ? wal.link.replace(ANY_WAL, '') : undefined,
      });
      return [{ pid, openFiles: [wal, database ?? []].flat(), ...directories }];
    }
    if (descriptors.length > 0 || !looksLikeEtcd(tree, pid)) return [];
    const settings = readEtcdSettings(tree, { pid });
    const directories = definedOf({ dataDirectory: settings.get('data-dir'), walDirectory: settings.get('wal-dir') });
    return [{ pid, openFiles: [], ...directories }];
  });
}

/** Matches names such as etcd-v3.4.23, but not etcdmark or the etcd tools. */
const ETCD_NAME = /^etcd(?!mark|ctl|utl)/;
const ETCD_FLAG = /^--?(initial-cluster|(listen|advertise)-client-urls|(listen|initial-advertise)-peer-urls)(=|$)/;

/** A wrapper such as `docker run` also has etcd's flags, but not as its first argument. */
function looksLikeEtcd(tree: Tree, pid: number): boolean {
  const args = (tree.text(`/proc/${pid}/cmdline`) ?? '').split('\0').slice(1);
  const hasFlags = args[0]?.startsWith('-') === true && args.some((arg) => ETCD_FLAG.test(arg));
  return hasFlags || ETCD_NAME.test(readProcessName(tree, pid) ?? '');
}

export function listPids(tree: Tree): number[] {
  return tree.names('/proc').map(Number).filter(Number.isInteger);
}

/** Returns an empty list without permission. */
export function readDescriptors(tree: Tree, pid: number): Descriptor[] {
  return tree.names(`/proc/${pid}/fd`).flatMap((name) => {
    const link = tree.link(`/proc/${pid}/fd/${name}`);
    return link === undefined ? [] : [{ name, link }];
  });
}

/** Returns undefined for a zombie process, which has no command line. */
export function readProcessName(tree: Tree, pid: number): string | undefined {
  return tree.text(`/proc/${pid}/cmdline`) ? tree.text(`/proc/${pid}/comm`)?.trim() : undefined;
}
