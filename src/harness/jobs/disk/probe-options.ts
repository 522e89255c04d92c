/** The options of a probe. */
import {
  DEFAULT_PROFILE,
  NEIGHBOURS,
  parseBudget,
  parseRecordSizes,
  WAL_BUDGETS,
  type RecipeOptions,
} from '../../measure/probe/index.ts';
import { RECIPE_CATALOG, type RecipeEntry } from '../../measure/probe/recipes/catalog.ts';
import { LABEL_OPTION } from '../../measure/setup/options/label-option.ts';
import { STRICT_HOST_OPTION, STRICT_OPTION } from '../../measure/setup/limit-option.ts';
import { listOption, option, toggle, type Rule, withRules } from '../../measure/setup/options/options.ts';
import {
  bytesSuchAs,
  confidence,
  oneOf,
  perSecond,
  measuredSeconds,
  seed,
  text,
  inputFile,
} from '../../measure/setup/options/value-kinds.ts';
import { METRICS_LISTEN_OPTION } from '../../measure/setup/options/metrics-listen-option.ts';
import { PEER_OPTIONS } from '../../measure/setup/targets/options.ts';
import { withDefaults, WORKLOAD_FLAGS, CLUSTER_FLAGS } from '../../measure/setup/options/your-cluster.ts';

export const DEFAULT_BUDGET_S = 600;

export const KNEE_OPTIONS = {
  // A shared setting is meant for `run`, which had this flag first.
  findKnee: {
    ...toggle('--find-knee', 'Measure the disk’s capacity in CI jobs, or in nodes with --nodes'),
    isUnshared: true,
  },
  searchS: withRules(
    option('--search-time', measuredSeconds, `Time limit of --find-knee per disk (default: ${DEFAULT_BUDGET_S / 60}m)`),
    { usedWith: ['--find-knee'] },
  ),
};

export const PLAN_RULE: Rule = {
  overrides: [...WORKLOAD_FLAGS, '--database-size'],
  error: (flag) => `--plan already describes the cluster: remove ${flag}`,
};

export const ACCEPTANCE_OPTIONS = {
  plan: withRules(
    option('--plan', inputFile, 'Check size, IOPS, throughput and latency against the output of plan --json'),
    PLAN_RULE,
  ),
  requireMount: toggle('--require-mount', 'Exit with an error unless the path is on a dedicated mount'),
};

const BUDGET_NAMES = Object.values(WAL_BUDGETS)
  .map(({ name, p99Ms }) => `${name} (${p99Ms} ms)`)
  .join(', ');

const RECIPES: readonly RecipeEntry[] = Object.values(RECIPE_CATALOG);
const RECIPE_NAMES = RECIPES.map(({ name }) => name);

export const ENDURANCE_OPTION = option(
  '--endurance',
  bytesSuchAs('600TB'),
  'Rated write endurance of the drive (TBW), such as 600TB',
);

export const PROBED_CLUSTER = withDefaults({ profile: DEFAULT_PROFILE, databaseBytes: 'estimated from the workload' });

/** The flags that only some recipes use. */
const RECIPE_FLAGS = new Map<keyof RecipeOptions, string>([
  ['plan', '--plan'],
  ['ratePerS', '--rate'],
  ['recordSizes', '--record-sizes'],
  ['projectedRatePerS', '--project-rate'],
  ['neighbours', '--neighbour'],
  ['enduranceBytes', '--endurance'],
]);
const MEASUREMENT_FLAGS = [
  '--require-mount',
  '--duration',
  '--with-fio',
  '--find-knee',
  '--strict-commits',
  '--strict-host',
  '--live-etcd-at-risk',
];

function unlessRecipe(isSuitable: (recipe: RecipeEntry) => boolean): Rule {
  const names = RECIPES.filter(isSuitable).map(({ name }) => name);
  return {
    without: names.map((name) => `--recipe ${name}`),
    error: (flag, { recipe }) =>
      `${flag} has no effect with --recipe ${String(recipe)}: use it with ${names.join(', ')}`,
  };
}

