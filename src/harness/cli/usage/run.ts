/** The options and examples of `etcdmark run`. */
import { toggle } from '../../measure/setup/options/options.ts';
import { RUN_OPTIONS } from '../../jobs/benchmark/options.ts';
import { SWEEP_OPTION } from '../../jobs/benchmark/sweep-option.ts';
import { CONNECTION_OPTIONS } from '../../measure/setup/targets/options.ts';
import { defineUsage } from '../usage.ts';
import { DETAILS_OPTION, UNSHARED_REPORT_OPTION, UNSHARED_CI_OPTIONS } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

const SCHEDULE_FLAGS = ['profile', '--set', '--sweep', '--nodes', '--pods', '--duration', '--rate-scale', '--seed'];
/** A dry run checks whether the preload fits a running cluster. */
const RUNNING_CLUSTER_FLAGS = [
  ...Object.values(CONNECTION_OPTIONS).map(({ flag }) => flag),
  '--prefix',
  '--quota',
  '--allow-kubernetes',
];

export const RUN_USAGE = defineUsage({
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
});
