/** The options and steps of a probe. */
import { UsageError, type OperationError } from '../../common/base/errors.ts';
import { seededRandom } from '../../common/base/random.ts';
import { readUserText } from '../../common/platform/user-file.ts';
import { readStandardInput } from '../../common/platform/standard-input.ts';
import { withPeers } from '../assemble/advice.ts';
import { fioResults } from '../assemble/fio.ts';
import { collectEnvironment } from '../host/environment.ts';
import {
  compareWithFio,
  DEFAULT_PROFILE,
  findRecipe,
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
} from '../probe/index.ts';
import { answered } from '../report/index.ts';
import type { ProgressReporter, Step } from '../results/progress.ts';
import { schemaWarning, type Probe } from '../results/run/index.ts';
import { formatCommandLine, type TaskContext } from './context.ts';
import { LABEL_OPTION } from './label-option.ts';
import { STRICT_OPTION } from './limit-option.ts';
import {
  bytes,
  confidence,
  givenFlags,
  listOption,
  oneOf,
  option,
  perSecond,
  measuredSeconds,
  seed,
  text,
  toggle,
  type Values,
} from './options.ts';
import { METRICS_LISTEN_OPTION, withLiveMetrics } from './metrics-listen.ts';
import { ACCEPTANCE_OPTIONS } from './plan-file.ts';
import { describedLoad } from './probed-load.ts';
import { runProbes } from './run-probe.ts';
import { PEER_OPTIONS } from './target-options.ts';
import { WORKLOAD_OPTION_NAMES, withDefaults, dropUnusableOptions } from './your-cluster.ts';
import { definedOf } from '../../common/base/defined.ts';

const BUDGET_NAMES = Object.values(WAL_BUDGETS)
  .map(({ name, p99Ms }) => `${name} (${p99Ms} ms)`)
  .join(', ');

const RECIPE_NAMES = RECIPES.map(({ name }) => name);

export const ENDURANCE_OPTION = option('--endurance', bytes, 'Rated write endurance of the drive (TBW), such as 600TB');

export const PROBED_CLUSTER = withDefaults({ profile: DEFAULT_PROFILE, databaseBytes: 'estimated from the workload' });

