import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../src/common/platform/clock.ts';
import { DEFAULT_COMMAND_TIMEOUT_MS } from '../../../src/harness/cluster/control/settings.ts';
import { BothSides, SideLog } from '../../../src/harness/gate/both-sides.ts';
import { faultText } from '../../../src/harness/wording/gate.ts';

it('waits for a started member that stalls between measurements, and counts the stall against its side', async ({
  signal,
}) => {
  const spec = { kind: 'bundled', members: 1 };
  const log = new SideLog();
  const sides = new BothSides({ baseline: spec, candidate: spec, plan: {}, clock: realClock(), signal }, log);
  onTestFinished(() => sides.close());
  await sides.open();
  const { target, connection } = sides.of('candidate');
  const { name } = target.members[0];
  const earlierFaults = log.faults.length;

  target.faults.pause(name);
  const [read, counters] = await Promise.all([
    connection.control.range({ key: 'a' }),
    connection.readCounters('before the load'),
    sleep(DEFAULT_COMMAND_TIMEOUT_MS + 1_000).then(() => target.faults.resume(name)),
  ]);

  expect([read.count, counters.length]).toEqual([0, 1]);
  const stall = expect.stringMatching(/^The candidate stalled: it took [\d.]+ s to respond/);
  expect(log.faults.slice(earlierFaults).map(faultText)).toEqual([stall, stall]);
});
