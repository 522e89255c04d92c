import { expect, it } from 'vitest';
import { loadProfiles } from '../../../../src/harness/workload/profiles/load.ts';
import { coverageText, paceText } from '../../../../src/harness/report/parts/pace.ts';
import type { Facts, Run } from '../../../../src/harness/results/run/index.ts';
import { measuredPace, warnIfTooShortForJobs } from '../../../../src/harness/measure/runner/measured-pace.ts';
import { fitProfile, computePace } from '../../../../src/harness/workload/index.ts';
import { buildRun } from '../../../support/run-builder.ts';

const [storm, jobs] = loadProfiles(['kubectl-apply-storm', 'ci-200-jobs'], {
  parameters: { deployments: '40', jobs: '10', 'job-duration': '1h' },
});
const { total } = buildRun({ durationS: 3 });

function textAfter(writeMs: number, changes: Partial<Run> = {}, facts: Facts = {}): string {
  const taking = (mean: number): Run['total'] => ({ ...total, serviceMs: { ...total.serviceMs, mean } });
  const operations = { 'create pods': taking(writeMs), 'get deployments': taking(1) };
  return paceText(
    measuredPace(storm!, { operations, total: { ...total, errors: 0, skipped: 0 }, partial: false, ...changes }, facts),
  );
}

it('names the bottleneck of a Deployment rollout based on write latency', () => {
  expect(textAfter(3)).toMatch(
    /^Rolling out 40 new Deployments \(3 replicas each\) takes about 1\d s.* bottleneck is the controller rate limit \(20 requests\/s\), not etcd \(mean write latency 3 ms\)/,
  );
  expect(textAfter(600)).toContain('The bottleneck is etcd (mean write latency 600 ms)');
  expect(textAfter(3, {}, { peerRtt: { meanMs: 600, source: 'flag' } })).toContain('The bottleneck is etcd');
});

it.each([{ partial: true }, { total: { ...total, errors: 1 } }, { operations: {} }])(
  'does not rule out etcd as the bottleneck after a partial, failing or empty run (%#)',
  (changes) => {
    expect(textAfter(3, changes)).toMatch(/takes at least .* Only a run that completes without errors shows/);
  },
);

it('reports what fraction of a Deployment rollout a short run covers, and how often a long run repeats it', () => {
  const texts = [undefined, 4, 60].map((durationS) => coverageText(computePace(fitProfile(storm!, { durationS }))));
  expect(texts).toEqual([
    '',
    expect.stringMatching(/the first 2\d% of/),
    expect.stringMatching(/runs the rollout [34]/),
  ]);
});

it('warns if a run is too short for any CI job to start', () => {
  expect(warnIfTooShortForJobs(fitProfile(jobs!, { durationS: 10 }))[0]?.text).toContain('Use --duration 360s or more');
  expect(warnIfTooShortForJobs(fitProfile(jobs!, { durationS: 360 }))).toEqual([]);
});
