/** What the driver records of a load that a slow server stretches. */
import { expect, it } from 'vitest';
import { loadProfile } from '../../../../../src/harness/measure/runner/index.ts';
import { fitProfile, type Profile } from '../../../../../src/harness/workload/index.ts';
import { drive, ManualTime, server } from './driven.ts';

async function driven(profile: Profile, options: Parameters<typeof server>[1]) {
  const time = new ManualTime();
  const client = server(time, options);
  const load = drive(profile, time, client);
  await time.to(600_000);
  return { ...load, sent: client.sent.length };
}

const shipped = (name: string): Profile => ({
  ...fitProfile(loadProfile(name), { durationS: 3, rateScale: 0.1 }),
  warmup: 0,
});

it('keeps the scheduled end time of the CI job workload independent of server latency', async () => {
  const quick = await driven(shipped('ci-200-jobs'), { serviceMs: 1 });
  const slow = await driven(shipped('ci-200-jobs'), { serviceMs: 1_000 });
  expect(slow.recorder.plannedEndMs).toBe(quick.recorder.plannedEndMs);
  expect(slow.recorder.plannedBySecond.reduce((a, b) => a + b)).toBe(slow.sent);
  slow.figures();
  expect(1_000 * slow.seconds.at(-1)!.second).toBeGreaterThan(2 * slow.recorder.plannedEndMs);
});

it.each(['ci-200-jobs', 'kubectl-apply-storm', 'event-flood', 'lease-churn'])(
  'the %s workload shows a server stall in its p99 latency (no coordinated omission)',
  async (name) => {
    const { figures } = await driven(shipped(name), { serviceMs: 1, stall: { fromMs: 500, toMs: 2_500 } });
    expect(figures().total.responseMs.p99).toBeGreaterThan(1_000);
  },
);
