/** `etcdmark diagnose`: finds out why a cluster is slow or changes its leader. Read-only. */
import { EXIT } from '../../../common/platform/process.ts';
import { withHeadline } from '../../jobs/headline.ts';
import { renderText } from '../../jobs/reports.ts';
import { diagnoseTask, watchCauses } from '../../jobs/operations/task.ts';
import { defineCommand, verdictExitCode, type Command } from '../command.ts';
import { detailOptions, print, saveReports } from '../print.ts';
import { conclude } from '../../jobs/conclude.ts';
import { resolveConflicts } from '../../measure/setup/options/conflicts.ts';
import { DIAGNOSE_USAGE } from '../usage/diagnose.ts';

export const diagnoseCommand: Command = defineCommand({
  ...DIAGNOSE_USAGE,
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
