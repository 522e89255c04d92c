import { describe, expect, it } from 'vitest';
import { buildFleetResult } from '../../../../../src/harness/jobs/disk/rules/fleet.result.ts';
import { renderText } from '../../../../../src/harness/jobs/reports.ts';
import type { FleetMeasurement, MeasuredHost } from '../../../../../src/harness/results/fleet.ts';
import { latencyFromDurations } from '../../../../../src/harness/results/histogram.ts';
import { emptyLatency, type Probe, type Verdict } from '../../../../../src/harness/results/run/index.ts';
import { buildProbe } from '../../../../support/run-builder.ts';

const LIMITS = { warnAboveMs: 10, accepted: false };

const host = (name: string, medianMs: number, verdict?: Verdict) => {
  const probe = buildProbe({ medianMs });
  return { host: name, probe: { ...probe, verdict: verdict ?? probe.verdict } };
};

const fleetOf = (hosts: FleetMeasurement['hosts'], limits = LIMITS, roundTrips: FleetMeasurement['roundTrips'] = []) =>
  buildFleetResult({ hosts, roundTrips, sharedStorage: undefined }, limits);

describe('the overall result of a disk test on several hosts', () => {
  it('takes the verdict of the worst host, which is ranked last', () => {
    const fleet = fleetOf([host('slow', 80), host('good', 0.8), host('best', 0.3)]);
    expect(fleet.verdict).toBe('fail');
    expect(fleet.hosts.map((one) => one.host)).toEqual(['best', 'good', 'slow']);
  });

  it('is inconclusive if a host is unreachable, unless another disk fails', () => {
    const missing = { host: 'gone', error: 'Connection refused' };
    expect(fleetOf([host('a', 1), missing, host('b', 2)])).toMatchObject({
      verdict: 'inconclusive',
      hosts: [{ host: 'a' }, { host: 'b' }, { host: 'gone', error: 'Connection refused' }],
    });
    expect(fleetOf([host('a', 80), missing]).verdict).toBe('fail');
  });

  it('is marked as an accepted failure by --accept only if a disk failed', () => {
    expect(fleetOf([host('a', 80)], { ...LIMITS, accepted: true })).toMatchObject({ verdict: 'fail', accepted: true });
    expect(fleetOf([host('a', 1)], { ...LIMITS, accepted: true })).not.toHaveProperty('accepted');
  });

  it('is not overridden by --accept if a host is unreachable', () => {
    const hosts = [host('a', 80), { host: 'gone', error: 'Connection refused' }];
    expect(fleetOf(hosts, { ...LIMITS, accepted: true })).not.toHaveProperty('accepted');
  });

  it('warns about a passing disk that exceeds the warning threshold', () => {
    const hosts = [host('a', 12, 'pass'), host('b', 1)];
    const [b, a] = fleetOf(hosts).hosts;
    expect(b).not.toHaveProperty('warning');
    expect(a!.warning).toContain('warning limit 10 ms');
  });

  it('recommends a heartbeat interval and election timeout based on the highest peer RTT', () => {
    const trip = (from: string, to: string, ms: number) => ({
      from,
      to,
      peer: { address: `10.0.0.1:2380`, connectMs: latencyFromDurations([ms]), requestMs: emptyLatency() },
    });
    const trips = [trip('a', 'b', 1), trip('b', 'a', 300)];
    const fleet = fleetOf([host('a', 1), host('b', 1)], LIMITS, trips);
    expect(fleet.rttMs).toMatchObject([
      { from: 'a', to: 'b', samples: 1 },
      { from: 'b', to: 'a', samples: 1 },
    ]);
    expect(fleet.timeouts.map(({ setting, recommended }) => [setting, recommended])).toEqual([
      ['heartbeat-interval', 300],
      ['election-timeout', 3000],
    ]);
  });
});

describe('the report of a disk test on several hosts', () => {
  it('reports failed peer connections, and omits write latency for a leader that cannot reach a quorum', () => {
    const failedLinks = ['a', 'b'].map((to) => ({ from: 'c', to, error: 'refused' }));
    const hosts = ['a', 'b', 'c'].map((name) => host(name, 1));
    const fleet = buildFleetResult({ hosts, roundTrips: [], failedLinks, sharedStorage: undefined }, LIMITS);
    expect(fleet).toMatchObject({ failedLinks, writeWaits: [{ leader: 'a' }, { leader: 'b' }] });
    expect(renderText(fleet)).toMatch(/Some hosts cannot reach each other.*c cannot reach a: refused\. Open the port/s);
    expect(fleetOf(hosts)).not.toHaveProperty('failedLinks');
  });

  it('notes that the test of a disk stopped early', () => {
    const text = renderText(fleetOf([{ host: 'a', probe: buildProbe({ changes: { partial: true } }) }]));
    expect(text).toMatch(/Tested for .* · stopped early/);
  });

  const probed = (name: string, writesPerS: number, more: Partial<Probe> = {}): MeasuredHost => {
    const probe = buildProbe({ medianMs: 1 });
    return { host: name, probe: { ...probe, durationS: 60, load: { ...probe.load!, writesPerS }, ...more } };
  };
  const textOf = (...hosts: MeasuredHost[]): string => renderText(fleetOf(hosts)).replace(/\s+/g, ' ');

  it('shows the write rate per host if the rates differ, and notes a running etcd', () => {
    const liveEtcd = { evidence: 'etcd runs', pid: 9, pacedToPerS: 30 };
    const text = textOf(probed('node1', 30, { liveEtcd }), probed('node2', 273));
    expect(text).toMatch(/node1: Tested for [^:]* 30 writes\/s/);
    expect(text).toMatch(/node2: Tested for [^:]* 273 writes\/s/);
    expect(text).toContain(
      'node1: the probe is limited to 30 fsyncs/s because an etcd process is running here (pid 9).',
    );
    expect(text.match(/Tested for/g)).toHaveLength(2);
  });

  it('shows the write rate once if it is the same on all hosts, even if one probe took longer', () => {
    expect(textOf(probed('node1', 273), probed('node2', 273, { durationS: 90 })).match(/Tested for/g)).toHaveLength(1);
  });
});

describe('the caveats in the report of a disk test on several hosts', () => {
  const hosts = [host('a', 1), host('b', 2)];
  const textOf = (changes: Partial<FleetMeasurement>) =>
    renderText(buildFleetResult({ hosts, roundTrips: [], sharedStorage: undefined, ...changes }, LIMITS)).replace(
      /\s+/g,
      ' ',
    );

  it('name the hosts that the write latency estimate treats as down', () => {
    expect(textOf({ hosts: [...hosts, { host: 'c', error: 'refused' }] })).toContain('with c down');
    expect(textOf({})).not.toContain(' down');
  });

  it('mention the check for storage shared between hosts only if it ran and found none', () => {
    const results = [[], undefined, [['a', 'b']]] as const;
    expect(results.map((sharedStorage) => textOf({ sharedStorage }).includes('storage check'))).toEqual([
      true,
      false,
      false,
    ]);
  });
});
