/** `etcdmark plan`: sizes etcd for a cluster and compares disks. */
import { EXIT } from '../../../common/platform/process.ts';
import { buildPlanSnippets, planSettingsText } from '../../report/parts/plan-settings.ts';
import { flagsAndComments } from '../../report/settings/snippets.ts';
import { renderPlanSummary } from '../../jobs/plan/report/plan-summary.ts';
import { planTask } from '../../jobs/plan/task.ts';
import { defineCommand, verdictExitCode } from '../command.ts';
import { wholeOrNothing } from '../../../common/platform/interrupt.ts';
import { PLAN_USAGE } from '../usage/plan.ts';

export const planCommand = defineCommand({
  ...PLAN_USAGE,
  run: async (args, context) => {
    const { stdout } = context;
    const plan = await wholeOrNothing(await planTask(args, context), context.signal);
    const exitCode = args.plan === undefined ? EXIT.done : verdictExitCode(plan.verdict!);
    const { json, details, format, output, junit, markdown, report } = args;
    if (![json, details, format, output, junit, markdown, ...report].some(Boolean)) {
      stdout.write(renderPlanSummary(plan, context.textOptions));
      return exitCode;
    }
    const { detailOptions, print, printOrSave, printPath, saveReport, saveReports } = await import('../print.ts');
    if (args.format === 'markdown' || args.format === 'csv') {
      await printOrSave(plan, { ...args, format: args.format }, context);
      await saveReports(plan, args, context);
      return exitCode;
    }
    if (args.format === undefined || args.json) await print(plan, args, context, detailOptions(args));
    else stdout.write(planSettingsText(plan, args.format));
    const comments = args.format === 'flags' ? flagsAndComments(buildPlanSnippets(plan)).comments : [];
    for (const comment of comments) context.stderr.write(`etcdmark: ${comment}\n`);
    if (output !== undefined) {
      await context.tryOutput(async () => {
        await saveReport(plan, { flag: '--output', path: output }, context);
        printPath('\nReport', output, args, context);
      });
    }
    await saveReports(plan, args, context);
    return exitCode;
  },
});