export const PROBE_OPTIONS = {
  path: listOption('path', text('PATH'), 'Directories on the disks to probe (default: the current directory)'),
  recipe: option(
    '--recipe',
    oneOf(RECIPE_NAMES, 'RECIPE'),
    `I/O pattern to test: ${RECIPE_NAMES.join(', ')}`,
    'member',
  ),
  ...ACCEPTANCE_OPTIONS,
  ...PROBED_CLUSTER,
  enduranceBytes: ENDURANCE_OPTION,
  budget: option(
    '--budget',
    { placeholder: 'BUDGET', parse: parseBudget },
    `WAL fsync p99 limit: ${BUDGET_NAMES}, or a duration such as 8ms`,
  ),
  strictCommits: STRICT_OPTION,
  durationS: option(
    '--duration',
    measuredSeconds,
    'Duration per path, such as 30s (default: 1m, or up to 5m if a result is near a limit)',
  ),
  ratePerS: option('--rate', perSecond, 'Constant rate of fsyncs per second (default: set by the profile or recipe)'),
  confidence: option('--confidence', confidence, 'Confidence level for p99 checks (default: 0.95)'),
  recordSizes: option(
    '--record-sizes',
    { placeholder: 'BYTES:WEIGHT,...', parse: parseRecordSizes },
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
  fromFio: option(
    '--from-fio',
    text('FILE'),
    'Evaluate fio output (text or JSON) instead of probing; - reads standard input',
  ),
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
  const args = withUsableCluster(given, context);
  assertCombination(args);
  const peers = await probePeers(args.peer, context.clock, context.signal);
  const completed = (result: Probe): Probe => {
    const command = formatCommandLine(context.argv);
    const environment = collectEnvironment(context.version, args.label);
    const probe = answered(withPeers({ ...result, command, environment }, peers));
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

function withUsableCluster(args: ProbeArguments, context: TaskContext): ProbeArguments {
  if (args.fromFio !== undefined) {
    return dropUnusableOptions(args, [...WORKLOAD_OPTION_NAMES, 'databaseBytes', 'peerRttMs'], context, notWithFioText);
  }
  if (!findRecipe(args.recipe)!.options.includes('profile')) {
    return dropUnusableOptions(args, WORKLOAD_OPTION_NAMES, context, (flag) =>
      noEffectText(flag, args.recipe, 'profile'),
    );
  }
  if (args.ratePerS === undefined) return args;
  return dropUnusableOptions(
    args,
    WORKLOAD_OPTION_NAMES,
    context,
    (flag) => `${flag} and --rate both set the workload: remove one`,
  );
}

function noEffectText(flag: string, recipe: string, option: keyof RecipeOptions): string {
  const users = RECIPES.filter(({ options }) => options.includes(option)).map(({ name }) => name);
  return `${flag} has no effect with --recipe ${recipe}: use it with ${users.join(', ')}`;
}

function notWithFioText(flag: string): string {
  return `--from-fio and ${flag} cannot be combined: remove ${flag}, because nothing is measured`;
}

const RECIPE_OPTION_KEYS = [
  'plan',
  'ratePerS',
  'recordSizes',
  'projectedRatePerS',
  'neighbours',
  'enduranceBytes',
] as const;
const MEASUREMENT_OPTION_KEYS = ['requireMount', 'durationS', 'withFio', 'strictCommits', 'liveEtcdAtRisk'] as const;

/** Throws UsageError for an option that has no effect with this recipe. */
function assertCombination(args: ProbeArguments): void {
  const { ratePerS, recordSizes, withFio, fromFio } = args;
  const recipe = findRecipe(args.recipe)!;
  for (const option of RECIPE_OPTION_KEYS.filter((one) => !recipe.options.includes(one))) {
    const [flag] = givenFlags(PROBE_OPTIONS, args, option);
    if (flag !== undefined) throw new UsageError(noEffectText(flag, recipe.name, option));
  }
  if (withFio && recipe.fioFlags === undefined) {
    const users = RECIPES.filter(({ fioFlags }) => fioFlags !== undefined).map(({ name }) => name);
    throw new UsageError(`--with-fio has no effect with --recipe ${recipe.name}: use it with ${users.join(', ')}`);
  }
  if (args.plan !== undefined && (ratePerS ?? recordSizes) !== undefined) {
    throw new UsageError(
      `--plan already defines the workload: remove ${ratePerS === undefined ? '--record-sizes' : '--rate'}`,
    );
  }
  if (fromFio === undefined) return;
  if (args.path.length > 0) throw new UsageError(notWithFioText('a path'));
  const [flag] = givenFlags(PROBE_OPTIONS, args, ...RECIPE_OPTION_KEYS, ...MEASUREMENT_OPTION_KEYS);
  if (flag !== undefined) throw new UsageError(notWithFioText(flag));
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
  const aboutS = expectedProbeS(definedOf({ recipe, durationS }));
  const steps = paths.map((path) => ({ phase: `probing ${path}`, aboutS }));
  const fioSteps = args.withFio ? paths.map(() => ({ phase: 'comparing with fio', aboutS: FIO_PAIRS_S })) : [];
  progress.plan([...steps, ...fioSteps]);
  const probes = await runProbes(
    paths,
    definedOf({
      recipe,
      ...describedLoad(args, context),
      // A model needs the stalls of the full duration, even if the disk has already failed.
      minDurationS: args.saveModel !== undefined && recipe === 'member' ? Infinity : undefined,
      budget,
      isStrict: args.strictCommits,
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
      clock,
      random: seededRandom(args.seed),
      signal,
      onPartial,
      onSync: context.liveMetrics?.addSync,
      onProgress: (state, pathIndex) => reportProbeProgress(progress, steps[pathIndex]!, state.path, state),
    },
    onFailure,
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
