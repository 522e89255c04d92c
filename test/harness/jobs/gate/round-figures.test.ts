/** The figures of a round, from made-up seconds: 100 requests a second, and three members. */
import { expect, it } from 'vitest';
import { summarizeRound, type RoundRecording } from '../../../../src/harness/jobs/gate/measure/round-figures.ts';
import { loadProfile, type Slice } from '../../../../src/harness/measure/runner/index.ts';

const SECONDS = 30;
const WARMUP_S = 2;
const PROFILE = {
  ...loadProfile('gate/cluster'),
  phases: [{ name: 'load', kind: 'hold', duration: 1_000 * SECONDS, level: 1 } as const],
};

interface Faults {
  /** By second: how many requests took 400 ms. */
  readonly slow?: Record<number, number>;
  readonly failed?: Record<number, number>;
  readonly expiries?: number[];
  readonly behind?: number;
  readonly p99Ms?: number;
  /** How long the members take for their metrics. */
  readonly answerMs?: number;
  readonly keptBytes?: number | 'unknown';
}

function side({
  slow = {},
  failed = {},
  expiries = [],
  behind = 0,
  p99Ms = 5,
  answerMs = 0,
  keptBytes = 1_000,
}: Faults = {}): RoundRecording {
  const times = { p50: 2, p99: p99Ms };
  const requests = (count: number) => ({ scheduled: count, completed: count, serviceMs: times });
  const operations = { 'update deployments': requests(1_000), 'get pods': requests(2_000) };
  const all = Array.from({ length: WARMUP_S + SECONDS + 1 }, (_, second) => ({ second, at: second - WARMUP_S }));
  return {
    slice: { operations, total: requests(100 * SECONDS), deliveryMs: times } as unknown as Slice,
    startMs: 5_000,
    seconds: all.map(({ second, at }) => {
      const service = Uint32Array.of(5_000, 100, ...(slow[at] ? [400_000, slow[at]] : []));
      return { second, completed: {}, errors: failed[at] ?? 0, skipped: 0, response: service, service };
    }),
    readings: all.flatMap(({ second, at }) =>
      [0, 0, behind].map((entries, i) => {
        const keys = 1_000 + 60 * second - 420 * expiries.filter((one) => one < at).length;
        const values = { keys, proposalsApplied: Math.max(0, 200 * second - entries), rssBytes: 1e6 * (i + 1) };
        return { member: `m${i}`, atMs: 5_010 + 1_000 * second, values, answers: { answerMs } };
      }),
    ),
    heapsBefore: keptBytes === 'unknown' ? [] : [1, 2, 3].map(() => ({ bytes: 5e6 })),
    heapsAfter: keptBytes === 'unknown' ? [] : [1, 2, 3].map(() => ({ bytes: 5e6 + 1_000 * keptBytes })),
  };
}

const round = (baseline: Faults, candidate: Faults) =>
  summarizeRound({ baseline: side(baseline), candidate: side(candidate) }, PROFILE);

it.each<[string, Faults, Faults, number]>([
  ['no stall', {}, {}, 0],
  ['two stalls of the candidate alone', {}, { slow: { 3: 30, 13: 30 } }, 1_200],
  ['failed requests', {}, { failed: { 3: 30 } }, 600],
  ['a stall in the warm-up', {}, { slow: { [-1]: 30 } }, 0],
  ['a stall that ends after the load', {}, { slow: { 30: 30 } }, 600],
  ['a host stall that also hits the baseline', { slow: { 4: 20 } }, { slow: { 3: 30 } }, 0],
  ['a high p99 in both baseline and candidate', { p99Ms: 210 }, { p99Ms: 210, slow: { 3: 30 } }, 0],
  ['a high p99 in the candidate alone', {}, { p99Ms: 400, slow: { 3: 30 } }, 600],
  ['one candidate stall and one host stall', { slow: { 3: 90 } }, { slow: { 3: 90, 13: 30 } }, 600],
])('counts only the stall time that the candidate causes, given %s', (_, baseline, candidate, msPerMin) => {
  expect(round(baseline, candidate).candidate['stalledMsPerMin']).toBe(msPerMin);
});

it('attributes latency to lease expiry only if it coincides with most expiries', () => {
  const expiries = [6, 13, 20, 27];
  const waitMs = (slow: Record<number, number>) => round({ expiries }, { expiries, slow }).candidate['expiryWaitMs'];
  expect(round({}, { expiries }).series.candidate.expiries).toEqual(expiries);
  expect([waitMs({ 6: 9, 14: 9, 20: 9, 28: 9 }), waitMs({ 3: 9, 13: 9, 23: 9 })]).toEqual([400, 5]);
  expect(round({}, {}).candidate['expiryWaitMs']).toBeUndefined();
});

it('reports follower lag in milliseconds, minus the scrape latency', () => {
  const { baseline, candidate } = round({}, { behind: 100 });
  expect([baseline['followerLagMs'], candidate['followerLagMs']]).toEqual([0, 500]);
  expect(round({}, { behind: 100, answerMs: 450 }).candidate['followerLagMs']).toBe(50);
});

it('reports retained heap per write across members, only if both baseline and candidate provide it', () => {
  const { baseline, candidate } = round({}, { keptBytes: 1_512 });
  expect([baseline['keptBytesPerWrite'], candidate['keptBytesPerWrite']]).toEqual([3_000, 4_536]);
  expect(round({}, { keptBytes: 'unknown' }).baseline).not.toHaveProperty('keptBytesPerWrite');
});
