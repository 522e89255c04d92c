/** The headline, tables, charts and snippets of a report name the same quota and volume. Only rendered output is compared. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { withAdvice } from '../../../src/harness/rules/run/run.result.ts';
import { capacityFacts } from '../../../src/harness/measure/capacity/sources/from-run.ts';
import { deriveObjects } from '../../../src/harness/measure/capacity/sources/from-profile.ts';
import { plan, render } from '../../../src/harness/index.ts';
import { loadProfiles } from '../../../src/harness/workload/profiles/load.ts';
import { type Block, flat } from '../../../src/harness/report/blocks.ts';
import type { Chart } from '../../../src/harness/report/charts/draw.ts';
import type { Result } from '../../../src/harness/results/result.ts';
import { describe } from '../../../src/harness/jobs/reports.ts';
import { formatBytes } from '../../../src/harness/base/format/figures.ts';
import { bundleAssessment } from '../../../src/harness/store/bundles.ts';
import { buildRun } from '../../support/run-builder.ts';

const GIB = 2 ** 30;
const SIZE = String.raw`([\d.,]+ [MG]iB)`;
const RUNS = { numRuns: Number(process.env['LAW_RUNS'] ?? 15), endOnFailure: true };

const optional = <Value>(...values: Value[]) => fc.constantFrom<Value | undefined>(undefined, ...values);
const all = (text: string, pattern: string): string[] => [...text.matchAll(new RegExp(pattern, 'g'))].map((m) => m[1]!);
const gibOf = (size: string): number => parseFloat(size.replace(',', '')) / (size.endsWith('GiB') ? 1 : 1024);

/** The page and the summary as words. */
async function textOf(result: Result): Promise<string> {
  const page = (await render(result, 'html')).replaceAll(/<style[^]*?<\/style>/g, '').replaceAll(/<[^>]*>/g, ' ');
  const summary = await render(result, 'text', { summary: true, width: 200 });
  return `${page} ${summary}`.replaceAll('&quot;', '"').replaceAll(/\s+/g, ' ');
}

/** Every size that is called a quota, except the user's current one, known or assumed. */
function quotasIn(text: string): string[] {
  const advice = text.replaceAll(new RegExp(`current ${SIZE} quota|default quota of ${SIZE}`, 'g'), '');
  const patterns = [
    `${SIZE} quota`,
    `[Qq]uotas? (?:of |to |for these objects: |Keep |Raise from \\S+ \\S+ to )?${SIZE}`,
    `objects need ${SIZE}`,
  ];
  const pasted = all(advice, String.raw`quota.backend.bytes(?:=|: "?|: at least | value: ")(\d+)`);
  return [...new Set([...patterns.flatMap((one) => all(advice, one)), ...pasted.map((n) => formatBytes(Number(n)))])];
}

function chartsIn(blocks: readonly Block[]): Chart[] {
  return blocks.flatMap((block) =>
    block.type === 'section' ? chartsIn(block.blocks) : block.type === 'chart' ? (block.make() ?? []) : [],
  );
}

/** The heights of a chart's horizontal lines in GiB, the highest first. */
function linesOf(chart: Chart): number[] {
  const { layer } = chart.spec('wide') as {
    layer: { mark: { type: string }; data: { values: { size?: number }[] } }[];
  };
  const rules = layer.filter(({ mark }) => mark.type === 'rule').flatMap(({ data }) => data.values);
  return rules.flatMap(({ size }) => size ?? []).sort((a, b) => b - a);
}

const plans = fc.record({
  nodes: fc.integer({ min: 3, max: 1200 }),
  set: fc.constantFrom<Record<string, string>>({}, {}, { jobs: '150' }),
  databaseSize: optional('300MB', '2GB', '6GB', '9.5GB'),
  quota: optional('256MiB', '2GiB', '8GiB', '16GiB'),
  disk: fc.constantFrom<string>('gp3', 'gp3:5GiB', 'gp3:10GiB', 'gp3:17GiB', 'gp3:50GiB', 'gp3,io2', 'pd-ssd:100GiB'),
  growth: optional('0%', '5%'),
});

