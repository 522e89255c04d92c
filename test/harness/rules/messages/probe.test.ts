/** The sentences of a probe and of its checks. */
import { expect, it } from 'vitest';
import { fioResults } from '../../../../src/harness/jobs/disk/rules/fio.result.ts';
import { worstProbe } from '../../../../src/harness/rules/disk/probe.result.ts';
import { judgeDisk } from '../../../../src/harness/rules/disk/checks.ts';
import { sizeDatabase } from '../../../../src/harness/rules/sizing.ts';
import type { Window } from '../../../../src/harness/rules/disk/windows.ts';
import { toStoredCheck } from '../../../../src/harness/rules/disk/checks.messages.ts';
import { emptyLatency, type Probe } from '../../../../src/harness/results/run/index.ts';
import { facts, judged, observed, traitsOf } from '../disk/observations.ts';
import { bucketed, exactly, timed } from '../loaded.ts';

const worded = (window: Window) => toStoredCheck(judgeDisk([window])[0]!);
const slow = (count: number): Partial<Probe> => ({ walFsyncMs: timed(1000, count, 30) });
const fast = { ...traitsOf(1), backendCommitMs: timed(600, 0, 0) };
const fewIops = { backendCommitMs: timed(600, 100, 40), ...traitsOf(1, 1, 1e8, 3000) };

it.each([
  [timed(200, 3, 60), 'there are too few samples'],
  [timed(1000, 11, 60), '1.1% of samples exceeded the limit, too close to the allowed 1%'],
  [bucketed({ 2: 989, 16: 11 }), 'up to 1.1% of samples exceeded the limit, too close to the allowed 1%'],
  [bucketed({ 2: 970, 16: 30 }), 'the limit lies inside a histogram bucket'],
  [emptyLatency(), 'some metrics were not measured'],
])('says why a p99 is inconclusive: %#', (walFsyncMs, because) => {
  expect(worded({ walFsyncMs }).because).toBe(because);
});

it.each<[Window, string]>([
  [
    { member: 'b', fromS: 300, toS: 600, walFsyncMs: timed(3000, 90, 12) },
    'WAL fsync p99 of b from 5 min to 10 min: 12 ms (must be below 10 ms)',
  ],
  [{ backendCommitMs: timed(600, 60, 40) }, 'Backend commit p99: 40 ms (should be below 25 ms, fails at 100 ms)'],
])('states the value and limit of a check, and its member and time range if any (%#)', (window, text) => {
  expect(worded(window).text).toBe(text);
});

it.each<[string, RegExp, Partial<Probe>]>([
  ['a passing verdict', /^To catch rare stalls, probe for longer: --duration 30m$/, fast],
  [
    'a passing verdict but no backend commits',
    /^Backend commits .* not tested\. To test them, run: etcdmark probe \/var\/lib\/etcd$/,
    {},
  ],
  ['slow syncs', /^Use storage that completes a small fsync in under 2 ms/, { ...slow(100), ...traitsOf(6) }],
  ['a borderline p99 after 1 min', /^For a conclusive result, probe for longer: --duration 5m$/, slow(11)],
  [
    'a borderline p99 after 5 min',
    /^The disk has no spare capacity .* Use a faster disk/,
    { ...slow(11), durationS: 300 },
  ],
  ['slow commits', /^For faster commits, provision at least [\d,]+ IOPS/, fewIops],
  [
    'slow commits on a small volume',
    /^This volume \(954 MiB\) is too small for the recommended 8 GiB quota\. Resize it to 20 GiB\. For faster commits/,
    {
      ...fewIops,
      sizing: sizeDatabase(1e8, false),
      database: { sizeBytes: 1e8, quotaBytes: 2e9, roomBytes: 1e9, isGiven: false },
    },
  ],
])('suggests what to do next after a disk probe with %s', (_, next, changes) => {
  expect(judged(changes).next).toMatch(next);
});

it.each<[Partial<Probe>, RegExp]>([
  [{ ...slow(100), ...traitsOf(5.1) }, /even a small fsync takes 5.1 ms with no other load$/],
  [{ ...slow(100), ...traitsOf(4, 9) }, /^the disk takes 5 ms to wake up from idle$/],
  [{ ...slow(100), ...traitsOf(4, 4, 29e6) }, /throughput is limited to about 27.7 MiB\/s$/],
  [fewIops, /limited to about 3,000 IOPS/],
])('includes the measured value in the description of a cause (%#)', (changes, cause) => {
  expect(judged(changes).cause).toMatch(cause);
});

it('names the mount option to remove', () => {
  const mounted = { ...facts('sata-ssd'), mount: { filesystem: 'ext4', options: ['rw', 'barrier=0'] } };
  const { next, warnings } = judged({}, { observations: observed('sata-ssd', { facts: mounted }) });
  expect(next).toContain('Remove barrier=0');
  expect(warnings).toMatchObject([{ isUnsafe: true, next }]);
});

it('reports a fio job’s error, and that its fsync count is only a lower bound', () => {
  const job = { name: 'a', version: 'fio-3.33', error: 28, syncs: { percentiles: [{ level: 99, ms: 4 }] } };
  const [error, origin] = fioResults([job], 'f', { name: 'etcd', p99Ms: 10, source: 'etcd' })[0]!.warnings;
  expect(error!.text).toContain('no space left');
  expect(origin!.text).toContain('lower bound');
});

it('picks the probe with the worst verdict to represent several', () => {
  const probe = judged();
  const worst = worstProbe([probe, { ...probe, path: 'second', verdict: 'fail' }]);
  expect(worst).toMatchObject({ path: 'second', verdict: 'fail' });
  expect(worst.warnings.at(-1)?.text).toContain('/var/lib/etcd: pass');
  expect(worstProbe([probe])).toBe(probe);
});

it('picks the slowest probe among those with the same verdict', () => {
  const probes = [2, 4, 3].map((ms) => ({ ...judged(), walFsyncMs: exactly(ms) }));
  expect(worstProbe(probes).walFsyncMs.p99).toBe(4);
});
