/** Resolves a probe's options and defaults, and restricts them to protect a running etcd. */
import { assertAddressSpace } from '../../../common/platform/limits.ts';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Clock } from '../../../common/base/clock.ts';
import { definedOf } from '../../../common/base/defined.ts';
import type { Disk } from '../../../common/base/disk.ts';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import type { Random } from '../../../common/base/random.ts';
import { findLiveEtcds, hostTree, volumeFacts, type LiveEtcd, type Tree, type VolumeFacts } from '../host/index.ts';
import { buildProbeLimits, type MeasuredProbe } from '../../rules/disk/probe.ts';
import { DEFAULT_CONFIDENCE } from '../../rules/disk/percentile.ts';
import { liveEtcdTexts } from '../../results/run/describe.ts';
import type { Probe, Sizing, StatedCluster } from '../../results/run/index.ts';
import { readLiveEtcd, type ReadMetrics, httpMetricsReader } from './live-etcd.ts';
import type { NeighbourName } from './load/load.ts';
import type { WorkerRunner } from './load/worker-runner.ts';
import { WAL_BUDGETS, type Budget } from './recipes/budgets.ts';
import { findRecipe, RECIPES } from './recipes/index.ts';
import { LIVE_RATE_PER_S } from './recipes/member.ts';
import type { Recipe, RecipeOptions } from './recipes/recipe.ts';
import { assertOwnMount } from './own-mount.ts';
import { probedDirectory } from './scratch.ts';
import type { PlannedDatabase } from '../../results/run/maintenance.ts';

export interface ProbeOptions extends RecipeOptions {
  /** The directory for etcd's data. If it does not exist yet, its nearest existing parent is probed. */
  readonly path: string;
  /** The path existed when the command started, so its parent is no substitute. */
  readonly mustExist?: boolean;
  /** The name of a recipe; by default `member`. */
  readonly recipe?: string;
  /** The limit for the p99; each recipe has its default. */
  readonly budget?: Budget;
  /** The cluster that the workload represents. */
  readonly cluster?: StatedCluster;
  /** The database size; by default estimated from the workload. */
  readonly database?: Probe['database'] | undefined;
  /** The volume that `plan` names. */
  readonly namedVolume?: Probe['namedVolume'];
  readonly plannedDatabase?: PlannedDatabase | undefined;
  /** What the free space is checked against. By default the sizing of an unmeasured Kubernetes cluster. */
  readonly sizing?: Sizing | undefined;
  /** Competing I/O to run beside the `member` recipe's workload. */
  readonly neighbour?: NeighbourName | undefined;
  readonly isStrict?: boolean;
  readonly isStrictHost?: boolean;
  /** The flag that sets `durationS`, for next steps. */
  readonly durationFlag?: string;
  /** The confidence level of p99 checks; by default 0.95. */
  readonly confidence?: number;
  /** The longest time for all measurements together; each recipe has its default. */
  readonly durationS?: number;
  /** The shortest time before an early stop; each recipe has its default. */
  readonly minDurationS?: number;
  /** Allows all recipes on a volume that a running etcd uses. By default only WAL syncs at a low rate are allowed there. */
  readonly liveEtcdAtRisk?: boolean;
  readonly requireMount?: boolean;
}

export interface ProbeProgress {
  readonly path: string;
  /** What is being measured, such as `step 2 of 7, at 200/s`. */
  readonly phase: string;
  readonly elapsedS: number;
  /** The estimated time remaining. */
  readonly leftS: number;
  /** The p99 and the longest sync of this step so far. */
  readonly p99Ms: number | undefined;
  readonly maxMs?: number | undefined;
  /** A message to show once. */
  readonly notice?: string;
}

export interface ProbeEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly onProgress?: (progress: ProbeProgress) => void;
  readonly onSync?: ((path: string, syncMs: number) => void) | undefined;
  /** Called with the partial result after every minute of a step. */
  readonly onPartial?: ((soFar: MeasuredProbe) => void) | undefined;
  readonly signal?: AbortSignal;
  /** The source of /proc and /sys; by default this host. */
  readonly tree?: Tree;
  /** The filesystem interface; by default the real one. */
  readonly disk?: Disk;
  /** Runs the loads; by default in worker threads. */
  readonly runner?: WorkerRunner;
  /** Reads the metrics of a running etcd; by default over HTTP. */
  readonly readMetrics?: ReadMetrics;
  /** An etcd on the disk that cannot be seen from here, because this process runs in a container. */
  readonly liveEtcd?: LiveEtcd | undefined;
  /** How long to watch the disk's other load before the probe; by default 1,000 ms. */
  readonly watchBeforeMs?: number;
}

/** The recipes that write nothing but the WAL when their rate is low. */
const LIVE_SAFE_RECIPES = ['member', 'wal'];

/** The probe's duration if the running etcd's metrics already fail. The probe then only confirms that the disk is still slow. */
const LIVE_CHECK_S = 15;

export interface ProbeSetup extends Pick<Probe, 'path' | 'confidence' | 'liveEtcd' | 'warnings'> {
  readonly limits: ReturnType<typeof buildProbeLimits>;
  readonly recipe: Recipe;
  readonly options: ProbeOptions & { readonly durationS: number };
  readonly mayExtend: boolean;
  readonly budget: Budget;
  readonly facts: VolumeFacts;
  /** The etcds on the probed disk, the most relevant first. */
  readonly etcds: readonly LiveEtcd[];
  /** Messages to show before the probe starts. */
  readonly notices: readonly string[];
}

