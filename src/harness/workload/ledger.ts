/**
 * Tracks each object that the generators wrote: its last acknowledged revision and version, and how many writes got no
 * response. Models read revisions from here for their compares, and the final audit checks the ledger against the
 * cluster.
 *
 * An hour of load writes millions of keys. The ledger uses 16 bytes per key, and drops pages of deleted or expired
 * objects.
 */

/** The change that a request makes. */
export interface Write {
  /** `create` writes the key only if it does not exist. `put` writes it unconditionally. */
  readonly kind: 'create' | 'put' | 'delete';
  /** Number of the object's space (keyspace.ts). */
  readonly space: number;
  /** Number of the object within the space. */
  readonly object: number;
  /** The lease that the key is bound to. */
  readonly lease?: bigint | undefined;
  /** The request compares no revision, so without a response it can still take effect after any later write. */
  readonly isUnconditional?: boolean;
}

/** The ledger as plain data, which generators send to the runner. */
export interface LedgerReport {
  /** One shelf per space, indexed by the space number. */
  readonly shelves: readonly SpaceReport[];
  /** The earliest time (CLOCK_MONOTONIC, ms) at which each lease can expire. Revoked and expired leases are missing. */
  readonly leases: ReadonlyMap<bigint, number>;
}

export interface Ledger {
  /** The last known ModRevision; 0 if the object is not known to exist. */
  revisionOf(space: number, object: number): number;
  /** The number of acknowledged writes; 0 for deleted objects that were dropped. */
  writesOf(space: number, object: number): number;
  /** The lease of the last acknowledged write; 0 if it has none. */
  leaseOf(space: number, object: number): bigint;
  /** Records a write or deletion that succeeded at `revision`. */
  acknowledged(write: Write, revision: number): void;
  /** Records a preload write that succeeded at `revision`. A key from an earlier run can have a higher `version` than 1. */
  preloaded(write: Write, revision: number, version?: number): void;
  /** Records a write or deletion that got no response. */
  unanswered(write: Write): void;
  /** Records that the server granted or renewed a lease until `endsMs`. */
  leased(id: bigint, endsMs: number): void;
  /** Records that a lease is about to be revoked. */
  revoking(id: bigint): void;
  /** Records that the server no longer had a lease that was still in use. */
  expired(id: bigint): void;
  hasExpired(id: bigint): boolean;
  countExpired(): number;
  /** Drops the leases that may have expired by now, and the pages that hold only objects with such leases. */
  forgetExpired(nowMs: number): void;
  report(): LedgerReport;
}

/** Creates a ledger. In each space, objects numbered below `retained` are never dropped, because they are rewritten. */
export function newLedger(retained: readonly number[] = []): Ledger {
  const shelves: SpaceLedger[] = [];
  const leases = new Map<bigint, number>();
  const expiredIds = new Set<bigint>();
  const getSpaceLedger = (space: number): SpaceLedger => (shelves[space] ??= new SpaceLedger(retained[space] ?? 0));
  return {
    revisionOf: (space, object) => shelves[space]?.revisionOf(object) ?? 0,
    writesOf: (space, object) => shelves[space]?.writesOf(object) ?? 0,
    leaseOf: (space, object) => shelves[space]?.leaseOf(object) ?? 0n,
    acknowledged: (write, revision) => getSpaceLedger(write.space).acknowledged(write, revision),
    preloaded: (write, revision, version = 1) => getSpaceLedger(write.space).preloaded(write, revision, version),
    unanswered: (write) => getSpaceLedger(write.space).unanswered(write),
    leased: (id, endsMs) => void leases.set(id, endsMs),
    revoking: (id) => void leases.delete(id),
    expired: (id) => void expiredIds.add(id),
    hasExpired: (id) => expiredIds.has(id),
    countExpired: () => expiredIds.size,
    forgetExpired: (nowMs) => {
      const before = leases.size;
      for (const [id, endsMs] of leases) if (endsMs <= nowMs) leases.delete(id);
      if (leases.size < before) shelves.forEach((shelf) => shelf.dropExpired(leases));
    },
    report: () => ({ shelves: Array.from(shelves, (shelf) => (shelf ?? new SpaceLedger(0)).report()), leases }),
  };
}

