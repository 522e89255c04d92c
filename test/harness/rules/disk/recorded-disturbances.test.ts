/** Judges again what `npm run bench -- disk-or-host` recorded, beside a real etcd's health on each volume. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { probeResult } from '../../../../src/harness/rules/disk/probe.result.ts';

const recordings = JSON.parse(
  gunzipSync(readFileSync(new URL('recorded-disturbances.json.gz', import.meta.url))).toString(),
);

it.each([
  ['slow-while-frozen', 'misses', 'inconclusive', 'host-paused'],
  ['flush-holds-cpu', 'misses', 'fail', undefined],
  ['image-pull', 'misses', 'fail', 'other-writer'],
  ['sleepy', 'misses', 'fail', 'wakes-up'],
  ['busy-cpus', 'near a limit', 'pass', undefined],
])('gives the recording %s (etcd: %s) the disk verdict %s', (name, ...expected) => {
  const { diskVerdict, causeCode } = probeResult(recordings[name].measured);
  expect([recordings[name].etcd, diskVerdict, causeCode]).toEqual(expected);
});

it('names the writer even if the host’s delays leave the verdict open', () => {
  const { measured } = recordings['image-pull'];
  const windows = measured.windows.map((window) => ({ ...window, hostSplit: { ...window.hostSplit, unseenMs: 5000 } }));
  const { checks } = probeResult({ ...measured, windows });
  expect(checks.find(({ id }) => id === 'wal-fsync')).toMatchObject({
    verdict: 'inconclusive',
    cause: expect.stringContaining('(tar)'),
    remedy: 'own-disk',
  });
});

it('does not blame power saving if the fsyncs after a rest met a slow period', () => {
  const { traits, warnings } = probeResult(recordings['slow-while-frozen'].measured);
  expect(traits.idleSyncMs.p50).toBeGreaterThan(10);
  expect(warnings.map(({ code }) => code)).not.toContain('slow-wake-up');
});
