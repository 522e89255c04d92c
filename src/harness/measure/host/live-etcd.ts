/** Finds running etcd instances on the same disk as a path, because a workload there would slow them down. */
import { realpathSync, statSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path/posix';
import { type BlockDevice, disksUnder } from './block-devices.ts';
import { readListeners } from './listeners.ts';
import { findMountDevice, findMount, findOpenFileMount, readMounts, type Mount } from './mounts.ts';
import { isInTempDirectory } from './temp-directory.ts';
import {
  ANY_WAL,
  readDescriptors,
  listPids,
  readProcessName,
  runningEtcds,
  type RunningEtcd,
} from './running-etcds.ts';
import { attempt, type Tree } from './tree.ts';

export interface LiveEtcd {
  /** Evidence that etcd uses the disk, as a clause. */
  readonly evidence: string;
  /** Undefined if the process is not visible. */
  readonly pid?: number;
  readonly dataDirectory?: string | undefined;
  /** True for a temporary member that etcdmark started. */
  readonly isTemporary?: boolean;
  /** The etcd may be on another disk, but confirming that requires root. */
  readonly needsRoot?: boolean;
  /** The etcd's metrics URLs, if they are already known. */
  readonly metricsUrls?: readonly string[];
}

/** The device number of a path, with its links followed; undefined if it is not accessible. */
type DeviceOf = (path: string) => number | undefined;

const deviceOnHost: DeviceOf = (path) => attempt(() => statSync(path).dev);

/** Identifies the storage under a file. Two files share a disk if they have a name in common. */
interface Storage {
  /** Identifiers of the filesystem and the disks below it. */
  readonly names: readonly string[];
  /** If false, the file could be on any disk. */
  readonly isKnown: boolean;
}

/** `path` must have its symlinks resolved. Instances whose disk is unknown are included, after the confirmed ones. */
export function findLiveEtcds(tree: Tree, path: string, deviceOf = deviceOnHost): LiveEtcd[] {
  const here = identifyPathStorage(tree, path, deviceOf);
  const certain: LiveEtcd[] = [];
  const possible: LiveEtcd[] = [];
  for (const etcd of [...runningEtcds(tree), ...unreadableK3s(tree)]) {
    const { pid, dataDirectory, openFiles } = etcd;
    const live = { pid, dataDirectory, isTemporary: isInTempDirectory(dataDirectory ?? '') };
    const uses = listStorageUses(tree, etcd, deviceOf);
    const shared = uses.find(({ storage }) => storage.names.some((name) => here.names.includes(name)));
    const unknown = uses.find(({ storage }) => !storage.isKnown || !here.isKnown);
    const needsRoot = openFiles.length === 0 && here.isKnown;
    if (shared) certain.push({ ...live, evidence: `${shared.text} on this disk` });
    else if (unknown) possible.push({ ...live, evidence: `${unknown.text}, possibly on this disk`, needsRoot });
  }
  const found = [...certain, ...possible].sort((a, b) => Number(a.isTemporary) - Number(b.isTemporary));
  return [...found, ...membersOnPath(tree, path, deviceOf), ...hiddenProcesses(tree)];
}

/** With hidepid, only root and one group can see other users' processes, such as PID 1. Source: proc(5). */
function hiddenProcesses(tree: Tree): LiveEtcd[] {
  const { options = [] } = findMount(readMounts(tree, 'self'), '/proc') ?? {};
  const isHidden =
    options.some((option) => /^hidepid=(?!0|off)/.test(option)) && readProcessName(tree, 1) === undefined;
  const evidence = '/proc hides the processes of other users (hidepid), so etcd may be running on this disk';
  return isHidden ? [{ evidence, needsRoot: true }] : [];
}

/** The peer port is not configurable in k3s. Source: k3s-io/k3s, issue 11203. */
const PEER_PORT = 2380;

/**
 * k3s embeds etcd unless it uses another database. If its open files are unreadable, a listener on the peer port
 * indicates etcd.
 */
function unreadableK3s(tree: Tree): RunningEtcd[] {
  return listPids(tree)
    .filter(
      (pid) => /^k3s(-server)?$/.test(readProcessName(tree, pid) ?? '') && readDescriptors(tree, pid).length === 0,
    )
    .filter((pid) => readListeners(tree, pid).some(({ port }) => port === PEER_PORT))
    .map((pid) => ({ pid, openFiles: [] }));
}

function listStorageUses(tree: Tree, etcd: RunningEtcd, deviceOf: DeviceOf): { text: string; storage: Storage }[] {
  const { pid, openFiles, dataDirectory, walDirectory } = etcd;
  if (openFiles.length > 0) {
    // The path means nothing outside the mount namespace of the process, but the descriptor leads to the file itself.
    return openFiles.map(({ name, link }) => ({
      text: `process ${pid} has ${link} open`,
      storage: identifyStorage(tree, findOpenFileMount(tree, pid, name), deviceOf(`/proc/${pid}/fd/${name}`)),
    }));
  }
  return [dataDirectory, ...(walDirectory === undefined ? [] : [walDirectory])].map((directory) => ({
    text: `etcd is running as process ${pid}${directory === undefined ? '' : ` with data in ${directory}`}`,
    storage:
      directory !== undefined && isAbsolute(directory)
        ? identifyConfiguredStorage(tree, pid, resolve(directory), deviceOf)
        : { names: [], isKnown: false },
  }));
}

/** Locates a configured directory of a process whose open files are unreadable, using its mount table. */
function identifyConfiguredStorage(tree: Tree, pid: number, directory: string, deviceOf: DeviceOf): Storage {
  const processMount = findMount(readMounts(tree, pid), directory);
  if (processMount?.mountPoint === directory) return identifyStorage(tree, processMount, undefined);
  const ownMount = findMount(readMounts(tree, 'self'), directory);
  const isSameView =
    processMount === undefined ||
    (deviceNumber(processMount) === deviceNumber(ownMount) && processMount.root === ownMount?.root);
  if (isSameView) return identifyPathStorage(tree, directory, deviceOf);
  // A symlink that only the process can see may point to another of its mounts.
  return { names: identifyStorage(tree, processMount, undefined).names, isKnown: false };
}

function identifyPathStorage(tree: Tree, path: string, deviceOf: DeviceOf): Storage {
  const device = deviceOf(path);
  if (device === undefined) return { names: [], isKnown: false };
  return identifyStorage(tree, findMount(readMounts(tree, 'self'), attempt(() => realpathSync(path)) ?? path), device);
}

/** Partitions, logical volumes, subvolumes and datasets have their own device numbers, but share a disk or pool. */
function identifyStorage(tree: Tree, mount: Mount | undefined, device: number | undefined): Storage {
  const top = mount && findMountDevice(tree, readMounts(tree, 'self'), mount);
  const names = [
    device === undefined ? [] : `device ${device}`,
    mount === undefined ? [] : `mount ${deviceNumber(mount)}`,
    top === undefined ? [] : diskNames(tree, top),
    mount?.filesystem === 'zfs' ? `pool ${mount.source.split('/')[0]}` : [],
  ].flat();
  // A container cannot see the disk under its own overlay filesystem.
  const isHidden = mount?.filesystem === 'overlay' && top === undefined;
  return { names, isKnown: names.length > 0 && !isHidden };
}

/** A loop device writes to the disk under its file. */
function diskNames(tree: Tree, top: BlockDevice, seen: readonly string[] = []): string[] {
  return disksUnder(top).flatMap(({ name, kind, label: file }) => {
    const mounts = kind === 'loop' && !seen.includes(name) ? readMounts(tree, 'self') : [];
    const mount = file === undefined ? undefined : findMount(mounts, file);
    const below = mount && findMountDevice(tree, mounts, mount);
    return [`disk ${name}`, ...(below ? diskNames(tree, below, [...seen, name]) : [])];
  });
}

function deviceNumber(mount: Mount | undefined): string | undefined {
  return mount && `${mount.major}:${mount.minor}`;
}

/** etcd's process may be invisible from a container, so a member directory on the path also counts as a running etcd. */
function membersOnPath(tree: Tree, path: string, deviceOf: DeviceOf): LiveEtcd[] {
  const hasWal = tree.names(path).some((name) => ANY_WAL.test(`/${name}`));
  const member = [`${path}/member`, /^(.*\/member)(\/.*)?$/.exec(path)?.[1]].find(
    (directory) => directory !== undefined && deviceOf(`${directory}/wal`) !== undefined,
  );
  const directory = hasWal ? path : member;
  return directory === undefined
    ? []
    : [{ evidence: `${directory} contains the WAL of an etcd member that may be running` }];
}
