/** Each check of a probe and of a run fails if its own measurement is bad, and passes if that measurement is good. */
import { describe, expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { CHECKS } from '../../../src/harness/rules/disk/checks.ts';
import { DISK_METRICS } from '../../../src/harness/rules/run/disks.ts';
import { metricAt, type Probe, type Run } from '../../../src/harness/results/run/index.ts';
import { buildProbe, CLEAN_AUDIT } from '../../support/run-builder.ts';
import { HEALTHY_MEMBER, type SimulatedMember, simulatedRun } from '../../support/simulated-run.ts';
import { NEEDS, probed } from '../jobs/plan/probed-volume.ts';
import { type Formula, probeOf } from './disk/formula-disk.ts';
import { type Changes, loaded } from './loaded.ts';

const failedChecks = ({ checks = [] }: Probe) => checks.filter(({ verdict }) => verdict === 'fail').map(({ id }) => id);
const failedReasons = ({ reasons = [] }: Run) =>
  reasons.filter((one) => one.verdict === 'fail').map(({ metric }) => metric);

describe('a probe', () => {
  const stalls =
    (everyMs: number, ms: number): Formula =>
    (atMs) =>
      atMs % everyMs === 1_000 ? ms : 1;
  const provisioned = (key: 'sizeBytes' | 'iops' | 'mibPerS') => (isBad: boolean) =>
    probed({ ...NEEDS.minimum, [key]: NEEDS.minimum[key] * (isBad ? 0.5 : 2) });
  const options = { durationS: 300 };
  const PROBES: Record<string, (isBad: boolean) => Probe | Promise<Probe>> = {
    safety: (isBad) => probed(NEEDS.minimum, [isBad ? 'nobarrier' : 'noatime']),
    size: provisioned('sizeBytes'),
    throughput: provisioned('mibPerS'),
    iops: provisioned('iops'),
    stall: (isBad) => probeOf({ wal: stalls(1e9, isBad ? 1_000 : 100) }, { ...options, minDurationS: 300 }),
    'wal-fsync': (isBad) => probeOf({ wal: () => (isBad ? 12 : 8) }, options),
    'backend-commit': (isBad) => probeOf({ commit: () => (isBad ? 120 : 20) }, options),
    'write-wait': (isBad) => probeOf({ wal: stalls(10_000, isBad ? 700 : 70) }, options),
  };

  it.each(Object.keys(CHECKS))('fails the check %s on a bad measurement and passes it on a good one', async (id) => {
    const [bad, good] = [await PROBES[id]!(true), await PROBES[id]!(false)];
    expect([bad.verdict, failedChecks(bad)[0]]).toEqual(['fail', id]);
    expect([good.verdict, failedChecks(good)]).toEqual(['pass', []]);
    expect(good.checks).toContainEqual(expect.objectContaining({ id, verdict: 'pass' }));
  });
});

describe('a run', () => {
  const withMember = (member: SimulatedMember): Run =>
    simulatedRun({ durationS: 60, requestsPerS: 20, troubleAtS: Infinity, members: [HEALTHY_MEMBER, member] });
  const FAULTY_MEMBERS: Record<string, SimulatedMember> = {
    [DISK_METRICS['stall']!]: { stallMs: 3_000 },
    [DISK_METRICS['wal-fsync']!]: { walMs: 20 },
    [DISK_METRICS['backend-commit']!]: { commitMs: 200 },
    [DISK_METRICS['write-wait']!]: { walMs: 300 },
    'server.leaderChanges': { elections: 1 },
  };

  it.each([...Object.values(DISK_METRICS), 'server.leaderChanges'])(
    'fails the check %s if one member is faulty',
    (metric) => {
      const run = withMember({ ...HEALTHY_MEMBER, ...FAULTY_MEMBERS[metric]! });
      expect([run.verdict, failedReasons(run)]).toEqual(['fail', expect.arrayContaining([metric])]);
    },
  );

  it('passes each disk check with healthy members', () => {
    const { verdict, reasons } = withMember(HEALTHY_MEMBER);
    const passed = reasons.filter((one) => one.verdict === 'pass').map(({ metric }) => metric);
    expect([verdict, passed]).toEqual(['pass', expect.arrayContaining(Object.values(DISK_METRICS))]);
  });

  const counters = ['lostWrites', 'doubledWrites', 'revisionRegressions', 'watchGaps', 'watchDisorders'];
  const mounted = (mountOptions: string): Changes => ({ target: { volume: { ...buildProbe().volume, mountOptions } } });

  it.each<[string, Changes, Changes]>([
    ...counters.map((name): [string, Changes, Changes] => [
      'audit',
      { audit: { ...CLEAN_AUDIT, [name]: 1 } },
      { audit: CLEAN_AUDIT },
    ]),
    ['disk.walFsyncMs.p99', { disk: buildProbe({ medianMs: 20 }) }, { disk: buildProbe({ medianMs: 1 }) }],
    ['target.volume', mounted('rw,nobarrier'), mounted('rw')],
    ['total.completedShare', { total: { completed: 500 } }, { total: { completed: 1_000 } }],
    ['total.errorShare', { total: { errors: 50 } }, { total: { errors: 0 } }],
  ])('fails the check %s on a bad measurement and passes on a good one', (metric, bad, good) => {
    expect(failedReasons(runResult(loaded(bad)))).toEqual([metric]);
    expect(runResult(loaded(good)).verdict).toBe('pass');
  });

  it.each(['total.responseMs.p99', 'total.serviceMs.p50'])(
    'fails a tight threshold for %s and passes a loose one',
    (metric) => {
      const measured = metricAt(loaded(), metric)!;
      const verdictAt = (value: number) =>
        runResult(loaded({ profile: { thresholds: [{ metric, comparison: '<', value }] } })).verdict;
      expect([verdictAt(measured / 2), verdictAt(2 * measured)]).toEqual(['fail', 'pass']);
    },
  );
});
