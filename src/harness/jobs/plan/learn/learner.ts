/**
 * Builds a profile from a cluster's observed reads and writes. Only the resource type, value size and time of each
 * write are kept, never keys, names or values.
 */
import type { Random } from '../../../../common/base/random.ts';
import { COMPACT_EVERY_S } from '../../../rules/estimate/cluster.ts';
import type { Observed } from '../../../measure/capacity/sources/observed.ts';
import { sum } from '../../../base/stats/index.ts';
import { splitGrantedTtl } from '../../../workload/index.ts';
import { anonymizeResourceTypes } from './neutral-names.ts';

export type Change = 'create' | 'update' | 'delete';

/** Rates of the read requests that kube-apiserver sent to etcd for one resource type. */
export interface ReadRates {
  readonly name: string;
  readonly getsPerS: number;
  /** Reads of the current revision, for a consistent list from the watch cache, or since 1.38 a consistent get. */
  readonly revisionReadsPerS?: number;
  /** List requests per second. Each page counts as a request, and so does a single-namespace list. */
  readonly listsPerS: number;
  /** Objects returned by those list requests. Undefined if kube-apiserver does not report this metric. */
  readonly listedObjectsPerS?: number | undefined;
  /** Keys-only lists, which kube-apiserver uses to count objects since 1.34. */
  readonly keyListsPerS?: number;
  readonly countsPerS: number;
}

/** Write counts per 100 ms time slot. */
type Slots = Map<number, number>;

interface WriteStats {
  readonly counts: Record<Change, number>;
  /** A uniform random sample of the value sizes. */
  readonly lengths: number[];
  seen: number;
  readonly slots: Record<Change, Slots>;
  leased: number;
}

/** Value sizes sampled per resource type. This gives a p99 that is accurate to a few percent. */
const MAX_SIZE_SAMPLES = 5_000;
/** With fewer observed writes than this, the sizes of stored objects are added to the sample. */
const MIN_SIZE_SAMPLES = 500;
const SLOT_MS = 100;

