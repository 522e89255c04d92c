/** `etcdmark assess`: probes the disk, runs the most demanding workloads against a target, and writes one report. */
import { dirname } from 'node:path';
import { OperationError } from '../../../common/base/errors.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { markInterrupted } from '../../rules/disk/probe.result.ts';
import { VolumeFaultError } from '../../measure/cluster/index.ts';
import { withHeadline } from '../../jobs/headline.ts';
import type { ResultOf } from '../../results/result.ts';
import { type Probe, VOLUME_FAILED } from '../../results/run/index.ts';
import { runsIn } from '../../store/bundles.ts';
import { createGridWriter } from '../../jobs/grid-directory.ts';
import { createResultDirectory, writeAssessmentDirectory } from '../../jobs/run-directory.ts';
import { assessDisks, listComparedDisks } from '../../jobs/disk/assess-disks.ts';
import { assessTask } from '../../jobs/disk/assess-task.ts';
import { assertNoVolumeFault } from '../../jobs/benchmark/measure-workload.ts';
import { defineCommand, verdictExitCode } from '../command.ts';
import { detailOptions, print, printPath, saveReports } from '../print.ts';
import { createProbeAutosaver } from '../probe-autosave.ts';
import { conclude } from '../../jobs/conclude.ts';
import { ASSESS_USAGE } from '../usage/assess.ts';

export const assessCommand = defineCommand({
  ...ASSESS_USAGE,
  run: async ({ path: paths, ...options }, context) => {
    const args = { ...options, path: paths[0] };
    const compared = listComparedDisks(paths, args, context);
    const { signal, log } = context;
    const autosaver = createProbeAutosaver(context);
    const gridWriter = createGridWriter(args.output, (text) => context.progress.note(text));
    const probes: Probe[] = [];
    let partialAssessment: ResultOf<'assessment'> | undefined;
    const saveAssessment = async (assessment: ResultOf<'assessment' | 'disk-comparison'>): Promise<void> => {
      // A probe is stored with its runs, so one without any needs its own file.
      const storedPaths = runsIn(assessment).map(({ disk }) => disk?.path);
      await autosaver.end(
        probes,
        probes.some(({ path }) => !storedPaths.includes(path)),
      );
      // If this fails, so does storing the runs, which reports the error.
      const resultPath =
        gridWriter.directory() ?? (await createResultDirectory(assessment, args.output).catch(() => undefined));
      // Print before storing, because the disk may be full by now.
      await print(assessment, args, context, { ...detailOptions(args), resultPath });
      let directory: string | undefined;
      await context.tryOutput(async () => {
        const report = await writeAssessmentDirectory(assessment, args.output, resultPath);
        log.info('stored the runs', { report });
        printPath('\nReport', report, args, context);
        directory = dirname(report);
      });
      await saveReports(assessment, args, context, { directory, resultPath: directory });
    };
    const saveProbe = async (measured: Probe, error: unknown): Promise<void> => {
      const probe = signal.aborted ? withHeadline(markInterrupted(measured, ['the workloads'])) : measured;
      // The probe's verdict is out of date if the volume has failed since.
      const isOutdated = error instanceof VolumeFaultError && error.warningCode === VOLUME_FAILED;
      if (args.json || !isOutdated) await print(probe, args, context, detailOptions(args));
      await autosaver.end(probes.with(-1, probe), true);
      await saveReports(probe, args, context);
    };
    const listeners = {
      onPartial: autosaver.soFar,
      onProbe: (probe: Probe) => probes.push(probe),
      onDisk: gridWriter.write,
      onLoads: (some: ResultOf<'assessment'>) => (partialAssessment = some),
    };
    const task = compared ? assessDisks(compared, args, context, listeners) : assessTask(args, context, listeners);
    const measured = await task.catch(async (error: unknown) => {
      const disk = probes.at(-1);
      await (partialAssessment ? saveAssessment(partialAssessment) : disk ? saveProbe(disk, error) : autosaver.end([]));
      // If partial results exist, do not rethrow an interruption: its message says that nothing was measured.
      if (!signal.aborted || error !== signal.reason || (partialAssessment ?? disk) === undefined) throw error;
    });
    if (!measured) return EXIT.inconclusive;
    const assessment = await conclude(measured, context);
    await saveAssessment(assessment);
    if (assessment.kind === 'assessment') assertNoVolumeFault(assessment.runs);
    else if (assessment.errors) throw new OperationError(assessment.errors[0]!.text);
    return verdictExitCode(assessment.verdict);
  },
});
