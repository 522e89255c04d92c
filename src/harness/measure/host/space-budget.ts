/**
 * Limits the files that a command writes beside a running etcd.
 *
 * A command claims its space before it writes, so that commands at once do not count on the same free space. A claim is the
 * name of an abstract Unix socket: every user can list it, and it disappears with its process. Source: unix(7).
 */
import { randomUUID } from 'node:crypto';
import { realpathSync, statSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { OperationError } from '../../../common/base/errors.ts';
import { formatBytes } from '../../base/format/figures.ts';
import { sum } from '../../base/stats/index.ts';
import { type SharedVolume, volumeRoomBytes } from '../../rules/volume-room.ts';
import { readFreeBytes } from './etcd-volumes.ts';
import { findLiveEtcds, type LiveEtcd } from './live-etcd.ts';
import { hostTree } from './tree.ts';

/** The files would leave a running etcd too little free space. */
export class NoSpaceError extends OperationError {}

/** The bytes that commands have claimed on a device. */
export function readClaimedBytes(device: number): number {
  const claims = (hostTree().text('/proc/net/unix') ?? '').matchAll(
    new RegExp(`@etcdmark-claim-${device}-(\\d+)-`, 'g'),
  );
  return sum([...claims], ([, bytes]) => Number(bytes));
}

/** One command's budget in one directory. It has no limit unless a running etcd uses the disk. Disposal only withdraws the claim. */
export class SpaceBudget implements Disposable {
  private readonly directory: string;
  private readonly start: Omit<SharedVolume, 'freeBytes'> | undefined;
  private claim: Server | undefined;

  constructor(directory: string, found: readonly LiveEtcd[] = findLiveEtcds(hostTree(), realpathSync(directory))) {
    this.directory = directory;
    const etcds = found.filter(({ isTemporary }) => isTemporary !== true);
    const startFreeBytes = readFreeBytes(directory);
    const wals = Math.max(1, etcds.filter(({ pid }) => pid !== undefined).length);
    this.start = etcds.length > 0 && startFreeBytes < Infinity ? { startFreeBytes, wals } : undefined;
  }

  /**
   * Claims the space for the next `bytes`. What an earlier call claimed must be written by now. Throws NoSpaceError, whose message
   * names `writer` and ends with `remedy`.
   */
  take(bytes: number, writer: string, remedy: string): void {
    const { directory, start } = this;
    if (start === undefined) return;
    const device = statSync(directory).dev;
    this[Symbol.dispose]();
    // Of two commands that claim first and read afterward, at least one sees the other.
    this.claim = createServer((socket) => socket.destroy())
      .on('error', () => undefined)
      .listen({ path: `\0etcdmark-claim-${device}-${Math.ceil(bytes)}-${randomUUID()}`, exclusive: true })
      .unref();
    const othersBytes = Math.max(0, readClaimedBytes(device) - Math.ceil(bytes));
    const roomBytes = volumeRoomBytes({ ...start, freeBytes: readFreeBytes(directory) - othersBytes });
    if (bytes <= roomBytes) return;
    this[Symbol.dispose]();
    const others = othersBytes > 0 ? `, and other etcdmark commands are using ${formatBytes(othersBytes)}` : '';
    throw new NoSpaceError(
      `${writer} needs ${formatBytes(bytes)} in ${directory}, but may use only ${formatBytes(Math.max(0, roomBytes))}, because a running ` +
        `etcd keeps half of the ${formatBytes(start.startFreeBytes)} of free space plus its next WAL segment${others}: ${remedy}`,
    );
  }

  [Symbol.dispose](): void {
    this.claim?.close();
    this.claim = undefined;
  }
}
