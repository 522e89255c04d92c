import { describe, expect, it } from 'vitest';
import { findLiveEtcds, type LiveEtcd } from '../../../../src/harness/measure/host/index.ts';
import { listenerLine } from '../../../support/recorded-etcd.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';

const WAL = '0000000000000001-0000000000000001.wal';
type Entries = Readonly<Record<string, string>>;

/** `devices` has the paths that can be looked at. */
function find(
  path: string,
  devices: Readonly<Record<string, number>>,
  files: Entries,
  links: Entries = {},
): LiveEtcd | undefined {
  return findLiveEtcds(recordedTree({ files, links }), path, (one) => devices[one])[0];
}

const unreadable = (commandLine: string, program = 'etcd'): Entries => ({
  '/proc/88/comm': `${program}\n`,
  '/proc/88/cmdline': commandLine,
});

describe('a running etcd whose open files are visible in /proc', () => {
  const openWal = { '/proc/77/fd/9': `/data/etcd/member/wal/${WAL}`, '/proc/77/fd/1': '/dev/null' };

  it('is found by the device of its WAL, regardless of process name and path', () => {
    const devices = { '/data': 1, '/other': 2, '/proc/77/fd/9': 2 };
    const at = (path: string): LiveEtcd | undefined =>
      find(path, devices, { '/proc/77/comm': 'k3s-server\n' }, openWal);
    expect(at('/other')?.evidence).toBe(`process 77 has /data/etcd/member/wal/${WAL} open on this disk`);
    expect(at('/data')).toBeUndefined();
  });

  it('is found on both its data disk and its WAL disk if it has --wal-dir', () => {
    const links = { '/proc/9/fd/3': `/b/log/${WAL}`, '/proc/9/fd/4': '/a/etcd/member/snap/db' };
    const devices = { '/a': 1, '/b': 2, '/c': 3, '/proc/9/fd/3': 2, '/proc/9/fd/4': 1 };
    expect(['/a', '/b', '/c'].map((path) => find(path, devices, {}, links)?.pid)).toEqual([9, 9, undefined]);
  });

  it.each([
    [
      'another btrfs subvolume',
      '0:40 /@b /data rw - btrfs /dev/sdb rw',
      '0:40 /@a /new rw - btrfs /dev/sdb rw',
      ' on this',
    ],
    ['another ZFS dataset', '0:40 / /data rw - zfs tank/a rw', '0:41 / /new rw - zfs tank/b rw', ' on this'],
    ['another ZFS pool', '0:40 / /data rw - zfs tank/a rw', '0:41 / /new rw - zfs fast/b rw', undefined],
    [
      'the overlay filesystem of etcdmark’s container',
      '8:1 / /data rw - ext4 /dev/sda1 rw',
      '0:41 / / rw - overlay o upperdir=/x',
      ', possibly on this',
    ],
  ])('detects whether it shares a disk with %s', (_, its, ours, where) => {
    const files = {
      '/proc/77/fdinfo/9': 'pos:\t0\nmnt_id:\t30\n',
      '/proc/77/mountinfo': `30 1 ${its}\n`,
      '/proc/self/mountinfo': `20 1 ${ours}\n`,
    };
    const found = find('/new', { '/new': 1, '/proc/77/fd/9': 2 }, files, openWal);
    expect(found?.evidence).toBe(where && `process 77 has /data/etcd/member/wal/${WAL} open${where} disk`);
  });

  it('is found on another partition of the same disk', () => {
    const files = {
      '/proc/77/fdinfo/9': 'mnt_id:\t30\n',
      '/proc/77/mountinfo': '30 1 8:1 / /data rw - ext4 /dev/sda1 rw\n',
      '/proc/self/mountinfo': '20 1 8:2 / /new rw - ext4 /dev/sda2 rw\n21 1 8:17 / /far rw - ext4 /dev/sdb1 rw\n',
      ...Object.fromEntries(['sda1', 'sda2', 'sdb1'].map((name) => [`/sys/class/block/${name}/partition`, '1'])),
    };
    const partitions = Object.entries({ '8:1': 'sda/sda1', '8:2': 'sda/sda2', '8:17': 'sdb/sdb1' });
    const links = partitions.flatMap(([number, place]) =>
      [`/sys/dev/block/${number}`, `/sys/class/block/${place.slice(4)}`].map((link) => [link, `../${place}`] as const),
    );
    const devices = { '/new': 1, '/far': 2, '/proc/77/fd/9': 3 };
    const pidAt = (path: string): number | undefined =>
      find(path, devices, files, { ...openWal, ...Object.fromEntries(links) })?.pid;
    expect(['/new', '/far'].map(pidAt)).toEqual([77, undefined]);
  });

  it('takes precedence over a temporary member that etcdmark started', () => {
    const temporary = { '/proc/5/fd/9': `/data/etcdmark-temporary-0123456789abcdef/member-1/member/wal/${WAL}` };
    const devices = { '/data': 1, '/proc/5/fd/9': 1, '/proc/77/fd/9': 1 };
    expect(find('/data', devices, {}, temporary)).toMatchObject({ pid: 5, isTemporary: true });
    expect(find('/data', devices, {}, { ...temporary, ...openWal })).toMatchObject({ pid: 77, isTemporary: false });
  });
});

