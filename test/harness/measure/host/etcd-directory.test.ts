import { expect, it } from 'vitest';
import { etcdDirectory } from '../../../../src/harness/measure/host/installation.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';

const member = { '/proc/7/comm': 'etcd\n', '/proc/7/cmdline': 'etcd\0--data-dir=/data\0--wal-dir=/fast/wal\0' };
const open = {
  '/proc/7/fd/8': '/data/member/snap/db',
  '/proc/7/fd/9': '/fast/wal/0000000000000000-0000000000000000.wal',
};

it.each([
  ['a new host', '/var/lib/etcd', {}, {}],
  ['a member with --wal-dir', '/fast/wal', member, open],
  ['k3s, without root', '/var/lib/rancher/k3s/server/db/etcd', { '/var/lib/rancher/k3s/server': '' }, {}],
])('for %s, selects the directory %s to probe', (_, expected, files, links) => {
  expect(etcdDirectory(recordedTree({ files, links }))).toBe(expected);
});
