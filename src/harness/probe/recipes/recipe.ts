/** What a recipe is, and what recipes share. A new recipe is one file in this folder and one line in `index.ts`. report/describe/probe-recipes.ts has its words. */
import { type PlannedNeeds, type Probe, type StatedCluster, isMeasured } from '../../results/run/index.ts';
import type { Window } from '../../judge/index.ts';
import { SEGMENT_BYTES } from '../../../common/api/limits.ts';
import type { AppendSpec, LoadShape, LoadSpec, NeighbourName } from '../load/load.ts';
import type { MeasureContext, Measurement, MeasureOptions } from '../load/measurement.ts';
import { KUBERNETES_RECORD_SIZES, meanBytes, type RecordSizes } from '../load/record-sizes.ts';
import type { Profile } from '../../workload/index.ts';
import type { Budget } from './budgets.ts';

const MIB = 1 << 20;

/** The free space that a WAL needs: two segments in use, one being removed, and the part of a record beyond a segment. */
export const WAL_BYTES = 3 * SEGMENT_BYTES + 8 * MIB;

export interface Recipe {
  /** Its name for --recipe. */
  readonly name: string;
  /** The free space that it needs. */
  readonly neededBytes: number;
  /** The longest time that all its measurements take together, unless --duration is given. */
  readonly durationS: number;
  /** The options below that it uses. The command line refuses the others. */
  readonly options: readonly (keyof RecipeOptions)[];
  /** The limit for the p99 if --budget is not given; by default etcd's limit for the WAL. */
  readonly budget?: Budget;
  /** The flags with which fio measures the same, for --with-fio. */
  readonly fioFlags?: readonly string[];
  readonly run: (context: RecipeContext) => Promise<RecipeResult>;
}

/** Options that only some recipes use. */
export interface RecipeOptions {
  /** The load whose writes are due; by default ci-200-jobs. */
  readonly profile?: Profile;
  /** In place of a profile. Without a minimum, only its load counts. */
  readonly plan?: Omit<PlannedNeeds, 'minimum'> & Partial<PlannedNeeds>;
  /** Syncs started per second; by default each sync starts when the last one has ended. */
  readonly ratePerS?: number;
  /** Sizes of the WAL's records; by default those of Kubernetes. */
  readonly recordSizes?: RecordSizes;
  /** What the drive can write in its life, for the years that it lasts. */
  readonly enduranceBytes?: number;
  /** The other loads to try beside the WAL; by default all. */
  readonly neighbours?: readonly NeighbourName[];
  /** The rate for which to calculate when burst credits run out. */
  readonly projectedRatePerS?: number;
}

export interface RecipeContext {
  readonly options: RecipeOptions & {
    readonly minDurationS?: number;
    readonly database?: Probe['database'] | undefined;
    readonly cluster?: StatedCluster;
  };
  readonly budget: Budget;
  readonly limits: MeasureOptions['limits'];
  /** The longest time that all measurements take together. */
  readonly durationS: number;
  /** Nobody has set that time, so the recipe may take longer near a limit. */
  readonly mayGoOn: boolean;
  /** A new, empty directory for one load. */
  readonly nextDirectory: () => string;
  readonly nextSeed: () => number;
  /** Measures one load. `phase` is its name in the progress display. */
  readonly measure: (phase: string, spec: LoadSpec, own?: OwnOptions) => Promise<Measurement>;
  /** For loads that run beside the measured one. */
  readonly measureContext: MeasureContext;
}

export type OwnOptions = Partial<MeasureOptions> & { readonly step?: Step };

/** The place among the measurements of the recipe, for example step 2 of 7. */
export interface Step {
  readonly number: number;
  readonly count: number;
}

export interface RecipeResult {
  /** The measurement that the verdict is about. */
  readonly main: Measurement;
  /** The figures for the stored Probe. */
  readonly probe: Pick<Probe, 'walFsyncMs'> & Partial<Probe>;
  /** Periods that must pass besides the windows of `main`. */
  readonly windows?: readonly Window[];
  /** The number of syncs of all loads. */
  readonly syncs: number;
}

/** The WAL as etcd writes it. */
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
