/**
 * Turns what a cluster writes and reads into a profile. Of each object only its kind, the length of its value and the time of the write are
 * kept: no key, no name and no value.
 */
import type { Random } from '../../common/base/random.ts';
import { COMPACT_EVERY_S, type Observed } from '../capacity/index.ts';
import { sum } from '../results/stats/index.ts';
import { sharedLeaseTerms } from '../workload/index.ts';
import { neutralNames } from './neutral-names.ts';

export type Change = 'create' | 'update' | 'delete';

/** Requests that kube-apiserver sent to etcd, by kind. */
export interface Reads {
  readonly name: string;
  readonly getsPerS: number;
  /** Each page counts, and so does a list of a single namespace. */
  readonly listsPerS: number;
  /** The objects that those requests have read. Undefined if kube-apiserver does not report them. */
  readonly listedObjectsPerS?: number | undefined;
  /** Since 1.34, kube-apiserver counts a kind by listing all its keys. */
  readonly keyListsPerS?: number;
  readonly countsPerS: number;
}

/** Writes in each tenth of a second. */
type Slots = Map<number, number>;

interface Written {
  readonly counts: Record<Change, number>;
  /** Some of the lengths, each with the same chance. */
  readonly lengths: number[];
  seen: number;
  readonly slots: Record<Change, Slots>;
  leased: number;
}

/** Lengths that are kept of each kind. The p99 of them is exact to a few percent. */
const MOST_LENGTHS = 5_000;
/** With fewer writes, the sizes of the objects that exist count too. */
const ENOUGH_LENGTHS = 500;
const SLOT_MS = 100;

/** The limits of the built-in profiles. Without them, a run would pass however slow it is. */
const THRESHOLDS = [
  {
    metric: 'total.responseMs.p99',
    comparison: '<',
    value: 150,
    unit: 'ms',
    source: "etcd's published Prometheus alerts, etcdGRPCRequestsSlow - p99 above 150 ms",
  },
  { metric: 'total.errors', comparison: '=', value: 0, source: 'assumed - a healthy cluster answers every request' },
];

export class Learner {
  readonly #written = new Map<string, Written>();
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /** `name` is the kind of the object, `atMs` counts from the start of the watch. */
  add(name: string, change: Change, valueBytes: number, isLeased: boolean, atMs: number): void {
    const written = this.#written.get(name) ?? nothingWritten();
    this.#written.set(name, written);
    written.counts[change]++;
    if (isLeased) written.leased++;
    const slot = Math.floor(atMs / SLOT_MS);
    const slots = written.slots[change];
    slots.set(slot, (slots.get(slot) ?? 0) + 1);
    if (change === 'delete') return;
    // Reservoir sampling.
    const at = written.seen < MOST_LENGTHS ? written.seen : this.#random.below(written.seen + 1);
    written.seen++;
    if (at < MOST_LENGTHS) written.lengths[at] = valueBytes;
  }

