import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { AssertionError } from '../../../src/common/base/errors.ts';
import { countVotes, Inflights, majorityReached, quorumSize } from '../../../src/server/raft/progress.ts';

describe('majorityReached', () => {
  it('returns the highest index that a majority of voters has reached', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(20), { minLength: 1, maxLength: 9 }), (reached) => {
        const slow = Math.max(
          0,
          ...reached.filter((number) => reached.filter((other) => other >= number).length * 2 > reached.length),
        );
        expect(majorityReached(reached)).toBe(slow);
      }),
    );
  });

  it('is 0 without voters', () => expect(majorityReached([])).toBe(0));
});

describe('countVotes', () => {
  it('decides as soon as the missing votes cannot change the result', async () => {
    await fc.assert(
      fc.property(fc.array(fc.option(fc.boolean(), { nil: undefined }), { minLength: 1, maxLength: 7 }), (votes) => {
        const wins = (open: boolean): boolean => votes.filter((vote) => vote ?? open).length * 2 > votes.length;
        expect(countVotes(votes)).toBe(wins(false) ? 'won' : wins(true) ? 'pending' : 'lost');
      }),
    );
  });
});

it('two quorums always overlap', () => {
  for (let voters = 1; voters <= 9; voters++) expect(2 * quorumSize(voters)).toBeGreaterThan(voters);
});

describe('Inflights', () => {
  it('tracks in-flight appends like a FIFO queue', async () => {
    const act = fc.oneof(
      fc.record({ kind: fc.constant('add' as const), by: fc.integer({ min: 1, max: 5 }) }),
      fc.record({ kind: fc.constant('free' as const), by: fc.nat(30) }),
      fc.record({ kind: fc.constant('reset' as const), by: fc.constant(0) }),
    );
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 5 }), fc.array(act), (capacity, acts) => {
        const inflights = new Inflights(capacity);
        let queue: number[] = [];
        let last = 0;
        for (const { kind, by } of acts) {
          if (kind === 'add' && queue.length < capacity) {
            last += by;
            inflights.add(last);
            queue.push(last);
          } else if (kind === 'free') {
            const to = last - by;
            inflights.freeTo(to);
            queue = queue.filter((index) => index > to);
          } else if (kind === 'reset') {
            inflights.reset();
            queue = [];
          }
          expect(inflights.count).toBe(queue.length);
          expect(inflights.full).toBe(queue.length === capacity);
        }
      }),
    );
  });

  it('throws when more appends are added than the in-flight limit allows', () => {
    const inflights = new Inflights(1);
    inflights.add(1);
    expect(() => inflights.add(2)).toThrow(AssertionError);
  });
});
