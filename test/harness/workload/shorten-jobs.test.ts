import { expect, it } from 'vitest';
import { loadProfile } from '../../../src/harness/workload/profiles/load.ts';
import { fitProfile, minJobsDurationS, measuredMs } from '../../../src/harness/workload/index.ts';
import { planOperations } from '../../../src/harness/workload/plan.ts';

const full = loadProfile('ci-200-jobs');

function jobsIn(durationS: number): { atOnce: number; lastEndS: number } {
  const profile = fitProfile(full, { durationS });
  const jobs = profile.sources.find((source) => source.model === 'pod')!;
  const lifeMs = jobs.bindAfter + jobs.statusWrites * jobs.statusEvery + jobs.runFor;
  const plan = planOperations(profile, 1);
  const startsMs: number[] = [];
  for (let one = plan.next(); one !== undefined; one = plan.next()) if (one.source === 0) startsMs.push(one.atMs);
  return {
    atOnce: Math.max(...startsMs.map((at) => startsMs.filter((start) => start <= at && at < start + lifeMs).length)),
    lastEndS: (startsMs.at(-1)! + lifeMs - profile.warmup) / 1_000,
  };
}

it.each([10, 12, 20, 45])('the ci-200-jobs workload reaches 200 concurrent jobs in a run of %d s', (durationS) => {
  expect(minJobsDurationS(full)).toBeLessThan(durationS);
  expect(jobsIn(durationS).atOnce).toBeGreaterThanOrEqual(200);
});

it.each([1, 5, 12, 45])(
  'the ci-200-jobs workload, shortened to %d s, ends on time and keeps its request rates',
  (durationS) => {
    const short = fitProfile(full, { durationS });
    expect(measuredMs(short)).toBeCloseTo(durationS * 1_000);
    expect(jobsIn(durationS).lastEndS).toBeLessThanOrEqual(durationS);
    expect(short.sources.map(({ arrivals }) => arrivals)).toEqual(full.sources.map(({ arrivals }) => arrivals));
  },
);

it('computes the minimum duration needed to reach full job concurrency', () => {
  expect(jobsIn(8).atOnce).toBeLessThan(200);
  expect(minJobsDurationS(full)).toBeGreaterThan(8);
  expect(minJobsDurationS(loadProfile('event-flood'))).toBe(0);
});
