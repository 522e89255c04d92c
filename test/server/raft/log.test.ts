import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { AssertionError } from '../../../src/common/base/errors.ts';
import { CONF_ADD_VOTER, encodeConfChange } from '../../../src/server/raft/membership.ts';
import { ENTRY_OVERHEAD_BYTES, PersistedState, RaftLog } from '../../../src/server/raft/log.ts';
import type { Entry, EntryType } from '../../../src/server/raft/types.ts';

const NO_MEMBERS = { voters: [], learners: [] };

function logOf(terms: readonly number[], commit = 0, applied = 0): RaftLog {
  const entries = terms.map((term, i) => entryOf(term, i + 1));
  return new RaftLog({
    hardState: { term: 100, vote: 0n, commit },
    confState: NO_MEMBERS,
    snapshot: { index: 0, term: 0, confState: NO_MEMBERS },
    entries,
    applied,
  });
}

function entryOf(term: number, index: number, type: EntryType = 0, data: Uint8Array = new Uint8Array(1)): Entry {
  return { type, term, index, data };
}

function termsOf(log: RaftLog): number[] {
  return log.slice(log.snapshot.index + 1, log.lastIndex, Infinity).map((entry) => entry.term);
}

describe('RaftLog', () => {
  it('matches a plain array model under random appends, conflicts and compactions', async () => {
    const act = fc.oneof(
      fc.record({ kind: fc.constant('own' as const), a: fc.nat(3), b: fc.nat(3) }),
      fc.record({ kind: fc.constant('received' as const), a: fc.nat(20), b: fc.nat(4) }),
      fc.record({ kind: fc.constant('commit' as const), a: fc.nat(5), b: fc.constant(0) }),
      fc.record({ kind: fc.constant('compact' as const), a: fc.nat(5), b: fc.constant(0) }),
    );
    await fc.assert(
      fc.property(fc.array(act, { maxLength: 40 }), (acts) => {
        const log = logOf([]);
        // terms[index]. Index 0 is before the first entry.
        const terms = [0];
        let commit = 0;
        let compacted = 0;
        let number = 0;
        for (const { kind, a, b } of acts) {
          const lastTerm = terms.at(-1)!;
          if (kind === 'own') {
            log.appendOwn(lastTerm + a, 0, Array<Uint8Array>(b).fill(new Uint8Array(1)));
            for (let i = 0; i < b; i++) terms.push(lastTerm + a);
          } else if (kind === 'received') {
            // A newer leader agrees up to `at`, and has entries of its own after it.
            const at = Math.min(terms.length - 1, Math.max(commit, a));
            const entries = Array.from({ length: b }, (_, i) => entryOf(lastTerm + 1, at + 1 + i));
            expect(log.appendReceived(at, entries)).toBe(at + b);
            if (b > 0) terms.length = at + 1;
            for (const entry of entries) terms.push(entry.term);
          } else if (kind === 'commit') {
            commit = Math.max(commit, Math.min(commit + a, terms.length - 1));
            log.commitTo(commit);
            if (log.hasUnstableEntries) log.persisted.startWrite(++number, log.lastIndex, undefined, true);
            log.persisted.finishWrites(number);
            const committed = log.takeEntriesToApply(Infinity);
            if (committed.length > 0) log.appliedTo(committed.at(-1)!.index);
          } else {
            compacted = Math.min(compacted + a, log.applied);
            log.compact(compacted, NO_MEMBERS);
          }
          expect(log.lastIndex).toBe(terms.length - 1);
          expect(log.lastTerm).toBe(terms.at(-1));
          expect(log.commit).toBe(commit);
          expect(log.applied).toBe(commit);
          expect(termsOf(log)).toEqual(terms.slice(compacted + 1));
          for (let index = 0; index <= terms.length; index++) {
            expect(log.termAt(index)).toBe(index < compacted ? undefined : terms[index]);
          }
        }
      }),
    );
  });

  it('finds the same conflict index by term as a linear backward search', async () => {
    const sorted = fc
      .array(fc.integer({ min: 1, max: 6 }), { maxLength: 12 })
      .map((terms) => terms.sort((a, b) => a - b));
    await fc.assert(
      fc.property(sorted, fc.nat(14), fc.nat(7), (terms, index, term) => {
        let at = Math.min(index, terms.length);
        while (at > 0 && terms[at - 1]! > term) at--;
        expect(logOf(terms).findConflictByTerm(index, term)).toEqual({ index: at, term: at === 0 ? 0 : terms[at - 1] });
      }),
    );
  });

  it('returns only the entries that fit the byte limit of a slice, but at least one', () => {
    const log = logOf([1, 1, 1, 1]);
    const each = 1 + ENTRY_OVERHEAD_BYTES;
    expect(log.slice(1, 4, 0)).toHaveLength(1);
    expect(log.slice(1, 4, 3 * each)).toHaveLength(3);
    expect(log.slice(1, 4, 3 * each - 1)).toHaveLength(2);
    expect(log.slice(3, 2, 100)).toHaveLength(0);
  });

  it('throws instead of replacing a committed entry', () => {
    const log = logOf([1, 1], 2);
    expect(() => log.appendReceived(1, [entryOf(2, 2)])).toThrow(AssertionError);
  });

  it('refuses to commit an entry that it does not hold', () => {
    expect(() => logOf([1, 1]).commitTo(3)).toThrow('lost entries');
  });

  it('refuses to start if the applied or committed entries are missing', () => {
    expect(() => logOf([1, 1], 2, 3)).toThrow('log entries have been lost');
    expect(() => logOf([1, 1], 3)).toThrow('log entries have been lost');
  });

  it('rejects entries with an index gap or a decreasing term', () => {
    expect(() => logOf([2, 1])).toThrow(AssertionError);
    expect(() => logOf([1]).appendReceived(1, [entryOf(1, 3)])).toThrow(AssertionError);
  });

  it('treats a membership change as committed at startup if the log contains a later membership change', () => {
    const data = encodeConfChange({ id: 1n, type: CONF_ADD_VOTER, member: 1n, context: new Uint8Array(0) });
    const types: EntryType[] = [0, 1, 0, 1, 0];
    const entries = types.map((type, i) => entryOf(1, i + 1, type, data));
    const log = new RaftLog({
      hardState: { term: 1, vote: 0n, commit: 0 },
      confState: NO_MEMBERS,
      snapshot: { index: 0, term: 0, confState: NO_MEMBERS },
      entries,
      applied: 0,
    });
    expect(log.commit).toBe(2);
    expect(log.hasUnappliedConfChange()).toBe(true);
  });
});

