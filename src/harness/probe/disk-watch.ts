/** Samples the probed disk's counters, and the processes that write to it. */
import type { Clock } from '../../common/base/clock.ts';
import { countersBetween, diskCounters, otherWriters, processWrites, type Tree } from '../host/index.ts';
import { usesDiskOf } from '../host/activity.ts';
import { numberAfter } from '../host/tree.ts';
import type { ActivitySample, DiskActivity } from '../judge/disk/activity.ts';
import { sum } from '../results/stats/index.ts';

export interface DiskWatch {
  /** Takes the samples that are due. */
  poll(): void;
  /** Returns the activity so far, with second 0 at `originMs`. */
  activity(originMs: number): DiskActivity;
}

interface WatchedDisk {
  readonly path: string;
  readonly names: readonly string[];
  /** The processes whose writes belong on the disk: the probe, and a running etcd. */
  readonly ownPids: readonly number[];
}

/** The disk writes more than the kernel charges to the process. Measured for small fsyncs: 2.1 times on ext4, 2 on btrfs, 1.1 on xfs. */
const MAX_WRITE_AMPLIFICATION = 3;
/** Reading the counters of all processes gets at most this share of one CPU. */
const MAX_SCAN_SHARE = 0.01;
/** After an hour, the samples are merged in pairs. */
const MAX_SAMPLES = 3600;

export function watchDisk(tree: Tree, clock: Clock, { path, names, ownPids }: WatchedDisk): DiskWatch {
  const ownBytes = (name: string): number =>
    sum(ownPids, (pid) => numberAfter(name, tree.text(`/proc/${pid}/io`)) ?? 0);
  const read = () => ({
    atS: clock.nowMs() / 1000,
    disk: diskCounters(tree, names),
    ownBytes: MAX_WRITE_AMPLIFICATION * ownBytes('write_bytes') + ownBytes('read_bytes'),
  });
  const writers = watchWriters(tree, path, ownPids);
  let samples: ActivitySample[] = [];
  let [before, intervalS, scanAtMs, visibleBytes] = [read(), 1, 0, 0];
  const sample = (): void => {
    const after = read();
    const { writes = 0, flushes = 0, writtenBytes = 0, readBytes = 0 } = countersBetween(before.disk, after.disk) ?? {};
    // Each disk of a mirror gets every write.
    const disks = Math.max(1, names.length);
    const unexplainedBytes = (writtenBytes + readBytes) / disks - (after.ownBytes - before.ownBytes);
    // The kernel counts most flushes as writes too, but rate limits do not.
    const counted = { writes: Math.max(0, writes - flushes) / disks, writtenBytes: writtenBytes / disks };
    samples.push({
      fromS: before.atS,
      toS: after.atS,
      ...counted,
      otherBytes: Math.max(visibleBytes, unexplainedBytes),
    });
    [before, visibleBytes] = [after, 0];
    if (samples.length === MAX_SAMPLES) [samples, intervalS] = [mergePairs(samples), 2 * intervalS];
  };
  return {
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
    const [a, b] = [samples[2 * i]!, samples[2 * i + 1]!];
    const [writes, writtenBytes] = [a.writes + b.writes, a.writtenBytes + b.writtenBytes];
    return { fromS: a.fromS, toS: b.toS, writes, writtenBytes, otherBytes: a.otherBytes + b.otherBytes };
  });
}
