/** How much of a delay the waits for a CPU excuse, on both sides of each limit. */
import { expect, it } from 'vitest';
import {
  cpuShortage,
  longestWaitMs,
  otherPrograms,
  waitFinder,
  waitsExplain,
} from '../../../src/harness/judge/cpu-waits.ts';
import type { MemberSample } from '../../../src/harness/results/run/index.ts';
import { bucketed, type Changes, cpuSamples, crowded, exactly, loaded } from './loaded.ts';

const idle = cpuSamples('m0', [1, 0]);
const at = (t: number, cpuDeniedPercent: number): MemberSample => ({ t, member: 'm1', metrics: { cpuDeniedPercent } });

it.each([
  [89, 29, undefined],
  [90, 0, 'Member m1 used 90% of its CPUs'],
  [0, 30, 'Member m1 waited for a CPU 30% of the time'],
])('a member that runs %i and waits %i percent of the time is short of CPU: %s', (ran, waited, text) => {
  const samples = [...idle, ...cpuSamples('m1', [ran, waited])];
  expect(cpuShortage(loaded({ samples }))?.text).toBe(text);
});

it('weighs the use of the CPUs by the time that each sample spans', () => {
  const [short, long] = cpuSamples('m1', [100, 0], [88, 0]);
  const run = loaded({ samples: [short!, { ...long!, spanS: 3 }, at(9, 0)] });
  expect(cpuShortage(run)?.value).toBe(91);
});

it.each<[string, number, MemberSample[]]>([
  ['the longest second of a member that catches up', 300, cpuSamples('m1', [59, 30], [59, 20])],
  ['both seconds of a member that does not', 500, cpuSamples('m1', [60, 30], [59, 20])],
  ['all the time of a member that uses its CPUs', 2000, cpuSamples('m1', [90, 0], [90, 0])],
  ['nothing of a member that has some left', 0, cpuSamples('m1', [89, 0], [89, 0])],
  ['each member in turn', 500, [...cpuSamples('m1', [1, 30]), ...cpuSamples('m2', [1, 20])]],
  ['one second of a long sample', 200, [at(5, 0), at(15, 20)]],
  ['the whole of a long sample that is behind', 9000, [at(5, 0), at(15, 90)]],
])('a request can have waited for %s', (_, ms, samples) => {
  expect(longestWaitMs(loaded({ samples }))).toBeCloseTo(ms);
});

it.each([
  ['m1', 4, 5, 100],
  ['m1', 4.5, 6, 250],
  ['m1', 0, 3, 0],
  ['m1', 8, 9, 0],
  ['m2', 4, 5, 0],
])('%s waited from %d to %d s for %i ms', (member, fromS, toS, ms) => {
  expect(waitFinder(loaded({ samples: [at(5, 10), at(7, 20)] }))(member, fromS, toS)).toBeCloseTo(ms);
});

// Each second has a wait of 250 ms.
it.each([
  ['a p99 that is one wait over the limit', true, bucketed({ 1: 98, 512: 2 }), 6, 1],
  ['a p99 that is further over it', false, bucketed({ 1: 98, 512: 2 }), 5, 9],
  ['four syncs with four waits', true, bucketed({ 1: 95, 512: 5 }), 6, 4],
  ['four syncs with three waits', false, bucketed({ 1: 95, 512: 5 }), 6, 3],
  ['a p99 apart from its slowest sync', true, bucketed({ 1: 98, 512: 1, 8192: 1 }), 6, 1],
  ['a timed p99 that is one wait over the limit', true, exactly(260), 10, 1],
  ['a timed p99 that is further over it', false, exactly(261), 10, 1],
])('waits explain %s: %s', (_, isExplained, latency, limitMs, seconds) => {
  const samples = Array.from({ length: seconds }, (_, i) => at(i + 1, 25));
  expect(waitsExplain(loaded({ samples }), latency, limitMs)).toBe(isExplained);
});

it.each<[string, boolean, Changes]>([
  ['a member waits longer than it runs', true, { samples: [...idle, ...cpuSamples('m1', [10, 11])] }],
  ['it waits as long as it runs', false, { samples: cpuSamples('m1', [10, 10]) }],
  ['the run uses less than half of them', true, { generator: { cpuUsPerOp: 899 } }],
  ['it uses half of them', false, { generator: { cpuUsPerOp: 900 } }],
  ['it uses half of its limit', false, { generator: { cpuUsPerOp: 400 }, environment: { cpuLimit: 1 } }],
  ['its use is unknown', false, { server: { cpuUsPerOp: null } }],
  ['the members run elsewhere', false, { target: { cpuCount: undefined } }],
  ['the run paused a member', false, { events: [{ t: 1, kind: 'fault', text: 'Paused' }] }],
  ['it compacted', true, { events: [{ t: 1, kind: 'compaction', text: 'Compacted' }] }],
])('other programs took the CPUs if %s: %s', (_, isTaken, changes) => {
  expect(otherPrograms(crowded(changes)).length > 0).toBe(isTaken);
});

it('tells in percent how long the member waited, and how much the run used', () => {
  expect(otherPrograms(crowded()).map(({ value }) => value)).toEqual([75, 5]);
});
