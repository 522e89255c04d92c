/** `etcdmark plan`: sizes etcd for a cluster and compares disks. */
import { EXIT } from '../../../common/platform/process.ts';
import { SETTING_FORMATS } from '../../report/settings-text.ts';
import { planSettingsText, settingsWarning } from '../../report/index.ts';
import { renderPlanSummary } from '../../report/render.ts';
import { option } from '../../tasks/options/options.ts';
import { oneOf } from '../../tasks/options/value-kinds.ts';
import { PLAN_OPTIONS } from '../../tasks/plan/options.ts';
import { planTask } from '../../tasks/plan/plan.ts';
import { defineCommand } from '../command.ts';
import { outputFile } from '../outputs.ts';
import {
  DETAILS_OPTION,
  detailOptions,
  UNSHARED_REPORT_OPTION,
  print,
  printOrSave,
  printPath,
  UNSHARED_CI_OPTIONS,
  saveReport,
  saveReports,
} from '../print.ts';
import { SUMMARIES } from '../summaries.ts';
import { conclude } from '../../tasks/conclude.ts';

export const planCommand = defineCommand({
  name: 'plan',
  summary: SUMMARIES.plan,
  examples: [
    ['plan --nodes 500 --provider aws', 'Size the volume and instance for a new cluster, with costs'],
    ['plan --nodes 120 --instance m6i.large --disk gp3,io2', 'Check your host, and whether io2 would help'],
    ['plan --nodes 300 --growth 30%/year --label prod-eu --report plan.html', 'Write an HTML report to share'],
    ['plan --apiserver ~/.kube/config --provider eks', 'Forecast when a managed cluster fills its quota'],
    ['plan --apiserver ~/.kube/config', 'Plan from kube-apiserver metrics'],
    ['plan --nodes 500 --pods 20000 --what-if nodes=5000,pods=150000', 'Plan for the same cluster at a larger size'],
    ['plan --snapshot backup.db --details', 'Show database usage by resource type, namespace and writer'],
    ['plan --set system=tekton --set jobs=300', 'Estimate how many concurrent pipelines the quota supports'],
    [
      'plan --nodes 100 --object secrets=40000:5kB:10/min --disk gp3,disk.json',
      'Add known objects and compare two disks',
    ],
    ['plan --prometheus http://prometheus:9090', 'Use growth and peak rates from the last 30 days'],
    ['plan --profile ci-200-jobs --disk gp3,io2 --report plan.html', 'Compare disks and prices for a workload'],
  ],
  options: {
    ...PLAN_OPTIONS,
    format: {
      ...option(
        '--format',
        oneOf(['markdown', 'csv', ...SETTING_FORMATS]),
        'Print the plan as Markdown or CSV, or only the etcd settings as a snippet',
      ),
      rules: [{ ignores: ['--details'] }],
    },
    details: DETAILS_OPTION,
    report: UNSHARED_REPORT_OPTION,
    ...UNSHARED_CI_OPTIONS,
    output: outputFile('--output', 'Write --format markdown or csv to this new file; otherwise the same as --report'),
  },
  common: [
    '--nodes',
    '--jobs',
    '--instance',
    '--cpus',
    '--memory',
    '--distribution',
    '--quota',
    '--what-if',
    '--growth',
    '--provider',
    '--disk',
    '--endpoints',
    '--apiserver',
    '--details',
    '--report',
  ],
  run: async (args, context) => {
    const { stdout } = context;
    const { plan: answered, complete } = await planTask(args, context);
    const { json, details, format, output, junit, markdown, report } = args;
    if (![json, details, format, output, junit, markdown, ...report].some(Boolean)) {
      stdout.write(renderPlanSummary(await conclude(answered, context), context.textOptions));
      return EXIT.done;
    }
    const plan = await conclude(complete(answered), context);
    if (args.format === 'markdown' || args.format === 'csv') {
      await printOrSave(plan, { ...args, format: args.format }, context);
      await saveReports(plan, args, context);
      return EXIT.done;
    }
    if (args.format === undefined || args.json) await print(plan, args, context, detailOptions(args));
    else stdout.write(planSettingsText(plan, args.format));
    const warning = args.format === 'flags' ? settingsWarning(plan) : undefined;
    if (warning !== undefined) context.stderr.write(`etcdmark: ${warning}\n`);
    if (output !== undefined) {
      await context.tryOutput(async () => {
        await saveReport(plan, { flag: '--output', path: output }, context);
        printPath('\nReport', output, args, context);
      });
    }
    await saveReports(plan, args, context);
    return EXIT.done;
  },
});
