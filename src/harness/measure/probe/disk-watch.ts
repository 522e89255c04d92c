/** Samples the probed disk's counters, and the processes that write to it. */
import type { Clock } from '../../../common/base/clock.ts';
import { countersBetween, diskCounters, otherWriters, processWrites, type Tree } from '../host/index.ts';
import { usesDiskOf } from '../host/activity.ts';
import type { Mount } from '../host/mounts.ts';
import { numberAfter } from '../host/tree.ts';
import type { ActivitySample, DiskActivity } from '../../rules/disk/activity.ts';
import { sum } from '../../base/stats/index.ts';

export interface DiskWatch {
  /** Counts the probe's own fsyncs and commits. */
  addSyncs(count: number): void;
  /** Takes the samples that are due. */
  poll(): void;
  /** Returns the activity so far, with second 0 at `originMs`. */
  activity(originMs: number): DiskActivity;
}

interface WatchedDisk {
  readonly path: string;
  readonly names: readonly string[];
  /** How many times the counters of these disks count each write. */
  readonly copies?: number | undefined;
  /** Each write to these disks can need a read of the same size. */
  readonly hasParity?: boolean | undefined;
  /** The processes whose writes belong on the disk: the probe, and then a running etcd. */
  readonly ownPids: readonly number[];
  readonly mount?: Pick<Mount, 'filesystem' | 'options'> | undefined;
}

/** The disk writes more than the kernel charges to the process. Measured for small fsyncs: 2.1 times on ext4, 2 on btrfs, 1.1 on xfs. */
const MAX_WRITE_AMPLIFICATION = 3;
/**
 * The kernel charges whole folios, which can be four times what reaches the disk. For a filesystem that writes in place, the bytes and
 * fsyncs of the probe give a closer bound. Measured on ext4 and xfs: up to 1.1 times the bytes, plus 20 KiB per fsync.
 */
const IN_PLACE = { filesystems: ['ext4', 'xfs'], amplification: 1.25, bytesPerSync: 64 * 1024 };
/** Reading the counters of all processes gets at most this share of one CPU. */
const MAX_SCAN_SHARE = 0.01;
/** After an hour, the samples are merged in pairs. */
const MAX_SAMPLES = 3600;

export function watchDisk(
  tree: Tree,
  clock: Clock,
  { path, names, copies = 1, hasParity, ownPids, mount }: WatchedDisk,
): DiskWatch {
  const isInPlace = IN_PLACE.filesystems.includes(mount?.filesystem ?? '') && !mount?.options.includes('data=journal');
  let syncs = 0;
  const maxOwnBytes = (pid: number): number => {
    const counters = tree.text(`/proc/${pid}/io`);
    const bytes = (name: string): number => numberAfter(name, counters) ?? 0;
    const writtenBytes =
      isInPlace && pid === ownPids[0]
        ? IN_PLACE.amplification * bytes('wchar') + IN_PLACE.bytesPerSync * syncs
        : MAX_WRITE_AMPLIFICATION * bytes('write_bytes');
    return writtenBytes + bytes('read_bytes');
  };
  const read = () => ({
    atS: clock.nowMs() / 1000,
    disk: diskCounters(tree, names),
    ownBytes: sum(ownPids, maxOwnBytes),
  });
  const writers = watchWriters(tree, path, ownPids);
  let samples: ActivitySample[] = [];
  let before = read();
  let intervalS = 1;
  let scanAtMs = 0;
  let visibleBytes = 0;
  let pendingBytes = 0;
  const sample = (): void => {
    const after = read();
    const { writes = 0, flushes = 0, writtenBytes = 0, readBytes = 0 } = countersBetween(before.disk, after.disk) ?? {};
    // One disk serves each read, even in a mirror.
    const requestedReadBytes = Math.max(0, readBytes - (hasParity ? writtenBytes : 0));
    const unexplainedBytes = writtenBytes / copies + requestedReadBytes - (after.ownBytes - before.ownBytes);
    // The kernel counts most flushes as writes too, but rate limits do not.
    const counted = { writes: Math.max(0, writes - flushes) / copies, writtenBytes: writtenBytes / copies };
    samples.push({
      fromS: before.atS,
      toS: after.atS,
      ...counted,
      otherBytes: Math.max(visibleBytes, unexplainedBytes - pendingBytes),
    });
    // A write can reach a slow disk in the next sample.
    [before, visibleBytes, pendingBytes] = [after, 0, Math.max(0, -unexplainedBytes)];
    if (samples.length === MAX_SAMPLES) [samples, intervalS] = [mergePairs(samples), 2 * intervalS];
  };
  return {
    addSyncs: (count) => void (syncs += count),
    poll() {
      const nowMs = clock.nowMs();
      if (nowMs >= scanAtMs) {
        visibleBytes += writers.scan();
        scanAtMs = nowMs + (clock.nowMs() - nowMs) / MAX_SCAN_SHARE;
      }
      if (nowMs / 1000 >= before.atS + intervalS) sample();
    },
    activity: (originMs) => ({
      samples: samples.map((item) => ({
        ...item,
        fromS: item.fromS - originMs / 1000,
        toS: item.toS - originMs / 1000,
      })),
      topWriter: writers.top(),
    }),
  };
}

/**
 * A process's counter covers all disks, and includes its children once they exit. Only a process with an open file on this disk is
 * therefore counted, and it must be seen while it runs. `scan` returns the bytes since its last call.
 */
function watchWriters(
  tree: Tree,
  path: string,
  ownPids: readonly number[],
): { scan(): number; top(): DiskActivity['topWriter'] } {
  const isOnDisk = usesDiskOf(tree, path);
  const bytesByCommand = new Map<string, number>();
  let before = processWrites(tree);
  return {
    scan() {
      const after = processWrites(tree);
      const found = otherWriters(before, after, process.pid).filter(
        ({ pid }) => !ownPids.includes(pid) && isOnDisk(pid),
      );
      for (const { command, writtenBytes } of found)
        bytesByCommand.set(command, (bytesByCommand.get(command) ?? 0) + writtenBytes);
      before = after;
      return sum(found, ({ writtenBytes }) => writtenBytes);
    },
    top() {
      const [top] = [...bytesByCommand].sort((a, b) => b[1] - a[1]);
      return top && { command: top[0], writtenBytes: top[1] };
    },
  };
}

function mergePairs(samples: readonly ActivitySample[]): ActivitySample[] {
  return Array.from({ length: samples.length / 2 }, (_, i) => {
    const a = samples[2 * i]!;
    const b = samples[2 * i + 1]!;
    const writes = a.writes + b.writes;
    const writtenBytes = a.writtenBytes + b.writtenBytes;
    return { fromS: a.fromS, toS: b.toS, writes, writtenBytes, otherBytes: a.otherBytes + b.otherBytes };
  });
}
