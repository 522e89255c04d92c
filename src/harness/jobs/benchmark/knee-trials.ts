/** The workloads of a run's search. A full trial has the history of one compaction interval, and compacts it. */
import { readFreeBytes } from '../../measure/cluster/index.ts';
import { BURST } from '../../rules/disk/writes.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import type { JobLoad, Knee, Run } from '../../results/run/index.ts';
import { sum } from '../../base/stats/index.ts';
import type { LoadShare } from '../../rules/knee-search.ts';
import {
  dryRun,
  fitProfile,
  isCompactor,
  measuredMs,
  type Profile,
  type Source,
  writeChains,
} from '../../workload/index.ts';
import { ObjectSchema } from '../../workload/schema.ts';
import type { MeasureRunOptions } from './measure-run.ts';

const INTERVAL_S = DEFAULT_THRESHOLDS.apiserverCompaction.value;
/** Assumed: a target that is within its limits finishes the compaction in 30 s. */
const FULL_TRIAL_S = INTERVAL_S + 30;
/** The compaction leaves this much history. Assumed: enough for the watches and lists that are in progress. */
const KEPT_HISTORY_S = 10;
/** Assumed: covers keys, half-empty pages and the margin to the quota. */
const STORED_BYTES_PER_BYTE = 2;

/** The measured time of a short and of a full trial, and whether a full one has a compaction. */
export interface TrialLengths {
  readonly shortS: number;
  readonly fullS: number;
  readonly compacts: boolean;
}

/** Assumed: clients that send one kind of request reach their latency within a second, whereas other workloads have phases and rounds. */
const [BURST_S, CLIENTS_SHORT_S, CLIENTS_FULL_S, SHORT_S] = [1.5, 2, 15, 10];

export function trialLengths({ sources }: Profile, durationS: number | undefined): TrialLengths {
  if (sources.some(isClosed)) {
    const fullS = durationS ?? CLIENTS_FULL_S;
    return { shortS: Math.min(CLIENTS_SHORT_S, fullS), fullS, compacts: false };
  }
  return { shortS: durationS ?? SHORT_S, fullS: durationS ?? FULL_TRIAL_S, compacts: durationS === undefined };
}

function isClosed({ arrivals }: Source): boolean {
  return arrivals.kind === 'closed';
}

export function isUnpaced({ sources }: Profile): boolean {
  return sources.some(({ arrivals }) => arrivals.kind === 'closed' && arrivals.rate === undefined);
}

type Clients = Extract<Source['arrivals'], { kind: 'closed' }>;

function mapClients(profile: Profile, change: (arrivals: Clients, index: number) => Clients): Profile {
  const sources = profile.sources.map((source, i) =>
    source.arrivals.kind === 'closed' ? ({ ...source, arrivals: change(source.arrivals, i) } as Source) : source,
  );
  return { ...profile, sources };
}

/** The workload's clients without their rate limits. Undefined if it has no clients. */
export function burstProfile(profile: Profile): Profile | undefined {
  if (!profile.sources.some(isClosed)) return undefined;
  const unlimited = mapClients(profile, ({ kind, clients }) => ({ kind, clients }));
  return fitProfile({ ...unlimited, actions: [] }, { durationS: BURST_S });
}

/**
 * Puts the clients that have no rate on a schedule, so that a request's latency includes its wait for a free client. They share what
 * the other sources leave of `totalPerS`.
 */
export function withPace(profile: Profile, totalPerS: number | undefined, seed: number): Profile {
  if (!isUnpaced(profile)) return profile;
  const paced = (perClient: number): Profile =>
    mapClients(profile, (arrivals) => ({ ...arrivals, rate: arrivals.rate ?? perClient * arrivals.clients }));
  const [one, two] = [plannedPerS(paced(1), seed), plannedPerS(paced(2), seed)];
  const perClient = 1 + ((totalPerS ?? 0) - one) / (two - one);
  return paced(perClient > 0 && Number.isFinite(perClient) ? perClient : 1);
}

/** Multiplies the rates. The clients stay as they are, because their number is a part of the question. */
export function atScale(profile: Profile, rateScale: number): Profile {
  return mapClients(fitProfile(profile, { rateScale }), (arrivals, i) => ({
    ...arrivals,
    clients: (profile.sources[i]!.arrivals as Clients).clients,
  }));
}

/** The scheduled request rate. Clients without a rate add nothing. */
export function plannedPerS(profile: Profile, seed: number): number {
  return sum(dryRun({ profile, seed }).sources, ({ requestsPerS = 0 }) => requestsPerS);
}

export function plannedLoadShare(profile: Profile, seed: number): LoadShare {
  const perS = (scale: number): number => plannedPerS(atScale(profile, scale), seed);
  return (lowerScale, higherScale) => (perS(higherScale) > 0 ? perS(lowerScale) / perS(higherScale) : 1);
}