function notWithFioText(flag: string): string {
  const name = flag === 'path' ? 'a path' : flag;
  return `--from-fio and ${name} cannot be combined: remove ${name}, because nothing is measured`;
}

export const PROBE_OPTIONS = {
  path: listOption('path', text('PATH'), 'Directories on the disks to probe (default: the current directory)'),
  recipe: withRules(
    option('--recipe', oneOf(RECIPE_NAMES, 'RECIPE'), `I/O pattern to test: ${RECIPE_NAMES.join(', ')}`, 'member'),
    { overrides: WORKLOAD_FLAGS, ...unlessRecipe(({ options }) => options.includes('profile')) },
    ...[...RECIPE_FLAGS].map(([key, flag]) => ({
      excludes: [flag],
      ...unlessRecipe(({ options }) => options.includes(key)),
    })),
    { excludes: ['--find-knee'], ...unlessRecipe(({ options }) => options.includes('plan')) },
    { excludes: ['--with-fio'], ...unlessRecipe(({ fioFlags }) => fioFlags !== undefined) },
  ),
  ...ACCEPTANCE_OPTIONS,
  plan: withRules(ACCEPTANCE_OPTIONS.plan, {
    excludes: ['--rate', '--record-sizes'],
    error: (flag) => `--plan already defines the workload: remove ${flag}`,
  }),
  ...PROBED_CLUSTER,
  ...KNEE_OPTIONS,
  findKnee: withRules(KNEE_OPTIONS.findKnee, {
    excludes: ['--rate', '--record-sizes'],
    error: (flag) => `--find-knee scales a cluster's workload: remove ${flag}, or use --recipe ladder`,
  }),
  enduranceBytes: ENDURANCE_OPTION,
  budget: option(
    '--budget',
    { placeholder: 'BUDGET', parse: parseBudget },
    `WAL fsync p99 limit: ${BUDGET_NAMES}, or a duration such as 8ms`,
  ),
  strictCommits: STRICT_OPTION,
  strictHost: STRICT_HOST_OPTION,
  durationS: option(
    '--duration',
    measuredSeconds,
    'Duration per path, such as 30s (default: 1m, or up to 5m if a result is near a limit)',
  ),
  ratePerS: withRules(
    option('--rate', perSecond, 'Constant rate of fsyncs per second (default: set by the profile or recipe)'),
    { overrides: WORKLOAD_FLAGS, error: (flag) => `${flag} and --rate both set the workload: remove one` },
  ),
  confidence: option('--confidence', confidence, 'Confidence level for p99 checks (default: 0.95)'),
  recordSizes: option(
    '--record-sizes',
    { placeholder: 'BYTES:WEIGHT,...', isCommaSeparated: true, parse: parseRecordSizes },
    'WAL record sizes (default: a typical Kubernetes mix)',
  ),
  projectedRatePerS: option(
    '--project-rate',
    perSecond,
    'With --recipe sustained: estimate when burst credits run out at this fsync rate',
  ),
  neighbours: listOption(
    '--neighbour',
    oneOf(NEIGHBOURS, 'NAME'),
    `With --recipe together: competing I/O to include in the verdict, from ${NEIGHBOURS.join(', ')} (default: all are measured, and only warn)`,
  ),
  seed: option('--seed', seed, 'Random seed for the written data', '1'),
  liveEtcdAtRisk: toggle('--live-etcd-at-risk', 'Allow heavy probes on a disk that a running etcd uses'),
  fromFio: {
    ...option('--from-fio', inputFile, 'Evaluate fio output (text or JSON) instead of probing; - reads standard input'),
    rules: [
      { overrides: CLUSTER_FLAGS, error: notWithFioText },
      { excludes: ['path', ...RECIPE_FLAGS.values(), ...MEASUREMENT_FLAGS], error: notWithFioText },
      { ignores: ['--recipe', '--seed', '--metrics-listen'] },
    ],
  },
  withFio: toggle('--with-fio', 'With a fio recipe: also run fio itself, and compare the results'),
  peer: PEER_OPTIONS.peer,
  label: LABEL_OPTION,
  metricsListen: METRICS_LISTEN_OPTION,
};
