/** The options and steps of a probe. */
import type { OperationError } from '../../../common/base/errors.ts';
import { seededRandom } from '../../../common/base/random.ts';
import { readUserText } from '../../../common/platform/user-file.ts';
import { readStandardInput } from '../../../common/platform/standard-input.ts';
import { withPeers } from '../../assemble/advice.ts';
import { fioResults } from '../../assemble/fio.ts';
import { collectEnvironment } from '../../host/environment.ts';
import {
  compareWithFio,
  DEFAULT_PROFILE,
  FIO_PAIRS_S,
  NEIGHBOURS,
  parseBudget,
  parseRecordSizes,
  parseFioOutput,
  probePeers,
  RECIPES,
  expectedProbeS,
  WAL_BUDGETS,
  type ProbeProgress,
  type RecipeOptions,
} from '../../probe/index.ts';
import { withHeadline } from '../../report/index.ts';
import type { ProgressReporter, Step } from '../../progress/progress.ts';
import { schemaWarning, type Probe } from '../../results/run/index.ts';
import { formatCommandLine, type TaskContext } from '../context.ts';
import { LABEL_OPTION } from '../options/label-option.ts';
import { STRICT_HOST_OPTION, STRICT_OPTION } from '../diagnosis/limit-option.ts';
import { listOption, option, toggle, type Values, type Rule, withRules } from '../options/options.ts';
import {
  bytesSuchAs,
  confidence,
  oneOf,
  perSecond,
  measuredSeconds,
  seed,
  text,
  inputFile,
} from '../options/value-kinds.ts';
import { METRICS_LISTEN_OPTION, withLiveMetrics } from '../run/metrics-listen.ts';
import { ACCEPTANCE_OPTIONS } from './plan-file.ts';
import { assertMaySaturate, expectedSearchS, KNEE_OPTIONS, runProbeWithKnee } from './probe-knee.ts';
import { describedLoad } from './probed-load.ts';
import { runProbes } from './run-probe.ts';
import { PEER_OPTIONS } from '../targets/target-options.ts';
import { withDefaults, WORKLOAD_FLAGS, CLUSTER_FLAGS } from '../options/your-cluster.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { resolveConflicts } from '../options/conflicts.ts';
import { withMemoryWarning } from '../../assemble/probe.ts';

const BUDGET_NAMES = Object.values(WAL_BUDGETS)
  .map(({ name, p99Ms }) => `${name} (${p99Ms} ms)`)
  .join(', ');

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

