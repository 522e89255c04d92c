import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { recordFacts } from '../../../../src/harness/measure/host/index.ts';
import type { RecordedTree } from '../../../../src/harness/measure/host/tree.ts';
import { volumeFacts } from '../../../../src/harness/measure/host/volume.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';

const FIXTURES = new URL('fixtures/', import.meta.url);

function fixture(name: string): RecordedTree {
  return JSON.parse(readFileSync(new URL(`${name}.json`, FIXTURES), 'utf8')) as RecordedTree;
}

function facts(name: string, changedFiles: Record<string, string> = {}) {
  const tree = fixture(name);
  return volumeFacts(recordedTree({ ...tree, files: { ...tree.files, ...changedFiles } }), tree.path);
}

/** Every fixture: class, storage, filesystem, stack from the mounted device down. */
const EXPECTED: Readonly<Record<string, readonly [string, string, string, readonly string[]]>> = {
  'aws-nitro-ebs': ['aws-ebs', 'network', 'xfs', ['nvme1n1']],
  'aws-instance-store': ['aws-instance-store', 'local', 'ext4', ['nvme2n1']],
  'aws-xen-ebs': ['aws-ebs', 'network', 'ext4', ['xvda1 (partition)', 'xvda']],
  'gcp-pd-nvme': ['gcp-pd', 'network', 'ext4', ['nvme0n1p1 (partition)', 'nvme0n1']],
  'gcp-pd-scsi': ['gcp-pd', 'network', 'ext4', ['sda1 (partition)', 'sda']],
  'azure-scsi': ['azure-disk', 'network', 'xfs', ['dm-0 (lvm data-etcd)', 'sdc']],
  'azure-nvme': ['azure-disk', 'network', 'ext4', ['nvme0n2']],
  'nvme-luks-lvm': [
    'nvme',
    'local',
    'ext4',
    ['dm-3 (lvm vg-etcd)', 'dm-0 (crypt luks-root)', 'nvme0n1p3 (partition)', 'nvme0n1'],
  ],
  'md-raid1-hdd': ['hdd', 'local', 'ext4', ['md0 (md raid1)', 'sda1 (partition)', 'sdb1 (partition)', 'sda', 'sdb']],
  'sata-ssd': ['ssd', 'local', 'xfs', ['sdb1 (partition)', 'sdb']],
  zfs: ['zfs', 'layered', 'zfs', []],
  'btrfs-subvolume': ['nvme', 'local', 'btrfs', ['nvme0n1p2 (partition)', 'nvme0n1']],
  'docker-overlay': ['overlay', 'layered', 'overlay', []],
  'docker-volume': ['qemu-disk', 'virtual', 'ext4', ['sda2 (partition)', 'sda']],
  nfs: ['nfs', 'network', 'nfs4', []],
  tmpfs: ['tmpfs', 'memory', 'tmpfs', []],
  'loop-file': ['loop', 'layered', 'ext4', ['loop0 (loop /var/img/etcd.img)']],
  'vmware-thin': ['vmware-disk', 'virtual', 'xfs', ['dm-0 (lvm rhel-root)', 'sda2 (partition)', 'sda']],
  'multipath-san': ['san', 'network', 'xfs', ['dm-5 (multipath mpatha)', 'sdc', 'sdd']],
  'ceph-rbd': ['ceph-rbd', 'network', 'ext4', ['rbd0']],
  'cgroup-v1': ['virtual-disk', 'virtual', 'ext4', ['vda']],
  'firecracker-virtio': ['virtual-disk', 'virtual', 'ext4', ['vda']],
};

