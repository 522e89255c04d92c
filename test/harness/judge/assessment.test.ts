import { describe, expect, it } from 'vitest';
import { assessmentVerdict, commonFindings, decisionOf, loadVerdict } from '../../../src/harness/judge/assessment.ts';
import { judgeRun } from '../../../src/harness/judge/run.ts';
import type { Finding, Run } from '../../../src/harness/results/run/index.ts';
import { buildProbe, CLEAN_AUDIT } from '../../support/run-builder.ts';
import { bucketed, type Changes, loaded } from './loaded.ts';

const disk = buildProbe({ samples: 100 });
const slowDisk = buildProbe({ samples: 100, medianMs: 60 });
const run = (changes: Changes = {}): Run => judgeRun(loaded(changes));
const syncsOf = (ms: number): Changes => ({ server: { walFsyncMs: bucketed({ [ms]: 1000 }) } });

describe('a probe that passed', () => {
  it.each<[string, string, Changes]>([
    ['on the same disk', 'pass', { target: { volume: disk.volume } }],
    ['on another disk', 'inconclusive', { target: { volume: { ...disk.volume, device: 'sdb' } } }],
    ['of a running cluster', 'inconclusive', { target: { kind: 'endpoints' } }],
    ['on a simulated disk', 'inconclusive', { target: { diskModel: 'gp3' } }],
    ['that was cut short', 'inconclusive', { partial: true }],
    ['that failed', 'fail', { total: { errors: 100 } }],
  ])('and a load near the limit %s: %s', (_, verdict, changes) => {
    const runs = [run({ disk, ...syncsOf(16), ...changes })];
    expect([decisionOf(runs)?.verdict, assessmentVerdict(runs)]).toEqual([verdict, verdict]);
  });

  it('does not outweigh the stored fail of a load', () => {
    const stored: Run = { ...run({ disk, ...syncsOf(16) }), verdict: 'fail' };
    expect(decisionOf([stored])).toMatchObject({ verdict: 'fail', metric: 'server.walFsyncMs.p99', run: stored });
  });

  it('decides also if it belongs to a later run, but settles no load without it', () => {
    expect(decisionOf([run(), run({ disk })])).toEqual({ verdict: 'pass', probe: disk });
    expect(assessmentVerdict([run(syncsOf(16)), run({ disk })])).toBe('inconclusive');
  });
});

describe('without a probe', () => {
  it.each([
    [1, 8],
    [8, 1],
  ])('the slower of loads with syncs of %i and %i ms decides', (...all) => {
    expect(decisionOf(all.map((ms) => run(syncsOf(ms))))).toMatchObject({
      verdict: 'pass',
      metric: 'server.walFsyncMs.p99',
      run: syncsOf(8),
    });
  });

  it('a load that wrote nothing does not pass the disk', () => {
    const reads = run({ server: { walFsyncMs: bucketed({}) }, audit: { ...CLEAN_AUDIT, acknowledgedWrites: 0 } });
    expect([reads.verdict, decisionOf([reads]), assessmentVerdict([reads])]).toEqual([
      'pass',
      undefined,
      'inconclusive',
    ]);
  });
});

it.each<[string, string, Changes, Partial<Run>]>([
  ['on a disk that failed its probe', 'pass', { disk: slowDisk }, {}],
  ['that was stored as failed', 'fail', {}, { verdict: 'fail' }],
  ['that was stored as failed beside a good probe', 'fail', { disk }, { verdict: 'fail' }],
  ['that was stored as passed, but lost a write', 'fail', {}, { audit: { ...CLEAN_AUDIT, lostWrites: 1 } }],
  ['with a clean audit', 'pass', { audit: CLEAN_AUDIT }, {}],
])('a load %s: %s', (_, verdict, measured, stored) => {
  expect(loadVerdict({ ...run(measured), ...stored })).toBe(verdict);
});

describe('the findings of several runs', () => {
  const finding = (code: string, severity: Finding['severity'] = 'warning'): Finding => ({
    ...run().findings[0]!,
    code,
    title: code,
    severity,
  });
  const merged = (first: Finding[], second: Finding[], changes: Changes = {}): string[] =>
    commonFindings([
      { run: loaded({ profile: { name: 'one' }, ...changes }), findings: first },
      { run: loaded({ profile: { name: 'two' } }), findings: second },
    ]).map(({ severity, title }) => `${severity} ${title}`);

  it('keep the worst of each code, list the worst first, and name the runs unless all have it', () => {
    expect(merged([finding('a'), finding('b', 'info')], [finding('b', 'critical')], { disk })).toEqual([
      'critical b',
      'warning a (one)',
    ]);
  });

  it('name no run for the probed disk, which all share', () => {
    expect(merged([finding('disk-a')], [], { disk })).toEqual(['warning disk-a']);
    expect(merged([finding('disk-a')], [])).toEqual(['warning disk-a (one)']);
  });
});