function unlessRecipe(isSuitable: (recipe: (typeof RECIPES)[number]) => boolean): Rule {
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
    `With --recipe together: competing I/O to add, from ${NEIGHBOURS.join(', ')} (default: all)`,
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

type ProbeArguments = Values<typeof PROBE_OPTIONS> & { readonly saveModel?: string | undefined };

export function probedPaths({ path }: ProbeArguments): readonly string[] {
  return path.length === 0 ? ['.'] : path;
}

/** With `onFailure`, a disk that returns an error is skipped and the others are still probed. */
export async function probeTask(
  given: ProbeArguments,
  context: TaskContext,
  onFailure?: (error: OperationError) => void,
  onPartial?: (probe: Probe) => void,
): Promise<Probe[]> {
  const args = resolveConflicts(PROBE_OPTIONS, given, context);
  const peers = await probePeers(args.peer, context.clock, context.signal);
  const completed = (result: Probe): Probe => {
    const command = formatCommandLine(context.argv);
    const environment = collectEnvironment(context.version, args.label);
    const probe = withHeadline(withPeers({ ...withMemoryWarning(result, environment), command, environment }, peers));
    const fault = schemaWarning(probe);
    if (fault === undefined) return probe;
    return { ...probe, warnings: [...probe.warnings, fault] };
  };
  if (args.fromFio !== undefined) return (await judgeFio(args.fromFio, args, context)).map(completed);
  const probes = await withLiveMetrics(args.metricsListen, context, (live) =>
    measure(args, live, onFailure, onPartial && ((soFar) => onPartial(completed(soFar)))),
  );
  return probes.map(completed);
}

async function measure(
  args: ProbeArguments,
  context: TaskContext,
  onFailure?: (error: OperationError) => void,
  onPartial?: (probe: Probe) => void,
): Promise<Probe[]> {
  const { clock, signal, progress } = context;
  const { recipe, budget, durationS, ratePerS, projectedRatePerS, recordSizes, liveEtcdAtRisk } = args;
  const neighbours = args.neighbours.length === 0 ? undefined : args.neighbours;
  const paths = probedPaths(args);
  if (args.findKnee) for (const path of paths) assertMaySaturate(path, liveEtcdAtRisk);
  const aboutS = args.findKnee ? expectedSearchS(args) : expectedProbeS(definedOf({ recipe, durationS }));
  const steps = paths.map((path) => ({ phase: `probing ${path}`, aboutS, mayEndEarly: args.findKnee }));
  const fioSteps = args.withFio ? paths.map(() => ({ phase: 'comparing with fio', aboutS: FIO_PAIRS_S })) : [];
  progress.plan([...steps, ...fioSteps]);
  const probes = await runProbes(
    paths,
    definedOf({
      recipe,
      ...describedLoad(
        { ...args, isReplayed: recipe !== 'member' || (recordSizes ?? ratePerS) !== undefined },
        context,
      ),
      searchS: args.searchS,
      // A model needs the stalls of the full duration, even if the disk has already failed.
      minDurationS: args.saveModel !== undefined && recipe === 'member' ? Infinity : undefined,
      budget,
      isStrict: args.strictCommits,
      isStrictHost: args.strictHost,
      enduranceBytes: args.enduranceBytes,
      durationS,
      ratePerS,
      projectedRatePerS,
      recordSizes,
      neighbours,
      liveEtcdAtRisk,
      requireMount: args.requireMount,
      confidence: args.confidence,
    }),
    {
      ...context.measurers?.probe?.(),
      clock,
      random: seededRandom(args.seed),
      signal,
      onPartial,
      onSync: context.liveMetrics?.addSync,
      onProgress: (state, pathIndex) => reportProbeProgress(progress, steps[pathIndex]!, state.path, state),
    },
    onFailure,
    args.findKnee ? runProbeWithKnee : undefined,
  );
  if (!args.withFio) return probes;
  const withFio: Probe[] = [];
  for (const [i, probe] of probes.entries()) {
    progress.begin(fioSteps[i]!);
    const options = { path: probe.path, recipe, liveEtcdAtRisk, ...definedOf({ ratePerS }) };
    const fio = await compareWithFio(options, { clock, signal, random: seededRandom(args.seed) }, (pair) =>
      progress.update({
        phase: `${probe.path}: pair ${pair.number} of ${pair.count} with fio`,
        elapsedS: 0,
        leftS: pair.leftS,
      }),
    );
    withFio.push({ ...probe, ...definedOf({ fio }) });
  }
  return withFio;
}

async function judgeFio(path: string, args: ProbeArguments, { signal }: TaskContext): Promise<Probe[]> {
  const isPiped = path === '-';
  const name = isPiped ? 'standard input' : path;
  const output = isPiped ? await readStandardInput(signal) : readUserText(path, '--from-fio');
  return fioResults(parseFioOutput(output, name), name, args.budget ?? WAL_BUDGETS.etcd, args.confidence);
}

export function reportProbeProgress(
  progress: ProgressReporter,
  step: Step,
  diskName: string,
  state: ProbeProgress,
): void {
  const { phase, elapsedS, leftS, p99Ms, maxMs, notice } = state;
  progress.begin(step);
  if (notice !== undefined) progress.note(notice);
  progress.update({ phase: `${diskName}: ${phase}`, elapsedS, leftS, ...definedOf({ p99Ms, maxMs }) });
}
