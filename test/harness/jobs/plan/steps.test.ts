/** A plan starts from the cluster's current state, and its steps and limits agree with each other. */
import { describe, expect, it } from 'vitest';
import {
  type Observed,
  observedCluster,
  resolveCompaction,
  mergeSmallKinds,
} from '../../../../src/harness/measure/capacity/sources/observed.ts';
import { render } from '../../../../src/harness/index.ts';
import type { Plan } from '../../../../src/harness/results/plan.ts';
import { storedPlan, planned } from './planned.ts';
import { bytes, percent } from '../../../../src/harness/measure/setup/options/value-kinds.ts';
import { uncompactedText } from '../../../../src/harness/rules/sizing.messages.ts';

const GIB = 2 ** 30;
const planOf = (line: string) => planned(...line.split(' '));
const stepIds = ({ outlook }: Plan) => outlook.steps.map(({ id }) => id);
const kind = (name: string, count: number) => ({ name, count, valueBytes: 100_000, updatesPerS: 0, createsPerS: 0 });

function planObserved(seen: Pick<Observed, 'kinds' | 'present' | 'contents'>): Plan {
  const observed = { source: '', sizeSpread: 1, rateSpread: 1, ...seen };
  const cluster = observedCluster(observed, { members: 3, ...resolveCompaction(observed) });
  return storedPlan({ cluster, source: '', disks: [], growthPerMonth: 0, nowMs: 0 });
}

describe('an active or assumed etcd alarm', () => {
  it.each([
    ['free pages', 'NOSPACE', 2, 0.1, 2, ['compact']],
    ['free pages and an unknown quota', 'NOSPACE', 0.5, 0.1, undefined, ['compact']],
    ['live data', 'NOSPACE', 2, 2, 2, ['raise-quota', 'disarm']],
    ['live data and an unknown quota', 'NOSPACE', 2, 2, undefined, ['raise-quota', 'disarm']],
    ['live data at the maximum quota', 'NOSPACE', 8, 8, 8, ['fewer-objects', 'compact']],
    ['a quota that was already raised', 'NOSPACE', 2, 2, 8, ['disarm']],
    ['corruption', 'CORRUPT', 2, 0.1, 2, ['repair']],
  ])(
    'fails the plan, and lists the recovery steps, for a database with %s',
    (_, alarm, fileGiB, liveGiB, quotaGiB, steps) => {
      const present = {
        fileBytes: fileGiB * GIB,
        inUseBytes: liveGiB * GIB,
        quotaBytes: quotaGiB && quotaGiB * GIB,
        alarms: [alarm],
      };
      const plan = planObserved({
        kinds: [kind('reports.example.io', Math.round((liveGiB * GIB) / 100_000))],
        present,
      });
      expect([plan.outlook.verdict, stepIds(plan)]).toEqual(['fail', steps]);
    },
  );

  it('assumes NOSPACE for a database at its quota, and omits prices from the report', async () => {
    const plan = await planOf(
      '--nodes 300 --database-size 2.15GB --database-in-use 220MB --quota 2147483648 --disk gp3',
    );
    expect(plan.current!.alarms).toEqual({ value: ['NOSPACE'], origin: 'assumed' });
    expect(plan.outlook.steps).toMatchObject([
      { command: 'etcdmark runbook recover-space --run --endpoints HOST:PORT' },
    ]);
    expect((await render(plan, 'text', { summary: true })) + (await render(plan, 'markdown'))).not.toMatch(/\$\d/);
  });
});

it.each([
  ['1.7GB', false],
  ['2.1GB', true],
  ['3GB', true],
  ['2.1GB --quota 8GiB', false],
])(
  'asks for the quota if the database is near the default or above it: --database-size %s (%s)',
  async (size, asks) => {
    const { answer } = await planOf(`--nodes 5 --disk gp3 --database-size ${size}`);
    expect(answer.actions.some(({ id }) => id === 'read-quota')).toBe(asks);
  },
);

it('keeps the given --heartbeat-interval and --election-timeout in the recommended settings', async () => {
  const { settings, current } = await planOf('--nodes 5 --disk gp3 --heartbeat-interval 500 --election-timeout 8s');
  expect(settings.slice(0, 2).map(({ recommended }) => recommended)).toEqual([500, 8000]);
  expect(current!.electionMs).toEqual({ value: 8000, origin: 'given' });
});

it.each([
  ['200/s', 'full', ['auto-compact']],
  ['5/min', 'outgrows', ['auto-compact']],
  ['1/h', 'fits', []],
])(
  'recommends auto-compaction at a write rate of %s only if history would fill the quota',
  async (rate, state, steps) => {
    const plan = await planOf(
      `--object a=100:1kB:${rate} --auto-compaction-retention 0 --database-size 1MB --quota 2GiB --disk gp3`,
    );
    expect([plan.outlook.state, stepIds(plan)]).toEqual([state, steps]);
  },
);