describe('PersistedState', () => {
  /**
   * The naive model keeps two logs of tokens, one in memory and one on the disk that replays the writes; durable is what
   * both begin with. A token is made anew each time an entry is put into the log, so the same entry put back later is not
   * taken for the one that was written before.
   */
  it('reports the last log index that is on disk, under random appends, overwrites and write completions', async () => {
    const act = fc.oneof(
      fc.record({ kind: fc.constant('append' as const), n: fc.integer({ min: 1, max: 4 }) }),
      fc.record({ kind: fc.constant('replace' as const), n: fc.nat(6) }),
      fc.record({ kind: fc.constant('write' as const), n: fc.constant(0) }),
      fc.record({ kind: fc.constant('finish' as const), n: fc.nat(3) }),
    );
    await fc.assert(
      fc.property(fc.array(act, { maxLength: 60 }), (acts) => {
        const persisted = new PersistedState(0, { term: 0, vote: 0n, commit: 0 });
        const memory: symbol[] = [];
        const disk: symbol[] = [];
        const writes: { number: number; from: number; tokens: symbol[] }[] = [];
        let number = 0;
        for (const { kind, n } of acts) {
          if (kind === 'append') {
            for (let i = 0; i < n; i++) memory.push(Symbol());
          } else if (kind === 'replace' && memory.length > 0) {
            const index = Math.max(1, memory.length - n);
            memory.length = index - 1;
            persisted.truncateFrom(index);
            memory.push(Symbol());
          } else if (kind === 'write' && memory.length > persisted.writingIndex) {
            const from = persisted.writingIndex;
            writes.push({ number: ++number, from, tokens: memory.slice(from) });
            persisted.startWrite(number, memory.length, undefined, true);
          } else if (kind === 'finish' && writes.length > 0) {
            let last = 0;
            for (const write of writes.splice(0, n + 1)) {
              disk.length = write.from;
              disk.push(...write.tokens);
              last = write.number;
            }
            persisted.finishWrites(last);
          }
          let same = 0;
          while (same < memory.length && memory[same] === disk[same]) same++;
          // Entries on the disk that a write under way is to replace by themselves cannot be: tokens are new each time.
          expect(persisted.index).toBe(Math.min(same, persisted.writingIndex));
        }
      }),
      { numRuns: 1000 },
    );
  });

  it('reports term and vote only after their write is finished', () => {
    const persisted = new PersistedState(0, { term: 1, vote: 0n, commit: 0 });
    persisted.startWrite(1, 0, { term: 2, vote: 7n, commit: 0 }, true);
    persisted.startWrite(2, 0, { term: 3, vote: 8n, commit: 0 }, true);
    expect([persisted.term, persisted.vote]).toEqual([1, 0n]);
    persisted.finishWrites(1);
    expect([persisted.term, persisted.vote]).toEqual([2, 7n]);
    persisted.finishWrites(2);
    expect([persisted.term, persisted.vote]).toEqual([3, 8n]);
  });
});