export function shortTrialProfile(profile: Profile, durationS: number, jobs: JobLoad | undefined): Profile {
  const fitted = fitProfile(profile, { durationS });
  return jobs ? withBursts(fitted, jobs, durationS) : fitted;
}

/** Repeats the phases, and shortens the last cycle to fit. The result must run with the given `rateScale`. */
export function fullTrialProfile(given: Profile, jobs: JobLoad | undefined, rateScale: number): Profile {
  const profile = jobs ? withBursts(given, jobs, BURST.everyS) : given;
  const cycles = (1000 * FULL_TRIAL_S) / measuredMs(profile);
  const phases = Array.from({ length: Math.ceil(cycles) }, (_, i) =>
    profile.phases.map((phase) => ({
      ...phase,
      name: `${phase.name}-${i + 1}`,
      duration: phase.duration * Math.min(1, cycles - i),
    })),
  );
  // A compactor compacts to the revision of its previous round. The rate scale will divide these times.
  const offsets = [INTERVAL_S - KEPT_HISTORY_S, INTERVAL_S].map((atS) => rateScale * (profile.warmup + 1000 * atS));
  return {
    ...profile,
    phases: phases.flat(),
    sources: [
      ...profile.sources.filter((source) => !isCompactor(source)),
      { name: 'search-compactor', model: 'compact', pace: 'steady', arrivals: { kind: 'recorded', offsets } },
    ],
    actions: profile.actions.filter(({ at }) => at < 1000 * INTERVAL_S),
  };
}

const BURST_NAME = 'search-burst';
/** Assumed: enough keys that concurrent puts rarely share one. */
const BURST_KEYS = 1000;

/**
 * Gives jobs the write bursts that a probe and a plan assume, so that their number means the same load. The extra writes are puts of
 * the workload's mean size, because starting more jobs would spread them over the jobs' lifetime.
 */
function withBursts(profile: Profile, { burstFactor }: JobLoad, cycleS: number): Profile {
  const cycleMs = 1000 * cycleS;
  const burstMs = (1000 * cycleS * BURST.lengthS) / BURST.everyS;
  const sources = profile.sources.map((source) => ({ ...source, pace: 'steady' as const }));
  const steady: Profile = {
    ...profile,
    sources,
    phases: [{ name: 'steady', kind: 'hold', duration: 1000 * BURST.everyS, level: 1 }],
  };
  const sizes = writeChains(steady, 1000 * BURST.everyS, 1).flatMap(({ bytes }) => bytes);
  const arrivals = { kind: 'poisson', rate: ((burstFactor - 1) * sizes.length) / BURST.everyS } as const;
  const size = Math.round(sum(sizes) / sizes.length);
  return {
    ...profile,
    objects: {
      ...profile.objects,
      [BURST_NAME]: ObjectSchema.parse({ resource: 'configmaps', count: BURST_KEYS, size: `${size}B` }),
    },
    sources: [
      ...sources,
      { name: BURST_NAME, model: 'put', object: BURST_NAME, pick: 'uniform', pace: 'phases', arrivals },
    ],
    // The burst comes late in the cycle, so that it does not coincide with the start of a compaction.
    phases: [
      { name: 'steady', kind: 'hold', duration: cycleMs - 2 * burstMs, level: 0 },
      { name: 'burst', kind: 'burst', duration: burstMs, level: 1 },
      { name: 'recovery', kind: 'hold', duration: burstMs, level: 0 },
    ],
  };
}

/** Says why the target cannot run a full trial of the workload in `short`, or returns null. `first` is the first trial. */
export function findObstacle(
  short: Profile,
  first: Run,
  { target, allowCompaction, seed }: Pick<MeasureRunOptions, 'target' | 'allowCompaction' | 'seed'>,
): Exclude<Knee['unconfirmed'], undefined> {
  if (!(allowCompaction ?? target.kind !== 'endpoints')) return 'no-compaction';
  const writtenBytes = sum(dryRun({ profile: short, seed }).sources, ({ writtenBytes = 0 }) => writtenBytes);
  const historyBytes =
    (STORED_BYTES_PER_BYTE * writtenBytes * 1000 * FULL_TRIAL_S) / (short.warmup + measuredMs(short));
  const quotaBytes = first.target.settings?.quotaBackendBytes || DEFAULT_THRESHOLDS.quotaDefault.value;
  const { dataDir } = target.members[0]!;
  // The WAL can hold the history a second time.
  const fitsVolume = !dataDir || target.members.length * 2 * historyBytes < readFreeBytes(dataDir);
  return fitsVolume && (first.server.dbSizeBytes ?? 0) + historyBytes < quotaBytes ? null : 'space';
}
