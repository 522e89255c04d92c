import { expect, it } from 'vitest';
import { selectRepresentative } from '../../../../src/harness/rules/disk/representative-calls.ts';

it.each([
  { durationsMs: [1, 15, 15, 1], keptMs: [1, 1] },
  { durationsMs: [1, 15, 15, 15, 1], keptMs: [1, 15, 15, 15, 1] },
])('keeps $keptMs of $durationsMs if the host disturbed the slow calls', ({ durationsMs, keptMs }) => {
  const kept = [];
  const add = selectRepresentative(10, ({ durationMs }) => kept.push(durationMs));
  for (const [i, durationMs] of durationsMs.entries())
    add({ endMs: 20 * i, durationMs, lateMs: durationMs - 1, isQuiet: durationMs === 1, isCompacting: false });
  add(undefined);
  expect(kept).toEqual(keptMs);
});
