/** Which loads a gate sends, and what it leaves out. */
import { UsageError } from '../../common/base/errors.ts';
import type { Backup } from '../backup/for-load.ts';
import { COVERAGE_NOTE, type MetricResult } from '../results/gate.ts';
import { isMemory, type MetricName } from '../judge/gate/metrics.ts';
import { formatBytes } from '../results/run/index.ts';
import { compacts, hasLargePreload, loadProfile } from '../runner/index.ts';
import type { Profile } from '../workload/index.ts';
import { DEFAULT_FIGURES, figuresOfProfile, type FiguresOf } from './figures.ts';
import { condensed } from './turns.ts';

export interface Scenario {
  /** As `--profile` takes it. */
  readonly name: string;
  /** What it covers, for people. */
  readonly subject: string;
  /** The load of one side in one slice. */
  readonly profile: Profile;
  readonly figuresOf: FiguresOf;
  /** It runs on an empty database, as do all after it. */
  readonly isOnEmpty?: boolean;
  /** The sides start anew for it, because it is judged by the most memory that they ever had. */
  readonly isOnFresh?: boolean;
}

export interface GatePlan {
  readonly scenarios: readonly Scenario[];
  readonly databaseBytes: number;
  /** The sides begin with it instead of being filled. */
  readonly backup?: Backup | undefined;
  /** Subjects, each with its reason. */
  readonly leftOut: readonly string[];
}

interface Wishes {
  /** As typed. Without any, the default scenarios run too. */
  readonly profile: readonly string[];
  /** The loads of the user's cluster. */
  readonly loads: readonly Profile[];
  readonly databaseBytes: number | undefined;
  readonly backup?: Backup | undefined;
  readonly allowFill: boolean;
  readonly allowCompaction: boolean;
}

/** Ten of etcd's compaction batches of 1,000 revisions. A larger one takes longer to copy, which leaves fewer pairs. */
export const DEFAULT_DATABASE_BYTES = 128 * 1024 ** 2;
/**
 * They look for a few percent. That needs many pairs, which copying would cost, and a new log: the kernel counts several times as many
 * bytes for a write to a copied one.
 */
const ON_EMPTY = ['gate/one-writer', 'gate/many-writers', 'gate/many-readers'];
/** It brings its own history. With a longer one, the raft log that etcd 3.5 keeps in memory would hide what the watches cost. */
const LAGGING = 'gate/lagging-watches';
const READS = 'gate/reads';
const COMPACTION = 'gate/compaction';

/** What cannot be done is refused with UsageError if the user named it, and otherwise left out. */
export function planGate(wishes: Wishes, hasRunningSide: boolean): GatePlan {
  const mayFill = !hasRunningSide || wishes.allowFill;
  const { databaseBytes = mayFill ? DEFAULT_DATABASE_BYTES : 0 } = wishes;
  const obstacleOf = ({ name, profile }: Scenario): string | undefined => {
    if (name === LAGGING && hasRunningSide) return 'they would stall the writes to a running cluster';
    if (hasLargePreload(profile) && !mayFill) return 'a running cluster needs --allow-fill';
    if (!compacts(profile)) return undefined;
    if (hasRunningSide && !(mayFill && wishes.allowCompaction))
      return 'a running cluster needs --allow-fill and --allow-compaction';
    return databaseBytes === 0 ? 'it needs a --database-size above 0' : undefined;
  };
  const scenarios: Scenario[] = [];
  const leftOut: string[] = [];
  for (const [name, scenario] of scenariosOf(wishes)) {
    const obstacle = obstacleOf(scenario);
    const wantsData = wishes.backup ? wishes.profile.includes(name) : wishes.databaseBytes !== undefined;
    const isOnFresh = name === LAGGING;
    if (!hasRunningSide && (isOnFresh || (ON_EMPTY.includes(name) && !wantsData))) {
      scenarios.push({ ...scenario, subject: `${scenario.subject} (empty database)`, isOnEmpty: true, isOnFresh });
    } else if (obstacle === undefined) scenarios.push(...(name === READS ? bySource(scenario) : [scenario]));
    else if (wishes.profile.includes(name) || (wishes.profile.length > 0 && !DEFAULT_FIGURES.has(name)))
      throw new UsageError(`--profile ${name}: ${obstacle}`);
    else leftOut.push(`${scenario.subject} (${obstacle})`);
  }
  scenarios.sort((a, b) => Number(a.isOnEmpty ?? false) - Number(b.isOnEmpty ?? false));
  return { scenarios, databaseBytes: scenarios[0]?.isOnEmpty ? 0 : databaseBytes, backup: wishes.backup, leftOut };
}

