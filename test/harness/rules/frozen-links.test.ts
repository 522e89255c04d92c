/** A silent leader is blamed on the network only if every process and disk was seen to respond. */
import { expect, it } from 'vitest';
import { frozenLinks } from '../../../src/harness/rules/diagnosis/causes/network.ts';
import { buildDiagnosisContext } from '../../../src/harness/rules/diagnosis/context.ts';
import { DEFAULT_THRESHOLDS } from '../../../src/harness/rules/thresholds.ts';
import { bucketsOf } from '../jobs/gate/rules/runs.ts';

/** Member a is deposed in second 3. `changes` apply to that second, and `always` to every second. */
function causeWith(changes: Record<string, object>, always: Record<string, object> = {}) {
  const members = ['a', 'b', 'c'].map((name) => ({ name, endpoint: name }));
  const samples = [1, 2, 3, 4].flatMap((t) =>
    members.map(({ name: member }) => ({
      ...{ member, t, seconds: 1, answerMs: 3, syncs: bucketsOf(1, 20), isLeader: member === (t < 3 ? 'a' : 'b') },
      ...always[member],
      ...(t === 3 && { leaderChanges: 1, ...(member === 'a' && { leaderSilentMs: 1_800 }), ...changes[member] }),
    })),
  );
  const timeline = { startedAt: '2026-03-10T09:00:00Z', durationS: 4, members, samples, machine: [] };
  return frozenLinks(buildDiagnosisContext(timeline, DEFAULT_THRESHOLDS));
}

it('blames the network if a responsive leader loses contact with its peers, and reports for how long', () => {
  expect(causeWith({})).toMatchObject({ cause: 'network', member: 'a', measured: 1_800 });
});

it.each([
  ['a paused leader', { a: { answerMs: 800 } }],
  ['a stalled disk', { a: { syncs: bucketsOf(1_800, 1) } }],
  ['a follower that did not respond', { b: { answerMs: null } }],
  ['a loss of contact short enough to be a pause between samples', { a: { leaderSilentMs: 1_000 } }],
  ['a leadership transfer', { a: { handovers: 1 } }],
])('does not blame the network for a leader change with %s', (_, changes) => {
  expect(causeWith(changes)).toBeUndefined();
});

it('does not blame the network if a member completed no fsync, because its disk may hang', () => {
  expect(causeWith({}, { b: { syncs: bucketsOf(1, 0) } })).toBeUndefined();
});
