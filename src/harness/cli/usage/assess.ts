/** The options and examples of `etcdmark assess`. */
import { ASSESS_OPTIONS } from '../../jobs/disk/assess-options.ts';
import { listOption } from '../../measure/setup/options/options.ts';
import { existingDirectory } from '../../measure/setup/options/value-kinds.ts';
import { defineUsage } from '../usage.ts';
import { DETAILS_OPTION, UNSHARED_REPORT_OPTION, UNSHARED_CI_OPTIONS } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const ASSESS_USAGE = defineUsage({
  name: 'assess',
  summary: SUMMARIES.assess,
  examples: [
    ['assess', 'Test the disk of the current directory, using the bundled server'],
    ['assess --disk-model nvme,ssd,gp3,io2', 'Compare simulated disks before you buy one'],
    ['assess /mnt/a /mnt/b', 'Compare two volumes'],
    ['assess /var/lib --etcd etcd --members 1', 'Test the disk of /var/lib, using a real etcd'],
    [
      'assess --endpoints 10.0.0.1:2379 --peer-rtt-ms 0.8',
      'Benchmark a running cluster (no disk is probed without a path)',
    ],
    ['assess --peer 10.0.0.2:2380', 'Also measure the RTT to another member, to recommend timeouts'],
  ],
  options: {
    ...ASSESS_OPTIONS,
    path: listOption(
      'path',
      existingDirectory,
      'Directory to probe and to run the members in, or several to compare (default: the current directory)',
    ),
    details: DETAILS_OPTION,
    report: UNSHARED_REPORT_OPTION,
    ...UNSHARED_CI_OPTIONS,
  },
  common: ['--etcd', '--disk-model', '--endpoints', '--plan', '--require-mount', '--details', '--report', '--output'],
});
