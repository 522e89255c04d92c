/**
 * The recipe interface and shared helpers. To add a recipe, create a file here, list it in `index.ts`, and describe it in
 * report/parts/probe-recipes.ts.
 */
import { MIB } from '../../../../common/base/byte-units.ts';
import { type PlannedNeeds, type Probe, type StatedCluster, isMeasured } from '../../../results/run/index.ts';
import type { Window } from '../../../rules/disk/windows.ts';
import { SEGMENT_BYTES } from '../../../../common/api/limits.ts';
import type { AppendSpec, LoadShape, LoadSpec, NeighbourName } from '../load/load.ts';
import type { MeasureContext, Measurement, MeasureOptions } from '../load/measurement.ts';
import { KUBERNETES_RECORD_SIZES, meanBytes, type RecordSizes } from '../load/record-sizes.ts';
import type { Profile } from '../../../workload/index.ts';
import type { Budget } from './budgets.ts';

/** The free space that a WAL needs: two segments in use, one being removed, and the part of a record beyond a segment. */
export const WAL_BYTES = 3 * SEGMENT_BYTES + 8 * MIB;

export interface Recipe {
  /** The value of --recipe. */
  readonly name: string;
  /** The required free space. */
  readonly neededBytes: number;
  /** The default maximum duration of all measurements together. */
  readonly durationS: number;
  /** The options that the recipe supports. The command line rejects the others. */
  readonly options: readonly (keyof RecipeOptions)[];
  /** The limit for the p99 if --budget is not given; by default etcd's limit for the WAL. */
  readonly budget?: Budget;
  /** The equivalent fio flags, for --with-fio. */
  readonly fioFlags?: readonly string[];
  readonly run: (context: RecipeContext) => Promise<RecipeResult>;
}

/** Options that only some recipes use. */
export interface RecipeOptions {
  /** The workload; by default ci-200-jobs. */
  readonly profile?: Profile;
  /** More workloads that the probe must cover. */
  readonly otherProfiles?: readonly Profile[];
  /** Replaces `profile`. Without `minimum`, only the plan's write rates apply. */
  readonly plan?: Omit<PlannedNeeds, 'minimum'> & Partial<PlannedNeeds>;
  /** What `plan` stands for, if it is a number of jobs. */
  readonly workload?: Pick<NonNullable<Probe['load']>, 'name' | 'isDefault' | 'jobLoad'>;
  /** Set for a trial of a search, which saturates the disk for `drainS` first, and can reuse earlier microbenchmarks. */
  readonly trial?: { readonly drainS: number; readonly isFull: boolean; readonly traits: Probe['traits'] };
  /** Syncs started per second; by default each sync starts when the last one has ended. */
  readonly ratePerS?: number;
  /** Sizes of the WAL's records; by default those of Kubernetes. */
  readonly recordSizes?: RecordSizes;
  /** The drive's rated write endurance, used to estimate its lifetime. */
  readonly enduranceBytes?: number;
  /** The types of competing I/O to test; by default all. */
  readonly neighbours?: readonly NeighbourName[];
  /** The rate for which to calculate when burst credits run out. */
  readonly projectedRatePerS?: number;
}

export interface RecipeContext {
  readonly options: RecipeOptions & {
    readonly minDurationS?: number;
    readonly database?: Probe['database'] | undefined;
    readonly cluster?: StatedCluster;
    readonly neighbour?: NeighbourName | undefined;
  };
  readonly budget: Budget;
  readonly limits: MeasureOptions['limits'];
  /** The longest time that all measurements take together. */
  readonly durationS: number;
  /** The user did not set a duration, so the recipe may run longer if a result is close to a limit. */
  readonly mayExtend: boolean;
  /** A new, empty directory for one load. */
  readonly nextDirectory: () => string;
  readonly nextSeed: () => number;
  /** Measures one load. `phase` is its name in the progress display. */
  readonly measure: (phase: string, spec: LoadSpec, own?: OwnOptions) => Promise<Measurement>;
  /** The context for starting background loads. */
  readonly measureContext: MeasureContext;
  /** Call before a final load that saturates the disk or a CPU. It would distort the device's writes per fsync, and the host's jitter. */
  readonly stopCounting: () => void;
}

export type OwnOptions = Partial<MeasureOptions> & { readonly step?: Step };

/** The position of a measurement within its recipe, such as step 2 of 7. */
export interface Step {
  readonly number: number;
  readonly count: number;
}

export interface RecipeResult {
  /** The measurement that determines the verdict. */
  readonly main: Measurement;
  /** The fields for the stored probe. */
  readonly probe: Pick<Probe, 'walFsyncMs'> & Partial<Probe>;
  /** Periods that must pass besides the windows of `main`. */
  readonly windows?: readonly Window[];
  /** The number of syncs of all loads. */
  readonly syncs: number;
}

/** Returns a load that writes a WAL the way etcd does. */
export function walShape({ options, nextDirectory }: RecipeContext): AppendSpec {
  const recordSizes = options.recordSizes ?? KUBERNETES_RECORD_SIZES;
  return { kind: 'append', directory: nextDirectory(), fileBytes: SEGMENT_BYTES, recordSizes, atEnd: 'switch' };
}

export function loadSpec(context: RecipeContext, shape: LoadShape, ratePerS?: number): LoadSpec {
  return { shape, seed: context.nextSeed(), ...(ratePerS === undefined ? {} : { ratePerS }) };
}

/** The options of one measurement. By default it judges the syncs, and takes the whole time of the recipe. */
export function measureOptions(context: RecipeContext, spec: LoadSpec, own: OwnOptions = {}): MeasureOptions {
  const { options, budget, limits } = context;
  const { maxDurationS = context.durationS, judged = 'sync' } = own;
  const minDurationS = Math.min(options.minDurationS ?? own.minDurationS ?? Infinity, maxDurationS);
  return { ...own, spec, budgetMs: budget.p99Ms, limits, maxDurationS, minDurationS, judged };
}

/** The result of a recipe that appends and syncs, by default to a WAL. */
export function appendResult(main: Measurement, file: Partial<AppendSpec>): RecipeResult {
  const { recordSizes = KUBERNETES_RECORD_SIZES, fileBytes = SEGMENT_BYTES } = file;
  return {
    main,
    syncs: main.samples,
    probe: {
      walFsyncMs: main.syncMs,
      writeMs: main.writeMs,
      ...(isMeasured(main.switchMs) ? { segmentSwitchMs: main.switchMs } : {}),
      method: { writeBytes: Math.round(meanBytes(recordSizes)), fileBytes, samples: main.samples },
    },
  };
}
