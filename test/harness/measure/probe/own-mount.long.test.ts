/** --require-mount with real mounts. Each case has a mount namespace of its own. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { HAS_SANDBOX, openSandbox, type Sandbox, succeeds } from '../../../support/sandbox.ts';

describe.runIf(HAS_SANDBOX)('--require-mount', () => {
  let sandbox: Sandbox;
  beforeAll(async () => {
    sandbox = await openSandbox();
    await succeeds(sandbox.run('mkdir -p a/etcd b/var/lib/docker plain root layer; touch b/var/lib/docker/hosts'));
  });
  afterAll(() => sandbox.close());

  /** The refusal, or undefined if the disk was probed. */
  async function refusal(setUp: string, path: string, prefix = ''): Promise<string | undefined> {
    const probe = `${prefix} etcdmark probe ${path} --require-mount --recipe wal --duration 1s --json`;
    const { exitCode, stdout, stderr } = await sandbox.run(`unshare --mount sh -ec '${setUp}; ${probe}'`);
    if (exitCode === 2) return stderr.replace(/\s+/g, ' ');
    expect(stdout, stderr).toContain('walFsyncMs');
    return undefined;
  }

  /** An /etc with only these lines in its fstab. */
  const fstab = (lines: string): string => `mount -t tmpfs tmpfs /etc; printf "${lines}" > /etc/fstab`;

  it.each([
    ['a mounted volume', fstab('UUID=1 $S/a ext4 defaults 0 2\\n'), 'a/etcd', undefined],
    ['a volume that is commented out in fstab', fstab('#UUID=1 $S/a/etcd ext4 defaults\\n'), 'a/etcd', undefined],
    [
      'an unmounted volume',
      fstab('UUID=1\\t$S/a/etcd/\\text4 nofail\\r\\n'),
      'a/etcd',
      'in /etc/fstab but not mounted',
    ],
    ['an unmounted, missing path', fstab('UUID=1 $S/a/new ext4\\n'), 'a/new', 'in /etc/fstab but not mounted'],
    [
      'an unmounted volume behind a symlink',
      `ln -s a link; ${fstab('UUID=1 $S/link/new ext4\\n')}`,
      'a/new',
      'in /etc/fstab but not mounted',
    ],
    ['a volume on /mnt', 'mount --bind a /mnt', '/mnt', undefined],
    ['a directory in /mnt', 'mount --bind a /mnt', '/mnt/etcd', 'is on /mnt, not on a dedicated mount'],
    ['a missing directory in /mnt', 'mount --bind a /mnt', '/mnt/new', 'is on /mnt, not on a dedicated mount'],
    ['a volume below /mnt', 'mount --bind a /mnt; mount --bind b /mnt/etcd', '/mnt/etcd', undefined],
  ])('accepts only a dedicated mount on a host: %s', async (_, setUp, path, expected) => {
    expect(await refusal(setUp, path)).toEqual(expected && expect.stringContaining(expected));
  });

  /** An overlay as the root, whose layers cannot be seen from inside. Volume b plays the root disk of its host. */
  const CONTAINER = [
    'mount -t tmpfs tmpfs layer',
    'mkdir layer/upper layer/work',
    'mount -t overlay -o lowerdir=/,upperdir=$S/layer/upper,workdir=$S/layer/work overlay root',
    'for folder in proc sys dev; do mount --rbind /$folder root/$folder; done',
    'mkdir -p root/disk root$PROJECT root$S/bin',
    'mount --bind $PROJECT root$PROJECT',
    'mount --bind bin root$S/bin',
    'touch root/etc/hosts',
    'mount --bind b/var/lib/docker/hosts root/etc/hosts',
  ]
    .join('; ')
    .replaceAll('$PROJECT', process.cwd());

  it.each([
    ['a whole volume, as a PersistentVolume or with docker run -v', 'a', '/disk', undefined],
    ['a new directory in a volume', 'a', '/disk/new', undefined],
    ['a plain directory of the host', 'plain', '/disk', 'not on a whole volume'],
    ['the root disk of the host', 'b', '/disk', 'is on the root filesystem of the host'],
    ['a directory of the container', 'a', '/opt', 'not on a dedicated mount'],
  ])('accepts only a dedicated mount in a container: %s', async (_, given, path, expected) => {
    const found = await refusal(`${CONTAINER}; mount --bind ${given} root/disk`, path, 'chroot root');
    expect(found).toEqual(expected && expect.stringContaining(expected));
  });
});
