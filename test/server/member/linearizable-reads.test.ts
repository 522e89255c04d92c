import { describe, expect, it } from 'vitest';
import { LinearizableReads } from '../../../src/server/member/linearizable-reads.ts';
import { ManualClock } from '../../support/manual-clock.ts';

function setUp() {
  const clock = new ManualClock();
  const asked: number[] = [];
  const outcomes: string[] = [];
  const metrics = { slowReadIndexes: { value: 0 }, readIndexesFailed: { value: 0 } };
  const reads = new LinearizableReads(
    { clock, settings: { electionMs: 1000 }, metrics },
    { requestReadIndex: (context) => asked.push(context) },
  );
  const wait = (name: string): void => reads.wait((error) => outcomes.push(`${name}: ${error?.message ?? 'ok'}`));
  return { clock, asked, outcomes, reads, wait, metrics };
}

describe('LinearizableReads', () => {
  it('batches concurrent reads into one ReadIndex request, and serves them once the index is applied', () => {
    const { clock, asked, outcomes, reads, wait } = setUp();
    wait('a');
    wait('b');
    clock.settle();
    expect(asked).toEqual([1]);
    reads.onApplied(9);
    reads.onReadState({ context: 1, index: 10 });
    expect(outcomes).toEqual([]);
    reads.onApplied(10);
    expect(outcomes).toEqual(['a: ok', 'b: ok']);
  });

  it('does not serve a read from a ReadIndex request that started earlier', () => {
    const { clock, asked, outcomes, reads, wait } = setUp();
    wait('a');
    clock.settle();
    wait('late');
    reads.onApplied(5);
    reads.onReadState({ context: 1, index: 5 });
    expect(outcomes).toEqual(['a: ok']);
    clock.settle();
    expect(asked).toEqual([1, 2]);
  });

  it('retries ReadIndex every 500 ms, and fails after the timeout', () => {
    const { clock, asked, outcomes, wait, metrics } = setUp();
    wait('a');
    clock.advance(1200);
    expect(asked).toEqual([1, 1, 1]);
    clock.advance(7000);
    expect(outcomes).toEqual(['a: etcdserver: request timed out']);
    expect(metrics).toEqual({ slowReadIndexes: { value: 13 }, readIndexesFailed: { value: 1 } });
  });

  it('fails only the oldest unanswered ReadIndex request when the leader changes', () => {
    const { clock, outcomes, reads, wait, metrics } = setUp();
    wait('answered');
    clock.settle();
    reads.onReadState({ context: 1, index: 3 });
    for (const name of ['open', 'later']) {
      wait(name);
      clock.settle();
    }
    reads.onLeaderChanged();
    reads.onApplied(3);
    expect(outcomes).toEqual(['open: etcdserver: leader changed', 'answered: ok']);
    expect(metrics.readIndexesFailed.value).toBe(1);
    reads.onReadState({ context: 3, index: 3 });
    expect(outcomes.at(-1)).toBe('later: ok');
  });
});
