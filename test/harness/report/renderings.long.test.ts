import { describe, expect, it } from 'vitest';
import type { Run } from '../../../src/harness/results/run/index.ts';
import { workloadLine } from '../../../src/harness/jobs/benchmark/report/answer.ts';
import { render } from '../../../src/harness/jobs/reports.ts';
import { renderJUnit } from '../../../src/harness/jobs/junit.ts';
import { markdownOf, pageOf, runsOf } from '../../support/reports.ts';
import { html, type Html } from '../../../src/harness/report/html.ts';
import { upgradeResult } from '../../../src/harness/store/upgrade.ts';
import { buildProbe, buildRun } from '../../support/run-builder.ts';

const stored = buildRun({ durationS: 2 });
const run = upgradeResult(stored);

describe('the html template tag', () => {
  it('escapes interpolated values only', () => {
    const item = (text: string): Html => html`<i title="${text}">${text}</i>`;
    expect(html`<b>${['a&b', '"<'].map(item)}</b>`.markup).toBe(
      '<b><i title="a&amp;b">a&amp;b</i><i title="&quot;&lt;">&quot;&lt;</i></b>',
    );
  });

  it('omits missing values, but not zero', () => {
    expect(html`${null}${undefined}${false}${0}${''}`.markup).toBe('0');
  });
});

describe('every report format of a benchmark run', () => {
  const texts = async (given: Run): Promise<string[]> => [
    await pageOf(given),
    await markdownOf(given),
    await render(given, 'text', { color: false, width: 1000 }),
  ];

  it('says so if the target was etcdmark’s bundled server instead of real etcd', async () => {
    for (const text of await texts(run)) expect(text).toMatch(/bundled cluster \(not etcd\)/);
    for (const text of await texts(upgradeResult(buildRun({ durationS: 2, kind: 'etcd' }))))
      expect(text).not.toMatch(/not etcd/);
  });

  it('shows the highest rate that met the SLO (--find-knee)', async () => {
    const knee = { slo: 'p99<50ms', maxRatePerS: 1_000, intervalPerS: [1_000, 1_200] as [number, number], points: [] };
    for (const text of await texts({ ...run, knee })) {
      expect(text).toContain('1,000/s');
      expect(text).toMatch(/meets p99(<|&lt;|\\<)50ms; 1,200\/s does not pass/);
    }
  });

  it('shows the warnings of the run', async () => {
    const warned = { ...run, warnings: [{ code: 'no-audit', text: 'the final audit was not answered' }] };
    for (const text of await texts(warned)) expect(text).toContain('the final audit was not answered');
  });

  it('says that heartbeat advice needs --peer', async () => {
    for (const text of await texts(run)) expect(text).toContain('--peer HOST:2380');
  });

  it('shows the stored verdict and advice instead of recomputing them', async () => {
    const kept = upgradeResult<Run>({
      ...stored,
      verdict: 'inconclusive',
      findings: [
        { code: 'x', severity: 'info', title: 'An old finding', text: 'As it was', because: [], source: 'then' },
      ],
    });
    for (const text of await texts(kept)) {
      expect(text).toContain('The recorded verdict is inconclusive.');
      expect(text).toContain('An old finding');
      expect(text).not.toContain('heartbeat-interval');
    }
  });
});

describe('the HTML report of runs', () => {
  it('has a CSP that allows only its own style sheet and script', async () => {
    const page = await pageOf(run);
    expect(page).toMatch(
      /default-src 'none'; style-src 'sha256-[A-Za-z0-9+/]{43}='; script-src 'sha256-[A-Za-z0-9+/]{43}=';/,
    );
    expect(page).not.toMatch(/ style="/);
  });

  it('rejects an empty list of runs', async () => {
    await expect(pageOf(runsOf([]))).rejects.toThrow(/at least one run/);
  });

  it('shows ratios between runs only if they used the same workload profile', async () => {
    const other = buildRun({ durationS: 2, seed: 3, name: 'event-flood' });
    expect(await pageOf(runsOf([run, buildRun({ durationS: 2, seed: 3 })]))).toMatch(/\(× [\d.]+\)/);
    const mixed = await pageOf(runsOf([run, other]));
    expect(mixed).not.toMatch(/\(× [\d.]+\)/);
    expect(mixed).toContain('different profiles');
  });

  it('shows the worst verdict of several runs', async () => {
    const slow = upgradeResult(buildRun({ durationS: 2, fsyncMedianMs: 30, changes: { verdict: 'fail' } }));
    expect(await pageOf(runsOf([run, run]))).toMatch(/<h1>All 2 runs passed\.<\/h1>/);
    expect(await pageOf(runsOf([run, slow]))).toMatch(/<h1>1 of 2 runs failed\.<\/h1>.*The disk at .* is too slow/s);
  });

  it('shows the disk verdict but no throughput chart for a run without requests', async () => {
    const { scheduled: _scheduled, ...rest } = run.total;
    const page = await pageOf(
      upgradeResult({ ...stored, operations: {}, series: [], total: { ...rest, scheduled: 0 } }),
    );
    expect(page).toContain('The disk is fast enough for etcd.');
    expect(page).not.toContain('Throughput over time');
  });
});

describe('terminal output', () => {
  it('contains escape sequences only if color is enabled', async () => {
    expect(await render(run, 'text', { color: false, width: 80 })).not.toContain('\u001b');
    expect(await render(run, 'text', { color: true, width: 80 })).toContain('\u001b[32m');
  });

  it.each([60, 80, 100])('fits %d columns', async (width) => {
    for (const line of (await render(run, 'text', { color: false, width })).split('\n')) {
      if (!line.includes('p99.9')) expect(line.length, line).toBeLessThanOrEqual(width);
    }
  });

  it('has one line per workload, whose verdict ignores the disk probe', () => {
    const disk = buildProbe({ changes: { verdict: 'inconclusive' } });
    expect(workloadLine(upgradeResult({ ...stored, disk, verdict: 'inconclusive' }))).toMatch(
      /^✓ \S+: p99 latency [\d.]+ ms$/,
    );
  });
});

describe('the result of a performance regression gate', () => {
  const judgement = {
    kind: 'gate',
    verdict: 'fail',
    durationS: 95.5,
    budgetS: 95.5,
    results: [
      { metric: 'total.responseMs.p99', verdict: 'fail', text: 'worse by more than 10% <b>' },
      { metric: 'total.ratePerS', verdict: 'inconclusive', text: 'too few pairs' },
      { metric: 'total.responseMs.p50', verdict: 'pass', text: 'not worse' },
    ],
  } as unknown as Parameters<typeof renderJUnit>[0];

  it('renders as a JUnit test suite with a case for each metric', () => {
    const xml = renderJUnit(judgement);
    expect(xml).toContain('tests="3" failures="1" skipped="1" errors="0" time="95.500"');
    expect(xml).toContain(
      '<failure message="worse by more than 10% &#60;b&#62;">worse by more than 10% &#60;b&#62;</failure>',
    );
    expect(xml).toContain('<skipped message="too few pairs">too few pairs</skipped>');
  });
});
