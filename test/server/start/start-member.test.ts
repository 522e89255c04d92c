import { expect, it } from 'vitest';
import type { DefragmentOutcome } from '../../../src/common/base/backend.ts';
import { bootstrapDefrag } from '../../../src/server/start/start-member.ts';
import { jsonLogger } from '../../../src/common/platform/log.ts';
import { ManualClock } from '../../support/manual-clock.ts';

const DONE = { error: undefined, sizeBeforeBytes: 1000, sizeAfterBytes: 400, pauseMs: 1 };

/** Starts with a file of 1000 bytes, of which 400 are used. Returns how often it was rewritten, and the log. */
async function start(thresholdBytes: number, outcome: DefragmentOutcome = DONE) {
  const said: unknown[] = [];
  let rewrites = 0;
  const backend = {
    sizeBytes: 1000,
    sizeInUseBytes: 400,
    defragment: (done: (outcome: DefragmentOutcome) => void): void => {
      rewrites++;
      done(outcome);
    },
  };
  const write = (line: string): void => void said.push((JSON.parse(line) as { msg: string }).msg);
  await bootstrapDefrag(
    backend,
    thresholdBytes,
    jsonLogger({ level: 'info', caller: '', clock: new ManualClock(), write }),
  );
  return { rewrites, said };
}

it('defragments the database at startup if its free space reaches the threshold, and logs the decision', async () => {
  expect(await start(601)).toEqual({ rewrites: 0, said: ['Skipping defragmentation'] });
  expect(await start(600)).toEqual({ rewrites: 1, said: ['finished defragmentation'] });
  expect(await start(0)).toEqual({ rewrites: 0, said: [] });
});

it('fails startup if the database cannot be defragmented', async () => {
  await expect(start(1, { error: new Error('no room') })).rejects.toThrow('no room');
});
