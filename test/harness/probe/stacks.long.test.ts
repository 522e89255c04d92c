/** Short versions of the benchmarks `stacks` and `host-noise`. */
import { existsSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { worstStealShare } from '../../../src/harness/judge/disk/host.ts';
import { etcdmarkOnHost } from '../../bench/support/noisy-host.mjs';
import { withSlowVolume } from '../../bench/support/slow-volume.mjs';
import { applyRemedy, etcdmarkOnStack, STACKS } from '../../bench/support/stacks.mjs';
import { describeWithPeers } from '../../support/peers.ts';
import { mountRefusal } from '../../support/small-volume.ts';

vi.setConfig({ maxConcurrency: 2 });

const itAsRoot = it.skipIf(mountRefusal() !== undefined);
/** A short probe has few samples, so one hiccup of the host can change its result. */
const RETRY = { retry: 2 };
/** The stacks' daemons share the CPUs with the probe. With more steal time, a volume is slower than its settings. */
const MAX_STEAL_SHARE = 0.1;

async function probeOn(settings, skip, duration = '10s', ...flags) {
  const probe = await etcdmarkOnStack(settings, 'probe', '--duration', duration, ...flags);
  skip(worstStealShare(probe.hostDelays) > MAX_STEAL_SHARE, 'too much steal time');
  return probe;
}

describeWithPeers(['qemu-storage-daemon', 'nbdkit', 'nbdfuse', 'ceph-osd'], 'a probe of a real volume', () => {
  // Each stack has its own memory and daemons, and mostly waits for its limit, so two can run at once.
  // The changes make each fault clear within a short probe, on a fast host too.
  itAsRoot.concurrent.for([
    ['qemu-500', { IOPS: 300 }],
    ['blkio-300', {}],
    ['qemu-6mib', {}],
    ['qemu-burst', { BURST_S: 1 }, '15s'],
    ['qemu-tar', { MIB_PER_S: 60, BURST_MIB_PER_S: 60, NEIGHBOR_MIB: 200, NEIGHBOR_PAUSE_S: 5 }, '25s'],
    ['nbdkit-1ms', { DELAY_MS: 4 }],
  ])(
    'finds why the storage setup %s fails, and no longer fails it once the suggested fix is applied',
    RETRY,
    async ([name, changes, duration], { skip }) => {
      const settings = { ...STACKS[name].settings, ...changes };
      skip(settings.KIND === 'blkio' && !existsSync('/sys/fs/cgroup/blkio'), 'needs cgroup v1');
      const probe = await probeOn(settings, skip, duration);
      expect(probe).toMatchObject({ diskVerdict: 'fail', causeCode: STACKS[name].cause });
      expect((await probeOn(applyRemedy(settings, probe), skip)).diskVerdict).not.toBe('fail');
    },
  );

  itAsRoot('blames fsync latency, not an IOPS or throughput limit, on unthrottled Ceph', RETRY, async ({ skip }) => {
    const probe = await probeOn(STACKS.ceph.settings, skip, '10s', '--budget', '2ms');
    expect(probe).toMatchObject({ diskVerdict: 'fail', causeCode: 'slow-sync' });
  });

  itAsRoot('fails the host and not the disk if the process is paused', RETRY, async () => {
    const probe = await withSlowVolume({ SYNC_MS: 0.3, TMPDIR: '/dev/shm' }, (path) =>
      etcdmarkOnHost('pauses', 'probe', path, '--duration', '9s'),
    );
    expect(probe).toMatchObject({ verdict: 'fail', hostVerdict: 'fail' });
    expect(probe.checks.find(({ id }) => id === 'stall').verdict).toBe('pass');
    expect(probe.hostDelays.longestPauseMs).toBeGreaterThan(1400);
  });
});
