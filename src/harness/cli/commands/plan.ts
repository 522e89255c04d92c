/** `etcdmark plan`: what an etcd needs for a cluster of a given size, and which disks carry it. */
import { extname } from 'node:path';
import { EXIT } from '../../../common/platform/process.ts';
import { SETTING_FORMATS } from '../../report/settings-text.ts';
import { planSettingsText, render, settingsWarning } from '../../report/index.ts';
import { oneOf, option } from '../../tasks/options.ts';
import { PLAN_OPTIONS } from '../../tasks/plan-options.ts';
import { planTask } from '../../tasks/plan.ts';
import { defineCommand } from '../command.ts';
import { outputFile } from '../outputs.ts';
import {
  DETAILS_OPTION,
  extentOf,
  OWN_REPORT_OPTION,
  print,
  printOrSave,
  printPath,
  OWN_CI_OPTIONS,
  saveReports,
} from '../print.ts';
import { SUMMARIES } from '../summaries.ts';

const OTHER_FORMATS = new Map([
  ['.json', 'JSON, use --json > FILE'],
  ['.md', 'Markdown, use --format markdown --output FILE'],
  ['.pdf', 'a PDF, name it plan.html, open it in a browser and print it'],
]);

export const planCommand = defineCommand({
  name: 'plan',
  summary: SUMMARIES.plan,
  examples: [
    ['plan --nodes 500 --provider aws', 'For a new cluster: the volume, the instance and the cost'],
    ['plan --nodes 300 --growth 30%/year --label prod-eu --report plan.html', 'A page to send to a manager'],
    ['plan --apiserver ~/.kube/config --provider eks', 'For a managed cluster: when its quota fills up'],
    ['plan --apiserver ~/.kube/config', 'For your cluster, from the metrics of its kube-apiserver'],
    ['plan --nodes 500 --pods 20000 --what-if nodes=5000,pods=150000', 'The same cluster after it has grown'],
    ['plan --snapshot backup.db --details', 'What fills your etcd, and who writes it'],
    ['plan --set system=tekton --set jobs=300', 'How many pipelines at a time fit the quota'],
    ['plan --nodes 100 --object secrets=40000:5kB:10/min --disk gp3,disk.json', 'With known objects, for two disks'],
    ['plan --prometheus http://prometheus:9090', 'With the growth and the peaks of the last 30 days'],
    ['plan --profile ci-200-jobs --disk gp3,io2 --report plan.html', 'Which disk, at what price, as a page'],
  ],
  options: {
    ...PLAN_OPTIONS,
    format: option(
      '--format',
      oneOf(['markdown', ...SETTING_FORMATS]),
      'The plan for a ticket, or only the settings of etcd, ready to paste',
    ),
    details: DETAILS_OPTION,
    report: OWN_REPORT_OPTION,
    ...OWN_CI_OPTIONS,
    output: outputFile('--output', 'With --format markdown: write it to this new file. Otherwise as --report'),
  },
  common: ['--provider', '--disk', '--apiserver', '--details', '--report', '--format'],
  run: async (args, context) => {
    const { stdout } = context;
    const plan = await planTask(args, context);
    for (const page of args.format === 'markdown' ? [args.report] : [args.output, args.report]) {
      const other = OTHER_FORMATS.get(extname(page ?? '').toLowerCase());
      if (other !== undefined) context.stderr.write(`etcdmark: ${page} gets an HTML page. For ${other}\n`);
    }
    if (args.format === 'markdown') {
      await printOrSave(plan, { ...args, format: args.format }, context);
      await saveReports(plan, args, context);
      return EXIT.done;
    }
    if (args.format === undefined || args.json) await print(plan, args, context, extentOf(args));
    else stdout.write(planSettingsText(plan, args.format));
    const warning = args.format === 'flags' ? settingsWarning(plan) : undefined;
    if (warning !== undefined) context.stderr.write(`etcdmark: ${warning}\n`);
    const { output } = args;
    if (output !== undefined) {
      await context.tryOutput(async () => {
        await context.save('--output', output, await render(plan, 'html'));
        printPath('\nReport', output, args, context);
      });
    }
    await saveReports(plan, args, context);
    return EXIT.done;
  },
});
