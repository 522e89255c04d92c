/** The options and steps of a probe. */
import type { OperationError } from '../../../common/base/errors.ts';
import { seededRandom } from '../../../common/base/random.ts';
import { readUserText } from '../../../common/platform/user-file.ts';
import { readStandardInput } from '../../../common/platform/standard-input.ts';
import { withPeers } from '../../rules/advice.result.ts';
import { fioResults } from './rules/fio.result.ts';
import { collectEnvironment } from '../../measure/host/environment.ts';
import {
  compareWithFio,
  FIO_PAIRS_S,
  parseFioOutput,
  probePeers,
  expectedProbeS,
  WAL_BUDGETS,
  type ProbeProgress,
} from '../../measure/probe/index.ts';
import { describeProbe } from './report/probe.ts';
import { addHeadline, probeReason } from '../../report/headline.ts';
import type { ProgressReporter, Step } from '../../base/progress/progress.ts';
import { schemaWarning, type Probe } from '../../results/run/index.ts';
import { formatCommandLine, type TaskContext } from '../../measure/setup/context.ts';
import type { Values } from '../../measure/setup/options/options.ts';
import { withLiveMetrics } from '../benchmark/index.ts';
import { assertMaySaturate, expectedSearchS, runProbeWithKnee } from './probe-knee.ts';
import { describedLoad } from '../plan/index.ts';
import { runProbes } from './run-probe.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { resolveConflicts } from '../../measure/setup/options/conflicts.ts';
import { withMemoryWarning } from '../../rules/disk/probe.result.ts';
import { PROBE_OPTIONS } from './probe-options.ts';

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
    const whole = withPeers({ ...withMemoryWarning(result, environment), command, environment }, peers);
    const probe = addHeadline(whole, (own) => describeProbe(own, {}), probeReason);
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
