/** How long members were kept from a CPU, and by whom, on both sides of each limit. */
import { expect, it } from 'vitest';
import { cpuShortage, cpuWaits, longestWaitMs, type CpuWait, waitedMs } from '../../../src/harness/rules/cpu-waits.ts';
import { runWaits } from '../../../src/harness/rules/run/timeline.ts';
import type { MemberSample } from '../../../src/harness/results/diagnosis/timeline.ts';
import { loaded } from './loaded.ts';

type Process = Partial<NonNullable<MemberSample['process']>>;

function waits(process: Process, t = 1, seconds = 1, member = 'm1'): CpuWait[] {
  return cpuWaits([{ member, t, seconds, answerMs: 1, process: { isStopped: false, ...process } }]);
}

/** 2,000 waits of 0.2 ms. */
const HAND_OVERS = { ranS: 0.3, waitedS: 0.4, waits: 2000 };

it.each<[string, Process, string?, number?]>([
  ['throttling for 1% of the time', { throttledS: 0.01 }],
  ['throttling for over 1%', { throttledS: 0.011 }, 'cpu-limit', 0.011],
  ['throttling also counted as run queue time', { throttledS: 0.8, waitedS: 0.8 }, 'cpu-limit', 0.8],
  ['SIGSTOP for 1% of the time', { stoppedS: 0.01 }],
  ['SIGSTOP for over 1%', { stoppedS: 0.011 }, 'stopped', 0.011],
  ['steal time of 1%', { stolenS: 0.01 }],
  ['steal time of over 1%', { stolenS: 0.011 }, 'steal-time', 0.011],
  ['both steal time and throttling', { stolenS: 0.2, throttledS: 0.1 }, 'steal-time', 0.3],
  ['waits that add up to over 100%', { stolenS: 0.5, throttledS: 0.9 }, 'cpu-limit', 1],
  ['short run queue waits and a free CPU', { ...HAND_OVERS, idleS: 0.25, otherProgramsS: 1 }],
  ['short run queue waits and no free CPU', { ...HAND_OVERS, idleS: 0.24 }, 'crowded', 0.4],
  ['waits of just under a time slice', { waitedS: 0.375, waits: 501, idleS: 60 }],
  ['waits of a time slice', { waitedS: 0.375, waits: 500, idleS: 60 }, 'crowded', 0.375],
  ['29% run queue time and no wait count', { waitedS: 0.29 }],
  ['30% run queue time and no wait count', { waitedS: 0.3 }, 'crowded', 0.3],
  ['equally busy other processes', { ...HAND_OVERS, idleS: 0, otherProgramsS: 0.3 }, 'crowded', 0.4],
  ['busier other processes', { ...HAND_OVERS, idleS: 0, otherProgramsS: 0.31 }, 'other-programs', 0.4],
  ['four threads that wait at once', { ranS: 1, waitedS: 3, idleS: 0 }, 'crowded', 0.75],
  ['threads that run all the time', { ranS: 2 }],
  ['one saturated thread', { ranS: 1, isSaturated: true }, 'saturated', 1],
])('reports whether and why a member was starved of CPU, given %s', (_, process, id, share) => {
  const shortage = cpuShortage(waits(process));
  expect(shortage?.id).toBe(id);
  expect(shortage?.share ?? 0).toBeCloseTo(share ?? 0, 4);
});

it('reports no CPU waits for a remote member', () => {
  expect(cpuWaits([{ member: 'm1', t: 1, seconds: 1, answerMs: 1 }])).toEqual([]);
});

it('names the member that waited most for CPU, weighting its samples by their duration', () => {
  const all = [
    waits({ stolenS: 0.3 }),
    waits({ stolenS: 1 }, 1, 1, 'm2'),
    waits({ stolenS: 1, otherProgramsS: 2 }, 4, 3, 'm2'),
  ];
  expect(cpuShortage(all.flat())).toEqual({ id: 'steal-time', member: 'm2', share: 0.5, otherCpus: 0.5 });
});

it.each<[string, number, CpuWait[][]]>([
  [
    'the wait in the worst second if the member catches up',
    300,
    [waits({ ranS: 0.59, throttledS: 0.3 }), waits({ stolenS: 0.2 }, 2)],
  ],
  ['the sum of a backlogged member’s waits', 500, [waits({ ranS: 0.61, throttledS: 0.3 }), waits({ stolenS: 0.2 }, 2)]],
  ['the whole time that a member is saturated', 2000, [1, 2].map((t) => waits({ isSaturated: true }, t))],
  ['zero for a member that never waits', 0, [1, 2].map((t) => waits({ ranS: 1 }, t))],
  ['the wait per second in a 10 s sample', 200, [waits({ stolenS: 2 }, 10, 10)]],
  ['the total wait in a 10 s sample if the member is backlogged', 9000, [waits({ stolenS: 9 }, 10, 10)]],
])('estimates the longest CPU wait of a request as %s', (_, ms, all) => {
  expect(longestWaitMs(all.flat())).toBeCloseTo(ms);
});

it.each([
  [4, 5, 100],
  [4.5, 6, 250],
  [0, 3, 0],
  [8, 9, 0],
])('prorates the CPU waits between %d and %d s to %i ms', (fromS, toS, ms) => {
  expect(waitedMs([...waits({ stolenS: 0.1 }, 5), ...waits({ stolenS: 0.4 }, 7, 2)], fromS, toS)).toBeCloseTo(ms);
});

const QUEUED = { cpuPercent: 10, cpuDeniedPercent: 40, cpuWaitsPerS: 2000, cpuWaitMeanMs: 0.2 };

it.each<[string | undefined, Record<string, number>]>([
  ['cpu-limit', { cpuDeniedPercent: 20, cpuThrottledPercent: 20 }],
  ['stopped', { cpuDeniedPercent: 20, cpuStoppedPercent: 20 }],
  ['steal-time', { cpuDeniedPercent: 20, cpuStoppedPercent: 20, cpuStolenPercent: 20 }],
  [undefined, { ...QUEUED, idleCpus: 1 }],
  ['crowded', { ...QUEUED, idleCpus: 0 }],
  ['other-programs', { ...QUEUED, idleCpus: 0, otherProgramsCpus: 1.5 }],
  [undefined, { cpuPercent: 89, cpuDeniedPercent: 0 }],
  ['saturated', { cpuPercent: 90, cpuDeniedPercent: 0 }],
])('derives the CPU shortage %s from the stored metrics %j, regardless of the CPU count', (id, metrics) => {
  for (const cpuCount of [1, 64]) {
    const run = loaded({ target: { kind: 'bundled', cpuCount }, samples: [{ t: 1, member: 'm1', metrics }] });
    expect(cpuShortage(runWaits(run))?.id).toBe(id);
  }
});