  /** A profile for `run` and `plan`, as data for YAML. */
  profile({ name, durationS, observed, reads, rangesPerS, grantedTtlsS }: Learned): object {
    const stored: Record<string, object> = {};
    const objects: Record<string, object> = {};
    const sources: object[] = [];
    const watches: object[] = [];
    const countOf = (kind: string): number => Math.max(1, observed.kinds.find((one) => one.name === kind)?.count ?? 1);
    const renewals = this.#written.get('masterleases')?.counts ?? { create: 0, update: 0 };
    const renewalsPerS = (renewals.create + renewals.update) / durationS;
    /** Reads that the sources for writes cause. */
    let includedPerS = READS_PER_RENEWAL * renewalsPerS;
    const kinds = observed.kinds.filter(({ count }) => count > 0).map((kind) => kind.name);
    for (const [kind, object] of neutralNames([...kinds, ...this.#written.keys()])) {
      const written = this.#written.get(kind);
      const known = observed.kinds.find((one) => one.name === kind);
      const lengths = written?.lengths ?? [];
      const sizes = lengths.length >= ENOUGH_LENGTHS ? lengths : [...lengths, ...(known?.lengths ?? [])];
      const size = sizeOf(sizes, known?.valueBytes);
      const count = Math.min(MOST_OBJECTS, known?.count ?? 0);
      const isEvent = written !== undefined && written.leased > 0 && kind !== 'masterleases';
      const readsOf = reads.find((one) => one.name === kind);
      const add = (verb: string, perS: number, more: object, dispersion = 0): void => {
        if (perS * durationS < 0.5) return;
        const pace = dispersion < EVEN ? 'steady' : 'phases';
        sources.push({ name: `${verb}-${object}`, object, arrivals: arrivalsOf(perS, dispersion), pace, ...more });
      };
      const perS = (change: Change): number => (written?.counts[change] ?? 0) / durationS;
      const dispersion = (change: Change): number => (written ? dispersionOf(written.slots[change], durationS) : 0);
      const replaced = written === undefined || isEvent ? 0 : replacedCount(written, durationS) / durationS;
      includedPerS += replaced;
      // Updates and replacements choose among the objects that exist.
      const existing = Math.max(count, perS('update') + replaced > 0 ? 1 : 0);
      objects[object] = {
        resource: STORED_AS[object] ?? object,
        count: existing,
        preload: existing,
        size,
        entropy: 0.35,
      };
      const differences = known && differencesFrom(known, existing, sum(sizes) / sizes.length);
      if (differences !== undefined) stored[object] = differences;
      if (kind === 'masterleases') {
        add('renew', renewalsPerS, { model: 'masterlease' });
        continue;
      }
      if (written !== undefined && !isEvent && !NOT_CACHED.includes(kind)) {
        watches.push({ name: `${object}-cache`, object, count: countOf('masterleases') });
      }
      const pick = kind === 'leases' ? 'round-robin' : 'uniform';
      add('update', perS('update'), { model: 'update', pick }, dispersion('update'));
      add('replace', replaced, { model: 'replace' }, dispersion('create'));
      const lease = isEvent && { lease: leaseOf(grantedTtlsS?.get(kind)) };
      add('create', perS('create') - replaced, { model: 'create', ...lease }, dispersion('create'));
      if (readsOf === undefined) continue;
      // Each deletion reads the object first, and each renewal of a masterlease reads the endpoints.
      const included = replaced + (READ_BY_RENEWALS.includes(kind) ? renewalsPerS : 0);
      add('get', readsOf.getsPerS - included, { model: 'get' });
      const { wholePerS, page, smallPerS } = splitLists(readsOf, existing);
      add('list', wholePerS, { model: 'list', page });
      add('small-list', smallPerS, { model: 'cached-list' });
      add('list-keys', readsOf.keyListsPerS ?? 0, { model: 'list-keys' });
      add('count', readsOf.countsPerS, { model: 'count' });
    }
    const knownPerS = reads.reduce(
      (sum, one) => sum + one.getsPerS + one.listsPerS + (one.keyListsPerS ?? 0) + one.countsPerS,
      0,
    );
    const otherReadsPerS = rangesPerS - Math.max(knownPerS, includedPerS);
    if (otherReadsPerS * durationS >= 1) {
      sources.push({
        name: 'other-reads',
        model: 'health',
        pace: 'steady',
        arrivals: { kind: 'constant', rate: rateText(otherReadsPerS) },
      });
    }
    const { retention, compactEveryS } = observed;
    const assumed = [
      ...(retention === undefined && compactEveryS === undefined ? ['compaction-interval'] : []),
      ...(grantedTtlsS?.get('events') === undefined ? ['event-ttl'] : []),
    ];
    return {
      schemaVersion: 1,
      name,
      description: `Workload recorded from a live cluster over ${Math.round(durationS)} seconds`,
      learned: { duration: `${Math.round(durationS)}s`, assumed, stored },
      cluster: { nodes: countOf('nodes'), pods: countOf('pods') },
      warmup: '3s',
      phases: this.#phases(durationS),
      objects,
      sources: [...sources, ...maintenanceOf(observed)],
      watches,
      thresholds: THRESHOLDS,
    };
  }

  /** The rate of all writes over time, in up to ten parts. Leases are renewed all the time and say nothing about it. */
  #phases(durationS: number): object[] {
    const parts = Math.max(1, Math.min(MOST_PHASES, Math.floor(durationS / LEAST_PHASE_S)));
    const sums = new Array<number>(parts).fill(0);
    for (const [kind, { slots: byChange }] of this.#written) {
      // No source follows the times of deletions. Those of events are expiries, which come a whole lease at a time.
      for (const slots of [byChange.create, byChange.update]) {
        if (dispersionOf(slots, durationS) < EVEN || kind === 'leases' || kind === 'masterleases') continue;
        for (const [slot, count] of slots) {
          sums[Math.min(parts - 1, Math.floor((slot * SLOT_MS * parts) / (1000 * durationS)))]! += count;
        }
      }
    }
    const mean = sums.reduce((sum, count) => sum + count, 0) / parts;
    return sums.map((count, i) => ({
      name: `part-${i + 1}`,
      kind: 'hold',
      duration: `${Number((durationS / parts).toFixed(1))}s`,
      level: mean === 0 ? 1 : Number((count / mean).toFixed(2)),
    }));
  }
}

export interface Learned {
  readonly name: string;
  readonly durationS: number;
  /** The objects that exist. */
  readonly observed: Observed;
  readonly reads: readonly Reads[];
  /** All reads that the members answered. */
  readonly rangesPerS: number;
  /** By kind, the time for which the lease of its first leased object was granted. */
  readonly grantedTtlsS?: ReadonlyMap<string, number | undefined>;
}

/** Source: the model `masterlease`. */
const READS_PER_RENEWAL = 4;
const READ_BY_RENEWALS = ['endpoints', 'endpointslices'];

/** Each kube-apiserver has a masterlease, and watches every kind except events and these. */
const NOT_CACHED = ['masterleases', 'ranges', 'other'];

/** The compactor, and what else every kube-apiserver does. Source: profiles/steady-state.yaml. */
function maintenanceOf({ retention, compactEveryS = COMPACT_EVERY_S }: Observed): object[] {
  const every = (name: string, model: string, everyS: number): object => ({
    name,
    model,
    pace: 'steady',
    arrivals: { kind: 'constant', rate: rateText(1 / everyS) },
  });
  if (retention !== undefined) return retention.isSeen ? [every('compactor', 'compact', retention.everyS)] : [];
  return [every('compactor', 'compact', compactEveryS), every('database-size', 'status', 30)];
}

/** Source: kube-apiserver's default --event-ttl, and its lease manager. */
const DEFAULT_LEASE = { ttl: '1h', reuseFor: '60s', reuseObjects: 1000 };

function leaseOf(grantedS: number | undefined): object {
  if (grantedS === undefined) return DEFAULT_LEASE;
  const { ttlS, reuseForS } = sharedLeaseTerms(grantedS);
  return { ...DEFAULT_LEASE, ttl: `${ttlS}s`, reuseFor: `${reuseForS}s` };
}

/** Assumed: the usual bound for chance, in standard deviations. */
const MAX_CHANCE_DEVIATIONS = 3;

/**
 * How many of the creations a deletion makes up for. In a steady state, all are, but a watch sees more of one or the other by chance. Only a
 * surplus beyond that is growth.
 */
function replacedCount({ counts, slots }: Written, durationS: number): number {
  const varianceOf = (change: Change): number => counts[change] * Math.max(1, dispersionOf(slots[change], durationS));
  const chance = MAX_CHANCE_DEVIATIONS * Math.sqrt(varianceOf('create') + varianceOf('delete'));
  return counts.delete > 0 && counts.create - counts.delete <= chance ? counts.create : counts.delete;
}

/** Source: the page size of kubectl and of client-go's pager. */
const PAGE_OBJECTS = 500;

/**
 * Whole lists of `count` objects that read as many objects as the cluster's lists did, and the requests that are left, such as lists of an
 * empty namespace. If the number of objects is unknown, every request counts as a full page.
 */
function splitLists(reads: Reads, count: number): Readonly<Record<'wholePerS' | 'page' | 'smallPerS', number>> {
  const { listsPerS } = reads;
  const pages = Math.max(1, Math.ceil(count / PAGE_OBJECTS));
  if (reads.listedObjectsPerS === undefined || count === 0)
    return { wholePerS: listsPerS / pages, page: PAGE_OBJECTS, smallPerS: 0 };
  const wholePerS = reads.listedObjectsPerS / count;
  const isPaged = reads.listedObjectsPerS <= PAGE_OBJECTS * listsPerS;
  return { wholePerS, page: isPaged ? PAGE_OBJECTS : 0, smallPerS: listsPerS - wholePerS * (isPaged ? pages : 1) };
}

/** Source: the range that a plan gives the sizes of a profile. */
const SAME_SIZE_FACTOR = 1.1;

/** What a plan must know about the stored objects, if the profile preloads fewer of them, or writes them in another size. */
function differencesFrom(
  { count, valueBytes }: Observed['kinds'][number],
  preloaded: number,
  writtenBytes: number,
): object | undefined {
  const hasOtherSize =
    valueBytes !== undefined && Math.max(valueBytes / writtenBytes, writtenBytes / valueBytes) > SAME_SIZE_FACTOR;
  if (count <= preloaded && !hasOtherSize) return undefined;
  return { ...(count > preloaded && { count }), ...(hasOtherSize && { size: `${Math.round(valueBytes)}B` }) };
}

/** A run has to write these objects before it starts. */
const MOST_OBJECTS = 20_000;
const MOST_PHASES = 10;
const LEAST_PHASE_S = 10;

const STORED_AS: Readonly<Record<string, string>> = {
  nodes: 'minions',
  services: 'services/specs',
  endpoints: 'services/endpoints',
};

/** The smallest and largest value that a profile can have. */
const LEAST_BYTES = 24;
const MOST_BYTES = 1_500_000;

function sizeOf(lengths: readonly number[], meanBytes: number | undefined): string | object {
  const bytes = (value: number): string => `${Math.round(Math.min(MOST_BYTES, Math.max(LEAST_BYTES, value)))}B`;
  if (lengths.length === 0) return bytes(meanBytes ?? 1_000);
  const sorted = lengths.toSorted((a, b) => a - b);
  const at = (q: number): number => sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))]!;
  if (at(0.99) < 1.05 * at(0.5)) return bytes(at(0.5));
  const shares = { min: 0, p10: 0.1, p25: 0.25, p50: 0.5, p75: 0.75, p90: 0.9, p99: 0.99, max: 1 };
  return Object.fromEntries(Object.entries(shares).map(([name, q]) => [name, bytes(at(q))]));
}

