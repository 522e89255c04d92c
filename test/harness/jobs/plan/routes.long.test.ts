/** The same cluster gets the same plan by any route, and a larger one never needs less. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { typicalObjects } from '../../../../src/harness/rules/estimate/cluster.ts';
import { readValue } from '../../../../src/harness/rules/estimate/estimate.ts';
import { capacityFacts } from '../../../../src/harness/measure/capacity/sources/from-run.ts';
import { deriveObjects } from '../../../../src/harness/measure/capacity/sources/from-profile.ts';
import { withAdvice } from '../../../../src/harness/rules/run/run.result.ts';
import type { Plan } from '../../../../src/harness/results/plan.ts';
import { serializeRun, type Run } from '../../../../src/harness/results/run/index.ts';
import { loadProfile } from '../../../../src/harness/measure/runner/index.ts';
import { runCli } from '../../../support/cli.ts';
import { buildRun } from '../../../support/run-builder.ts';
import { fileSaver, planned as plannedForAnyDisk } from './planned.ts';

/** Sizing the whole catalogue would take most of the time. */
const planned = (...args: string[]): Promise<Plan> => plannedForAnyDisk(...args, '--disk=gp3');
const save = fileSaver();
const sizes = fc
  .tuple(fc.integer({ min: 10, max: 5000 }), fc.integer({ min: 10, max: 100 }))
  .map(([nodes, each]) => ({ nodes, pods: nodes * each }));
const flagsOf = (values: object): string[] => Object.entries(values).map(([name, value]) => `--${name}=${value}`);

function expectAlike(plan: Plan, direct: Plan): void {
  for (const name of ['databaseBytes', 'writesPerS', 'diskBytesPerS'] as const) {
    expect(Math.abs((plan.target ?? plan)[name].value / direct[name].value - 1), name).toBeLessThan(0.1);
  }
}

/** What the apiserver of a usual cluster shows after 1,000 s. */
function metricsOf(size: { nodes: number; pods: number }): string {
  const lines = typicalObjects({ ...size, eventTtlS: 3600 }).flatMap(
    ({ name, count, valueBytes, updatesPerS, createsPerS }) => [
      `apiserver_resource_objects{resource="${name}"} ${Math.round(count(readValue))}`,
      `apiserver_resource_size_estimate_bytes{resource="${name}"} ${Math.round(count(readValue) * valueBytes(readValue))}`,
      ...Object.entries({ update: updatesPerS, create: createsPerS, delete: createsPerS }).map(
        ([operation, perS]) =>
          `etcd_requests_total{operation="${operation}",resource="${name}"} ${Math.round(1000 * perS(readValue))}`,
      ),
    ],
  );
  return save(
    'metrics.txt',
    [...lines, 'process_start_time_seconds 1', 'go_memstats_last_gc_time_seconds 1001', ''].join('\n'),
  );
}

function runOf(name: string, command: string): Run {
  const run = buildRun();
  return {
    ...run,
    command,
    profile: { name },
    target: { ...run.target, kind: 'etcd' },
    server: { ...run.server, dbSizeBytes: 20_480 },
  };
}

it('gives matching plans for the same cluster from --nodes, --apiserver and --what-if', async () => {
  await fc.assert(
    fc.property(sizes, async (size) => {
      const direct = await planned(...flagsOf(size));
      const whatIf = `--what-if=nodes=${size.nodes},pods=${size.pods}`;
      expect((await planned('--nodes=3', whatIf)).target!.order).toEqual(direct.order);
      expectAlike(await planned('--apiserver', metricsOf(size)), direct);
      expectAlike(await planned('--apiserver', metricsOf({ nodes: 3, pods: 90 }), whatIf), direct);
    }),
    // The simulation of pages is noisy, so the cases are fixed.
    { numRuns: 5, examples: [[{ nodes: 10, pods: 100 }]] },
  );
});

it('gives matching plans from a profile and from a stored run of that profile', async () => {
  await fc.assert(
    fc.property(sizes, async (size) => {
      const direct = await planned('--profile=steady-state', ...flagsOf(size));
      const own = runOf('mine', 'etcdmark run mine.yaml');
      const run = withAdvice(own, capacityFacts(own, deriveObjects(loadProfile('steady-state', size), {})));
      const earlier = runOf('steady-state', `etcdmark run steady-state ${flagsOf(size).join(' ')}`);
      for (const one of [run, earlier]) {
        const plan = await planned('--run', save('run.json', serializeRun(one)));
        expect(plan).toMatchObject(size);
        expectAlike(plan, direct);
        expect(plan.warnings.length).toBe(direct.warnings.length);
      }
    }),
    { numRuns: 4 },
  );
});

it.each([
  ['bundled', 3],
  ['endpoints', 1],
])('after a run on one member of the kind %s, plans for %i', async (kind, members) => {
  const run = runOf('steady-state', 'etcdmark run steady-state --nodes=10');
  const text = serializeRun({ ...run, target: { ...run.target, kind, members: 1 } });
  expect((await planned('--run', save('run.json', text))).members).toBe(members);
});

it('rejects a stored run that has neither recorded objects nor a known profile', async () => {
  const { stderr } = await runCli(['plan', '--run', save('run.json', serializeRun(runOf('mine', 'etcdmark run')))]);
  expect(stderr).toContain('use --profile with the profile file');
});

it('never lowers a requirement for more nodes, pods, objects or months', async () => {
  const needs = async ({ secrets, ...flags }: Record<string, number>): Promise<number[]> => {
    const { order, ...plan } = await planned(...flagsOf({ ...flags, object: `secrets=${secrets}:3kB` }));
    expect(order.sizing.quotaBytes).toBeGreaterThanOrEqual(order.databaseBytes.value);
    const forLoad = [plan.databaseBytes.value, plan.memoryBytes.value, order.iops, order.minimum!.mibPerS];
    // The other resources are sized for the database after the steps, which a larger cluster may have more of.
    if (plan.outlook.steps.length > 0) return forLoad;
    return [
      ...forLoad,
      order.sizing.quotaBytes,
      plan.machineMemoryBytes,
      plan.diskSizeBytes,
      order.cpus,
      order.mibPerS,
    ];
  };
  await fc.assert(
    fc.property(
      sizes,
      fc.nat(100_000),
      fc.nat(60),
      fc.integer({ min: 1, max: 60 }),
      async (size, secrets, months, more) => {
        const cluster = { ...size, secrets, months };
        const before = await needs(cluster);
        for (const [name, value] of Object.entries(cluster)) {
          const after = await needs({ ...cluster, [name]: value + more });
          for (const [i, figure] of after.entries()) expect(figure, name).toBeGreaterThanOrEqual(before[i]!);
        }
      },
    ),
    { numRuns: 5 },
  );
});
