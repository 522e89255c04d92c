/** `etcdmark probe`: checks the disk at each path against etcd's requirements. */
import { UsageError, type OperationError } from '../../../common/base/errors.ts';
import { serializeModel } from '../../../common/disk-models/index.ts';
import { pause } from '../../../common/platform/clock.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { modelFromProbe } from '../../rules/disk/model.result.ts';
import { markInterrupted } from '../../rules/disk/probe.result.ts';
import { attempt } from '../../measure/host/tree.ts';
import { hostTree, probedDirectory, recordFacts } from '../../measure/probe/index.ts';
import { withHeadline } from '../../jobs/headline.ts';
import { schemaWarning, type Probe } from '../../results/run/index.ts';
import { bundleProbes } from '../../store/bundles.ts';
import { addToHistory, historyWith } from '../../jobs/disk/probe-history.ts';
import { probedPaths, probeTask } from '../../jobs/disk/probe-task.ts';
import type { Values } from '../../measure/setup/options/options.ts';
import { type CommandContext, defineCommand, verdictExitCode } from '../command.ts';
import type { GLOBAL_OPTIONS } from '../global-options.ts';
import { detailOptions, print, saveReports } from '../print.ts';
import { createProbeAutosaver, type ProbeAutosaver } from '../probe-autosave.ts';
import { conclude } from '../../jobs/conclude.ts';
import { PROBE_USAGE } from '../usage/probe.ts';

/** The duration of a default probe plus its startup time. */
const TURN_S = 65;

type Arguments = Values<typeof PROBE_USAGE.options> & Values<typeof GLOBAL_OPTIONS>;
type ProbeResult = ReturnType<typeof bundleProbes>;

export const probeCommand = defineCommand({
  ...PROBE_USAGE,
  run: async (args, context) => {
    const paths = probedPaths(args);
    if (args.recordFacts !== undefined) {
      await saveFacts(paths[0]!, args.recordFacts, context);
      return EXIT.done;
    }
    if (args.saveModel !== undefined && paths.length !== 1) throw new UsageError('--save-model needs exactly one path');
    await waitForTurn(args, context);
    const autosaver = createProbeAutosaver(context, args.history);
    const { probes, failures } = await probeDisks(args, context, autosaver);
    if (probes.length === 0 && failures.length === 1) throw failures[0]!;
    for (const { message } of failures) warn(context, message);
    if (probes.length === 0) return EXIT.operationError;
    const result = await conclude(bundleProbes(probes), context);
    warnOfSchemaFaults(result, context);
    await printAndSave(result, args, context, autosaver);
    const searchErrors = listProbes(result).flatMap(({ knee }) => knee?.error ?? []);
    for (const error of searchErrors) warn(context, error);
    if (failures.length + searchErrors.length > 0) return EXIT.operationError;
    return verdictExitCode(result.verdict);
  },
});

function warn({ stderr }: CommandContext, text: string): void {
  stderr.write(`etcdmark: ${text}\n`);
}

function listProbes(result: ProbeResult): readonly Probe[] {
  return result.kind === 'probe' ? [result] : result.probes;
}

async function saveFacts(path: string, file: string, { save }: CommandContext): Promise<void> {
  const facts = recordFacts(hostTree(), probedDirectory(path));
  await save('--record-facts', file, `${JSON.stringify(facts, null, 1)}\n`);
}

async function waitForTurn({ turn, durationS }: Arguments, { progress, clock, signal }: CommandContext): Promise<void> {
  const waitS = turn * (durationS ?? TURN_S);
  if (waitS > 0) progress.update({ phase: 'waiting for its turn', elapsedS: 0, leftS: waitS });
  await pause(clock, waitS * 1_000, signal);
  signal.throwIfAborted();
}

async function probeDisks(
  args: Arguments,
  context: CommandContext,
  autosaver: ProbeAutosaver,
): Promise<{ probes: Probe[]; failures: OperationError[] }> {
  const failures: OperationError[] = [];
  const probes = await probeTask(args, context, (error) => failures.push(error), autosaver.soFar);
  const isInterrupted = context.signal.aborted && args.fromFio === undefined;
  return { probes: isInterrupted ? withInterruption(probes, probedPaths(args), args.withFio) : probes, failures };
}

function warnOfSchemaFaults(result: ProbeResult, context: CommandContext): void {
  for (const probe of listProbes(result)) {
    const fault = schemaWarning(probe);
    if (fault !== undefined) warn(context, `${probe.path}: ${fault.text}`);
  }
}

async function printAndSave(
  result: ProbeResult,
  args: Arguments,
  context: CommandContext,
  autosaver: ProbeAutosaver,
): Promise<void> {
  const { history: directory, saveModel } = args;
  const probes = listProbes(result);
  const history = directory === undefined ? undefined : await readHistory(directory, probes, context);
  const extent = args.quiet && !args.details ? { brief: true } : detailOptions(args);
  // Print before saving, because the disk may be full by now.
  await print(args.json ? result : { ...result, history }, args, context, extent);
  await autosaver.end(directory === undefined ? probes : []);
  if (directory !== undefined) await context.tryOutput(() => addToHistory(directory, probes));
  await saveReports({ ...result, history }, args, context);
  if (saveModel !== undefined) await context.tryOutput(() => writeModel(probes[0]!, saveModel, args, context));
}

/** An unreadable history fails the command only after the result has been printed. */
async function readHistory(
  directory: string,
  probes: readonly Probe[],
  context: CommandContext,
): Promise<Probe[] | undefined> {
  try {
    return await historyWith(directory, probes, (text) => warn(context, text));
  } catch (error) {
    context.deferError(error);
    return undefined;
  }
}

async function writeModel(
  probe: Probe,
  file: string,
  { quiet }: Arguments,
  { save, stderr }: CommandContext,
): Promise<void> {
  await save('--save-model', file, serializeModel(modelFromProbe(probe, file)));
  if (!quiet) stderr.write(`wrote ${file}\n`);
}

/** Records on the last probe which steps were skipped because of the interruption. */
function withInterruption(probes: Probe[], paths: readonly string[], withFio: boolean): Probe[] {
  const last = probes.at(-1);
  const notMeasured = [
    ...paths.filter((path) => !probes.some((probe) => probe.path === attempt(() => probedDirectory(path)))),
    ...(withFio ? ['the comparison with fio'] : []),
  ];
  return last === undefined || notMeasured.length === 0
    ? probes
    : probes.with(-1, withHeadline(markInterrupted(last, notMeasured)));
}
