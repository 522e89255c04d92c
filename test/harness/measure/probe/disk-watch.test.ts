import { expect, it } from 'vitest';
import { countCopies, hasParity } from '../../../../src/harness/measure/host/block-devices.ts';
import { watchDisk } from '../../../../src/harness/measure/probe/disk-watch.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';

const MIB = 2 ** 20;
const MOUNTS = '20 1 0:40 / / rw - tmpfs tmpfs rw\n21 20 0:41 / /data rw - zfs pool rw\n';

/** One second in which the disk and each process write these MiB. The first process is the probe. Large folios have doubled each process's count. */
function activityOf(diskMiB, processes, disk = {}, readMiB = 0) {
  let elapsedS = 0;
  const snapshot = () => {
    const files = {
      '/proc/self/mountinfo': MOUNTS,
      '/proc/diskstats': `8 0 sda 0 0 ${elapsedS * readMiB * 2048} 0 0 0 ${elapsedS * diskMiB * 2048} 0 0 0`,
    };
    const links = {};
    for (const [i, [command, mib, mountId = 21, flags = '01']] of processes.entries()) {
      const own = {
        comm: command,
        io: `write_bytes: ${elapsedS * mib * MIB}\nwchar: ${(elapsedS * mib * MIB) / 2}`,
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
    { path: '/data', names: ['sda'], ownPids: [5_000_001], ...disk },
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

it('detects a neighbor behind the large folios of the probe', () => {
  const mount = { filesystem: 'ext4', options: [] };
  expect(activityOf(45, [['probe', 80]], { mount })[0]).toBe(0);
  expect(activityOf(105, [['probe', 80]], { mount })[0]).toBe(55);
});

it('names a writer on this disk behind ten larger ones on another', () => {
  expect(activityOf(10, [['probe', 5], ...Array(10).fill(['backup', 900, 20]), ['tar', 40]])).toEqual([40, 'tar']);
});

it.each([
  ['md', 'raid0', 'sda', 1],
  ['md', 'raid1', 'sda', 4],
  ['md', 'raid5', 'sda', 2],
  ['md', 'raid6', 'sda', 3],
  ['md', 'raid10', 'sda', 2],
  ['lvm', 'vg-striped', 'sda', 1],
  ['lvm', 'vg-mirror', 'vg-mirror_rimage_0', 4],
])('sees a 64 MiB/s neighbor on four disks under %s %s', (kind, label, leg, factor) => {
  const copies = countCopies({
    kind: 'crypt',
    below: [{ kind, label, below: Array(4).fill({ label: leg, below: [] }) }],
  });
  expect(activityOf(factor * (64 + 15), [['probe', 5]], { copies })[0]).toBe(64);
});

it.each([
  ['raid1', 60, 64],
  ['raid5', 30, 30 + 64],
  ['raid6', 45, 45 + 64],
])('sees a neighbor that reads 64 MiB/s from a %s', (label, writtenMiB, readMiB) => {
  const device = { kind: 'md', label, below: Array(4).fill({ below: [] }) };
  const disk = { copies: countCopies(device), hasParity: hasParity(device) };
  expect(activityOf(writtenMiB, [['probe', 5]], disk, readMiB)[0]).toBe(64);
});
