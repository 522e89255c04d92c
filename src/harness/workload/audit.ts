/**
 * Verifies keys after the workload, by comparing the cluster's contents with the acknowledged writes. A write without a
 * response may or may not have been applied, so both outcomes are accepted.
 */
import type { ByteString } from '../../common/base/bytes.ts';
import { type LedgerEntry, type LedgerReport, PAGE_OBJECTS, iterateEntries, entryOf } from './ledger.ts';

/** A key that the cluster holds after the workload. */
export interface FoundKey {
  readonly key: ByteString;
  /** The object that the key belongs to. Undefined if it matches no object in the profile. */
  readonly place: { readonly space: number; readonly object: number } | undefined;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
  /** Whether the value is exactly one that a generator wrote. */
  readonly intact: boolean;
}

interface AuditResult {
  acknowledgedWrites: number;
  lostWrites: number;
  doubledWrites: number;
  damagedValues: number;
  /** Number of keys that are attached to a different lease than they were written with. */
  wrongLeases: number;
  /** The first violations, one line each. */
  readonly violations: string[];
}

/** An audit describes at most this many violations. */
export const MAX_VIOLATION_LINES = 20;

/** Pass every key of the cluster to `found`, in any order. `finish` then looks for missing keys. */
export class KeyAudit {
  private readonly ledgers: readonly LedgerReport[];
  private readonly keyOf: (space: number, object: number) => ByteString;
  private readonly seen = new SeenObjects();
  private readonly result: AuditResult = {
    acknowledgedWrites: 0,
    lostWrites: 0,
    doubledWrites: 0,
    damagedValues: 0,
    wrongLeases: 0,
    violations: [],
  };

  /** Takes one ledger per generator. All writes to an object are in the same ledger. */
  constructor(ledgers: readonly LedgerReport[], keyOf: (space: number, object: number) => ByteString) {
    this.ledgers = ledgers;
    this.keyOf = keyOf;
  }

  found(key: FoundKey): void {
    const entry = this.entryOf(key);
    if (entry !== undefined || !key.intact || !this.isExpiring(key)) compareWithLedger(this.result, entry, key);
    if (key.place !== undefined) this.seen.add(key.place.space, key.place.object);
  }

  /**
   * Checks for missing keys. `atMs` (CLOCK_MONOTONIC) is when the keys were read. Keys whose lease may have expired by
   * then can be missing.
   */
  finish(atMs: number): AuditResult {
    const { result, seen } = this;
    for (const ledger of this.ledgers) {
      ledger.shelves.forEach(({ gone }, space) => {
        result.acknowledgedWrites += gone.acknowledged;
        for (const { object, acknowledged, revision, maybeGone, lease } of iterateEntries(ledger, space)) {
          result.acknowledgedWrites += acknowledged;
          if (revision === 0 || maybeGone || seen.has(space, object)) continue;
          const isExpired = lease !== 0n && atMs >= (ledger.leases.get(lease) ?? 0);
          if (!isExpired)
            reportLostWrite(result, `${this.keyOf(space, object)}: acknowledged at revision ${revision}, but missing`);
        }
      });
    }
    return result;
  }

  /** Whether the ledger may have dropped this key as expired. A new leader renews all leases, so the key can still exist. */
  private isExpiring({ place, lease }: FoundKey): boolean {
    if (place === undefined || lease === 0n) return false;
    return this.ledgers.some(({ shelves }) => place.object < (shelves[place.space]?.expiredBelow ?? 0));
  }

  private entryOf({ place }: FoundKey): LedgerEntry | undefined {
    if (place === undefined) return undefined;
    for (const ledger of this.ledgers) {
      const entry = entryOf(ledger, place.space, place.object);
      if (entry !== undefined) return entry;
    }
    return undefined;
  }
}

/** The set of objects that were found, stored as one byte each. */
class SeenObjects {
  private readonly spaces: Map<number, Uint8Array>[] = [];

  add(space: number, object: number): void {
    const pages = (this.spaces[space] ??= new Map());
    const number = Math.floor(object / PAGE_OBJECTS);
    const page = pages.getOrInsertComputed(number, () => new Uint8Array(PAGE_OBJECTS));
    page[object % PAGE_OBJECTS] = 1;
  }

  has(space: number, object: number): boolean {
    return this.spaces[space]?.get(Math.floor(object / PAGE_OBJECTS))?.[object % PAGE_OBJECTS] === 1;
  }
}

function compareWithLedger(result: AuditResult, entry: LedgerEntry | undefined, found: FoundKey): void {
  if (!found.intact) {
    result.damagedValues++;
    addViolation(result, `${found.key}: the value is not the one that was written`);
  }
  const uncertain = entry?.uncertain ?? 0;
  const revision = entry?.revision ?? 0;
  if (found.modRevision < revision) {
    reportLostWrite(
      result,
      `${found.key}: acknowledged at revision ${revision}, but the cluster has revision ${found.modRevision}`,
    );
  } else if (found.modRevision > revision && uncertain === 0) {
    const known = revision === 0 ? 'deleted or never written' : `last acknowledged at revision ${revision}`;
    reportDuplicateWrite(result, `${found.key}: ${known}, but the cluster has revision ${found.modRevision}`);
  } else if (entry !== undefined) {
    const maxVersion = entry.version + uncertain;
    // If an unanswered deletion happened, the version started again at 1.
    if (found.version < entry.version && !entry.maybeGone) {
      reportLostWrite(
        result,
        `${found.key}: ${entry.version} writes were acknowledged, but the version is ${found.version}`,
      );
    } else if (found.version > maxVersion) {
      reportDuplicateWrite(
        result,
        `${found.key}: at most ${maxVersion} writes were sent, but the version is ${found.version}`,
      );
    } else if (found.modRevision === revision && found.lease !== entry.lease) {
      result.wrongLeases++;
      addViolation(result, `${found.key}: written with lease ${entry.lease}, but bound to lease ${found.lease}`);
    }
  }
}

function reportLostWrite(result: AuditResult, line: string): void {
  result.lostWrites++;
  addViolation(result, `lost write: ${line}`);
}

function reportDuplicateWrite(result: AuditResult, line: string): void {
  result.doubledWrites++;
  addViolation(result, `write applied twice: ${line}`);
}

function addViolation(result: AuditResult, line: string): void {
  if (result.violations.length < MAX_VIOLATION_LINES) result.violations.push(line);
}