it('bases the amount of data to remove on the database size projected for the removal date', async () => {
  const { outlook } = await planOf('--provider eks --database-size 3GiB --growth 10%');
  const { beforeBytes = 0, afterBytes = 0, steps } = outlook;
  expect(beforeBytes / GIB).toBeCloseTo(6.4);
  expect(beforeBytes - steps[0]!.savesBytes).toBeCloseTo(afterBytes, -3);
  expect((afterBytes / beforeBytes) * 3 * 1.1 ** 24).toBeCloseTo(0.95 * 6.4);
  expect(outlook.byMonth![0]!.bytes).toBe(3 * GIB);
});

it.each([
  ['7GiB --growth 1%', [null]],
  ['7GiB --growth 5%', [expect.any(String)]],
  ['13GB', []],
  ['7.2GB --database-in-use 3GB', []],
])('suggests a larger EKS tier, and how long it lasts, only if it helps: --database-size %s', async (flags, dates) => {
  const { steps } = (await planOf(`--provider eks --database-size ${flags}`)).outlook;
  expect(steps.filter(({ id }) => id === 'larger-tier').map(({ lastsUntil }) => lastsUntil)).toEqual(dates);
});

it('recommends reclaiming even a little free space if a managed database is close to its quota', async () => {
  expect(stepIds(await planOf('--provider aks --database-size 6GiB --database-in-use 5.8GiB --months 1'))).toEqual([
    'ask-provider',
  ]);
});

it('recommends remedies for a full database even if --what-if shrinks the cluster', async () => {
  const { outlook } = await planOf('--provider eks --nodes 3000 --quota 2GiB --what-if nodes=10');
  expect([outlook.state, outlook.steps.length > 0]).toEqual(['full', true]);
});

it('does not warn that objects fail to account for the database size if the objects are unknown', async () => {
  expect((await planOf('--provider gke --database-size 2GiB --database-in-use 300MiB')).warnings).toEqual([]);
});

it('does not advise deleting objects of the "small kinds" group as if it were a real resource type', () => {
  const { steps } = planObserved({
    kinds: mergeSmallKinds(Array.from({ length: 1000 }, (_, i) => kind(`r${i}.example.io`, 100))),
  }).outlook;
  expect(steps.filter(({ id }) => id !== 'raise-quota')).toMatchObject([
    { id: 'fewer-objects', text: expect.not.stringContaining('small kinds') },
  ]);
});

it('attributes old revisions in a Kubernetes backup to history, not to unexplained space', () => {
  const contents = {
    fileBytes: 8.2e6,
    freeBytes: 0,
    liveBytes: 1e6,
    historyBytes: 7e6,
    encrypted: 0,
    kinds: [],
    namespaces: [],
    rewritten: [],
    remedies: [],
  };
  const { file, warnings } = planObserved({
    kinds: [kind('secrets', 10)],
    present: { fileBytes: 8.2e6, inUseBytes: 8.2e6 },
    contents,
  });
  expect([Math.round(file!.historyBytes / 1e6), warnings]).toEqual([7, [expect.stringContaining('more history')]]);
});

it('parses a large size without a unit as bytes, and rejects a small size without a unit', () => {
  expect(['2147483648', '5.368709e+09', '2,147,483,648'].map((text) => bytes.parse(text, '--quota'))).toEqual([
    2 * GIB,
    5_368_709_000,
    2 * GIB,
  ]);
  expect(() => bytes.parse('8192', '--quota')).toThrow('is not a size');
});

it('requires a percent sign in every percentage except 0', () => {
  expect(percent.parse('0', '--growth')).toBe(0);
  expect(() => percent.parse('1', '--growth')).toThrow('is not a percentage');
});

describe('auto-compaction that is stated as off', () => {
  it.each([
    ['now', '--object=keys=100000:768B:3000/s --growth=0'],
    ['later', '--object=keys=100000:768B:1000/s --growth=5%'],
  ])('is enabled today, before a quota that is too small %s', async (_, load) => {
    const plan = await planOf(`${load} --quota=2GiB --auto-compaction-retention=0 --disk=gp3`);
    expect(stepIds(plan)).toEqual(['auto-compact', 'raise-quota']);
    expect(Date.parse(plan.outlook.day!)).toBeLessThanOrEqual(Date.now());
    expect(uncompactedText(plan.order.sizing)).toMatch(/^Auto-compaction is off\. /);
  });

  it('needs no step if kube-apiserver compacts', async () => {
    const plan = await planOf('--nodes=10 --database-size=3GiB --quota=2GiB --auto-compaction-retention=0 --disk=gp3');
    expect(stepIds(plan)).toEqual(['compact', 'raise-quota']);
  });
});