export const PAGE_OBJECTS = 1_024;

/** Columnar state of `PAGE_OBJECTS` consecutively numbered objects. */
interface LedgerPage {
  /** ModRevision of the last acknowledged write; 0 if the object was deleted or never written. */
  readonly revision: Float64Array;
  /** Writes since the key was last created: a lower bound of its version in etcd. */
  readonly version: Uint32Array;
  /** All acknowledged writes and deletions, including the preload. */
  readonly acknowledged: Uint32Array;
  /** The lease of the last acknowledged write; 0 if it has none. */
  lease: BigInt64Array | undefined;
  /** ModRevision of the preload; 0 if the object was not preloaded. */
  preloadedAt: Float64Array | undefined;
  /** Revision of the last acknowledged deletion. */
  deletedAt: Float64Array | undefined;
  /** Number of objects that exist. */
  living: number;
}

/** An object's writes whose outcome is unknown, because they got no response. */
interface Uncertainty {
  /** Writes that may count toward the version: unanswered ones, and those whose response overtook that of a deletion. */
  uncertain: number;
  /** A deletion after the last acknowledged write got no response, so the key may be deleted or created again. */
  maybeGone: boolean;
  /** All unanswered writes and deletions. */
  unanswered: number;
  /** Unanswered unconditional puts and deletions. Later responses do not settle their outcome. */
  pendingPuts: number;
  pendingDeletions: number;
}

interface SpaceReport {
  readonly pages: ReadonlyMap<number, LedgerPage>;
  readonly uncertainties: ReadonlyMap<number, Uncertainty>;
  /** Totals of dropped pages, on which all objects were deleted or had expired. */
  readonly gone: { readonly acknowledged: number; readonly unanswered: number };
  /**
   * Objects below this number may have been dropped when their lease expired. The server can delete them later than
   * that.
   */
  readonly expiredBelow: number;
  readonly hasLeases: boolean;
  /** Acknowledged deletions. */
  readonly deletions: number;
}

/**
 * The objects of one space. Columns are paged, so that growth never copies data. Two clients can write an object
 * through different members, so responses can arrive out of order. Only the revisions show the true order.
 */
class SpaceLedger {
  private readonly retained: number;
  private readonly pages = new Map<number, LedgerPage>();
  private readonly uncertainties = new Map<number, Uncertainty>();
  private readonly gone = { acknowledged: 0, unanswered: 0 };
  /** Revision of the last deletion on each dropped page. Responses to earlier writes can still arrive. */
  private readonly droppedAt = new Map<number, number>();
  private expiredBelow = 0;
  private hasLeases = false;
  private deletions = 0;
  private newestNumber = -1;
  private newestPage: LedgerPage | undefined;
  /** Cache of the last page used, because most objects are accessed several times in a row. */
  private lastNumber = -1;
  private lastPage: LedgerPage | undefined;

  constructor(retained: number) {
    this.retained = retained;
  }

  revisionOf(object: number): number {
    return this.pageOf(object)?.revision[object % PAGE_OBJECTS] ?? 0;
  }

  writesOf(object: number): number {
    return this.pageOf(object)?.acknowledged[object % PAGE_OBJECTS] ?? 0;
  }

  leaseOf(object: number): bigint {
    return this.pageOf(object)?.lease?.[object % PAGE_OBJECTS] ?? 0n;
  }

