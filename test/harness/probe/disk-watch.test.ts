import { expect, it } from 'vitest';
import { watchDisk } from '../../../src/harness/probe/disk-watch.ts';
import { recordedTree } from '../../support/recorded-tree.ts';

const MIB = 2 ** 20;
const MOUNTS = '20 1 0:40 / / rw - tmpfs tmpfs rw\n21 20 0:41 / /data rw - zfs pool rw\n';

/** One second in which the disk and each process write these MiB. The first process is the probe. */
function activityOf(diskMiB, processes) {
  let elapsedS = 0;
  const snapshot = () => {
    const files = {
      '/proc/self/mountinfo': MOUNTS,
      '/proc/diskstats': `8 0 sda 0 0 0 0 0 0 ${elapsedS * diskMiB * 2048} 0 0 0`,
    };
    const links = {};
    for (const [i, [command, mib, mountId = 21, flags = '01']] of processes.entries()) {
      const own = {
        comm: command,
        io: `write_bytes: ${elapsedS * mib * MIB}`,
        mountinfo: MOUNTS,
        'fdinfo/3': `flags:\t${flags}\nmnt_id:\t${mountId}`,
      };
      for (const [name, text] of Object.entries(own)) files[`/proc/${5_000_001 + i}/${name}`] = text;
      links[`/proc/${5_000_001 + i}/fd/3`] = '/file';
    }
    return recordedTree({ files, links });
  };
  const tree = {
    text: (path) => snapshot().text(path),
    link: (path) => snapshot().link(path),
    names: (path) => snapshot().names(path),
  };
  const watch = watchDisk(
    tree,
    { nowMs: () => 1000 * elapsedS },
    { path: '/data', names: ['sda'], ownPids: [5_000_001] },
  );
  elapsedS = 1;
  watch.poll();
  const { samples, topWriter } = watch.activity(0);
  return [samples[0].otherBytes / MIB, topWriter?.command];
}

it('names the writer on this disk, not its parent shell or a writer on another disk', () => {
  expect(
    activityOf(10, [
      ['probe', 5],
      ['bash', 800, 21, '0'],
      ['backup', 900, 20],
      ['tar', 400],
    ]),
  ).toEqual([400, 'tar']);
});

it('detects writes by a process that is not visible, using the disk’s I/O counters', () => {
  expect(activityOf(115, [['probe', 5]])).toEqual([100, undefined]);
});

it('does not mistake the filesystem journal for another writer', () => {
  expect(activityOf(105, [['probe', 50]])).toEqual([0, undefined]);
});
