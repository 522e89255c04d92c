/** The recipes that split the default gate into three CI jobs. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { planGate, type GatePlan } from '../../../../src/harness/jobs/gate/measure/scenarios.ts';
import { groupByProcess } from '../../../../src/harness/jobs/gate/measure/schedule.ts';
import { parseSide } from '../../../../src/harness/jobs/gate/measure/side.ts';

const read = (file: string): string => readFileSync(new URL(`../../../../${file}`, import.meta.url), 'utf8');
type Inputs = Record<string, string>;

function gitHubJobs(): Inputs[] {
  const { strategy, steps } = parse(
    /### Three parallel jobs[^]*?```yaml\n([^]*?)```/.exec(read('docs/gate-in-ci.md'))![1]!,
  ).jobs.gate;
  const inputs: Inputs = steps.at(-1).with;
  return strategy.matrix.profiles.map((entry: string) => ({
    ...inputs,
    profiles: inputs['profiles']!.replace('${{ matrix.profiles }}', entry),
  }));
}

function gitLabJobs(): Inputs[] {
  const recipe = read('templates/gate.yml')
    .match(/(?<=^# {3}).*/gm)!
    .join('\n');
  return parse(recipe, { merge: true }).include.map(({ inputs }: { inputs: Inputs }) => inputs);
}

const SIDE = parseSide('etcd', '--baseline', {});
const REQUEST = {
  loads: [],
  databaseBytes: undefined,
  allowFill: false,
  allowCompaction: false,
  launcher: ['taskset'],
};

/** Everything that decides what a plan measures: each group of scenarios with its data, and the rounds. */
function workOf({ scenarios, databaseBytes, stage }: GatePlan): object[] {
  const groups = groupByProcess(scenarios).map((group) => ({
    group,
    databaseBytes: group[0]!.isOnEmpty ? 0 : databaseBytes,
  }));
  return [...groups, ...(stage ? [stage] : [])];
}

describe.each([
  ['GitHub', gitHubJobs()],
  ['GitLab', gitLabJobs()],
])('the three parallel jobs for %s', (_, jobs) => {
  it('together run each workload of the default gate once, with the same data, processes and metrics', () => {
    const split = jobs.flatMap((job) => {
      const budgetS = 60 * Number(/^(\d+)m$/.exec(job['time-budget']!)![1]);
      const profile = job['profiles']!.split(',').map((name) => name.trim());
      return workOf(planGate({ ...REQUEST, profile, budgetS }, [SIDE, SIDE]));
    });
    const whole = workOf(planGate({ ...REQUEST, profile: [] }, [SIDE, SIDE]));
    expect([jobs.length, split.length]).toEqual([3, whole.length]);
    expect(split).toEqual(expect.arrayContaining(whole));
  });
});

it('gives each GitLab job its own name, because jobs with the same name are merged', () => {
  expect(new Set(gitLabJobs().map((job) => job['job-name'])).size).toBe(3);
});