it('recommends the same quota and volume size throughout a plan report', async () => {
  const usual = { set: {}, databaseSize: undefined, quota: undefined, disk: 'gp3', growth: undefined };
  const examples = [
    { ...usual, nodes: 400 },
    { ...usual, nodes: 9, quota: '256MiB', disk: 'pd-ssd:100GiB' },
    { ...usual, nodes: 300, databaseSize: '6GB', quota: '8GiB', disk: 'gp3:50GiB' },
  ];
  const law = fc.property(plans, async (options) => {
    const result = await plan(options);
    // The answer's row has what the user has and needs, and no advice.
    const text = (await textOf(result)).replaceAll(/[✓?!✗] Quota \S+ \S+|for the larger quota \S+ \S+ /g, '');
    const quotaBytes = Number(result.settings.find(({ setting }) => setting === 'quota-backend-bytes')!.recommended);
    // The outlook compares the database, before any step, with the current quota or the one that it needs.
    const known = [quotaBytes, result.outlook.quotaBytes, result.answer.rows[0].has];
    expect(known.map(formatBytes)).toEqual(expect.arrayContaining(quotasIn(text)));
    expect(quotasIn(text)).toContain(formatBytes(quotaBytes));

    const charts = chartsIn(flat(describe(result, {}))).filter(({ title }) => title.startsWith('Database'));
    // The chart leaves out a recommended quota that is far above the database.
    const isCharted = (chart) =>
      known.slice(0, 3).some((bytes) => [GIB, GIB / 1024].some((unit) => linesOf(chart).includes(bytes / unit)));
    // A comparison of disks has their chart instead, and so has a row that is tighter than the quota.
    const hasOther = result.diskComparison || result.answer.rows.some(({ byMonth }) => byMonth);
    expect(charts.map(isCharted)).toEqual(hasOther ? [] : [true]);

    const { volumeBytes, minVolumeBytes } = result.order.sizing;
    const [recommendedGiB, minimumGiB] = [volumeBytes / GIB, minVolumeBytes / GIB];
    const row = result.answer.rows.find(({ resource }) => resource === 'sizeBytes');
    if (row) expect(10 * GIB * Math.ceil(row.atHorizon / (10 * GIB))).toBe(volumeBytes);
    expect(minimumGiB).toBeGreaterThan((2 * quotaBytes) / GIB);
    expect(recommendedGiB).toBeGreaterThan(minimumGiB);
    for (const size of all(text, `each volume to ${SIZE}`)) expect(gibOf(size)).toBe(recommendedGiB);
    // Only a purchase is rounded.
    for (const size of all(text, `requires volumes of ${SIZE}`))
      expect(gibOf(size)).toSatisfy(
        (gib) => gib > Math.max(minimumGiB, recommendedGiB - 10.05) && gib <= recommendedGiB,
      );
    if (result.verdict === 'pass') {
      expect(result.disks.find(({ name }) => name === result.order.disk)!.sizeGiB).toBeGreaterThan(minimumGiB);
      expect(result.databaseBytes.value).toBeLessThan(result.presentQuotaBytes ?? Infinity);
    }
  });
  await fc.assert(law, { ...RUNS, examples: examples.map((example) => [example]) });
});

const assessments = fc.record({
  names: fc.subarray(['steady-state', 'event-flood', 'ci-200-jobs'], { minLength: 1 }),
  kind: fc.constantFrom('bundled', 'endpoints'),
  dbSizeBytes: fc.constantFrom(20_480, 1.7 * GIB, 5 * GIB),
  quotaBackendBytes: fc.constantFrom(8 * GIB, 16 * GIB),
});

it('recommends one quota throughout an assessment, and a volume large enough for it', async () => {
  const law = fc.property(assessments, async ({ names, kind, dbSizeBytes, quotaBackendBytes }) => {
    const { disk: _disk, ...built } = buildRun({ durationS: 1, kind });
    const settings = { quotaBackendBytes: kind === 'endpoints' && dbSizeBytes > 2 * GIB ? quotaBackendBytes : 2 * GIB };
    const run = { ...built, target: { ...built.target, settings }, server: { ...built.server, dbSizeBytes } };
    const runs = loadProfiles(names, {}).map((profile) =>
      withAdvice(run, capacityFacts(run, deriveObjects(profile, {}))),
    );
    const text = await textOf(bundleAssessment(runs));
    const quotas = quotasIn(text.replaceAll(/The database uses [^.]*\.(\d[^.]*\.)*/g, ''));
    expect(quotas).toHaveLength(1);
    const [volume, space] = all(text, `(?:Volume|full quota needs) ${SIZE}`).map(gibOf) as [number, number];
    expect([volume > space, space > 2 * gibOf(quotas[0]!)]).toEqual([true, true]);
  });
  await fc.assert(law, RUNS);
});
