/** The workloads of a run's search. A full trial has the history of one compaction interval, and compacts it. */
import { readFreeBytes } from '../../measure/cluster/index.ts';
import { BURST } from '../../rules/disk/writes.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import type { JobLoad, Knee, Run } from '../../results/run/index.ts';
import { sum } from '../../base/stats/index.ts';
import { dryRun, fitProfile, isCompactor, measuredMs, type Profile, writeChains } from '../../workload/index.ts';
import { ObjectSchema } from '../../workload/schema.ts';
import type { MeasureRunOptions } from './measure-run.ts';

const INTERVAL_S = DEFAULT_THRESHOLDS.apiserverCompaction.value;
/** Assumed: a target that is within its limits finishes the compaction in 30 s. */
export const FULL_TRIAL_S = INTERVAL_S + 30;
/** The compaction leaves this much history. Assumed: enough for the watches and lists that are in progress. */
const KEPT_HISTORY_S = 10;
/** Assumed: covers keys, half-empty pages and the margin to the quota. */
const STORED_BYTES_PER_BYTE = 2;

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
  const writtenBytes = sum(dryRun({ profile: short, seed }).sources, ({ writtenBytes = NaN }) => writtenBytes);
  if (Number.isNaN(writtenBytes)) return 'unpaced';
  const historyBytes =
    (STORED_BYTES_PER_BYTE * writtenBytes * 1000 * FULL_TRIAL_S) / (short.warmup + measuredMs(short));
  const quotaBytes = first.target.settings?.quotaBackendBytes || DEFAULT_THRESHOLDS.quotaDefault.value;
  const { dataDir } = target.members[0]!;
  // The WAL can hold the history a second time.
  const fitsVolume = !dataDir || target.members.length * 2 * historyBytes < readFreeBytes(dataDir);
  return fitsVolume && (first.server.dbSizeBytes ?? 0) + historyBytes < quotaBytes ? null : 'space';
}
