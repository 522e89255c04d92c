/** Runs against three members of etcd 3.6.16 that a leader change stopped. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';

const recorded = (name: string) =>
  JSON.parse(String(gunzipSync(readFileSync(new URL(`stopped-runs/${name}.json.gz`, import.meta.url)))));

it('fails a disk that stalls for 2.3 s, even if its first election stops the run during the warm-up', () => {
  expect(runResult(recorded('disk-stalls'))).toMatchObject({
    total: { scheduled: 0 },
    verdict: 'fail',
    cause: { cause: 'disk' },
  });
});

it('names a graceful restart of the leader, and blames nothing for the requests that it failed or delayed', () => {
  const measured = recorded('rolling-restart');
  const { verdict, reasons, cause } = runResult({ ...measured, total: { ...measured.total, errors: 3 } });
  expect([verdict, cause]).toEqual(['inconclusive', undefined]);
  expect(reasons[0].text).toContain('shut down gracefully');
});

it('counts a leader change in a rolling restart as a problem if it delayed reads', () => {
  const measured = recorded('rolling-restart');
  for (const { metrics } of measured.samples) metrics.readMs &&= 900;
  const { reasons } = runResult(measured);
  expect(reasons.map(({ metric }) => metric)).toContain('server.leaderChanges');
});

it.each([
  ['paused-leader', 'paused-member', /23791 stalled/],
  ['paused-leader-on-busy-host', undefined, /the leader was silent/],
  ['lost-quorum', 'lost-majority', /has lost quorum/],
  ['regained-quorum', 'earlier-lost-majority', /lost quorum while m2 and m3 did not respond/],
])('names the cause of %s', (name, code, because) => {
  const { verdict, cause } = runResult(recorded(name));
  expect(verdict).not.toBe('pass');
  expect([cause.code, cause.because]).toEqual([code, expect.stringMatching(because)]);
});

describe('a stopped run with failed requests', () => {
  const MEMBERS = ['m1', 'm2', 'm3'];

  /** m1 leads. `third` has the additional metrics of a member's third sample. */
  function judged(third, leaderChanges = 0) {
    const measured = recorded('rolling-restart');
    const samples = [1, 2, 3, 4, 5, 6].flatMap((t) =>
      MEMBERS.map((member) => {
        const usual = { hasLeader: 1, isLeader: Number(member === 'm1' && t < 3), readMs: 1, answerMs: 1 };
        return { t, member, metrics: { ...usual, ...(t === 3 && third[member]) } };
      }),
    );
    const total = { ...measured.total, errors: measured.total.scheduled, completed: 0 };
    return runResult({ ...measured, samples, events: [], total, server: { ...measured.server, leaderChanges } });
  }

  const verdictOf = ({ reasons }, name) => reasons.find(({ metric }) => metric === name)?.verdict;

  it('fails if nothing was done to the cluster', () => {
    expect(verdictOf(judged({}), 'total.errorShare')).toBe('fail');
  });

  it('is inconclusive if a follower restarted, which explains no election', () => {
    const restart = { m3: { restarts: 1 } };
    expect(verdictOf(judged(restart), 'total.errorShare')).toBe('inconclusive');
    expect(verdictOf(judged(restart, 1), 'server.leaderChanges')).toBe('fail');
  });

  it('excuses an election only if the leader was asked to transfer', () => {
    expect(verdictOf(judged({ m1: { handovers: 1 } }, 1), 'server.leaderChanges')).toBeUndefined();
    expect(verdictOf(judged({ m2: { handovers: 1 } }, 1), 'server.leaderChanges')).toBe('fail');
  });
});
