import { describe, expect, it } from 'vitest';
import { judgeFindings, isActionable } from '../../../src/harness/rules/findings.ts';
import { classifyBand } from '../../../src/harness/rules/disk/percentile.ts';
import { emptyLatency, VOLUME_FULL } from '../../../src/harness/results/run/index.ts';
import type { Run } from '../../../src/harness/results/run/index.ts';
import { latencyFromDurations } from '../../../src/harness/results/histogram.ts';
import { buildProbe, buildRun, CLEAN_AUDIT } from '../../support/run-builder.ts';
import { advise, GIB, bundled, finding, remote, slowDisk, waitingSamples } from './advised.ts';
import { timed } from './loaded.ts';

describe('the findings in a run report', () => {
  it('come in the order of their severity', () => {
    const order = ['critical', 'warning', 'unknown', 'info', 'good'];
    const severities = advise({ ...bundled, disk: slowDisk }).findings.map((one) => order.indexOf(one.severity));
    expect(severities).toEqual([...severities].sort((a, b) => a - b));
  });

  it.each([
    [9.99, 'healthy'],
    [10, 'degraded'],
    [49.9, 'degraded'],
    [50, 'critical'],
    [100, 'emergency'],
  ])('classify an fsync p99 of %d ms as %s', (p99, band) => {
    expect(classifyBand(p99)).toBe(band);
  });

  it.each([
    ['tmpfs', ['data-in-memory']],
    ['nvme', ['disk-healthy']],
  ])('do not call the disk healthy if the members ran in memory: %s', (name, expected) => {
    const target = { ...bundled.target, volume: { ...buildProbe().volume, class: name } };
    const codes = advise({ ...bundled, disk: undefined, target }).findings.map(({ code }) => code);
    expect(codes.filter((code) => ['data-in-memory', 'disk-healthy'].includes(code))).toEqual(expected);
  });

  it('say that the bundled etcd-compatible server is not a real etcd', () => {
    expect(finding(bundled, 'bundled-target')?.severity).toBe('info');
    expect(finding(remote, 'bundled-target')).toBeUndefined();
  });

  it('report nothing but the full volume after it fills up', () => {
    const warnings = [{ code: VOLUME_FULL, text: 'the volume ran full (1 MiB free in /data)' }];
    const { findings, recommendations } = advise({ ...remote, disk: slowDisk, warnings });
    expect(findings.map(({ code, because }) => [code, because])).toEqual([
      [VOLUME_FULL, [{ text: warnings[0]!.text }]],
    ]);
    expect(isActionable(findings[0]!)).toBe(true);
    expect(recommendations).toEqual([]);
  });

  it('name a load generator that was slower than the others', () => {
    const one = (host: string, lateMs: number, serviceMs: number) => ({
      host,
      completed: 100,
      serviceMs: latencyFromDurations([serviceMs]),
      scheduleLagMs: latencyFromDurations([lateMs]),
    });
    const runWith = (...each: ReturnType<typeof one>[]): Run => ({
      ...remote,
      generator: { ...remote.generator, each },
    });
    const slow = (run: Run) => judgeFindings(run, undefined).filter(({ id }) => id === 'slow-generator');
    expect(slow(runWith(one('a', 0.3, 3), one('b', 40, 3), one('c', 0.2, 3)))).toMatchObject([
      { host: 'b', lateness: [{ figure: 'scheduleLagMs', medianMs: 0.25 }] },
    ]);
    expect(slow(runWith(one('a', 0.3, 30), one('b', 0.3, 3)))).toMatchObject([
      { host: 'a', lateness: [{ figure: 'serviceMs' }] },
    ]);
    expect(finding(runWith(one('a', 0.3, 3), one('b', 4, 7)), 'slow-generator')).toBeUndefined();
    expect(finding(runWith(one('a', 40, 30)), 'slow-generator')).toBeUndefined();
  });

  it('say that the disk was not measured if there is neither a probe nor fsync metrics', () => {
    const { disk: _disk, ...unprobed } = remote;
    const run = { ...unprobed, server: { ...remote.server, walFsyncMs: emptyLatency() } };
    expect(finding(run, 'disk-unknown')?.severity).toBe('unknown');
  });

  it('include no disk finding for a simulated disk', () => {
    const { disk: _disk, ...unprobed } = bundled;
    const run = { ...unprobed, target: { ...bundled.target, diskModel: 'io2' } };
    expect(advise(run).findings.filter(({ code }) => code.startsWith('disk-'))).toEqual([]);
  });

  it('give the disk finding the severity "unknown" if the disk probe is inconclusive', () => {
    const probe = buildProbe({ medianMs: 9, sigma: 0.04, samples: 100, changes: { verdict: 'inconclusive' } });
    const run = { ...bundled, disk: probe };
    expect(advise(run).findings.find((one) => one.code.startsWith('disk-'))?.severity).toBe('unknown');
  });

  it('report leader changes as critical, unless injected faults explain them', () => {
    const changed = { ...bundled, server: { ...bundled.server, leaderChanges: 2 } };
    expect(finding(changed, 'leader-changes')).toMatchObject({ severity: 'critical' });
    const fault = { t: 1, kind: 'fault', text: 'leader killed' } as const;
    expect(finding({ ...changed, events: [fault, { ...fault, t: 2 }] }, 'leader-changes')).toBeUndefined();
  });

  it('do not mention a saturated load generator if every limit was met', () => {
    const { findings } = advise({ ...remote, generator: { ...remote.generator, saturated: true } });
    expect(findings.map(({ code }) => code)).toContain('bottleneck-none');
    expect(findings.map(({ code }) => code)).not.toContain('generator-bound');
  });

  it('blame only CPU contention for slow fsyncs if the members were starved of CPU', () => {
    const { disk: _disk, ...run } = buildRun({ durationS: 3, fsyncMedianMs: 60, kind: 'etcd' });
    const busy = {
      ...run,
      // As many as fit into three seconds.
      server: { ...run.server, walFsyncMs: timed(50, 50, 60), backendCommitMs: timed(10, 10, 180), cpuUsPerOp: 100 },
      samples: waitingSamples(90, 3),
    };
    const codes = (of: Run): string[] => advise(of).findings.map(({ code }) => code);
    expect(codes(busy)).toEqual(['busy-machine']);
    expect(codes(run)).toContain('disk-emergency');
  });

  it('name a slow disk as the bottleneck', () => {
    const slowSyncs = { ...remote.server, walFsyncMs: latencyFromDurations(Array(100).fill(30)) };
    const { disk: _disk, ...unprobed } = remote;
    const codes = advise({ ...unprobed, server: slowSyncs }).findings.map(({ code }) => code);
    expect(codes).toContain('disk-degraded');
    expect(codes).toContain('bottleneck-disk');
    expect(codes).not.toContain('bottleneck-none');
  });

  it.each([
    ['wrong-answers', { audit: { ...CLEAN_AUDIT, lostWrites: 2 } }],
    ['quota-near', { server: { ...remote.server, dbSizeBytes: 1.9 * GIB } }],
    ['fragmented', { server: { ...remote.server, dbSizeBytes: GIB, dbInUseBytes: GIB / 4 } }],
    [
      'slow-backend-commit',
      { server: { ...remote.server, backendCommitMs: latencyFromDurations(Array(100).fill(30)) } },
    ],
    ['no-steady-state', { steadyState: { reached: false, fromS: null, text: 'The rate kept falling' } }],
  ])('include %s for a run with that problem, but not for a healthy run', (code, changes: Partial<Run>) => {
    expect(finding(remote, code)).toBeUndefined();
    expect(finding({ ...remote, ...changes }, code)).toBeDefined();
  });
});
