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
import { defineCommand, verdictExitCode } from '../command.ts';
import { detailOptions, print, saveReports } from '../print.ts';
import { createProbeAutosaver } from '../probe-autosave.ts';
import { conclude } from '../../jobs/conclude.ts';
import { PROBE_USAGE } from '../usage/probe.ts';

/** The duration of a default probe plus its startup time. */
const TURN_S = 65;

export const probeCommand = defineCommand({
  ...PROBE_USAGE,
  run: async (args, context) => {
    const { signal, stderr, tryOutput } = context;
    const { history: historyDirectory, saveModel } = args;
    const warn = (text: string): void => void stderr.write(`etcdmark: ${text}\n`);
    const paths = probedPaths(args);
    if (args.recordFacts !== undefined) {
      const facts = recordFacts(hostTree(), probedDirectory(paths[0]!));
      await context.save('--record-facts', args.recordFacts, `${JSON.stringify(facts, null, 1)}\n`);
      return EXIT.done;
    }
    if (args.saveModel !== undefined && paths.length !== 1) throw new UsageError('--save-model needs exactly one path');
    const waitS = args.turn * (args.durationS ?? TURN_S);
    if (waitS > 0) context.progress.update({ phase: 'waiting for its turn', elapsedS: 0, leftS: waitS });
    await pause(context.clock, waitS * 1_000, signal);
    signal.throwIfAborted();
    const failures: OperationError[] = [];
    const autosaver = createProbeAutosaver(context, args.history);
    const measured = await probeTask(args, context, (error) => failures.push(error), autosaver.soFar);
    const kept =
      signal.aborted && args.fromFio === undefined ? withInterruption(measured, paths, args.withFio) : measured;
    if (kept.length === 0 && failures.length === 1) throw failures[0]!;
    for (const { message } of failures) warn(message);
    if (kept.length === 0) return EXIT.operationError;
    const result = await conclude(bundleProbes(kept), context);
    const probes = result.kind === 'probe' ? [result] : result.probes;
    for (const probe of probes) {
      const fault = schemaWarning(probe);
      if (fault !== undefined) warn(`${probe.path}: ${fault.text}`);
    }
    let history: Probe[] | undefined;
    if (historyDirectory !== undefined)
      await tryOutput(async () => (history = await historyWith(historyDirectory, probes, warn)));
    const extent = args.quiet && !args.details ? { brief: true } : detailOptions(args);
    // Print before saving, because the disk may be full by now.
    await print(args.json ? result : { ...result, history }, args, context, extent);
    await autosaver.end(args.history === undefined ? probes : []);
    if (historyDirectory !== undefined) await tryOutput(() => addToHistory(historyDirectory, probes));
    await saveReports({ ...result, history }, args, context);
    if (saveModel !== undefined) {
      await tryOutput(async () => {
        await context.save('--save-model', saveModel, serializeModel(modelFromProbe(probes[0]!, saveModel)));
        if (!args.quiet) stderr.write(`wrote ${saveModel}\n`);
      });
    }
    const searchErrors = probes.flatMap(({ knee }) => knee?.error ?? []);
    searchErrors.forEach(warn);
    if (failures.length + searchErrors.length > 0) return EXIT.operationError;
    return verdictExitCode(result.verdict);
  },
});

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
