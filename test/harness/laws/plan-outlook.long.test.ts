/** Every part of a plan's report presents the same outlook. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { plan, type PlanOptions, type PlanResult, render } from '../../../src/harness/index.ts';

const GIB = 2 ** 30;
const optional = <Value>(...values: Value[]) => fc.constantFrom<Value | undefined>(undefined, ...values);

const file = fc
  .tuple(optional(0.05, 1.2, 1.9, 4.8, 6.7, 9.3), optional(0.02, 0.6, 1))
  .map(
    ([gib, share]) => gib && { databaseSize: `${gib}GiB`, databaseInUse: share && `${Math.floor(share * gib * GIB)}B` },
  );
const retention = optional<PlanOptions>(
  { autoCompactionRetention: '0' },
  { autoCompactionRetention: '30m' },
  { autoCompactionRetention: 24 },
  { autoCompactionMode: 'revision', autoCompactionRetention: 2_500_000 },
);
const nodes = fc.integer({ min: 3, max: 3000 });
const clusters = fc.oneof(
  fc.record({ nodes, disk: fc.constant('gp3,io2') }),
  fc.record({ nodes, provider: fc.constantFrom('eks' as const, 'gke' as const, 'aks' as const) }),
  fc
    .tuple(fc.constantFrom(8, 5_000, 400_000), fc.constantFrom(0.5, 20, 200), retention)
    .map(([count, perS, flags]) => ({ object: `app=${count}:5kB:${perS}/s`, disk: 'gp3,io2', ...flags })),
);
const plans = fc
  .tuple(clusters, file, optional('2GiB', '8GiB', '16GiB'), optional('0%', '5%'))
  .map(([cluster, sizes, quota, growth]): PlanOptions => ({ ...cluster, ...sizes, quota, growth }));

function law(name: string, check: (result: PlanResult, options: PlanOptions) => Promise<void> | void): void {
  const examples: [PlanOptions][] = [
    [{ nodes: 400, disk: 'gp3', databaseSize: '4.8GiB', quota: '8GiB' }],
    [{ nodes: 400, disk: 'gp3', databaseSize: '6.5GiB', growth: '0%' }],
    [{ provider: 'eks', databaseSize: '7.2GB' }],
    [
      {
        object: 'app=400000:5kB:0.5/s',
        disk: 'gp3,io2',
        autoCompactionRetention: 24,
        databaseSize: '1.9GiB',
        databaseInUse: '40MB',
      },
    ],
  ];
  const property = fc.property(plans, async (options) => check(await plan(options), options));
  it(name, () => fc.assert(property, { numRuns: 25, examples, endOnFailure: true }));
}

law('the summary, the badge, the chart and the JUnit result agree', async (result) => {
  const { outlook, verdict, byMonth, horizon } = result;
  const [summary, page] = [await render(result, 'text', { summary: true, width: 200 }), await render(result, 'html')];
  const text = `${summary} ${page.replaceAll(/<style[^]*?<\/style>|<[^>]*>/g, ' ')}`.replaceAll(/\s+/g, ' ');
  // A row that only needs a setting is tight, although the answer's state is not.
  const worst = ['short', 'tight', 'unknown', 'fits'].find((state) =>
    result.answer.rows.some((row) => row.state === state),
  );
  const [mark, word] = { fits: ['✓', 'Fits'], unknown: ['?', 'Unknown'], tight: ['!', 'Tight'], short: ['✗', 'Short'] }[
    worst
  ];
  expect({ fits: 'pass', short: 'fail' }[result.answer.state] ?? 'inconclusive').toBe(verdict);
  expect(summary[0]).toBe(mark);
  expect(/<p class="chip">.*?<\/span> (\w+)/s.exec(page)![1]).toBe(word);
  expect((await render(result, 'junit')).includes('<failure')).toBe(verdict === 'fail');
  expect(text).not.toMatch(/NaN|undefined|Infinity/);
  if (outlook.verdict !== 'pass') expect(verdict).not.toBe('pass');

  expect(outlook.steps.length > 0).toBe(outlook.state === 'full' || outlook.state === 'outgrows');
  expect(result.answer.actions.map(({ id }) => id)).toEqual(expect.arrayContaining(outlook.steps.map(({ id }) => id)));
  const crossing = byMonth.find(({ bytes }) => bytes >= 0.8 * outlook.quotaBytes);
  if (crossing !== undefined) expect(outlook.day!.slice(0, 7) <= crossing.month).toBe(true);
  const years = [...text.matchAll(/\b[A-Z][a-z]{2} (2\d{3})\b/g)].map(([, year]) => Number(year));
  expect(Math.max(...years)).toBeLessThanOrEqual(parseInt(horizon.until) + 3);
});

law('the database size breakdown adds up, and the planned size fits the quota', ({ file, order, outlook, managed }) => {
  const { fileBytes, ...parts } = file!;
  expect(Math.min(...Object.values(parts))).toBeGreaterThan(-1);
  expect(Object.values(parts).reduce((a, b) => a + b) / fileBytes).toBeCloseTo(1);
  expect(order.databaseBytes.value).toBeLessThan(1.01 * order.sizing.quotaBytes);
  const allowed = [
    'shorter-event-ttl',
    'fewer-objects',
    'fewer-writes',
    'find-objects',
    'split-data',
    'larger-tier',
    'ask-provider',
  ];
  if (managed) expect(allowed).toEqual(expect.arrayContaining(outlook.steps.map(({ id }) => id)));
});
