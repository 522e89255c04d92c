import { expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { connectControl } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget } from '../../../../../src/harness/measure/cluster/index.ts';
import { cleanUp } from '../../../../../src/harness/measure/runner/clean-up.ts';

it('deletes a key whose write was still waiting for the disk when the cleanup began', async () => {
  const target = await startTarget({ kind: 'bundled', members: 1 }, { clock: realClock() });
  onTestFinished(() => target.stop());
  const control = connectControl({ ...target.connection, timeoutMs: 200_000, dialTimeoutMs: 200_000 });
  onTestFinished(() => control.close());
  // Connect first, so that the member receives the requests in order.
  await control.status({});

  for (let i = 0; i < 5; i++) {
    const write = control.put({ key: '/run/a', value: Buffer.from('1') });
    expect(await cleanUp(control, '/run', target.connection)).toBeUndefined();
    await write;
    expect((await control.range({ key: '/run/a' })).count).toBe(0);
  }
});
