import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { apiError, type ApiError } from '../../../src/common/api/index.ts';
import type { ProposeResult } from '../../../src/server/raft/index.ts';
import { readRaftRequest } from '../../../src/common/wire/messages/index.ts';
import { Proposals } from '../../../src/server/member/proposals.ts';
import { ManualClock } from '../../support/manual-clock.ts';

/** Requests time out after 7 s. */
const SETTINGS = { electionMs: 1000 };

function setUp(answers: ProposeResult[] = []) {
  const clock = new ManualClock();
  const batches: Uint8Array[][] = [];
  const outcomes: string[] = [];
  let unapplied = 0;
  let isBackendBehind = false;
  let isInReach = true;
  let duringPropose: () => void = () => undefined;
  const proposals = new Proposals<string>(
    { clock, random: seededRandom(1), settings: SETTINGS },
    {
      get unappliedEntries() {
        return unapplied;
      },
      proposeEntries: (data) => {
        batches.push([...data]);
        const answer = answers.shift() ?? ({ kind: 'accepted', firstIndex: 1, term: 1 } as const);
        const then = duringPropose;
        duringPropose = () => undefined;
        then();
        return answer;
      },
    },
    {
      get isLeaderReachable() {
        return isInReach;
      },
      timeoutError: (_sinceMs, isProposed) => apiError(isProposed ? 'timeout' : 'noLeader'),
    },
    {
      get isBehind() {
        return isBackendBehind;
      },
    },
  );
  const submit = (name: string): void =>
    proposals.submit('put', new TextEncoder().encode(name), {
      applied: (result) => outcomes.push(`${name}: ${result}`),
      failed: (error: ApiError) => outcomes.push(`${name}: ${error.message}`),
    });
  const setUnapplied = (count: number): void => {
    unapplied = count;
  };
  const setBackendBehind = (behind: boolean): void => {
    isBackendBehind = behind;
  };
  const setInReach = (inReach: boolean): void => {
    isInReach = inReach;
  };
  /** Runs `then` once, during the next call to raft. The member runs raft at once, which may call `Proposals` again. */
  const whileProposing = (then: () => void): void => {
    duringPropose = then;
  };
  return {
    clock,
    batches,
    outcomes,
    proposals,
    submit,
    setUnapplied,
    setBackendBehind,
    setInReach,
    whileProposing,
  };
}

describe('Proposals', () => {
  it('batches the requests of an event loop turn, and finds each by its ID', () => {
    const { clock, batches, outcomes, proposals, submit } = setUp();
    submit('a');
    submit('b');
    expect(batches).toEqual([]);
    clock.settle();
    expect(batches).toHaveLength(1);
    for (const data of batches[0]!.toReversed()) proposals.take(readRaftRequest(data).id)?.waiter.applied('ok');
    expect(outcomes).toEqual(['b: ok', 'a: ok']);
    expect(proposals.take(readRaftRequest(batches[0]![0]!).id)).toBeUndefined();
    expect(proposals.pending).toBe(0);
  });

  it('queues requests while there is no leader, and proposes them later', () => {
    const { clock, batches, submit, proposals } = setUp([{ kind: 'dropped', reason: 'no leader' }]);
    submit('a');
    clock.settle();
    expect(batches).toHaveLength(1);
    proposals.flush();
    expect(batches).toHaveLength(2);
    expect(batches[1]).toEqual(batches[0]);
  });

  it('queues requests while the leader is unreachable', () => {
    const { clock, batches, submit, proposals, setInReach } = setUp();
    setInReach(false);
    submit('a');
    clock.settle();
    proposals.flush();
    expect(batches).toEqual([]);
    setInReach(true);
    proposals.flush();
    expect(batches).toHaveLength(1);
  });

  it('does not propose a request twice if the leader changes while it is being proposed', () => {
    const { clock, batches, submit, proposals, whileProposing } = setUp();
    whileProposing(() => proposals.flush());
    submit('a');
    clock.settle();
    expect(batches).toHaveLength(1);
  });

  it('does not lose a request that arrives while another batch is being proposed', () => {
    const { clock, batches, outcomes, submit, proposals, whileProposing } = setUp();
    whileProposing(() => submit('b'));
    submit('a');
    clock.settle();
    expect(batches.map((data) => data.length)).toEqual([1, 1]);
    for (const data of batches.flat()) proposals.take(readRaftRequest(data).id)?.waiter.applied('ok');
    expect(outcomes).toEqual(['a: ok', 'b: ok']);
  });

  it('retries a proposal that raft drops with “no leader” if a leader was found in the meantime', () => {
    const { clock, batches, submit, proposals, whileProposing } = setUp([{ kind: 'dropped', reason: 'no leader' }]);
    whileProposing(() => proposals.flush());
    submit('a');
    clock.settle();
    expect(batches).toHaveLength(2);
    expect(batches[1]).toEqual(batches[0]);
  });

  it('fails a proposed request with a timeout error if it is never applied', () => {
    const { clock, outcomes, submit } = setUp();
    submit('a');
    clock.advance(8000);
    expect(outcomes).toEqual(['a: etcdserver: request timed out']);
  });

  it('never proposes a request that has already failed', () => {
    const { clock, batches, outcomes, submit, proposals } = setUp([{ kind: 'dropped', reason: 'no leader' }]);
    submit('a');
    clock.advance(8000);
    expect(outcomes).toEqual(['a: etcdserver: no leader']);
    proposals.flush();
    expect(batches).toHaveLength(1);
  });

  it('fails requests that raft drops during a leadership transfer', () => {
    const { clock, outcomes, submit } = setUp([{ kind: 'dropped', reason: 'leadership transfer' }]);
    submit('a');
    clock.settle();
    expect(outcomes).toEqual(['a: raft proposal dropped']);
  });

  it('refuses requests while too many committed entries are not applied', () => {
    const { outcomes, submit, setUnapplied } = setUp();
    setUnapplied(5001);
    submit('a');
    expect(outcomes).toEqual(['a: etcdserver: too many requests']);
  });

  it('refuses requests only while the backend is behind', () => {
    const { outcomes, submit, setBackendBehind, proposals } = setUp();
    setBackendBehind(true);
    submit('a');
    expect(outcomes).toEqual(['a: etcdserver: too many requests']);
    setBackendBehind(false);
    submit('b');
    expect(proposals.pending).toBe(1);
  });

  it('does not match a new request to a raft entry that was proposed before a restart', () => {
    const first = setUp();
    first.submit('a');
    first.clock.settle();
    const second = new Proposals<string>(
      { clock: first.clock, random: seededRandom(2), settings: SETTINGS },
      { unappliedEntries: 0, proposeEntries: () => ({ kind: 'accepted', firstIndex: 1, term: 1 }) },
      { isLeaderReachable: true, timeoutError: () => apiError('timeout') },
      { isBehind: false },
    );
    second.submit('put', new Uint8Array(1), { applied: () => undefined, failed: () => undefined });
    expect(second.take(readRaftRequest(first.batches[0]![0]!).id)).toBeUndefined();
  });

  it('fails all requests when it stops', () => {
    const { clock, outcomes, submit, proposals } = setUp();
    submit('a');
    clock.settle();
    submit('b');
    proposals.stop();
    submit('c');
    expect(outcomes).toEqual(['a', 'b', 'c'].map((name) => `${name}: etcdserver: server stopped`));
  });
});