describe('detected volume properties', () => {
  it.each(Object.entries(EXPECTED))('identify the storage of %s', (name, [volume, storage, filesystem, stack]) => {
    const found = facts(name);
    expect(found.class).toMatchObject({ name: volume, storage });
    expect(found.mount?.filesystem).toBe(filesystem);
    expect(found.stack).toEqual(stack);
  });

  it('are tested for every fixture, and each fixture names its origin', () => {
    const names = readdirSync(FIXTURES).map((file) => file.replace(/\.json$/, ''));
    expect(names.sort()).toEqual(Object.keys(EXPECTED).sort());
    for (const name of names) expect(fixture(name).origin, name).toMatch(/^(recorded$|built from )/);
  });

  it('include queue, cache and model of the disk under an encrypted logical volume', () => {
    const { disks, mount, host } = facts('nvme-luks-lvm');
    expect(disks).toMatchObject([
      {
        name: 'nvme0n1',
        model: 'Samsung SSD 990 PRO 1TB',
        rotational: false,
        scheduler: 'none',
        writeCache: 'write back',
        fua: true,

        sizeBytes: 1953525168 * 512,
        transport: 'nvme',
      },
    ]);
    expect(mount?.options).toContain('nobarrier');
    expect(host).toEqual({
      swapBytes: 8388604 * 1024,
      swappiness: 60,
      transparentHugePages: 'always',
      cpuGovernor: 'powersave',
    });
  });

  it('describe the innermost mount, even if its name contains a space', () => {
    expect(facts('sata-ssd').mount?.mountPoint).toBe('/srv/with space');
    expect(facts('docker-volume').mount?.mountPoint).toBe('/var/lib/etcd');
  });

  it('include the write throughput and IOPS limits of cgroup v1 and v2', () => {
    expect(facts('azure-scsi').limits).toEqual([
      { cgroup: '/kubepods', device: '8:32', writeBytesPerS: 2097152, writesPerS: 120 },
    ]);
    expect(facts('cgroup-v1').limits).toEqual([
      { cgroup: '/docker/abc', device: '254:0', writeBytesPerS: 1048576, writesPerS: 200 },
    ]);
  });

  it('include a cgroup IOPS limit on a logical volume', () => {
    const { limits } = facts('azure-scsi', { '/sys/fs/cgroup/kubepods/io.max': '253:0 wbps=max wiops=100\n' });
    expect(limits).toEqual([{ cgroup: '/kubepods', device: '253:0', writesPerS: 100 }]);
  });

  it('distinguish Hyper-V from Azure', () => {
    const found = facts('azure-scsi', { '/sys/class/dmi/id/chassis_asset_tag': '1234-5678\n' });
    expect(found.class).toMatchObject({ name: 'hyper-v-disk', storage: 'virtual' });
  });

  it.each(['nvme_card', 'nvme_card0', 'nvme_card11'])('recognize %s as a Google Local SSD', (model) => {
    expect(facts('gcp-pd-nvme', { '/sys/class/block/nvme0n1/device/model': model }).class.name).toBe('gcp-local-ssd');
  });

  it('are empty if nothing can be read', () => {
    const found = volumeFacts(recordedTree({ files: {}, links: {} }), '/x');
    expect(found).toMatchObject({ mount: undefined, device: undefined, disks: [], limits: [] });
    expect(found.class.name).toBe('unknown');
  });

  it('list each device once if the device stack has a cycle', () => {
    const tree = fixture('azure-scsi');
    const links = { ...tree.links, '/sys/class/block/sdc/slaves/dm-0': '../../dm-0' };
    expect(volumeFacts(recordedTree({ ...tree, links }), tree.path).stack.length).toBe(2);
  });
});

describe('recording volume properties', () => {
  it.each(Object.keys(EXPECTED))(
    'gives the same volume properties from the recording as from the original: %s',
    (name) => {
      const tree = fixture(name);
      const recorded = recordFacts(recordedTree(tree), tree.path);
      expect(recorded.origin).toBe('recorded');
      const before = volumeFacts(recordedTree(tree), tree.path);
      const after = volumeFacts(recordedTree(recorded), tree.path);
      const anonymous = (disks: typeof before.disks) => disks.map((disk) => ({ ...disk, serial: undefined }));
      expect({ ...after, disks: anonymous(after.disks) }).toEqual({ ...before, disks: anonymous(before.disks) });
    },
  );

  it('omits a private asset tag', () => {
    const tree = recordedTree({ files: { '/sys/class/dmi/id/chassis_asset_tag': 'rack-7' }, links: {} });
    expect(JSON.stringify(recordFacts(tree, '/'))).not.toContain('rack-7');
  });

  it('omits serial numbers and other mounts', () => {
    const tree = fixture('nvme-luks-lvm');
    const text = JSON.stringify(recordFacts(recordedTree(tree), tree.path));
    expect(text).not.toContain('S6Z1NJ0W123456X');
    expect(text).not.toContain('vg-root');
  });
});