/** The variance of the writes in each tenth of a second, divided by their mean: 0 for a clock, 1 for independent writers. */
function dispersionOf(slots: Slots, durationS: number): number {
  if (slots.size === 0) return 0;
  const counts = [...slots.values()];
  const length = Math.max(slots.size, (1000 * durationS) / SLOT_MS);
  const mean = sum(counts) / length;
  return (sum(counts, (count) => (count - mean) ** 2) + (length - slots.size) * mean ** 2) / length / mean;
}

function nothingWritten(): Written {
  const slots = { create: new Map(), update: new Map(), delete: new Map() };
  return { counts: { create: 0, update: 0, delete: 0 }, lengths: [], seen: 0, slots, leased: 0 };
}

/** Below this, writes come evenly; above the second value, in bursts. */
const EVEN = 0.5;
const BURSTS = 2;

function arrivalsOf(perS: number, dispersion: number): object {
  const rate = rateText(perS);
  if (dispersion < EVEN) return { kind: 'constant', rate };
  if (dispersion < BURSTS) return { kind: 'poisson', rate };
  return { kind: 'bursts', rate, burst: Math.round(dispersion) };
}

function rateText(perS: number): string {
  if (perS >= 1) return `${Number(perS.toPrecision(4))}/s`;
  return `${Number((3600 * perS).toPrecision(4))}/h`;
}
