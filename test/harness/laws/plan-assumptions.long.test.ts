/** Compares pairs of seeded plans. `LAW_RUNS=500` tries more of them. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import type { Version2Plan } from '../../../src/harness/results/plan.ts';
import { planned } from '../jobs/plan/planned.ts';

type Options = Record<string, string | number | undefined>;

const random = seededRandom(Number(process.env['LAW_SEED'] ?? 160));
const between = (low: number, high: number) => Math.round(low * (high / low) ** random.float());
const oneOf = <Value>(...values: Value[]) => values[Math.floor(random.float() * values.length)]!;
const plan = (options: Options) =>
  planned(...Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`)));

/** Each describes a cluster, with its database and load multiplied by `scale`. */
const CLUSTERS: (() => (scale: number) => Options)[] = [
  (nodes = between(300, 3000)) =>
    (scale) => ({ nodes: Math.round(scale * nodes) }),
  (nodes = between(20, 400), mib = between(600, 2000), inUse = oneOf(undefined, 0.4, 1)) =>
    (scale) => ({
      nodes,
      'database-size': `${Math.round(scale * mib)}MiB`,
      'database-in-use': inUse && `${Math.round(inUse * scale * mib)}MiB`,
    }),
  (count = between(100, 200_000), perHour = between(10, 200_000)) =>
    (scale) => ({ object: `items=${Math.round(scale * count)}:4kB:${(scale * perHour) / 3600}/s` }),
];

const CASES = Array.from({ length: Number(process.env['LAW_RUNS'] ?? 9) }, (_, i) => {
  const cluster = CLUSTERS[i % CLUSTERS.length]!();
  const hardware = {
    disk: oneOf('gp3', 'gp3:6GiB', 'gp3:10GiB', 'gp3:20GiB'),
    instance: oneOf(undefined, 'm6i.xlarge', 'm6i.8xlarge'),
  };
  const percent = oneOf(undefined, 1, 3, 5);
  const options = { ...cluster(1), ...hardware, growth: percent && `${percent}%` };
  const scale = oneOf(0.7, 0.85, 0.95);
  const smaller = oneOf(cluster(scale), cluster(scale), { growth: `${scale * (percent ?? 2)}%` });
  return [options, smaller, oneOf(undefined, '2GiB', '4GiB')] as const;
});

/** The options that state each assumption. */
const STATED: Record<string, (options: Options) => Options> = {
  quota: () => ({ quota: '2GiB' }),
  growth: () => ({ growth: '2%' }),
  pods: ({ nodes }) => ({ pods: 30 * Number(nodes) }),
  compaction: () => ({ 'compaction-interval': '5m' }),
  'no-auto-compaction': () => ({ 'auto-compaction-retention': 0 }),
  'etcd-version': () => ({ 'etcd-version': '3.6' }),
};

function figuresAndSteps({ answer, order }: Version2Plan) {
  return {
    rows: answer.rows.map(({ resource, state, has, today, atHorizon, day }) => [
      [resource, state, day],
      [has, today, atHorizon].map((amount) => amount?.toPrecision(4)),
    ]),
    steps: answer.actions.filter(({ id }) => id !== 'read-quota').map(({ id, day, command }) => [id, day, command]),
    quotaBytes: order.sizing.quotaBytes,
  };
}

const VERDICTS = ['pass', 'inconclusive', 'fail'];

const NEARLY_FULL = { nodes: 120, 'database-size': '1797MiB', disk: 'gp3:10GiB', instance: 'm6i.xlarge' };

describe.each([[NEARLY_FULL, { 'database-size': '1500MiB' }, undefined], ...CASES])(
  'the plan for %j',
  (options, smaller, quota) => {
    it('keeps its figures and steps if an assumed value is stated', async () => {
      const assumed = await plan(options);
      for (const { id } of assumed.answer.assumptions.filter(({ id }) => id in STATED)) {
        const stated = await plan({ ...options, ...STATED[id]!(options) });
        expect(figuresAndSteps(stated), id).toEqual(figuresAndSteps(assumed));
      }
    });

    it(`is no better than that for ${JSON.stringify(smaller)}`, async () => {
      const [large, small] = [await plan({ ...options, quota }), await plan({ ...options, quota, ...smaller })];
      expect(VERDICTS.indexOf(small.verdict), `${small.text}\n${large.text}`).toBeLessThanOrEqual(
        VERDICTS.indexOf(large.verdict),
      );
    });
  },
);
