import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  iterateEntries,
  type FoundKey,
  KeyAudit,
  type Ledger,
  newLedger,
  type Write,
} from '../../../src/harness/workload/index.ts';

/** A key-value store whose keys a test can falsify. */
class Server {
  revision = 1;
  readonly objects = new Map<number, { modRevision: number; version: number }>();

  apply({ object, kind }: Write): number {
    const before = this.objects.get(object);
    this.revision++;
    if (kind === 'delete') this.objects.delete(object);
    else this.objects.set(object, { modRevision: this.revision, version: (before?.version ?? 0) + 1 });
    return this.revision;
  }

  found(): FoundKey[] {
    return [...this.objects].map(([object, stored]) => foundKey(object, stored.modRevision, stored.version));
  }
}

const keyOf = (space: number, object: number): string => `key-${space}-${object}`;

function foundKey(object: number, modRevision: number, version: number, change: Partial<FoundKey> = {}): FoundKey {
  return {
    key: keyOf(0, object),
    place: { space: 0, object },
    modRevision,
    version,
    lease: 0n,
    intact: true,
    ...change,
  };
}

function audit(ledger: Ledger, found: readonly FoundKey[], atMs = 0) {
  // The report arrives from another process.
  const audit = new KeyAudit([structuredClone(ledger.report())], keyOf);
  for (const key of found) audit.found(key);
  return audit.finish(atMs);
}

type Fate = 'acknowledged' | 'unanswered and done' | 'unanswered and not done';
const OBJECTS = [0, 1, 5_000];
const step = fc.record({
  object: fc.constantFrom(...OBJECTS),
  wish: fc.constantFrom('write' as const, 'write' as const, 'delete' as const),
  fate: fc.constantFrom<Fate>('acknowledged', 'acknowledged', 'unanswered and done', 'unanswered and not done'),
});
type StepOf = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** A client with optimistic concurrency: it creates only keys that do not exist. */
function play(steps: readonly StepOf[]): { server: Server; ledger: Ledger } {
  const server = new Server();
  const ledger = newLedger();
  for (const { object, wish, fate } of steps) {
    const there = server.objects.has(object);
    if (wish === 'delete' && !there) continue;
    const write: Write = { space: 0, object, kind: wish === 'delete' ? 'delete' : there ? 'put' : 'create' };
    if (fate === 'acknowledged') {
      // An update succeeds only from the current revision. A client that does not know it has read the key before.
      const known = server.objects.get(object);
      if (known !== undefined && ledger.revisionOf(0, object) !== known.modRevision) {
        ledger.unanswered({ space: 0, object, kind: 'put' });
      }
      ledger.acknowledged(write, server.apply(write));
    } else {
      if (fate === 'unanswered and done') server.apply(write);
      ledger.unanswered(write);
    }
  }
  return { server, ledger };
}

