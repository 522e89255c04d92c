/** Whether a volume is large enough and safe, however fast it is. */
import { SEGMENT_BYTES } from '../../common/api/limits.ts';
import {
  formatBytes,
  formatCount,
  type MeasuredRun,
  type Probe,
  type ProbeCheck,
  type Warning,
} from '../results/run/index.ts';

/** etcd keeps up to five segments, and prepares one more. */
export const WAL_BYTES = 6 * SEGMENT_BYTES;
/** A defragmentation, and a snapshot from the leader, write a second database beside the first. */
const COPIES = 2;

export function roomFor(databaseBytes: number): number {
  return COPIES * databaseBytes + WAL_BYTES;
}

type Sized = Pick<Probe, 'database' | 'plan'>;

/** A plan has its own minimum. */
function sizeOf({
  database,
  plan,
}: Sized): { isEnough: boolean; text: string; measured: number; needed: number } | undefined {
  if (database?.roomBytes === undefined || plan !== undefined) return undefined;
  const { sizeBytes, roomBytes, isGiven } = database;
  const needed = roomFor(sizeBytes);
  const what = `${isGiven ? 'a database' : 'this load’s database'} of ${formatBytes(sizeBytes)}`;
  const text = `The volume has room for ${formatBytes(roomBytes)}; ${what} needs ${formatBytes(needed)}, with its WAL and a copy for defragmenting`;
  return { isEnough: roomBytes >= needed, text, measured: roomBytes, needed };
}

/** Only a size that was stated can fail a volume. */
export function sizeCheck(probe: Sized): ProbeCheck[] {
  const size = sizeOf(probe);
  if (size === undefined || !(size.isEnough || probe.database!.isGiven)) return [];
  const source = 'etcd documentation, "Maintenance"';
  const { isEnough, ...found } = size;
  return [{ id: 'size', verdict: isEnough ? 'pass' : 'fail', ...found, unit: 'bytes', source }];
}

export function sizeWarnings(probe: Sized): Warning[] {
  const size = sizeOf(probe);
  if (size === undefined || size.isEnough || probe.database!.isGiven) return [];
  const next = 'Use a larger volume, or state the size of your database with --database-size.';
  return [{ code: 'small-volume', text: `${size.text}. ${next}`, title: `${size.text}.`, next }];
}

export const DURABILITY = 'etcd documentation, "etcd API guarantees": durability';
const RISK = 'Unsafe: a power cut can lose acknowledged writes';
/** Source: ext4(5), btrfs(5), and the kernel's documentation of f2fs and overlayfs. */
const UNSAFE_OPTIONS = ['nobarrier', 'barrier=0', 'fsync_mode=nobarrier', 'volatile', 'fsync=volatile'];

type Found = Omit<Warning, 'code'>;

/** Undefined if the mount passes syncs on to the disk. */
export function unsafeMount(options: readonly string[] = []): Found | undefined {
  const option = options.find((one) => UNSAFE_OPTIONS.includes(one));
  if (option === undefined) return undefined;
  return {
    isUnsafe: true,
    text: `${RISK}, because the mount option ${option} keeps syncs from flushing the disk’s cache.`,
    next: `Remove ${option} from /etc/fstab or the mount options of the volume, and mount it again.`,
  };
}

/** `isCertain`: the kernel counts the flushes of this disk. */
export function unflushed(flushes: number, syncs: number, isCertain: boolean): Found {
  const counted = flushes === 0 ? 'no flush' : `only ${formatCount(flushes)} flushes`;
  const text = `The disk has a volatile write cache, but the kernel counted ${counted} during ${formatCount(syncs)} syncs.`;
  const next = 'Turn syncs on in the filesystem and in the layers below it, such as sync=standard on ZFS.';
  return isCertain ? { isUnsafe: true, text: `${RISK}. ${text}`, next } : { text };
}

/** Empty if nothing is known against the volume. No test can show that it is safe. */
export function safetyCheck(warnings: readonly Warning[]): ProbeCheck[] {
  const found = warnings.find(({ isUnsafe }) => isUnsafe);
  return found ? [{ id: 'safety', verdict: 'fail', text: found.text.replace(/\.$/, ''), source: DURABILITY }] : [];
}

/** The volume of members that were started for a run. */
export function unsafeVolume({ target }: Pick<MeasuredRun, 'target'>): Found | undefined {
  return unsafeMount(target.volume?.mountOptions?.split(','));
}
