/**
 * Turns what a cluster writes and reads into a profile. Of each object only its kind, the length of its value and the time of the write are
 * kept: no key, no name and no value.
 */
import type { Random } from '../../common/base/random.ts';
import type { Observed } from '../capacity/index.ts';
import { largest, smallest } from '../results/stats/index.ts';
import { neutralNames } from './neutral-names.ts';

export type Change = 'create' | 'update' | 'delete';

/** Requests that kube-apiserver sent to etcd, by kind. */
export interface Reads {
  readonly name: string;
  readonly getsPerS: number;
  readonly listsPerS: number;
  /** Since 1.34, kube-apiserver counts a kind by listing all its keys. */
  readonly keyListsPerS?: number;
  readonly countsPerS: number;
}

interface Written {
  readonly counts: Record<Change, number>;
  /** Some of the lengths, each with the same chance. */
  readonly lengths: number[];
  seen: number;
  /** Writes in each tenth of a second. */
  readonly slots: Map<number, number>;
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
    written.slots.set(slot, (written.slots.get(slot) ?? 0) + 1);
    if (change === 'delete') return;
    // Reservoir sampling.
    const at = written.seen < MOST_LENGTHS ? written.seen : this.#random.below(written.seen + 1);
    written.seen++;
    if (at < MOST_LENGTHS) written.lengths[at] = valueBytes;
  }

  /** A profile for `run` and `plan`, as data for YAML. */
  profile({ name, durationS, observed, reads, rangesPerS }: Learned): object {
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
      const size = sizeOf(
        lengths.length >= ENOUGH_LENGTHS ? lengths : [...lengths, ...(known?.lengths ?? [])],
        known?.valueBytes,
      );
      const count = Math.min(MOST_OBJECTS, known?.count ?? 0);
      const isEvent = written !== undefined && written.leased > 0 && kind !== 'masterleases';
      const readsOf = reads.find((one) => one.name === kind);
      const add = (verb: string, perS: number, more: object, pattern = written): void => {
        if (perS * durationS < 0.5) return;
        sources.push({
          name: `${verb}-${object}`,
          object,
          arrivals: arrivalsOf(perS, pattern),
          pace: paceOf(pattern),
          ...more,
        });
      };
      const perS = (change: Change): number => (written?.counts[change] ?? 0) / durationS;
      const replaced = isEvent ? 0 : Math.min(perS('create'), perS('delete'));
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
      if (kind === 'masterleases') {
        add('renew', renewalsPerS, { model: 'masterlease' });
        continue;
      }
      if (written !== undefined && !isEvent && !NOT_CACHED.includes(kind)) {
        watches.push({ name: `${object}-cache`, object, count: countOf('masterleases') });
      }
      add('update', perS('update'), { model: 'update', pick: kind === 'leases' ? 'round-robin' : 'uniform' });
      add('replace', replaced, { model: 'replace' });
      add('create', perS('create') - replaced, {
        model: 'create',
        ...(isEvent ? { lease: { ttl: EVENT_TTL, reuseFor: '60s', reuseObjects: 1000 } } : {}),
      });
      if (readsOf === undefined) continue;
      const read = (verb: string, perS: number, more: object): void =>
        add(verb, perS, { ...more, pace: 'steady' }, EVENLY);
      // Each deletion reads the object first, and each renewal of a masterlease reads the endpoints.
      const included = replaced + (READ_BY_RENEWALS.includes(kind) ? renewalsPerS : 0);
      read('get', readsOf.getsPerS - included, { model: 'get' });
      read('list', readsOf.listsPerS, { model: 'list', page: 500 });
      read('list-keys', readsOf.keyListsPerS ?? 0, { model: 'list-keys' });
      read('count', readsOf.countsPerS, { model: 'count' });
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
    return {
      schemaVersion: 1,
      name,
      description: `Learned from a cluster in ${Math.round(durationS)} seconds`,
      cluster: { nodes: countOf('nodes'), pods: countOf('pods') },
      warmup: '3s',
      phases: this.#phases(durationS),
      objects,
      sources: [...sources, ...(observed.retention === undefined ? APISERVER : compactorOf(observed.retention))],
      watches,
      thresholds: THRESHOLDS,
    };
  }

  /** The rate of all writes over time, in up to ten parts. Leases are renewed all the time and say nothing about it. */
  #phases(durationS: number): object[] {
    const parts = Math.max(1, Math.min(MOST_PHASES, Math.floor(durationS / LEAST_PHASE_S)));
    const sums = new Array<number>(parts).fill(0);
    for (const [kind, written] of this.#written) {
      if (paceOf(written) === 'steady' || kind === 'leases') continue;
      for (const [slot, count] of written.slots) {
        sums[Math.min(parts - 1, Math.floor((slot * SLOT_MS * parts) / (1000 * durationS)))]! += count;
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
}

/** Source: the model `masterlease`. */
const READS_PER_RENEWAL = 4;
const READ_BY_RENEWALS = ['endpoints', 'endpointslices'];

/** Each kube-apiserver has a masterlease, and watches every kind except events and these. */
const NOT_CACHED = ['masterleases', 'ranges', 'other'];

/** What every kube-apiserver does. Source: profiles/steady-state.yaml. */
const APISERVER = [
  { name: 'compactor', model: 'compact', arrivals: { kind: 'constant', rate: '12/h' } },
  { name: 'database-size', model: 'status', arrivals: { kind: 'constant', rate: '2/min' } },
];

function compactorOf({ everyS, isSeen }: NonNullable<Observed['retention']>): object[] {
  return isSeen
    ? [{ name: 'compactor', model: 'compact', arrivals: { kind: 'constant', rate: rateText(1 / everyS) } }]
    : [];
}

/** Source: kube-apiserver, --event-ttl. */
const EVENT_TTL = '1h';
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
function dispersionOf({ slots }: Written): number {
  if (slots.size === 0) return 0;
  const used = [...slots.keys()];
  const length = largest(used) - smallest(used) + 1;
  const sum = [...slots.values()].reduce((total, count) => total + count, 0);
  const mean = sum / length;
  const squares = [...slots.values()].reduce((total, count) => total + (count - mean) ** 2, 0);
  return (squares + (length - slots.size) * mean ** 2) / length / mean;
}

/** The times of reads are not known. */
const EVENLY = nothingWritten();

function nothingWritten(): Written {
  return { counts: { create: 0, update: 0, delete: 0 }, lengths: [], seen: 0, slots: new Map(), leased: 0 };
}

/** Below this, writes come evenly; above the second value, in bursts. */
const EVEN = 0.5;
const BURSTS = 2;

function arrivalsOf(perS: number, written: Written | undefined): object {
  const rate = rateText(perS);
  const dispersion = written === undefined ? 0 : dispersionOf(written);
  if (dispersion < EVEN) return { kind: 'constant', rate };
  if (dispersion < BURSTS) return { kind: 'poisson', rate };
  return { kind: 'bursts', rate, burst: Math.round(dispersion) };
}

function paceOf(written: Written | undefined): 'steady' | 'phases' {
  return written === undefined || dispersionOf(written) < EVEN ? 'steady' : 'phases';
}

function rateText(perS: number): string {
  if (perS >= 1) return `${Number(perS.toPrecision(4))}/s`;
  return `${Number((3600 * perS).toPrecision(4))}/h`;
}
