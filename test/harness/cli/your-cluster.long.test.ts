/** Every job orders the same quota and size for one cluster. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { ResultOf } from '../../../src/harness/results/result.ts';
import type { Plan } from '../../../src/harness/results/plan.ts';
import type { Probe, Run } from '../../../src/harness/results/run/index.ts';
import { runCli } from '../../support/cli.ts';
import { planned } from '../jobs/plan/planned.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-your-cluster-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function json<Result>(argv: readonly string[], env: Record<string, string> = {}): Promise<Result> {
  const { stdout, stderr } = await runCli([...argv, '--json'], { env });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout) as Result;
}

const output = ['--output', join(folder, 'runs'), '--members=1', '--duration=1s', '--live-etcd-at-risk'];
const sizeOf = ({ checks }: Probe): number | undefined => checks.find(({ id }) => id === 'size')!.needed;
const quotaOf = ({ recommendations }: Run): unknown =>
  recommendations.find(({ unit }) => unit === 'bytes')!.recommended;

async function expectAsPlanned(plan: Plan, flags: string[], env: Record<string, string> = {}): Promise<void> {
  const probe = await json<Probe>(['probe', folder, '--duration=1s', '--live-etcd-at-risk', ...flags], env);
  const { disk, runs } = await json<ResultOf<'assessment'>>(
    ['assess', folder, '--probe-duration=1s', ...output, ...flags],
    env,
  );
  const { sizeBytes } = plan.order.minimum!;
  expect([sizeOf(probe), sizeOf(disk!)]).toEqual([sizeBytes, sizeBytes]);
  expect(new Set(runs.map(quotaOf))).toEqual(new Set([plan.order.sizing.quotaBytes]));
}

it('uses the quota and volume size of the plan in probe --plan and assess --plan', async () => {
  const plan = await planned('--nodes=20', '--disk=gp3');
  const path = join(folder, 'plan.json');
  writeFileSync(path, JSON.stringify(plan));
  await expectAsPlanned(plan, ['--plan', path]);
});

it('agrees with plan on the volume size (probe, assess) and quota (assess, run), given ETCDMARK_ variables', async () => {
  const env = { ETCDMARK_NODES: '20', ETCDMARK_PROFILE: 'event-flood' };
  const plan = await json<Plan>(['plan', '--disk=gp3'], env);
  expect(plan.order.sizing.quotaBytes).toBeGreaterThan(2 * 2 ** 30);
  await expectAsPlanned(plan, [], env);
  expect(quotaOf(await json<Run>(['run', ...output], env))).toBe(plan.order.sizing.quotaBytes);
});