describe('the check of stored keys against acknowledged writes', () => {
  const certain = fc.array(
    step.map((each) => ({ ...each, fate: 'acknowledged' as const })),
    { minLength: 1, maxLength: 30 },
  );

  it('finds nothing wrong with a correct server, even if writes are not answered', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const { server, ledger } = play(steps);
        expect(audit(ledger, server.found()).violations).toEqual([]);
      }),
      { numRuns: 500 },
    );
  });

  it('accepts write responses that arrive out of order', async () => {
    await fc.assert(
      fc.property(certain, fc.array(fc.boolean(), { minLength: 30, maxLength: 30 }), (steps, overtaken) => {
        const server = new Server();
        const answers = steps.flatMap(({ object, wish }): [Write, number][] => {
          const there = server.objects.has(object);
          if (wish === 'delete' && !there) return [];
          const write: Write = { space: 0, object, kind: wish === 'delete' ? 'delete' : there ? 'put' : 'create' };
          return [[write, server.apply(write)]];
        });
        for (let i = 0; i + 1 < answers.length; i++) {
          if (!overtaken[i]) continue;
          [answers[i], answers[i + 1]] = [answers[i + 1]!, answers[i]!];
          i++;
        }
        const ledger = newLedger();
        for (const [write, revision] of answers) ledger.acknowledged(write, revision);
        expect(audit(ledger, server.found())).toMatchObject({ acknowledgedWrites: answers.length, violations: [] });
      }),
      { numRuns: 500 },
    );
  });

  it.each([
    ['that is then written again', []],
    ['that is then written again twice', [{ object: 0, wish: 'write', fate: 'acknowledged' }]],
  ] as const)('accepts a version reset after an unacknowledged deletion of a key %s', (_name, after) => {
    const { server, ledger } = play([
      { object: 0, wish: 'write', fate: 'acknowledged' },
      { object: 0, wish: 'write', fate: 'acknowledged' },
      { object: 0, wish: 'delete', fate: 'unanswered and done' },
      { object: 0, wish: 'write', fate: 'unanswered and done' },
      ...after,
    ]);
    expect(audit(ledger, server.found()).violations).toEqual([]);
  });

  it('finds every lost key', async () => {
    await fc.assert(
      fc.property(certain, (steps) => {
        const { server, ledger } = play(steps);
        const there = server.found();
        const result = audit(ledger, []);
        expect(result.lostWrites).toBe(there.length);
      }),
    );
  });

  it('finds a lost last write, and a write that was applied twice', async () => {
    await fc.assert(
      fc.property(certain, fc.nat(), (steps, pick) => {
        const { server, ledger } = play(steps);
        const found = server.found();
        fc.pre(found.length > 0);
        const victim = found[pick % found.length]!;
        const others = found.filter((key) => key !== victim);
        const stale = { ...victim, modRevision: victim.modRevision - 1, version: victim.version - 1 };
        expect(audit(ledger, [...others, stale])).toMatchObject({ lostWrites: 1, doubledWrites: 0 });
        const twice = { ...victim, modRevision: server.revision + 1, version: victim.version + 1 };
        expect(audit(ledger, [...others, twice])).toMatchObject({ lostWrites: 0, doubledWrites: 1 });
        const quietlyTwice = { ...victim, version: victim.version + 1 };
        expect(audit(ledger, [...others, quietlyTwice])).toMatchObject({ doubledWrites: 1 });
      }),
    );
  });

  it('finds an undone deletion, a key that was never written, and a damaged value', () => {
    const ledger = newLedger();
    ledger.acknowledged({ space: 0, object: 0, kind: 'create' }, 5);
    ledger.acknowledged({ space: 0, object: 0, kind: 'delete' }, 6);
    ledger.acknowledged({ space: 0, object: 1, kind: 'create' }, 7);
    const result = audit(ledger, [
      foundKey(0, 5, 1),
      foundKey(1, 7, 1, { intact: false }),
      foundKey(2, 8, 1),
      foundKey(3, 9, 1, { key: 'foreign', place: undefined }),
    ]);
    expect(result).toMatchObject({ acknowledgedWrites: 3, lostWrites: 0, doubledWrites: 3, damagedValues: 1 });
    expect(result.violations).toEqual([
      'write applied twice: key-0-0: deleted or never written, but the cluster has revision 5',
      'key-0-1: the value is not the one that was written',
      'write applied twice: key-0-2: deleted or never written, but the cluster has revision 8',
      'write applied twice: foreign: deleted or never written, but the cluster has revision 9',
    ]);
  });

  it('finds a key with the wrong lease, and a key that disappeared before its lease expired', () => {
    const ledger = newLedger();
    ledger.leased(7n, 10_000);
    for (const object of [0, 1, 2]) ledger.acknowledged({ space: 0, object, kind: 'create', lease: 7n }, 5 + object);
    ledger.acknowledged({ space: 0, object: 2, kind: 'put' }, 8);
    const found = [foundKey(0, 5, 1, { lease: 7n }), foundKey(2, 8, 2, { lease: 7n })];
    expect(audit(ledger, found, 9_999)).toMatchObject({
      lostWrites: 1,
      wrongLeases: 1,
      violations: [
        'key-0-2: written with lease 0, but bound to lease 7',
        'lost write: key-0-1: acknowledged at revision 6, but missing',
      ],
    });
    // The lease may have expired by then, or have been revoked.
    expect(audit(ledger, found, 10_000).lostWrites).toBe(0);
    ledger.revoking(7n);
    expect(audit(ledger, found, 0).lostWrites).toBe(0);
  });

  it('stops tracking deleted objects unless they will be rewritten, but still counts their writes', () => {
    const ledger = newLedger([1_500]);
    let revision = 1;
    const writes = 100_000;
    for (let object = 0; object < writes; object++) {
      ledger.acknowledged({ space: 0, object, kind: 'create' }, ++revision);
      ledger.acknowledged({ space: 0, object, kind: 'delete' }, ++revision);
    }
    const { shelves } = ledger.report();
    expect(shelves[0]!.pages.size).toBeLessThanOrEqual(3);
    expect([...iterateEntries(ledger.report(), 0)].slice(0, 1_500).map(({ object }) => object)).toEqual(
      Array.from({ length: 1_500 }, (_, object) => object),
    );
    const result = audit(ledger, [foundKey(50_000, revision + 1, 1)]);
    expect(result).toMatchObject({ acknowledgedWrites: 2 * writes, lostWrites: 0, doubledWrites: 1 });
  });
});
