/** A check is skipped for a subject without its inputs. These tests fail if a command does not supply one. */
import { expect, it } from 'vitest';
import { CHECKS, checksAffectedIn, timingOf } from '../../../../src/harness/rules/disk/checks.ts';
import { findBlockingCheck } from '../../../../src/harness/rules/disk/stored.ts';
import { DISK_METRICS, memberChecks } from '../../../../src/harness/rules/run/disks.ts';
import { resultsOn, traceOf } from '../../laws/commands.ts';
import { timed } from '../loaded.ts';
import { probeOf } from './formula-disk.ts';

const plan = { writesPerS: 50, minimum: { sizeBytes: 1, iops: 1, mibPerS: 1 } };
const probe = await probeOf({ host: (atMs) => atMs }, { plan, durationS: 320 });
const { run } = resultsOn(await traceOf([]));

it.each(Object.keys(CHECKS))('a probe supplies the measurement for the check %s', (id) => {
  expect(probe.checks.find((check) => check.id === id)?.verdict).toBe('pass');
});

it.each(checksAffectedIn('percentile'))(
  'a probe records the latency for the check %s per time window, with and without host delays',
  (id) => {
    const { quiet, net } = probe.hostDelays.split;
    for (const view of [probe, quiet, net]) expect(view[timingOf(id)].count).toBeGreaterThan(0);
    expect(probe.checks.find((check) => check.id === id).fromS).toBeDefined();
    expect(CHECKS[id].jitter).toBeDefined();
  },
);

it.each(checksAffectedIn('percentile'))(
  'a saved disk model is held to etcd’s limit for the check %s, even if its probe used a looser one',
  (id) => {
    const lenient = { ...probe, hostDelays: undefined, budgetMs: 500, [timingOf(id)]: timed(6000, 3000, 400) };
    expect(findBlockingCheck(lenient).id).toBe(id);
  },
);

it.each(checksAffectedIn('percentile', 'maximum'))(
  'a run takes the measurement for the check %s from etcd’s metrics',
  (id) => {
    expect(memberChecks(run).map((check) => check.id)).toContain(id);
    expect(DISK_METRICS).toHaveProperty([id]);
  },
);