/** The same thresholds as in the built-in profiles. Without them, a run would pass at any latency. */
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
  readonly #written = new Map<string, WriteStats>();
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Records one write. `name` is the resource type, and `atMs` is the time since the watch started. */
  add(name: string, change: Change, valueBytes: number, isLeased: boolean, atMs: number): void {
    const written = this.#written.getOrInsertComputed(name, emptyWriteStats);
    written.counts[change]++;
    if (isLeased) written.leased++;
    const slot = Math.floor(atMs / SLOT_MS);
    const slots = written.slots[change];
    slots.set(slot, (slots.get(slot) ?? 0) + 1);
    if (change === 'delete') return;
    // Reservoir sampling.
    const at = written.seen < MAX_SIZE_SAMPLES ? written.seen : this.#random.below(written.seen + 1);
    written.seen++;
    if (at < MAX_SIZE_SAMPLES) written.lengths[at] = valueBytes;
  }

  /** Builds a profile for `run` and `plan`, ready to be serialized as YAML. */
  profile({ name, durationS, observed, reads, rangesPerS, grantedTtlsS }: LearnerInput): object {
    const stored: Record<string, object> = {};
    const objects: Record<string, object> = {};
    const sources: object[] = [];
    const watches: object[] = [];
    const countOf = (kind: string): number =>
      Math.max(1, observed.kinds.find((resource) => resource.name === kind)?.count ?? 1);
    const renewals = this.#written.get('masterleases')?.counts ?? { create: 0, update: 0 };
    const renewalsPerS = (renewals.create + renewals.update) / durationS;
    /** Rate of the reads that the write sources already send. */
    let includedPerS = READS_PER_RENEWAL * renewalsPerS;
    const kinds = observed.kinds.filter(({ count }) => count > 0).map((kind) => kind.name);
    for (const [kind, object] of anonymizeResourceTypes([...kinds, ...this.#written.keys()])) {
      const written = this.#written.get(kind);
      const known = observed.kinds.find((resource) => resource.name === kind);
      const lengths = written?.lengths ?? [];
      const sizes = lengths.length >= MIN_SIZE_SAMPLES ? lengths : [...lengths, ...(known?.lengths ?? [])];
      const size = buildSizeDistribution(sizes, known?.valueBytes);
      const count = Math.min(MAX_PRELOAD_OBJECTS, known?.count ?? 0);
      const isEvent = written !== undefined && written.leased > 0 && kind !== 'masterleases';
      const kindReads = reads.find((read) => read.name === kind);
      const add = (verb: string, perS: number, more: object, dispersion = 0): void => {
        if (perS * durationS < 0.5) return;
        const pace = dispersion < MAX_PERIODIC_DISPERSION ? 'steady' : 'phases';
        sources.push({ name: `${verb}-${object}`, object, arrivals: chooseArrivals(perS, dispersion), pace, ...more });
      };
      const perS = (change: Change): number => (written?.counts[change] ?? 0) / durationS;
      const dispersion = (change: Change): number =>
        written ? computeDispersion(written.slots[change], durationS) : 0;
      const replaced = written === undefined || isEvent ? 0 : replacedCount(written, durationS) / durationS;
      includedPerS += replaced;
      // Updates and replacements need at least one existing object to pick.
      const existing = Math.max(count, perS('update') + replaced > 0 ? 1 : 0);
      objects[object] = {
        resource: RESOURCE_KEY_NAMES[object] ?? object,
        count: existing,
        preload: existing,
        size,
        entropy: 0.35,
      };
      const differences = known && findStoredOverrides(known, existing, sum(sizes) / sizes.length);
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
      const lease = isEvent && { lease: buildLeaseSettings(grantedTtlsS?.get(kind)) };
      add('create', perS('create') - replaced, { model: 'create', ...lease }, dispersion('create'));
      if (kindReads === undefined) continue;
      // Each deletion reads the object first, and each renewal of a masterlease reads the endpoints.
      const included = replaced + (READ_BY_RENEWALS.includes(kind) ? renewalsPerS : 0);
      add('get', kindReads.getsPerS - included, { model: 'get' });
      const { wholePerS, page, smallPerS } = splitLists(kindReads, existing);
      add('list', wholePerS, { model: 'list', page });
      add('small-list', smallPerS, { model: 'cached-list' });
      add('revision', kindReads.revisionReadsPerS ?? 0, { model: 'cached-list' });
      add('list-keys', kindReads.keyListsPerS ?? 0, { model: 'list-keys' });
      add('count', kindReads.countsPerS, { model: 'count' });
    }
    // A resource type without objects or writes has no sources, so its reads count as other reads.
    const knownPerS = sum(
      reads.filter((read) => kinds.includes(read.name) || this.#written.has(read.name)),
      ({ getsPerS, revisionReadsPerS = 0, listsPerS, keyListsPerS = 0, countsPerS }) =>
        getsPerS + revisionReadsPerS + listsPerS + keyListsPerS + countsPerS,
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
      sources: [...sources, ...buildMaintenanceSources(observed)],
      watches,
      thresholds: THRESHOLDS,
    };
  }

  /** Splits the overall write rate into up to ten phases. Lease renewals are constant, so they are ignored. */
  #phases(durationS: number): object[] {
    const parts = Math.max(1, Math.min(MAX_PHASES, Math.floor(durationS / MIN_PHASE_S)));
    const sums = new Array<number>(parts).fill(0);
    for (const [kind, { slots: byChange }] of this.#written) {
      // Deletions are ignored, because no source replays their timing. Event deletions are lease expiries, which arrive in
      // bulk.
      for (const slots of [byChange.create, byChange.update]) {
        if (
          computeDispersion(slots, durationS) < MAX_PERIODIC_DISPERSION ||
          kind === 'leases' ||
          kind === 'masterleases'
        )
          continue;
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

export interface LearnerInput {
  readonly name: string;
  readonly durationS: number;
  /** The objects stored in the cluster. */
  readonly observed: Observed;
  readonly reads: readonly ReadRates[];
  /** Total rate of Range requests across all members. */
  readonly rangesPerS: number;
  /** The granted lease TTL of the first leased object of each resource type. */
  readonly grantedTtlsS?: ReadonlyMap<string, number | undefined>;
}

/** Reads per masterlease renewal. Source: the `masterlease` model. */
const READS_PER_RENEWAL = 4;
const READ_BY_RENEWALS = ['endpoints', 'endpointslices'];

/** Each kube-apiserver has one masterlease, and watches every resource type except events and these. */
const NOT_CACHED = ['masterleases', 'ranges', 'other'];

/** Returns the compactor and the other periodic requests of kube-apiserver. Source: profiles/steady-state.yaml. */
function buildMaintenanceSources({ retention, compactEveryS = COMPACT_EVERY_S }: Observed): object[] {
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

function buildLeaseSettings(grantedS: number | undefined): object {
  if (grantedS === undefined) return DEFAULT_LEASE;
  const { ttlS, reuseForS } = splitGrantedTtl(grantedS);
  return { ...DEFAULT_LEASE, ttl: `${ttlS}s`, reuseFor: `${reuseForS}s` };
}

/** Differences up to this many standard deviations are treated as random. Assumed: the conventional bound. */
const MAX_CHANCE_DEVIATIONS = 3;

/**
 * Returns how many creations are offset by a deletion. In a steady state all are, but a short watch sees more of one or
 * the other by chance. Only a surplus beyond random variation counts as growth.
 */
function replacedCount({ counts, slots }: WriteStats, durationS: number): number {
  const varianceOf = (change: Change): number =>
    counts[change] * Math.max(1, computeDispersion(slots[change], durationS));
  const chance = MAX_CHANCE_DEVIATIONS * Math.sqrt(varianceOf('create') + varianceOf('delete'));
  return counts.delete > 0 && counts.create - counts.delete <= chance ? counts.create : counts.delete;
}

/** Source: the page size of kubectl and of client-go's pager. */
const PAGE_OBJECTS = 500;

/**
 * Splits the observed lists into full lists of `count` objects, which read as many objects as the cluster did, and the
 * remaining small requests, such as lists of an empty namespace. If the number of listed objects is unknown, every
 * request counts as a full page.
 */
function splitLists(reads: ReadRates, count: number): Readonly<Record<'wholePerS' | 'page' | 'smallPerS', number>> {
  const { listsPerS } = reads;
  const pages = Math.max(1, Math.ceil(count / PAGE_OBJECTS));
  if (reads.listedObjectsPerS === undefined || count === 0)
    return { wholePerS: listsPerS / pages, page: PAGE_OBJECTS, smallPerS: 0 };
  const wholePerS = reads.listedObjectsPerS / count;
  const isPaged = reads.listedObjectsPerS <= PAGE_OBJECTS * listsPerS;
  return { wholePerS, page: isPaged ? PAGE_OBJECTS : 0, smallPerS: listsPerS - wholePerS * (isPaged ? pages : 1) };
}

/** Sizes within this factor count as equal. Source: the uncertainty that a plan assumes for the sizes in a profile. */
const SAME_SIZE_FACTOR = 1.1;

/**
 * Returns the actual count and size of the stored objects, for a plan, where they differ from what the profile preloads
 * and writes.
 */
function findStoredOverrides(
  { count, valueBytes }: Observed['kinds'][number],
  preloaded: number,
  writtenBytes: number,
): object | undefined {
  const hasOtherSize =
    valueBytes !== undefined && Math.max(valueBytes / writtenBytes, writtenBytes / valueBytes) > SAME_SIZE_FACTOR;
  if (count <= preloaded && !hasOtherSize) return undefined;
  return { ...(count > preloaded && { count }), ...(hasOtherSize && { size: `${Math.round(valueBytes)}B` }) };
}

/** Caps the preload per resource type, because a run must write it before it starts. */
const MAX_PRELOAD_OBJECTS = 20_000;
const MAX_PHASES = 10;
const MIN_PHASE_S = 10;

const RESOURCE_KEY_NAMES: Readonly<Record<string, string>> = {
  nodes: 'minions',
  services: 'services/specs',
  endpoints: 'services/endpoints',
};

/** Bounds on the value size in a profile. */
const MIN_VALUE_BYTES = 24;
const MAX_VALUE_BYTES = 1_500_000;

function buildSizeDistribution(lengths: readonly number[], meanBytes: number | undefined): string | object {
  const bytes = (value: number): string =>
    `${Math.round(Math.min(MAX_VALUE_BYTES, Math.max(MIN_VALUE_BYTES, value)))}B`;
  if (lengths.length === 0) return bytes(meanBytes ?? 1_000);
  const sorted = lengths.toSorted((a, b) => a - b);
  const at = (q: number): number => sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))]!;
  if (at(0.99) < 1.05 * at(0.5)) return bytes(at(0.5));
  const shares = { min: 0, p10: 0.1, p25: 0.25, p50: 0.5, p75: 0.75, p90: 0.9, p99: 0.99, max: 1 };
  return Object.fromEntries(Object.entries(shares).map(([name, q]) => [name, bytes(at(q))]));
}

/** Index of dispersion (variance / mean) of the writes per time slot: 0 for periodic writes, 1 for a Poisson process. */
function computeDispersion(slots: Slots, durationS: number): number {
  if (slots.size === 0) return 0;
  const counts = [...slots.values()];
  const length = Math.max(slots.size, (1000 * durationS) / SLOT_MS);
  const mean = sum(counts) / length;
  return (sum(counts, (count) => (count - mean) ** 2) + (length - slots.size) * mean ** 2) / length / mean;
}

function emptyWriteStats(): WriteStats {
  const slots = { create: new Map(), update: new Map(), delete: new Map() };
  return { counts: { create: 0, update: 0, delete: 0 }, lengths: [], seen: 0, slots, leased: 0 };
}

/** Dispersion thresholds: writes are periodic below `MAX_PERIODIC_DISPERSION`, and bursty above `MIN_BURSTY_DISPERSION`. */
const MAX_PERIODIC_DISPERSION = 0.5;
const MIN_BURSTY_DISPERSION = 2;

function chooseArrivals(perS: number, dispersion: number): object {
  const rate = rateText(perS);
  if (dispersion < MAX_PERIODIC_DISPERSION) return { kind: 'constant', rate };
  if (dispersion < MIN_BURSTY_DISPERSION) return { kind: 'poisson', rate };
  return { kind: 'bursts', rate, burst: Math.round(dispersion) };
}

function rateText(perS: number): string {
  if (perS >= 1) return `${Number(perS.toPrecision(4))}/s`;
  return `${Number((3600 * perS).toPrecision(4))}/h`;
}
