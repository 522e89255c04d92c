/** What must hold for the plan of every cluster, through the public functions. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { capacityFacts } from '../../../src/harness/measure/capacity/sources/from-run.ts';
import { deriveObjects } from '../../../src/harness/measure/capacity/sources/from-profile.ts';
import { plan, type PlanOptions } from '../../../src/harness/index.ts';
import { plannedSize } from '../../../src/harness/rules/planning/chosen.ts';
import { loadProfiles } from '../../../src/harness/workload/profiles/load.ts';
import { withAdvice } from '../../../src/harness/rules/run/run.result.ts';
import { serializeRun, type Run } from '../../../src/harness/results/run/index.ts';
import { buildRun } from '../../support/run-builder.ts';
import { fileSaver } from '../jobs/plan/planned.ts';

const save = fileSaver();
const SYSTEMS: Record<string, string>[] = [
  {},
  { 'job-duration': '10m' },
  { system: 'tekton', 'run-size': '20kB', 'task-size': '10kB', 'pod-size': '20kB' },
];
const clusters = fc.record({
  nodes: fc.integer({ min: 3, max: 700 }),
  jobs: fc.oneof(fc.constant(0), fc.integer({ min: 20, max: 300 }), fc.integer({ min: 20, max: 300 })),
  system: fc.constantFrom(...SYSTEMS),
});
type Cluster = typeof clusters extends fc.Arbitrary<infer One> ? One : never;

const parametersOf = ({ jobs, system }: Cluster): Record<string, string> =>
  jobs === 0 ? {} : { ...system, jobs: String(jobs) };
const planOf = (cluster: Cluster, more: PlanOptions = {}) =>
  plan({ nodes: cluster.nodes, set: parametersOf(cluster), disk: 'gp3', ...more });

function law(name: string, check: (cluster: Cluster) => Promise<void>): void {
  const examples: [Cluster][] = [[{ nodes: 50, jobs: 200, system: {} }]];
  it(name, () =>
    fc.assert(fc.property(clusters, check), {
      numRuns: Number(process.env['LAW_RUNS'] ?? 3),
      examples,
      endOnFailure: true,
    }),
  );
}

async function needsOf(planned: ReturnType<typeof plan>): Promise<number[]> {
  const { order, diskSizeBytes } = plannedSize(await planned);
  return [
    order.databaseBytes.value,
    order.burstWritesPerS,
    order.iops,
    order.mibPerS,
    diskSizeBytes,
    order.sizing.quotaBytes,
  ];
}

async function expectAlike(one: ReturnType<typeof plan>, other: ReturnType<typeof plan>): Promise<void> {
  const [needs, others] = [await needsOf(one), await needsOf(other)];
  const isAlike = needs.map((need, i) => Math.abs(need / others[i]! - 1) <= 0.05);
  expect(isAlike, `${needs.join()} and ${others.join()}`).not.toContain(false);
}

function runOf(cluster: Cluster, rttMs = 2): Run {
  const stated = { nodes: cluster.nodes, parameters: parametersOf(cluster) };
  const [profile] = loadProfiles([cluster.jobs === 0 ? 'steady-state' : 'ci-200-jobs'], stated);
  const { disk: _disk, ...built } = buildRun({ durationS: 1 });
  const target = { kind: 'etcd', version: '3.6.16', members: 3, endpoints: [] } as Run['target'];
  const run = { ...built, cluster: stated, target, server: { ...built.server, dbSizeBytes: 20_480 } };
  return withAdvice(run, {
    ...capacityFacts(run, deriveObjects(profile!, {})),
    peerRtt: { meanMs: rttMs, source: 'flag' },
  });
}

law('--what-if nodes gives the same requirements as --nodes, within 5%', (cluster) =>
  expectAlike(planOf({ ...cluster, nodes: 10 }, { whatIf: { nodes: cluster.nodes } }), planOf(cluster)),
);

law('--what-if jobs gives the same requirements as --set jobs, within 5%', (cluster) =>
  expectAlike(
    planOf({ ...cluster, jobs: cluster.jobs || 20 }, { whatIf: { jobs: 500 } }),
    planOf({ ...cluster, jobs: 500 }),
  ),
);

law('--growth gives the same requirements as specifying the final cluster size, within 5%', (cluster) =>
  expectAlike(
    planOf(cluster, { growth: '100%', months: 2 }),
    planOf({ ...cluster, nodes: 4 * cluster.nodes, jobs: 4 * cluster.jobs }, { months: 0 }),
  ),
);

law('a stored run gives the same requirements as its cluster options, within 5%', (cluster) =>
  expectAlike(plan({ run: save('run.json', serializeRun(runOf(cluster))), disk: 'gp3' }), planOf(cluster)),
);

law('more nodes, jobs or months never lower a requirement', async (cluster) => {
  const { nodes, jobs } = cluster;
  const expectOrdered = (less: number[], more: number[]) =>
    expect(
      more.map((need, i) => need >= less[i]!),
      `${less.join()} became ${more.join()}`,
    ).not.toContain(false);
  const needs = await needsOf(planOf(cluster));
  expectOrdered(await needsOf(planOf({ ...cluster, jobs: 0 })), await needsOf(planOf({ ...cluster, jobs: 1 })));
  for (const more of [{ nodes: nodes + 1 }, { jobs: jobs + 1 }])
    expectOrdered(needs, await needsOf(planOf({ ...cluster, ...more })));
  expectOrdered(needs, await needsOf(planOf(cluster, { months: 25 })));
});

law('the recommended volume meets the requirements when passed as --disk', async (cluster) => {
  for (const disk of ['io2,hdd', 'gp3:4GiB', 'gp2:20GiB']) {
    const { order } = await planOf(cluster, { disk });
    if (order.disk === null) continue;
    const { verdict, disks, outlook } = await planOf(cluster, { disk: order.volume ?? order.disk });
    expect([disks[0]!.meetsOrder, verdict], disk).toEqual([true, outlook.verdict]);
  }
});

law('a volume with a third of the recommended size or IOPS does not pass', async (cluster) => {
  for (const [disk, unit, figure] of [
    ['gp2:1GiB', 'GiB', 'sizeGiB'],
    ['io2:100iops', 'iops', 'iops'],
  ] as const) {
    const { disks } = await planOf({ ...cluster, jobs: 0 }, { disk });
    // Without an order, not even the largest gp2 may pass.
    const smaller = disks[1] ? Math.round(disks[1][figure]! / 3) : 16_000;
    expect((await planOf({ ...cluster, jobs: 0 }, { disk: `${disk.slice(0, 4)}${smaller}${unit}` })).verdict).not.toBe(
      'pass',
    );
  }
});
