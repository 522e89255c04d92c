/** The sentences of a run. The tests of its rules know only codes and figures. */
import { describe, expect, it } from 'vitest';
import { runHeadline } from '../../../../src/harness/jobs/benchmark/report/answer.ts';
import { render, renderText } from '../../../../src/harness/jobs/reports.ts';
import { runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { type Run, type Threshold, VOLUME_FULL } from '../../../../src/harness/results/run/index.ts';
import { upgradeResult } from '../../../../src/harness/store/upgrade.ts';
import { expectGolden } from '../../../support/golden.ts';
import { buildProbe, CLEAN_AUDIT } from '../../../support/run-builder.ts';
import { recorded, without } from '../diagnosis/recorded-runs.ts';
import { bucketed, type Changes, crowded, exactly, loaded } from '../loaded.ts';

const limit = (metric: string, comparison: Threshold['comparison'], value: number): Changes => ({
  profile: { thresholds: [{ metric, comparison, value }] },
});
const p99 = (ms: number): Changes => ({
  ...limit('total.responseMs.p99', '<', 150),
  total: { responseMs: exactly(ms) },
});
const syncs = (counts: Record<number, number>): Changes => ({ server: { walFsyncMs: bucketed(counts) } });
const disk = buildProbe({ samples: 100 });

const RUNS: Record<string, Run> = {
  'nothing measured': loaded({ total: { scheduled: 0 } }),
  'a slow probe': loaded({ disk: buildProbe({ medianMs: 30, samples: 200 }) }),
  'a lost write': loaded({ audit: { ...CLEAN_AUDIT, lostWrites: 1, violations: ['key k lost'] } }),
  'cut short': loaded({
    partial: true,
    warnings: [{ code: 'cut-short', text: 'the run was cut short: m1: it has no leader' }],
  }),
  'a full volume': loaded({ warnings: [{ code: VOLUME_FULL, text: 'the volume ran full (1 MiB free in /data)' }] }),
  'just over a limit': loaded(p99(150.3)),
  'a figure that was not measured': loaded(limit('knee.maxRatePerS', '>', 1)),
  'a limit without a unit': loaded(limit('total.serviceMs.stdDev', '>', 10_000)),
  'a late generator': loaded({ ...p99(151), generator: { scheduleLagMs: exactly(2) } }),
  'a generator at its limit': loaded({
    ...limit('total.ratePerS', '>', 2000),
    generator: { saturated: true, because: [{ text: 'a generator process used 98% of a CPU' }] },
  }),
  'slow syncs': loaded(syncs({ 32: 1000 })),
  'slow syncs while short of CPU': crowded(syncs({ 1: 980, 32: 20 })),
  'syncs in the bucket of the limit': loaded({ disk, ...syncs({ 16: 1000 }) }),
  'syncs near the limit': loaded({ disk, ...syncs({ 1: 989, 16: 10, 32: 1 }) }),
  'a stall': loaded(syncs({ 1: 999, 2048: 1 })),
  'commits that warn': loaded({ server: { backendCommitMs: bucketed({ 64: 100 }) } }),
  'commits that fail': loaded({ server: { backendCommitMs: bucketed({ 256: 100 }) } }),
  'no metrics': loaded({ target: { kind: 'endpoints' }, ...syncs({}) }),
  'refused writes': loaded({
    target: { kind: 'endpoints', settings: { quotaBackendBytes: 2 ** 31 } },
    server: { dbSizeBytes: 2 ** 31, dbInUseBytes: 2 ** 31 },
    total: { errors: 100, errorsByCode: { RESOURCE_EXHAUSTED: 100 } },
  }),
  'two members': loaded({ target: { kind: 'endpoints', members: 2 } }),
  'four members': loaded({ target: { kind: 'endpoints', members: 4 } }),
  'the bundled cluster': loaded({ target: { kind: 'bundled' } }),
};

it('matches the golden text for every reason and finding', () => {
  const all = Object.entries(RUNS).flatMap(([name, measured]) => {
    const { reasons, findings } = runResult(measured);
    const told = reasons.filter(({ verdict }) => verdict !== 'pass');
    return [
      `# ${name}`,
      ...told.map(({ verdict, text, next = '' }) => `${verdict}: ${text} ${next}`),
      ...findings.flatMap(({ severity, title, text }) => (severity === 'good' ? [] : `- ${title}. ${text}`)),
      '',
    ];
  });
  expectGolden('wording/run-reasons.txt', all.map((line) => line.trimEnd()).join('\n'));
});

it.each([
  ['leader-disk', /^Move \S+ to a faster, dedicated disk/],
  ['follower-disks', /^Move \S+ and \S+ to a faster, dedicated disk/],
  ['links', /^Move the members closer/],
  ['cpu-limit', /^Raise or remove the CPU limit of/],
  ['generator', /^Run the load generator on a host with more idle CPU/],
  ['quota', /--etcd-flag=--quota-backend-bytes=\d+$/],
  ['lists', /^Reduce read traffic/],
])('suggests the matching remedy first for a recorded run with the fault %s', (name, step) => {
  expect(runResult(recorded(name)).cause?.steps[0]).toMatch(step);
});

it('says below the headline that a disk was simulated, and how far its model can be trusted', () => {
  const target = { kind: 'bundled', diskModel: 'io2', diskModelConfidence: 'low' } as const;
  const run = runResult(loaded({ target, ...syncs({ 32: 1000 }) }));
  expect(runHeadline(run).detail).toMatch(/Simulated disk: io2 \(based on vendor claims/);
  expect(JSON.stringify(run.findings)).not.toContain('valid for etcd');
});

it('shows the simulated disk below the headline in HTML', async () => {
  const target = { kind: 'bundled', diskModel: 'io2', diskModelConfidence: 'low' } as const;
  const run = runResult(loaded({ target }));
  const page = await render(run, 'html');
  const textIn = (pattern: RegExp): string => pattern.exec(page)![1]!.replaceAll(/<[^>]*>/g, '');
  expect(textIn(/<p class="second">(.*?)<\/p>/s)).toMatch(/^Simulated disk: io2/);
  expect(textIn(/<h1>(.*?)<\/h1>/s)).toMatch(new RegExp(`^${run.profile.name} passed.$`));
});

const textOf = (run: Run): string => renderText(runResult(run)).replace(/\s+/g, ' ');

describe('the report', () => {
  it('gives the cause in its first sentence, then its remedy, then a row for each limit', () => {
    expect(textOf(recorded('cpu-limit'))).toMatch(
      /^✗ FAIL event-flood \(\S+\) failed: \S+ is CPU-throttled\. Next: raise or remove the CPU limit .* ✗ Latency p99 [\d.]+ s must be below 50 ms .*✓ Errors /,
    );
  });

  it('lists unrelated advice under "Other findings", not with the verdict', () => {
    const run = recorded('links');
    const [answer, rest] = textOf({ ...run, target: { ...run.target, members: 4 } }).split('Other findings');
    expect([answer, rest].map((part) => part!.includes('4 members tolerate'))).toEqual([false, true]);
  });

  it('derives the cause for a run from an earlier release, and drops findings that contradict it', () => {
    const { cause: _cause, ...run } = without(recorded('leader-disk'), /^(ping|read|answer|idle)|LongestOver/);
    const finding = { code: 'bottleneck-unknown', severity: 'unknown', text: '', because: [], source: '' } as const;
    const text = renderText(
      upgradeResult({ ...run, findings: [{ ...finding, because: [], title: 'The metrics are missing' }] }),
    );
    expect(text).toMatch(/failed:\s+the\s+disk\s[^]*?\son\s/);
    expect(text).not.toMatch(/metrics are missing/);
  });

  it('draws the latency breakdown only if requests were slow, and marks unmeasured parts', async () => {
    const page = (run: Run): Promise<string> => render(runResult(run), 'html');
    expect(await page(without(recorded('links'), /^cpu/))).toContain('Waiting for CPU · not measured');
    expect(await page(recorded('none'))).not.toContain('Latency breakdown');
  });
});

it('first suggests --members 1 if several members share a slow disk', () => {
  const { cause } = runResult(loaded({ ...p99(200), ...syncs({ 64: 1000 }), target: { kind: 'etcd', members: 3 } }));
  expect(cause).toMatchObject({
    because: 'the disk is too slow for the 3 members that share it',
    steps: ['Run this again with --members 1.', expect.stringMatching(/^If a single member also fails, move etcd/)],
  });
});