function bySource({ name, profile, figuresOf }: Scenario): Scenario[] {
  return profile.sources.map((source) => ({
    name,
    subject: source.name.replace('-lists', ' lists'),
    profile: { ...profile, sources: [source] },
    figuresOf,
  }));
}

function scenariosOf({ profile: names, loads }: Wishes): Map<string, Scenario> {
  const wanted = new Set(names.length === 0 ? DEFAULT_FIGURES.keys() : names);
  const scenarios = new Map<string, Scenario>();
  let isSameWork = true;
  const typed = [...wanted].filter((name) => !DEFAULT_FIGURES.has(name));
  for (const [i, profile] of loads.entries()) {
    const { name } = profile;
    const action = profile.actions.find((each) => each.do !== 'compact');
    if (action !== undefined) {
      throw new UsageError(
        `--profile ${name}: a gate cannot run the action "${action.do}": remove it, or use run and compare`,
      );
    }
    if (scenarios.has(name)) {
      throw new UsageError(`--profile ${name}: two profiles have the name "${profile.name}": change one`);
    }
    if (compacts(profile) || profile.sources.some(({ model }) => model === 'compact')) wanted.add(COMPACTION);
    // Without a limit on the rate, the faster side does more, and needs more memory from then on.
    isSameWork &&= profile.sources.every(({ arrivals }) => arrivals.kind !== 'closed' || arrivals.rate !== undefined);
    const subject = `the profile ${profile.name}`;
    scenarios.set(name, {
      name: typed[i] ?? name,
      subject,
      profile: condensed(profile),
      figuresOf: figuresOfProfile(profile.name, isSameWork),
    });
  }
  for (const [name, figuresOf] of DEFAULT_FIGURES) {
    if (!wanted.has(name)) continue;
    const profile = loadProfile(name);
    scenarios.set(name, { name, subject: profile.description, profile, figuresOf });
  }
  return scenarios;
}

/** Only what has a metric that can fail the gate counts as covered. */
export function coverageNotes(
  { scenarios, databaseBytes, backup, leftOut }: GatePlan,
  scenarioOf: ReadonlyMap<MetricName, Scenario>,
  results: readonly MetricResult[],
): string[] {
  const judged = results.filter(({ action, obstacle }) => action === 'fail' && !obstacle).map(({ metric }) => metric);
  const limited = results
    .filter(({ obstacle }) => obstacle === 'generator')
    .map(({ metric }) => scenarioOf.get(metric));
  const subjects = [
    ...scenarios.map((each) => ({
      text: each.subject,
      isJudged: !limited.includes(each) && judged.some((key) => scenarioOf.get(key) === each),
    })),
    { text: 'CPU time', isJudged: judged.some((key) => key.includes('cpuMsPer')) },
    { text: 'memory', isJudged: judged.some((key) => isMemory(key)) },
  ];
  const covered = subjects.filter(({ isJudged }) => isJudged).map(({ text }) => text);
  if (covered.length === 0) return [];
  const missing = [...leftOut, ...subjects.filter(({ isJudged }) => !isJudged).map(({ text }) => text)];
  const size = formatBytes(databaseBytes);
  const filled = databaseBytes === 0 ? 'was not filled' : `was filled with ${size} of objects and history`;
  const database = backup === undefined ? filled : `was a copy of the backup of ${size}`;
  return [
    `${COVERAGE_NOTE}${covered.join('; ')}. The database ${database}.`,
    ...(missing.length === 0 ? [] : [`Not covered: ${missing.join('; ')}.`]),
  ];
}
