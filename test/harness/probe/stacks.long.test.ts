/** Short versions of the benchmarks `stacks` and `host-noise`. */
import { expect, it } from 'vitest';
import { etcdmarkOnHost } from '../../bench/support/noisy-host.mjs';
import { withSlowVolume } from '../../bench/support/slow-volume.mjs';
import { applyRemedy, etcdmarkOnStack, STACKS } from '../../bench/support/stacks.mjs';
import { existsSync } from 'node:fs';
import { describeWithPeers } from '../../support/peers.ts';
import { mountRefusal } from '../../support/small-volume.ts';

const itAsRoot = it.skipIf(mountRefusal() !== undefined);
/** The stacks' daemons share the CPUs with the probe, so a burst of steal time can slow a healthy volume down. */
const RETRY = { retry: 2 };
const probeOn = (settings, duration = '10s') => etcdmarkOnStack(settings, 'probe', '--duration', duration);

describeWithPeers(['qemu-storage-daemon', 'nbdkit', 'nbdfuse', 'ceph-osd'], 'a probe of a real volume', () => {
  // The changes make each fault clear within a short probe, on a fast host too.
  itAsRoot.for([
    ['qemu-500', { IOPS: 300 }],
    ['blkio-300', {}],
    ['qemu-6mib', {}],
    ['qemu-burst', { BURST_S: 1 }, '15s'],
    ['qemu-tar', { MIB_PER_S: 60, BURST_MIB_PER_S: 60, NEIGHBOR_MIB: 200, NEIGHBOR_PAUSE_S: 5 }, '25s'],
    ['nbdkit-1ms', { DELAY_MS: 4 }],
  ])(
    'finds the cause on %s, and its remedy removes the failure',
    RETRY,
    async ([name, changes, duration], { skip }) => {
      const settings = { ...STACKS[name].settings, ...changes };
      skip(settings.KIND === 'blkio' && !existsSync('/sys/fs/cgroup/blkio'), 'needs cgroup v1');
      const probe = await probeOn(settings, duration);
      expect(probe).toMatchObject({ diskVerdict: 'fail', causeCode: STACKS[name].cause });
      expect((await probeOn(applyRemedy(settings, probe))).diskVerdict).not.toBe('fail');
    },
  );

  itAsRoot('does not blame a limit on Ceph, which has none', RETRY, async () => {
    const probe = await etcdmarkOnStack(STACKS.ceph.settings, 'probe', '--duration', '10s', '--budget', '2ms');
    expect(probe).toMatchObject({ diskVerdict: 'fail', causeCode: 'slow-sync' });
  });

  itAsRoot('fails the host and not the disk if the process is paused', RETRY, async () => {
    const probe = await withSlowVolume({ SYNC_MS: 0.3, TMPDIR: '/dev/shm' }, (path) =>
      etcdmarkOnHost('pauses', 'probe', path, '--duration', '9s'),
    );
    expect(probe).toMatchObject({ verdict: 'fail', reason: 'host-pause', stalls: { count: 0 } });
    expect(probe.hostDelays.longestPauseMs).toBeGreaterThan(1400);
  });
});
