/** The jobs of Tekton and Argo send the same in a run, a probe and a gate. */
import { expect, it } from 'vitest';
import { condenseProfile } from '../../../src/harness/jobs/gate/measure/turns.ts';
import { loadProfiles } from '../../../src/harness/workload/profiles/load.ts';
import { fitProfile, measuredMs, type Profile, writeChains } from '../../../src/harness/workload/index.ts';
import { countsOf } from './sent.ts';

const ci = (parameters: Record<string, string>): Profile => loadProfiles(['ci-200-jobs'], { parameters })[0]!;
const preloadOf = ({ objects }: Profile, resource: string): number =>
  Object.values(objects).reduce((sum, kind) => sum + (kind.resource === resource ? kind.preload : 0), 0);

it.each([
  ['tekton', 'tekton.dev/pipelineruns', 12, 'tekton.dev/taskruns', 9, 11],
  // Argo writes a Workflow of 100 s ten times for its tasks.
  ['argo', 'argoproj.io/workflows', 12, 'argoproj.io/workflowtaskresults', 2, 12],
])(
  'the %s pipeline workload reaches its steady-state write rates in the first minute',
  (system, runs, runUpdates, tasks, taskUpdates, podUpdates) => {
    // Two jobs a second, with ten tasks each.
    const profile = fitProfile(ci({ system, jobs: '200', 'job-duration': '100s', 'keep-finished': '1m' }), {
      durationS: 60,
    });
    const counts = countsOf(profile);
    const expected = {
      [`update ${runs}`]: 120 * runUpdates,
      [`update ${tasks}`]: 1200 * taskUpdates,
      [`create ${tasks}`]: 1200,
      'update pods': 1200 * podUpdates,
      'create pods': 1200,
    };
    for (const [name, count] of Object.entries(expected)) {
      expect(counts[name]! / count, name).toBeCloseTo(1, 0.7);
    }
    expect(counts['delete pods']).toBe(counts['create pods']);
    const writes = Object.entries(counts).reduce(
      (sum, [name, count]) => sum + (/^(create|update|delete) /.test(name) ? count : 0),
      0,
    );
    expect(writeChains(profile, 60_000, 1).flatMap(({ bytes }) => bytes).length / writes).toBeCloseTo(1, 1);
    expect(countsOf(condenseProfile(profile))[`update ${runs}`]).toBeGreaterThan(0);
  },
);

it('writes and reads more for each step of a Tekton task', () => {
  const set = { system: 'tekton', steps: '8', jobs: '100', 'job-duration': '100s', 'keep-finished': '1m' };
  const counts = countsOf(fitProfile(ci(set), { durationS: 57 }));
  const perTask = {
    'update tekton.dev/taskruns': 14,
    'update pods': 16,
    'create events': 36,
    'get tekton.dev/tasks': 30,
    'get pods': 5,
    'get tekton.dev/taskruns': 4,
  };
  // One job of ten tasks per second, for 60 s with the warm-up.
  for (const [name, count] of Object.entries(perTask)) expect(counts[name]! / (600 * count), name).toBeCloseTo(1, 0.7);
});

it.each([
  [{ steps: '1' }, 4_600, 9_400],
  [{}, 6_500, 17_400],
  [{ steps: '8', 'task-size': '24kB' }, 24_000, 56_525],
  [{ steps: '8', 'pod-size': '30kB' }, 11_250, 30_000],
])('derives the sizes of a TaskRun and its pod from %j', (set, taskBytes, podBytes) => {
  const { objects } = ci({ system: 'tekton', ...set });
  expect([objects['finished-jobs-task']!.size, objects['finished-job-pod']!.size]).toEqual([taskBytes, podBytes]);
});

it('preloads finished Tekton PipelineRuns and TaskRuns, but at most Kubernetes’ 12,500 terminated pods', () => {
  const profile = ci({ system: 'tekton', jobs: '100', 'keep-finished': '24h' });
  const resources = ['tekton.dev/pipelineruns', 'tekton.dev/taskruns', 'pods'];
  expect(resources.map((resource) => preloadOf(profile, resource))).toEqual([100 + 9600, 550 + 96_000, 550 + 12_500]);
  expect(preloadOf(ci({ system: 'tekton', 'keep-finished': '0s' }), resources[0]!)).toBe(200);
});

it('uses a longer run for CI pipelines than for plain Jobs, unless job-duration is set', () => {
  const sets = [{ system: 'pods' }, { system: 'argo' }, { system: 'argo', 'job-duration': '20s' }];
  expect(sets.map((set) => measuredMs(ci(set)))).toEqual([20_000, 900_000, 20_000]);
});

it('a CI pipeline workload watches its custom resources', () => {
  const { watches, objects } = ci({ system: 'tekton' });
  expect(watches.map(({ object }) => objects[object]!.resource)).toContain('tekton.dev/taskruns');
});
