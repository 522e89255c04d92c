import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../src/common/platform/clock.ts';
import { DEFAULT_COMMAND_TIMEOUT_MS } from '../../../src/harness/cluster/control/settings.ts';
import { startTarget } from '../../../src/harness/cluster/index.ts';
import { SliceTarget } from '../../../src/harness/runner/slices.ts';

it('waits for a read from a member that the gate started, even if it stalls for longer than the default command timeout', async () => {
  const clock = realClock();
  const target = await startTarget({ kind: 'bundled', members: 1 }, { clock });
  onTestFinished(() => target.stop());
  const side = await SliceTarget.connect(target, '/etcdmark/stalled', false);
  onTestFinished(async () => void (await side.close()));
  const { name } = target.members[0]!;

  target.faults!.pause(name);
  const resumed = sleep(DEFAULT_COMMAND_TIMEOUT_MS + 1_000).then(() => target.faults!.resume(name));
  const [read] = await Promise.allSettled([side['control'].range({ key: 'a' }), resumed]);
  expect(read).toMatchObject({ status: 'fulfilled', value: { count: 0 } });
});
