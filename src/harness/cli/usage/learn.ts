/** The options and examples of `etcdmark learn`. */
import { defineUsage } from '../usage.ts';
import { option } from '../../measure/setup/options/options.ts';
import { mibPerSecond, measuredSeconds, text } from '../../measure/setup/options/value-kinds.ts';
import { CLUSTER_OPTIONS } from '../../measure/setup/targets/options.ts';
import { writes } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const LEARN_USAGE = defineUsage({
  name: 'learn',
  summary: SUMMARIES.learn,
  examples: [
    [
      'learn --endpoints 10.0.0.1:2379 --apiserver ~/.kube/config',
      'Record five minutes of reads and writes in learned.yaml',
    ],
    [
      'learn --endpoints 10.0.0.1:2379 --for 30m --output monday.yaml',
      'Record for 30 minutes. Use the profile with run, gate or plan',
    ],
  ],
  options: {
    ...CLUSTER_OPTIONS,
    apiserver: option(
      '--apiserver',
      text('URL|KUBECONFIG', { reads: 'file' }),
      'Get reads per resource type from kube-apiserver metrics',
    ),
    durationS: option('--for', measuredSeconds, 'How long to watch the cluster', '5m'),
    maxRate: option('--max-mib-per-s', mibPerSecond, 'Do not start if the estimated watch traffic exceeds this', '20'),
    output: writes('file', option('--output', text('FILE'), 'Profile file to write', 'learned.yaml')),
  },
});