  acknowledged(write: Write, revision: number): void {
    const { object, kind, lease } = write;
    if (kind === 'delete') this.deletions++;
    if (lease !== undefined) this.hasLeases = true;
    const page = this.pageFor(object, revision);
    if (page === undefined) {
      // The object may still exist, or may have been deleted since.
      this.gone.acknowledged++;
      this.unanswered({ space: write.space, object, kind: 'delete' });
      return;
    }
    const at = object % PAGE_OBJECTS;
    page.acknowledged[at]!++;
    if (page.deletedAt !== undefined && revision < page.deletedAt[at]!) return;
    const uncertainty = this.uncertainties.size === 0 ? undefined : this.uncertainties.get(object);
    if (uncertainty?.maybeGone === true) {
      // If the unanswered deletion happened, the version started again at 1.
      const counted = Math.min(1, page.version[at]!);
      uncertainty.uncertain += page.version[at]! - counted;
      page.version[at] = counted;
      uncertainty.maybeGone = uncertainty.pendingDeletions > 0;
    }
    const before = page.revision[at]!;
    const isLatest = revision > before;
    if (kind !== 'put' && isLatest) {
      page.version[at] = 0;
      if (uncertainty !== undefined) uncertainty.uncertain = uncertainty.pendingPuts;
    }
    if (kind === 'delete') {
      (page.deletedAt ??= new Float64Array(PAGE_OBJECTS))[at] = revision;
      if (!isLatest) {
        // Of the writes counted so far, only the newest is known to follow this deletion.
        if (page.version[at]! > 1) this.uncertaintyOf(object).uncertain += page.version[at]! - 1;
        page.version[at] = 1;
        return;
      }
      page.revision[at] = 0;
      if (before > 0 && --page.living === 0) this.drop(pageNumber(object), page);
      return;
    }
    page.version[at]!++;
    if (before === 0) page.living++;
    if (!isLatest) return;
    page.revision[at] = revision;
    if (lease !== undefined) (page.lease ??= new BigInt64Array(PAGE_OBJECTS))[at] = lease;
    else if (page.lease !== undefined) page.lease[at] = 0n;
  }

  preloaded(write: Write, revision: number, version: number): void {
    this.acknowledged(write, revision);
    const page = this.pageFor(write.object, revision)!;
    page.version[write.object % PAGE_OBJECTS] = version;
    (page.preloadedAt ??= new Float64Array(PAGE_OBJECTS))[write.object % PAGE_OBJECTS] = revision;
  }

  unanswered({ object, kind, isUnconditional }: Write): void {
    const uncertainty = this.uncertaintyOf(object);
    uncertainty.uncertain++;
    uncertainty.unanswered++;
    if (kind === 'delete') uncertainty.maybeGone = true;
    if (isUnconditional) uncertainty[kind === 'delete' ? 'pendingDeletions' : 'pendingPuts']++;
  }

  dropExpired(leases: ReadonlyMap<bigint, number>): void {
    for (const [number, page] of this.pages) {
      const lasts = (id: bigint, at: number): boolean => page.revision[at]! > 0 && (id === 0n || leases.has(id));
      if (page.lease === undefined || page.lease.some(lasts)) continue;
      this.drop(number, page);
      if (!this.pages.has(number)) this.expiredBelow = Math.max(this.expiredBelow, (number + 1) * PAGE_OBJECTS);
    }
  }

  report(): SpaceReport {
    const { pages, uncertainties, gone, expiredBelow, hasLeases, deletions } = this;
    return { pages, uncertainties, gone, expiredBelow, hasLeases, deletions };
  }

  private uncertaintyOf(object: number): Uncertainty {
    let uncertainty = this.uncertainties.get(object);
    if (uncertainty === undefined) {
      uncertainty = { uncertain: 0, maybeGone: false, unanswered: 0, pendingPuts: 0, pendingDeletions: 0 };
      this.uncertainties.set(object, uncertainty);
    }
    return uncertainty;
  }

  private pageOf(object: number): LedgerPage | undefined {
    const number = pageNumber(object);
    if (number === this.lastNumber) return this.lastPage;
    // Writes go to the newest page, while responses still arrive for the previous one.
    if (number === this.newestNumber) return this.newestPage;
    this.lastNumber = number;
    return (this.lastPage = this.pages.get(number));
  }

