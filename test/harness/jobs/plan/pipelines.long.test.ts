/** Plans for the jobs of Tekton and Argo. */
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../../src/harness/results/plan.ts';
import { runCli } from '../../../support/cli.ts';
import { planned } from './planned.ts';

type Figure = 'databaseBytes' | 'walBytesPerS' | 'memoryBytes' | 'writesPerS' | 'walSyncsPerS';

const MIB = 2 ** 20;
const flagsOf = (set: string): string[] => [...set.split(' ').map((pair) => `--set=${pair}`), '--disk=gp3'];
const plan = (set: string, ...more: string[]): ReturnType<typeof planned> => planned(...flagsOf(set), ...more);
const TEKTON = 'system=tekton run-size=20kB task-size=10kB pod-size=20kB';

it('counts the objects of running and finished CI jobs, and adds a whole object to the history per write', async () => {
  const { kinds } = await plan(`${TEKTON} jobs=90 tasks=3 job-duration=15m keep-finished=30m`);
  const tasks = kinds.find(({ name }) => name === 'taskruns.tekton.dev')!;
  // A job ends every ten seconds. Its tasks of three steps have 10 writes and a deletion.
  expect(tasks).toMatchObject({
    count: 90 * 2 + 180 * 3,
    // Running tasks have not reached their final size.
    valueBytes: (180 * 8_000 + 540 * 10_000) / 720,
    writesPerS: expect.closeTo(0.3 * 11) as number,
  });
  expect(tasks.historyBytes).toBeGreaterThan(0.3 * 10 * 600 * 8_000);
  expect(kinds.map(({ name }) => name)).not.toContain('jobs');
});

// Tekton 1.15.0 on Kubernetes 1.34.3 and etcd 3.6.16. The model was built from these runs, so they guard it but do not validate it.
describe('a plan compared with measurements of real Tekton workloads', () => {
  const SETTINGS = ['--compaction-interval=1m', '--event-ttl=2m', '--members=1', '--months=0'];
  const RUNS = 'system=tekton tasks=10 keep-finished=1m';
  const SMALL = 'steps=3 run-size=6.9kB task-size=6.5kB pod-size=17.3kB';
  const LARGE = 'steps=8 run-size=6.9kB task-size=24.2kB pod-size=56.3kB';
  const A = { databaseBytes: 69 * MIB, walBytesPerS: 399e3, memoryBytes: 183 * MIB };
  const B = { databaseBytes: 87 * MIB, walBytesPerS: 571e3, memoryBytes: 289 * MIB };
  const expectInRange = (planned: Plan, real: Partial<Record<Figure, number>>): void => {
    for (const [name, value] of Object.entries(real)) {
      expect(planned[name as Figure].low, name).toBeLessThan(value);
      expect(planned[name as Figure].high, name).toBeGreaterThan(value);
    }
  };

  it.each([
    ['A (small tasks, nominal job count and duration)', `${SMALL} jobs=30 job-duration=3m`, A],
    [
      'A (small tasks, observed job count and duration)',
      `${SMALL} jobs=40 job-duration=268s`,
      { ...A, writesPerS: 74, walSyncsPerS: 60 },
    ],
    ['B (large tasks)', `${LARGE} jobs=9 job-duration=3m`, B],
  ])('estimates workload %s within 30%%, with bounds that contain the measured values', async (_name, set, real) => {
    const result = await plan(`${RUNS} ${set}`, ...SETTINGS);
    for (const name of ['databaseBytes', 'walBytesPerS'] as const)
      expect(Math.abs(result[name].value / real[name] - 1), name).toBeLessThan(0.3);
    expectInRange(result, real);
    expect(result.warnings).toEqual([]);
  });

  it.each(['run-size=7kB task-size=24kB', 'steps=8', 'run-size=7kB'])(
    'warns, and keeps the measured values within the estimated bounds, if only %s is known',
    async (set) => {
      const result = await plan(`${RUNS} ${set} jobs=9 job-duration=3m`, ...SETTINGS);
      expectInRange(result, B);
      expect(result.warnings.join()).toContain('pod-size');
    },
  );
});

