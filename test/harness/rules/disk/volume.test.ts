/** A volume that can lose acknowledged writes, or that lacks what a plan needs, fails however fast its syncs are. */
import { describe, expect, it } from 'vitest';
import { findBlockingCheck } from '../../../../src/harness/rules/disk/stored.ts';
import { runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { judgeDisk } from '../../../../src/harness/rules/disk/checks.ts';
import type { Observations } from '../../../../src/harness/rules/disk/warnings.ts';
import { emptyLatency } from '../../../../src/harness/results/run/index.ts';
import { buildRun } from '../../../support/run-builder.ts';
import { judged, observed } from './observations.ts';

const remote = buildRun({ durationS: 3, kind: 'endpoints' });

const probed = (changes: Partial<Observations>, facts: Partial<Observations['facts']>) => {
  const usual = observed('sata-ssd');
  const observations = { ...usual, ...changes, facts: { ...usual.facts, ...facts } };
  return judged({}, { observations });
};

describe.each([
  ['nobarrier', 'fail'],
  ['barrier=0', 'fail'],
  ['fsync_mode=nobarrier', 'fail'],
  ['barrier=1', 'pass'],
])('the mount option %s', (option, verdict) => {
  const isUnsafe = verdict === 'fail';

  it(`gives the verdict ${verdict} to a probe on a busy host, and to its saved disk model`, () => {
    const probe = probed({ cpuWaitShare: 0.5 }, { mount: { filesystem: 'ext4', options: ['rw', option] } });
    expect([probe.verdict, findBlockingCheck(probe)?.verdict ?? 'pass']).toEqual([verdict, verdict]);
    expect(probe.warnings.some((one) => one.isUnsafe)).toBe(isUnsafe);
    expect(probe.checks[0]!.remedy).toBe(isUnsafe ? 'no-barrier' : undefined);
  });

  it(`gives the verdict ${verdict} to a run`, () => {
    const volume = { ...judged().volume, mountOptions: `rw,${option}` };
    const run = runResult({ ...remote, target: { ...remote.target, volume } });
    expect(run.verdict).toBe(verdict);
    expect(run.findings.some(({ code }) => code === 'disk-unsafe')).toBe(isUnsafe);
  });
});

it.each([
  [0, true, 'fail'],
  [0, false, 'inconclusive'],
  [1000, true, 'pass'],
])('judges %d device flushes in 1,000 fsyncs (kernel counts flushes: %s) as %s', (flushes, countsFlushes, verdict) => {
  const probe = probed({ during: { flushes }, syncs: 1000, countsFlushes }, { disks: [{ writeCache: 'write back' }] });
  expect(probe.verdict).toBe(verdict);
});

const GIB = 2 ** 30;
const MINIMUM = { sizeBytes: 4 * GIB, iops: 4000, mibPerS: 20 };

it.each([
  [{}, 'pass pass pass'],
  [{ sizeBytes: 4 * GIB - 1 }, 'fail pass pass'],
  [{ iops: 3999 }, 'pass pass inconclusive'],
  [{ iops: 3000 }, 'pass pass inconclusive'],
  [{ iops: 2999 }, 'pass pass fail'],
  [{ mibPerS: 14.9 }, 'pass fail pass'],
  // 10 MiB/s are 2,560 pages a second, whatever the limit of IOPS is.
  [{ mibPerS: 10, iops: 2400 }, 'pass fail inconclusive'],
  [{ mibPerS: 10, iops: 1000 }, 'pass fail fail'],
  [{ sizeBytes: undefined, iops: undefined, mibPerS: undefined }, 'inconclusive inconclusive inconclusive'],
])('checks the size, throughput and IOPS of a volume with %j against the minimum: %s', (has, verdicts) => {
  const checks = judgeDisk([{ minimum: MINIMUM, has: { ...MINIMUM, ...has } as typeof MINIMUM }]);
  const verdictOf = (id: string) => checks.find((check) => check.id === id)?.verdict;
  expect(['size', 'throughput', 'iops'].map(verdictOf).join(' ')).toBe(verdicts);
});

it.each([
  ['size', { minimum: { sizeBytes: 1 } }],
  ['iops', { minimum: { iops: 1 } }],
  ['throughput', { minimum: { mibPerS: 1 } }],
  ['write-wait', { writeWaitMs: emptyLatency() }],
])('does not pass the %s check without a measurement', (id, subject) => {
  expect(judgeDisk([subject])).toMatchObject([{ id, verdict: 'inconclusive', doubt: 'not-measured' }]);
});

it.each([
  [null, [{ id: 'safety', verdict: 'pass' }]],
  [undefined, []],
])('passes the durability check only if durability was examined (unsafe: %s)', (unsafe, checks) => {
  expect(judgeDisk([{ unsafe }])).toMatchObject(checks);
});
