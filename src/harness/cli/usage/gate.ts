/** The options and examples of `etcdmark gate`. */
import { GATE_OPTIONS, gateSide } from '../../jobs/gate/options.ts';
import { listOption, option, toggle } from '../../measure/setup/options/options.ts';
import { text, wholeNumber } from '../../measure/setup/options/value-kinds.ts';
import { defineUsage } from '../usage.ts';
import { writes, CI_OPTIONS, DETAILS_OPTION, REPORT_OPTION } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const GATE_USAGE = defineUsage({
  name: 'gate',
  summary: SUMMARIES.gate,
  examples: [
    ['gate --baseline config=old.yaml --candidate config=new.yaml', 'Test a change to a file with an etcd image tag'],
    ['gate --baseline 3.6.18 --candidate ./bin/etcd', 'Compare a local build with a downloaded release'],
    ['gate --baseline 3.6.18 --candidate 3.7.5 --rules upgrade', 'Check an upgrade for user-visible regressions'],
    ["gate --baseline etcd --candidate 'etcd --snapshot-count=1000'", 'Test a flag change'],
    ["gate --baseline 'etcd data-root=/mnt/a' --candidate 'etcd data-root=/mnt/b'", 'Compare two disks'],
    ['gate --baseline etcd --self-test 10', 'Measure the false alarm rate on this host'],
  ],
  options: {
    ...GATE_OPTIONS,
    baseline: {
      ...GATE_OPTIONS.baseline,
      strayHint: 'name both sides, as in --baseline config=old.yaml --candidate config=new.yaml',
    },
    candidate: listOption('--candidate', gateSide, `${GATE_OPTIONS.candidate.help}; repeat to compare several`),
    details: DETAILS_OPTION,
    selfTest: {
      ...option(
        '--self-test',
        wholeNumber(1, 1_000),
        'Compare the baseline with itself N times and count false alarms',
      ),
      rules: [{ ignores: ['--details', '--explain', '--output'] }],
    },
    bisect: toggle('--bisect', 'Use the exit codes of git bisect run: 1 for a regression, 125 to skip the commit'),
    report: REPORT_OPTION,
    ...CI_OPTIONS,
    history: writes('lines', option('--history', text('FILE'), 'Append the result to this file as one line of JSON')),
  },
  common: ['--baseline', '--candidate', '--snapshot', '--rules', '--time-budget', '--details', '--report'],
});
