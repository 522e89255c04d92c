/** Judges probes again that met real steal time, which cannot be injected. The rules were developed on these recordings. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { unseenDelayMs } from '../../../../src/harness/rules/disk/host-split.ts';
import { worstStealShare } from '../../../../src/harness/rules/disk/host.ts';
import { judged } from './observations.ts';

const recordings = JSON.parse(gunzipSync(readFileSync(new URL('recorded-steal.json.gz', import.meta.url))).toString());

it.each([
  // Healthy volumes, which must not fail.
  ['qemu, 3,000 IOPS', 5, 'pass', []],
  ['virtio', 10, 'pass', []],
  ['blkio, 3,600 IOPS', 15, 'pass', ['host-steal']],
  ['qemu, 3,600 IOPS', 24, 'inconclusive', ['host-steal']],
  ['qemu, 110 MiB/s, first short probe', 33, 'inconclusive', ['host-steal']],
  ['qemu, 110 MiB/s, second short probe', 38, 'inconclusive', ['host-steal']],
  ['qemu, 110 MiB/s', 39, 'inconclusive', ['host-steal']],
  ['fast flushes, with freezes', 43, 'inconclusive', ['host-steal']],
  ['fast flushes, under a CPU quota', 7, 'inconclusive', ['host-quota']],
  // Slow volumes, which must not pass. The recordings lack the disk counters that show burst credits and other writers.
  ['qemu, 6 MiB/s', 6, 'fail', ['low-throughput']],
  ['qemu, 500 IOPS', 9, 'fail', ['low-iops']],
  ['2% slow flushes, with freezes', 9, 'fail', []],
  ['qemu, 150 IOPS after a burst', 13, 'fail', ['low-iops']],
  ['Ceph', 33, 'fail', ['slow-sync', 'host-steal']],
  ['qemu, with tar', 37, 'fail', ['stalls', 'host-steal']],
])(
  'gives the recorded disk probe "%s" with %i percent steal time the disk verdict %s',
  (name, stealPercent, verdict, causes) => {
    const { hostDelays } = recordings[name];
    // The recordings have no single calls to select from, so the quiet ones stand in for the representative ones.
    const { split, lateShare } = hostDelays;
    const unseenMs = unseenDelayMs(worstStealShare(hostDelays), 0);
    const { diskVerdict, checks } = judged(recordings[name], {
      windows: [{ ...recordings[name], hostSplit: { ...split, representative: split.quiet, lateShare, unseenMs } }],
    });
    expect(Math.abs(100 * worstStealShare(hostDelays) - stealPercent)).toBeLessThan(1);
    expect([diskVerdict, [...new Set(checks.flatMap(({ causeCode }) => causeCode ?? []))]]).toEqual([verdict, causes]);
  },
);
