/** `etcdmark diagnose`: finds out why a cluster is slow or changes its leader. Read-only. */
import { EXIT } from '../../../common/platform/process.ts';
import { withHeadline, renderText } from '../../report/index.ts';
import { DIAGNOSE_OPTIONS, diagnoseTask, watchCauses } from '../../tasks/diagnosis/diagnose.ts';
import { toggle } from '../../tasks/options/options.ts';
import { defineCommand, verdictExitCode, type Command } from '../command.ts';
import { DETAILS_OPTION, detailOptions, print, REPORT_OPTION, UNSHARED_CI_OPTIONS, saveReports } from '../print.ts';
import { SUMMARIES } from '../summaries.ts';
import { conclude } from '../../tasks/conclude.ts';
import { resolveConflicts } from '../../tasks/options/conflicts.ts';

export const diagnoseCommand: Command = defineCommand({
  name: 'diagnose',
  summary: SUMMARIES.diagnose,
  examples: [
    ['diagnose', 'Diagnose the local etcd (as root, on a control-plane node)'],
    ['diagnose --endpoints 10.0.0.1:2379 --for 10m', 'Watch all members for 10 minutes'],
    ['diagnose --offline --log logs/', 'Diagnose a past incident from logs'],
    ['diagnose --offline --prometheus http://localhost:9090 --since 12h', 'Diagnose the last 12 hours from Prometheus'],
    ['diagnose --watch', 'Watch continuously, and report each change'],
  ],
  options: {
    ...DIAGNOSE_OPTIONS,
    details: DETAILS_OPTION,
    report: REPORT_OPTION,
    ...UNSHARED_CI_OPTIONS,
    watch: {
      ...toggle('--watch', 'Run until Ctrl-C, and print a line whenever the diagnosis changes'),
      rules: [
        { ignores: ['--details', '--junit', '--markdown'] },
        { excludes: ['--report', '--log', '--metrics', '--prometheus', '--offline', '--since', '--until'] },
      ],
    },
  },
  common: ['--endpoints', '--for', '--offline', '--log', '--prometheus', '--details', '--report'],
  run: async (args, context) => {
    resolveConflicts(diagnoseCommand.options, args, context);
    // Otherwise a member on this host would compete for CPU with the parsing of its own metrics.
    context.lowerPriority?.();
    if (args.watch) {
      await watchCauses(args, context, (change) => {
        context.stdout.write(args.json ? `${JSON.stringify(withHeadline(change))}\n` : renderText(change));
      });
      return EXIT.done;
    }
    const diagnosis = await conclude(await diagnoseTask(args, context), context);
    await print(diagnosis, args, context, detailOptions(args));
    await saveReports(diagnosis, args, context);
    return verdictExitCode(diagnosis.verdict);
  },
});