  /** Returns the object's page, creating it if needed. Returns undefined if the page was dropped after this revision. */
  private pageFor(object: number, revision: number): LedgerPage | undefined {
    const known = this.pageOf(object);
    if (known !== undefined) return known;
    const number = pageNumber(object);
    if (revision < (this.droppedAt.get(number) ?? 0)) return undefined;
    const page: LedgerPage = {
      revision: new Float64Array(PAGE_OBJECTS),
      version: new Uint32Array(PAGE_OBJECTS),
      acknowledged: new Uint32Array(PAGE_OBJECTS),
      lease: undefined,
      preloadedAt: undefined,
      deletedAt: undefined,
      living: 0,
    };
    this.pages.set(number, page);
    if (number === this.lastNumber) this.lastPage = page;
    if (number > this.newestNumber) {
      const filled = this.newestNumber;
      this.newestNumber = number;
      this.newestPage = page;
      const before = this.pages.get(filled);
      if (before?.living === 0) this.drop(filled, before);
    }
    return page;
  }

  /** Drops a page on which no object exists, and keeps its totals. The audit reports any key that it still finds there. */
  private drop(number: number, page: LedgerPage): void {
    const first = number * PAGE_OBJECTS;
    // The newest page will get more objects.
    if (first < this.retained || number === this.newestNumber) return;
    const onPage: [number, Uncertainty][] = [];
    for (const [object, uncertainty] of this.uncertainties) {
      if (pageNumber(object) !== number) continue;
      if (uncertainty.uncertain > 0) return;
      onPage.push([object, uncertainty]);
    }
    for (const [object, { unanswered }] of onPage) {
      this.gone.unanswered += unanswered;
      this.uncertainties.delete(object);
    }
    for (const count of page.acknowledged) this.gone.acknowledged += count;
    this.pages.delete(number);
    if (page.deletedAt !== undefined) this.droppedAt.set(number, Math.max(...page.deletedAt));
    if (number === this.lastNumber) this.lastPage = undefined;
  }
}

/** Object numbers have 32 bits, so this integer division never creates a fraction. */
function pageNumber(object: number): number {
  return (object / PAGE_OBJECTS) | 0;
}

/** Everything that the ledger knows about one object. */
export interface LedgerEntry {
  readonly space: number;
  readonly object: number;
  /** See LedgerPage. */
  readonly revision: number;
  readonly version: number;
  readonly acknowledged: number;
  readonly lease: bigint;
  readonly preloadedAt: number;
  /** See Uncertainty. */
  readonly uncertain: number;
  readonly maybeGone: boolean;
  readonly unanswered: number;
}

/** Yields every written object in a space, except those on dropped pages. */
export function* iterateEntries(report: LedgerReport, space: number): Generator<LedgerEntry> {
  const shelf = report.shelves[space];
  if (shelf === undefined) return;
  for (const [number, { acknowledged }] of shelf.pages) {
    for (let at = 0; at < PAGE_OBJECTS; at++) {
      if (acknowledged[at]! > 0) yield entryOf(report, space, number * PAGE_OBJECTS + at)!;
    }
  }
  for (const object of shelf.uncertainties.keys()) {
    const entry = entryOf(report, space, object)!;
    if (entry.acknowledged === 0) yield entry;
  }
}

/** Returns an object's entry, or undefined if it was never written or is on a dropped page. */
export function entryOf(report: LedgerReport, space: number, object: number): LedgerEntry | undefined {
  const shelf = report.shelves[space];
  const page = shelf?.pages.get(Math.floor(object / PAGE_OBJECTS));
  const uncertainty = shelf?.uncertainties.get(object);
  const at = object % PAGE_OBJECTS;
  const acknowledged = page?.acknowledged[at] ?? 0;
  if (acknowledged === 0 && uncertainty === undefined) return undefined;
  return {
    space,
    object,
    revision: page?.revision[at] ?? 0,
    version: page?.version[at] ?? 0,
    acknowledged,
    lease: page?.lease?.[at] ?? 0n,
    preloadedAt: page?.preloadedAt?.[at] ?? 0,
    uncertain: uncertainty?.uncertain ?? 0,
    maybeGone: uncertainty?.maybeGone ?? false,
    unanswered: uncertainty?.unanswered ?? 0,
  };
}
