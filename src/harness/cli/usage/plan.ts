/** The options and examples of `etcdmark plan`. */
import { SETTING_FORMATS } from '../../report/setting-formats.ts';
import { option } from '../../measure/setup/options/options.ts';
import { oneOf } from '../../measure/setup/options/value-kinds.ts';
import { PLAN_OPTIONS } from '../../jobs/plan/options.ts';
import { defineUsage } from '../usage.ts';
import { outputFile, DETAILS_OPTION, UNSHARED_REPORT_OPTION, UNSHARED_CI_OPTIONS } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const PLAN_USAGE = defineUsage({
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
    ['plan --plan plan.json --snapshot backup.db', 'Check a saved plan against today’s cluster'],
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
});
