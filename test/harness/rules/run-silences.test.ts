import { expect, it } from 'vitest';
import { runSilences } from '../../../src/harness/rules/silences.ts';
import { runMarks } from '../../../src/harness/report/charts/time.ts';
import { buildRun } from '../../support/run-builder.ts';

/** m1 leads, and a read waits for 6.27 s. `member` then reports a leader change. */
function overloadedRun(member: string, elections: number) {
  const run = buildRun({
    kind: 'endpoints',
    durationS: 8,
    events: [{ t: 7, kind: 'leader-change', member, text: '' }],
  });
  run.server.leaderChanges = elections;
  run.samples = [
    { t: 6, member: 'm1', metrics: { isLeader: 1, hasLeader: 1 } },
    { t: 7, member: 'm1', metrics: { isLeader: 1, hasLeader: 1, leaderSilentMs: 6_270 } },
  ];
  return run;
}
const silencesMs = (run) => runSilences(run).map(({ ms }) => ms);

it('reports neither a silence nor a leader change if a follower returns to the same leader and term', () => {
  const run = overloadedRun('m2', 0);
  expect(silencesMs(run)).toEqual([]);
  expect(runMarks(run).find(({ letter }) => letter === 'L').label).toBe('leader unreachable');
});

it('does not attribute that wait to an election at another time', () => {
  const run = overloadedRun('m2', 1);
  run.samples.push(
    { t: 59, member: 'm1', metrics: { isLeader: 1, hasLeader: 1 } },
    { t: 60, member: 'm1', metrics: { isLeader: 0, hasLeader: 1, leaderSilentMs: 1_500 } },
  );
  expect(silencesMs(run)).toEqual([1_500]);
});

it('counts the wait if the leader had to be elected again', () => {
  expect(silencesMs(overloadedRun('m1', 1))).toEqual([6_270]);
});

it('counts the wait if another member took over before the leader noticed', () => {
  const run = overloadedRun('m2', 1);
  run.samples.push({ t: 7, member: 'm2', metrics: { isLeader: 1, hasLeader: 1 } });
  expect(silencesMs(run)).toEqual([6_270]);
});
