/** What a probe of a real volume measures on any host. rules/disk/recorded-stacks.test.ts has the causes and their remedies. */
import { existsSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { etcdmarkOnHost } from '../../../bench/support/noisy-host.mjs';
import { withSlowVolume } from '../../../bench/support/slow-volume.mjs';
import { CLEAR_FAULTS, etcdmarkOnStack } from '../../../bench/support/stacks.mjs';
import { describeWithPeers } from '../../../support/peers.ts';
import { mountRefusal } from '../../../support/small-volume.ts';

vi.setConfig({ maxConcurrency: 2 });

const itAsRoot = it.skipIf(mountRefusal() !== undefined);

/** A slow host can only make a volume seem slower than its settings. */
const MEASURED_FAULTS = {
  'qemu-500': ({ traits }) => traits.iops < 450,
  'blkio-300': ({ traits }) => traits.iops < 450,
  'qemu-6mib': ({ traits }) => traits.bytesPerS < 9 * 2 ** 20,
  'qemu-burst': ({ traits }) => traits.iops < 225,
  'qemu-tar': ({ warnings, checks }) => /\btar\b/.test(JSON.stringify([warnings, checks])),
  'nbdkit-1ms': ({ traits }) => traits.idleSyncMs.p50 > 4,
  ceph: ({ walFsyncMs }) => walFsyncMs.count > 0,
};

describeWithPeers(['qemu-storage-daemon', 'nbdkit', 'nbdfuse', 'ceph-osd'], 'a probe of a real volume', () => {
  // Each stack has its own memory and daemons, and mostly waits for its limit, so two can run at once.
  itAsRoot.concurrent.for(Object.entries(CLEAR_FAULTS))(
    'measures the fault of the storage setup %s, and does not pass it',
    async ([name, { settings, durationS, budgetMs }], { expect, skip }) => {
      skip(settings.KIND === 'blkio' && !existsSync('/sys/fs/cgroup/blkio'), 'needs cgroup v1');
      const flags = [`--duration=${durationS}s`, ...(budgetMs ? [`--budget=${budgetMs}ms`] : [])];
      const probe = await etcdmarkOnStack(settings, 'probe', ...flags);
      expect(probe).toSatisfy(MEASURED_FAULTS[name]);
      expect(probe.diskVerdict).not.toBe('pass');
    },
  );

  itAsRoot('fails the host if the process is paused', async () => {
    const probe = await withSlowVolume({ SYNC_MS: 0.3, TMPDIR: '/dev/shm' }, (path) =>
      etcdmarkOnHost('pauses', 'probe', path, '--duration', '9s'),
    );
    expect(probe).toMatchObject({ verdict: 'fail', hostVerdict: 'fail' });
    expect(probe.checks.find(({ id }) => id === 'stall').verdict).not.toBe('fail');
    expect(probe.hostDelays.longestPauseMs).toBeGreaterThan(1400);
  });
});
