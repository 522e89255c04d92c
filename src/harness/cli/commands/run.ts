/** `etcdmark run`: drives one workload profile against a target and stores the result. */
import { splitList } from '../../../common/base/units.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { fullVolumeText } from '../../results/run/index.ts';
import { runsIn } from '../../store/bundles.ts';
import { writeComparisonPage, writeRunDirectory } from '../../store/run-directory.ts';
import { compareDisks } from '../../tasks/disk-comparison.ts';
import { assertSpaceLasted, forTarget } from '../../tasks/load-options.ts';
import { toggle } from '../../tasks/options.ts';
import { loadOf, RUN_OPTIONS, runTask } from '../../tasks/run.ts';
import { withSnapshot } from '../../tasks/started-members.ts';
import { withCompaction } from '../../runner/index.ts';
import { dryRun } from '../../workload/index.ts';
import { defineCommand, exitCodeOf } from '../command.ts';
import {
  DETAILS_OPTION,
  extentOf,
  OWN_REPORT_OPTION,
  print,
  printPath,
  OWN_CI_OPTIONS,
  saveReports,
} from '../print.ts';
import { SUMMARIES } from '../summaries.ts';

export const runCommand = defineCommand({
  name: 'run',
  summary: SUMMARIES.run,
  examples: [
    ['run kubectl-apply-storm', 'On the bundled cluster of three members'],
    ['run event-flood --slo "p99<50ms"', 'Fail (exit code 99) if a response time limit is missed'],
    ['run ci-200-jobs --etcd etcd --members 1', 'On a real etcd that is started for the run'],
    ['run ci-200-jobs --disk-model gp3,io2', 'On models of two disks, side by side; see etcdmark disks'],
    ['run event-flood --endpoints 127.0.0.1:2379', 'On a cluster that is already running'],
    ['run watch-fanout --endpoints 10.0.0.1:2379 --hosts a,b,c', 'With load from three machines, over ssh'],
  ],
  options: {
    ...RUN_OPTIONS,
    dryRun: toggle('--dry-run', 'Show what would be sent, and send nothing'),
    details: DETAILS_OPTION,
    report: OWN_REPORT_OPTION,
    ...OWN_CI_OPTIONS,
  },
  common: ['--etcd', '--endpoints', '--duration', '--slo', '--dry-run', '--details', '--report', '--output'],
  run: async (args, context) => {
    const { stdout, signal, log } = context;
    if (args.dryRun) {
      const { profile } = loadOf(args, context);
      const plan = await withSnapshot(forTarget(args, context), args.dataRoot, context, ({ databaseBytes = 0 }) =>
        Promise.resolve(dryRun({ ...args, profile: withCompaction(profile, databaseBytes) })),
      );
      await print({ schemaVersion: 1, kind: 'dry-run', ...plan }, args, context);
      return EXIT.done;
    }
    const models = args.diskModel === undefined ? [] : splitList(args.diskModel);
    const result = models.length > 1 ? await compareDisks(models, args, context) : await runTask(args, context);
    const runs = runsIn(result);
    // Printed before it is stored, because the disk may be full by now.
    if (args.json || runs.every((run) => fullVolumeText(run) === undefined))
      await print(result, args, context, extentOf(args));
    if (!args.json) stdout.write('\n');
    for (const run of runs) {
      await context.tryOutput(async () => {
        const { report, directory } = await writeRunDirectory(run, { root: args.output });
        log.info('stored the run', { report });
        printPath('Report', report, args, context);
        if (result.kind !== 'disk-comparison' || run !== runs.at(-1)) return;
        printPath('All disks', await writeComparisonPage(result, directory), args, context);
      });
    }
    await saveReports(result, args, context);
    assertSpaceLasted(runs);
    return exitCodeOf(result.verdict, signal.aborted && (result.kind !== 'run' || result.partial));
  },
});