it.each(['keep-finished=12h', 'tasks=25', 'job-duration=6m', 'job-duration=50m', 'steps=8'])(
  'gives database size and WAL rate bounds for the default job parameters that contain the estimates for %s',
  async (set) => {
    const [usual, other] = [await plan(`${TEKTON} jobs=20`), await plan(`${TEKTON} jobs=20 ${set}`)];
    for (const name of ['databaseBytes', 'walBytesPerS'] as const) {
      expect(other[name].value, name).toBeGreaterThan(usual[name].low);
      expect(other[name].value, name).toBeLessThan(usual[name].high);
    }
    const assumed = { name: `the default ${set.split('=')[0]}`, origin: 'assumed' };
    expect(usual.inputs).toContainEqual(assumed);
    expect(other.inputs).not.toContainEqual(assumed);
  },
);

it('applies --event-ttl to job and cluster events, and does not count an expiry as a write', async () => {
  const eventsOf = async (...more: string[]): Promise<Plan['kinds'][number]> =>
    (await plan(`${TEKTON} jobs=90`, ...more)).kinds.find(({ name }) => name === 'events')!;
  // One task per second, with 21 events.
  expect(await eventsOf('--event-ttl=10m')).toMatchObject({
    count: 21 * 600,
    writesPerS: expect.closeTo(21) as number,
  });
  const [hour, short] = [await eventsOf('--nodes=500'), await eventsOf('--nodes=500', '--event-ttl=10m')];
  expect(hour.count / short.count).toBeCloseTo(6);
});

it('keeps the write rate of running and finished pods when --object sets their size', async () => {
  const podsOf = async (...more: string[]): Promise<Plan['kinds'][number]> =>
    (await plan(`${TEKTON} jobs=90`, ...more)).kinds.find(({ name }) => name === 'pods')!;
  const writesPerS = expect.closeTo((await podsOf()).writesPerS) as number;
  expect(await podsOf('--object=pods=9100:56kB')).toMatchObject({ count: 9100, valueBytes: 56_000, writesPerS });
});

it.each([
  ['system=tekton jobs=300', 'measure-first'],
  ['system=argo jobs=500', 'measure-first'],
  ['system=tekton jobs=20', 'ok'],
  [`${TEKTON} jobs=300`, 'measure-first'],
  [`${TEKTON} jobs=300 job-duration=15m tasks=10`, 'measure-first'],
  [`${TEKTON} jobs=200 job-duration=15m tasks=10`, 'ok'],
  ['system=argo jobs=500 run-size=300kB pod-size=10kB', 'beyond-limits'],
])(
  'passes a plan for CI jobs only if the database fits the quota even if the assumed object sizes are too low (%s: %s)',
  async (set, reason) => {
    expect((await plan(set, '--quota=8GiB')).reason).toBe(reason);
  },
);

it.each([
  ['system=jenkins', 'pods, tekton, argo'],
  ['tasks=5', 'set system=tekton'],
  ['system=tekton controller-qps=20', 'remove controller-qps'],
  ['system=argo kubelet=kwok', 'remove the kubelet setting'],
  ['system=argo steps=3', 'only Tekton tasks have steps'],
  ['pod-size=20kB', 'set system=tekton'],
  ['system=tekton tasks=0', '--set tasks=0'],
])('rejects the invalid CI job parameters %s', async (set, text) => {
  const { exitCode, stderr } = await runCli(['plan', ...flagsOf(set)]);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(text)]);
});

it('warns of pipeline objects that etcd rejects by default', async () => {
  const { warnings } = await plan('system=argo run-size=8MB');
  expect(warnings).toContainEqual(expect.stringContaining('--max-request-bytes'));
});
