/** The options and examples of `etcdmark diagnose`. */
import { DIAGNOSE_OPTIONS } from '../../jobs/operations/options.ts';
import { toggle } from '../../measure/setup/options/options.ts';
import { defineUsage } from '../usage.ts';
import { DETAILS_OPTION, REPORT_OPTION, UNSHARED_CI_OPTIONS } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const DIAGNOSE_USAGE = defineUsage({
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
});