export async function setUpProbe(given: ProbeOptions, environment: ProbeEnvironment, tree: Tree): Promise<ProbeSetup> {
  const recipe = resolveRecipe(given);
  const path = probedDirectory(given.path);
  assertAddressSpace();
  if (given.mustExist && !existsSync(given.path))
    throw new OperationError(`the directory ${given.path} was removed: use a directory that no other process deletes`);
  if (given.requireMount) assertOwnMount(tree, given.path);
  const missing = `${resolve(given.path)} does not exist yet, so the probe uses ${path}. If etcd will use a dedicated volume, mount it first.`;
  const warnings = existsSync(given.path) ? [] : [{ code: 'missing-path', text: missing }];
  const found = findLiveEtcds(tree, path);
  const etcds = found.length === 0 && environment.liveEtcd ? [environment.liveEtcd] : found;
  const [live] = etcds;
  const paced = protectLiveEtcd(given, recipe, live);
  const { budget = recipe.budget ?? WAL_BUDGETS.etcd, confidence = DEFAULT_CONFIDENCE } = given;
  const terms = { budgetMs: budget.p99Ms, confidence, ...(given.isStrict && { isStrict: true as const }) };
  const { readMetrics = httpMetricsReader(environment.signal) } = environment;
  const liveEtcd: Probe['liveEtcd'] = live && {
    evidence: live.evidence,
    ...definedOf({ pid: live.pid, pacedToPerS: given.liveEtcdAtRisk ? undefined : paced.ratePerS }),
    // The running etcd's metrics describe the WAL, so only the WAL recipes use them.
    ...(LIVE_SAFE_RECIPES.includes(recipe.name) && (await readLiveEtcd(tree, live, terms, readMetrics))),
  };
  const limits = buildProbeLimits({ ...terms, liveEtcd });
  const isKnown = liveEtcd?.verdict === 'fail';
  const options = { ...paced, durationS: given.durationS ?? (isKnown ? LIVE_CHECK_S : recipe.durationS) };
  const facts = volumeFacts(tree, path);
  const notices = [
    ...warnings.map(({ text }) => text),
    ...(liveEtcd === undefined ? [] : [sentence(liveEtcdTexts({ liveEtcd }).join('; '))]),
    ...creditNotices(facts, options),
  ];
  const mayExtend = given.durationS === undefined && !isKnown;
  return { path, recipe, options, mayExtend, budget, limits, confidence, liveEtcd, etcds, facts, warnings, notices };
}

/** Returns the most relevant etcd running on the volume at `path`, if there is one. */
export function liveEtcdAt(path: string, tree: Tree = hostTree()): LiveEtcd | undefined {
  return findLiveEtcds(tree, probedDirectory(path))[0];
}

export function resolveRecipe({ recipe = 'member' }: Pick<ProbeOptions, 'recipe'>): Recipe {
  const found = findRecipe(recipe);
  if (found !== undefined) return found;
  throw new UsageError(`unknown recipe '${recipe}': use ${RECIPES.map(({ name }) => name).join(', ')}`);
}

/** On a volume that a running etcd uses, only WAL syncs at a low rate are allowed, unless the user accepts the risk. */
function protectLiveEtcd(options: ProbeOptions, recipe: Recipe, live: LiveEtcd | undefined): ProbeOptions {
  if (live === undefined || options.liveEtcdAtRisk === true) return options;
  if (!LIVE_SAFE_RECIPES.includes(recipe.name)) {
    throw new UsageError(
      `${options.path}: ${live.evidence}, and recipe '${recipe.name}' would slow it down: use --recipe wal, or add --live-etcd-at-risk`,
    );
  }
  return { ...options, ratePerS: Math.min(options.ratePerS ?? LIVE_RATE_PER_S, LIVE_RATE_PER_S) };
}

function sentence(clause: string): string {
  return `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`;
}

/** Device writes per fdatasync, counted on gp3. Each costs one I/O credit. */
const WRITES_PER_SYNC = 2.1;

/** Source: AWS EC2 user guide, "General Purpose SSD volumes"; Azure, "Managed disk bursting". */
const BURST_CLASSES: Readonly<Record<string, { burstWritesPerS: number; credits: string }>> = {
  'aws-ebs': { burstWritesPerS: 3000, credits: 'a gp2 volume has at most 5.4 million' },
  'azure-disk': { burstWritesPerS: 3500, credits: 'a small Premium SSD has at most about 6 million' },
};

/** Tells the user how many burst credits the probe may consume, if the volume has any. */
function creditNotices(facts: VolumeFacts, { durationS, ratePerS = Infinity }: ProbeSetup['options']): string[] {
  const burst = BURST_CLASSES[facts.class.name];
  if (burst === undefined) return [];
  const writesPerS = Math.min(burst.burstWritesPerS, ratePerS * WRITES_PER_SYNC);
  const credits = Math.round(writesPerS * durationS).toLocaleString('en');
  return [`This probe uses up to ${credits} I/O credits (${burst.credits}).`];
}
