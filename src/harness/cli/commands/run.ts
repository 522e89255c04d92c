/** `etcdmark run`: runs one workload against a target and stores the result. */
import { OperationError } from '../../../common/base/errors.ts';
import { splitList } from '../../../common/base/units.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { type Run, volumeFaultText } from '../../results/run/index.ts';
import { runsIn } from '../../store/bundles.ts';
import {
  createResultDirectory,
  type RunPaths,
  writeComparisonPage,
  writeRunDirectory,
} from '../../store/run-directory.ts';
import { compareDisks } from '../../tasks/disk/comparison.ts';
import { assertNoVolumeFault } from '../../tasks/run/load-options.ts';
import { toggle } from '../../tasks/options/options.ts';
import { dryRunSweepTask, dryRunTask } from '../../tasks/run/dry-run.ts';
import { RUN_OPTIONS, runTask } from '../../tasks/run/run.ts';
import { SWEEP_OPTION } from '../../tasks/run/sweep-option.ts';
import { sweepTask } from '../../tasks/run/sweep.ts';
import { CONNECTION_OPTIONS } from '../../tasks/targets/target-options.ts';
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
import { SUMMARIES } from '../summaries.ts';
import { conclude } from '../../tasks/conclude.ts';

const SCHEDULE_FLAGS = ['profile', '--set', '--sweep', '--nodes', '--pods', '--duration', '--rate-scale', '--seed'];
/** A dry run checks whether the preload fits a running cluster. */
const RUNNING_CLUSTER_FLAGS = [...Object.values(CONNECTION_OPTIONS).map(({ flag }) => flag), '--prefix'];

export const runCommand = defineCommand({
  name: 'run',
  summary: SUMMARIES.run,
  examples: [
    ['run kubectl-apply-storm', 'Run a workload on a bundled three-member cluster'],
    ['run mixed-read-write --sweep clients=1,10,100,1000', 'Chart latency against throughput'],
    ['run event-flood --slo "p99<50ms"', 'Fail with exit code 99 if latency misses the SLO'],
    ['run ci-200-jobs --etcd etcd --members 1', 'Start a real etcd for the run'],
    ['run ci-200-jobs --disk-model gp3,io2', 'Compare two disk models (see etcdmark disks)'],
    ['run event-flood --endpoints 127.0.0.1:2379', 'Use a running cluster'],
    ['run watch-fanout --endpoints 10.0.0.1:2379 --hosts a,b,c', 'Generate load from three hosts over ssh'],
  ],
  options: {
    ...RUN_OPTIONS,
    sweep: SWEEP_OPTION,
    dryRun: {
      ...toggle('--dry-run', 'Show the planned requests without sending them'),
      rules: [
        { ignoresAllBut: [...SCHEDULE_FLAGS, '--database-size', '--snapshot', '--json', ...RUNNING_CLUSTER_FLAGS] },
        { ignores: ['--prefix'], without: ['--endpoints'] },
      ],
    },
    details: DETAILS_OPTION,
    report: UNSHARED_REPORT_OPTION,
    ...UNSHARED_CI_OPTIONS,
  },
  common: [
    '--etcd',
    '--endpoints',
    '--set',
    '--sweep',
    '--duration',
    '--slo',
    '--dry-run',
    '--details',
    '--report',
    '--output',
  ],
  run: async (args, context) => {
    const { stdout, log } = context;
    if (args.dryRun) {
      const plan = await (args.sweep ? dryRunSweepTask(args.sweep, args, context) : dryRunTask(args, context));
      await print({ schemaVersion: 1, kind: 'dry-run', ...plan }, args, context);
      return EXIT.done;
    }
    const models = args.diskModel === undefined ? [] : splitList(args.diskModel);
    const stored = new Map<Run, RunPaths | undefined>();
    // A run that cannot be stored yet is tried again at the end, which reports the error.
    const storeEarly = async (run: Run): Promise<void> =>
      void stored.set(run, await writeRunDirectory(run, { root: args.output }).catch(() => undefined));
    const measured = args.sweep
      ? await sweepTask(args.sweep, args, context, storeEarly)
      : models.length > 1
        ? await compareDisks(models, args, context, storeEarly)
        : await runTask(args, context);
    const result = await conclude(measured, context);
    const runs = runsIn(result);
    // If this fails, so does storing the run, which reports the error.
    const resultPath =
      result.kind === 'run' ? await createResultDirectory(result, args.output).catch(() => undefined) : undefined;
    // Print before storing, because the disk may be full by now.
    if (args.json || runs.some((run) => volumeFaultText(run) === undefined))
      await print(result, args, context, { ...detailOptions(args), resultPath });
    if (!args.json) stdout.write('\n');
    for (const run of runs) {
      await context.tryOutput(async () => {
        const { report, directory } =
          stored.get(run) ?? (await writeRunDirectory(run, { root: args.output, created: resultPath }));
        log.info('stored the run', { report });
        if (result.kind !== 'runs') printPath('Report', report, args, context);
        if (result.kind === 'run' || run !== runs.at(-1)) return;
        printPath(
          result.kind === 'runs' ? 'Report' : 'Disk comparison',
          await writeComparisonPage(result, directory),
          args,
          context,
        );
      });
    }
    await saveReports(result, args, context, { resultPath });
    assertNoVolumeFault(runs);
    if (result.kind === 'disk-comparison' && result.errors) throw new OperationError(result.errors[0]!.text);
    if (result.kind === 'runs' && result.error !== undefined) throw new OperationError(result.error);
    return verdictExitCode(result.verdict ?? 'inconclusive');
  },
});
