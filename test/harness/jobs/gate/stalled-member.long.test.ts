import { expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { BothSides, SideLog } from '../../../../src/harness/jobs/gate/measure/both-sides.ts';
import { connectTo } from '../../../../src/harness/measure/runner/slice-connection.ts';
import { faultText } from '../../../../src/harness/jobs/gate/rules/decide.messages.ts';

it('waits for a started member that stalls between measurements, and counts the stall against its side', async ({
  signal,
}) => {
  const spec = { kind: 'bundled', members: 1 };
  const log = new SideLog();
  const real = realClock();
  let skippedMs = 0;
  const clock = { ...real, nowMs: () => real.nowMs() + skippedMs };
  const sides = new BothSides({ baseline: spec, candidate: spec, plan: {}, clock, signal }, log);
  onTestFinished(() => sides.close());
  await sides.open();
  const { target, connection } = sides.of('candidate');
  const earlierFaults = log.faults.length;

  const responses = Promise.all([connection.control.range({ key: 'a' }), connection.readCounters('before the load')]);
  skippedMs = 6_000;
  const [read, counters] = await responses;

  expect([read.count, counters.length]).toEqual([0, 1]);
  const stall = expect.stringMatching(/^The candidate stalled: it took [\d.]+ s to respond/);
  expect(log.faults.slice(earlierFaults).map(faultText)).toEqual([stall, stall]);

  // The timeouts for an external cluster do not apply. These would expire at once.
  const impatient = { ...target, connection: { ...target.connection, timeoutMs: 0, dialTimeoutMs: 0 } };
  const { control } = connectTo(impatient, { clock, onResponse: () => undefined });
  onTestFinished(() => control.close());
  expect((await control.range({ key: 'a' })).count).toBe(0);
});
