import { expect, it } from 'vitest';
import { describeTrials } from '../../../../../src/harness/jobs/benchmark/report/timeout-trials.ts';

const trial = (electionMs: number, falseElections: number, failoverMs: number) => ({
  heartbeatMs: 100,
  electionMs,
  falseElections,
  failoverMs,
});

it('reports the failover time of the shortest safe election timeout, and says if the leader stall is assumed', () => {
  const replay = {
    server: 'etcd',
    rounds: 10,
    silencesMs: [1_500],
    isSilenceAssumed: true,
    isCurrentAssumed: false,
    shortestHeldMs: 3_000,
  };
  const tried = [trial(1_000, 9, 1_400), trial(2_000, 1, 3_270)];
  const text = JSON.stringify(describeTrials(tried, { alternatives: [trial(3_000, 0, 4_010)], replay }));
  expect(text).toContain('4.01 s instead of 1.4 s');
  expect(text).toContain('1.5 s (assumed)');
});