describe('an etcd of another user', () => {
  const devices = { '/data': 1, '/data/etcd': 1, '/log': 2, '/other': 3 };

  it.each(['--data-dir=/data/etcd', '--data-dir\0/data/etcd/', '-data-dir=/data/etcd'])(
    'is located on its disk from its command-line flag %j',
    (flag) => {
      const files = unreadable(`etcd\0${flag}\0--wal-dir=/log\0`);
      expect(['/data', '/log', '/other'].map((path) => find(path, devices, files)?.pid)).toEqual([88, 88, undefined]);
    },
  );

  it.each(['', '--data-dir=default.etcd', '--data-dir=/hidden/etcd'])(
    'is assumed to be on any disk if the flag %j does not reveal its data directory',
    (flag) => {
      const found = find('/other', devices, unreadable(`etcd\0${flag}\0`));
      expect(found).toMatchObject({ pid: 88, needsRoot: true });
      expect(found?.evidence).toMatch(/possibly on this disk$/);
    },
  );

  it('is found in k3s, unless k3s uses another datastore', () => {
    const k3s = unreadable('k3s server', 'k3s-server');
    expect(find('/other', devices, { ...k3s, '/proc/88/net/tcp': listenerLine(2380) })?.pid).toBe(88);
    expect(find('/other', devices, { ...k3s, '/proc/88/net/tcp': listenerLine(6443) })).toBeUndefined();
  });
});

it('assumes that etcd uses the disk if the path contains or is inside a member’s data directory', () => {
  const member = { '/v/member/wal': 1 };
  expect(find('/v', member, {})?.evidence).toContain('/v/member');
  expect(find('/v/member/wal', member, {})?.evidence).toContain('/v/member');
  expect(find('/w', member, {})).toBeUndefined();
});

describe('detecting a running etcd without root', () => {
  it.each([
    ['etcd-v3.4.23', './etcd-v3.4.23\0--data-dir=/data', 88],
    ['kvstore', 'kvstore\0--data-dir=/data\0--listen-client-urls\0http://[::]:2379', 88],
    ['etcdctl', 'etcdctl\0--data-dir=/data', undefined],
    ['etcdmark', 'etcdmark\0--data-dir=/data', undefined],
    ['consul', 'consul\0--data-dir=/data', undefined],
    ['docker', 'docker\0run\0etcd\0--initial-cluster=a=http://a:2380', undefined],
  ])('determines whether a process named %s is an etcd server', (program, commandLine, pid) => {
    expect(find('/data', { '/data': 1 }, unreadable(commandLine, program))?.pid).toBe(pid);
  });

  it.each([
    ['hidepid=2', {}, true],
    ['hidepid=invisible', {}, true],
    ['hidepid=2', { '/proc/1/cmdline': 'init', '/proc/1/comm': 'init' }, undefined],
    ['hidepid=0', {}, undefined],
  ])('with %s and visible processes %o, needs root to rule out a running etcd: %s', (option, visible, needsRoot) => {
    const files = { '/proc/self/mountinfo': `20 1 0:5 / /proc rw - proc proc rw,${option}\n`, ...visible };
    expect(find('/data', { '/data': 1 }, files)?.needsRoot).toBe(needsRoot);
  });
});

it.each([
  ['/data/volume.img', 88],
  ['/other/volume.img', undefined],
])('attributes a loop device to the disk of its backing file %s', (file, pid) => {
  const mounts = [
    '8:0 / /data rw - ext4 /dev/sda rw',
    '8:16 / /other rw - ext4 /dev/sdb rw',
    '7:0 / /new rw - ext4 /dev/loop0 rw',
  ];
  const files = {
    ...unreadable('etcd\0--data-dir=/data'),
    '/proc/self/mountinfo': mounts.map((mount, i) => `${i} 1 ${mount}\n`).join(''),
    '/sys/class/block/loop0/loop/backing_file': `${file}\n`,
  };
  const links = { '/sys/dev/block/8:0': 'sda', '/sys/dev/block/8:16': 'sdb', '/sys/dev/block/7:0': 'loop0' };
  expect(find('/new', { '/data': 1, '/new': 2 }, files, links)?.pid).toBe(pid);
});
