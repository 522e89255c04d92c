/** `etcdmark assess`: probes the disk, runs the most demanding workloads against a target, and writes one report. */
import { dirname } from 'node:path';
import { EXIT } from '../../../common/platform/process.ts';
import { markInterrupted } from '../../assemble/probe.ts';
import { VolumeFaultError } from '../../cluster/index.ts';
import { withHeadline, type ResultOf } from '../../report/index.ts';
import { type Probe, VOLUME_FAILED } from '../../results/run/index.ts';
import { writeAssessmentDirectory } from '../../store/run-directory.ts';
import { ASSESS_OPTIONS, assessTask } from '../../tasks/assess.ts';
import { assertNoVolumeFault } from '../../tasks/load-options.ts';
import { defineCommand, verdictExitCode } from '../command.ts';
import {
  DETAILS_OPTION,
  detailOptions,
  UNSHARED_REPORT_OPTION,
  print,
  printPath,
  UNSHARED_CI_OPTIONS,
  saveReports,
} from '../print.ts';
import { createProbeAutosaver } from '../probe-autosave.ts';
import { SUMMARIES } from '../summaries.ts';
import { conclude } from '../../tasks/conclude.ts';

export const assessCommand = defineCommand({
  name: 'assess',
  summary: SUMMARIES.assess,
  examples: [
    ['assess', 'Test the disk of the current directory, using the bundled server'],
    ['assess /var/lib --etcd etcd --members 1', 'Test the disk of /var/lib, using a real etcd'],
    [
      'assess --endpoints 10.0.0.1:2379 --peer-rtt-ms 0.8',
      'Benchmark a running cluster (no disk is probed without a path)',
    ],
    ['assess --peer 10.0.0.2:2380', 'Also measure the RTT to another member, to recommend timeouts'],
  ],
  options: { ...ASSESS_OPTIONS, details: DETAILS_OPTION, report: UNSHARED_REPORT_OPTION, ...UNSHARED_CI_OPTIONS },
  common: ['--etcd', '--endpoints', '--plan', '--require-mount', '--details', '--report', '--output'],
  run: async (args, context) => {
    const { signal, log } = context;
    const autosaver = createProbeAutosaver(context);
    let disk: Probe | undefined;
    let partialAssessment: ResultOf<'assessment'> | undefined;
    const saveAssessment = async (assessment: ResultOf<'assessment'>): Promise<void> => {
      await autosaver.end(disk === undefined ? [] : [disk]);
      // Print before storing, because the disk may be full by now.
      await print(assessment, args, context, detailOptions(args));
      let directory: string | undefined;
      await context.tryOutput(async () => {
        const report = await writeAssessmentDirectory(assessment, args.output);
        log.info('stored the runs', { report });
        printPath('\nReport', report, args, context);
        directory = dirname(report);
      });
      await saveReports(assessment, args, context, directory);
    };
    const saveProbe = async (measured: Probe, error: unknown): Promise<void> => {
      const probe = signal.aborted ? withHeadline(markInterrupted(measured, ['the workloads'])) : measured;
      // The probe's verdict is out of date if the volume has failed since.
      const isOutdated = error instanceof VolumeFaultError && error.warningCode === VOLUME_FAILED;
      if (args.json || !isOutdated) await print(probe, args, context, detailOptions(args));
      await autosaver.end([probe], true);
      await saveReports(probe, args, context);
    };
    const listeners = {
      onPartial: autosaver.soFar,
      onProbe: (probe: Probe) => (disk = probe),
      onLoads: (some: ResultOf<'assessment'>) => (partialAssessment = some),
    };
    const measured = await assessTask(args, context, listeners).catch(async (error: unknown) => {
      await (partialAssessment ? saveAssessment(partialAssessment) : disk ? saveProbe(disk, error) : autosaver.end([]));
      // If partial results exist, do not rethrow an interruption: its message says that nothing was measured.
      if (!signal.aborted || error !== signal.reason || (partialAssessment ?? disk) === undefined) throw error;
    });
    if (!measured) return EXIT.inconclusive;
    const assessment = await conclude(measured, context);
    await saveAssessment(assessment);
    assertNoVolumeFault(assessment.runs);
    return verdictExitCode(assessment.verdict);
  },
});
