/** The options and examples of `etcdmark fleet probe`. */
import { DISTRIBUTION_IDS } from '../../measure/host/distributions.ts';
import { parseBudget, WAL_BUDGETS } from '../../measure/probe/index.ts';
import { grouped, listOption, option, toggle, withRules } from '../../measure/setup/options/options.ts';
import {
  oneOf,
  milliseconds,
  measuredSeconds,
  text,
  wholeNumber,
  commaSeparated,
} from '../../measure/setup/options/value-kinds.ts';
import { ACCEPTANCE_OPTIONS, PROBED_CLUSTER } from '../../jobs/disk/probe-options.ts';
import { STRICT_HOST_OPTION, STRICT_OPTION } from '../../measure/setup/limit-option.ts';
import { CLUSTER_FLAGS } from '../../measure/setup/options/your-cluster.ts';
import {
  CLASS_OPTIONS,
  EXECUTABLE_OPTION,
  KUBERNETES_OPTIONS,
  DEFAULT_PEER_PORT,
  NEEDS_KUBERNETES,
} from '../../jobs/benchmark/remote-options.ts';
import { defineUsage } from '../usage.ts';
import { DETAILS_OPTION, REPORT_OPTION, UNSHARED_CI_OPTIONS } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const OPTIONS = {
  path: option(
    'path',
    text('PATH'),
    'Directory to probe on each host (default: the WAL location of the local etcd, or /var/lib/etcd)',
  ),
  hosts: {
    ...option('--hosts', commaSeparated('HOST'), 'Hosts to probe over ssh'),
    rules: [{ excludes: ['--kubernetes'] }],
  },
  kubernetes: withRules(
    toggle('--kubernetes', 'Probe the control-plane nodes of a Kubernetes cluster, using kubectl'),
    {
      excludes: ['--require-mount'],
      error: (flag) =>
        `${flag} has no effect with --kubernetes, because every pod volume is a mount point: remove ${flag}`,
    },
    { excludes: ['--sudo'], error: () => '--sudo has no effect with --kubernetes: remove it' },
  ),
  ...ACCEPTANCE_OPTIONS,
  ...PROBED_CLUSTER,
  budget: option(
    '--budget',
    { placeholder: 'BUDGET', parse: parseBudget },
    'WAL fsync p99 limit, as in etcdmark probe',
    WAL_BUDGETS.etcd.name,
  ),
  strictCommits: STRICT_OPTION,
  strictHost: STRICT_HOST_OPTION,
  warnAboveMs: option(
    '--warn-above-ms',
    milliseconds,
    'Warn if a passing disk has a WAL fsync p99 above this value',
    String(WAL_BUDGETS.etcd.p99Ms),
  ),
  accept: toggle(
    '--accept',
    'Exit with 0 even if a disk fails, unless another disk is inconclusive or was not measured',
  ),
  durationS: option('--duration', measuredSeconds, 'Maximum duration per disk, such as 30s'),
  allAtOnce: toggle(
    '--all-at-once',
    'Probe all disks in parallel and detect shared storage backends (not allowed on hosts that run etcd)',
  ),
  sudo: toggle('--sudo', 'Run the probe with sudo on the hosts'),
  peerPort: option('--peer-port', wholeNumber(1, 65_535), 'Port for measuring peer RTT', DEFAULT_PEER_PORT),
  executable: EXECUTABLE_OPTION,
  ...grouped('With --kubernetes', {
    ...KUBERNETES_OPTIONS,
    nodeSelector: {
      ...option(
        '--node-selector',
        text('LABEL'),
        'Node label selector (default: nodes with the etcd role, otherwise control-plane)',
      ),
      rules: [{ usedWith: ['--kubernetes'] }],
    },
    distribution: {
      ...option(
        '--distribution',
        oneOf(DISTRIBUTION_IDS, 'NAME'),
        `Distribution, which sets the data directory and SELinux type: ${DISTRIBUTION_IDS.join(', ')} (default: auto-detected)`,
      ),
      rules: [{ usedWith: ['--kubernetes'] }],
    },
    tolerate: withRules(listOption('--tolerate', text('TAINT'), 'Tolerate this node taint'), NEEDS_KUBERNETES),
    ...CLASS_OPTIONS,
    printYaml: withRules(
      toggle('--print-yaml', 'Print a Job manifest instead of running the probe'),
      NEEDS_KUBERNETES,
      { excludes: ['--plan'], error: () => 'a printed Job cannot read the --plan file: remove --print-yaml or --plan' },
      {
        overrides: CLUSTER_FLAGS,
        without: ['--storage-class'],
        error: (flag) =>
          `${flag} has no effect on the printed Job, which probes at a low rate to protect a running etcd: remove the flag`,
      },
      { ignores: ['--context', '--kubeconfig', '--all-at-once', '--peer-port'] },
      { ignores: ['--warn-above-ms', '--accept', '--report', '--junit', '--markdown', '--details', '--json'] },
    ),
  }),
  details: { ...DETAILS_OPTION, help: 'Also show peer RTTs and the full result for each disk' },
  report: REPORT_OPTION,
  ...UNSHARED_CI_OPTIONS,
};

export const FLEET_PROBE_USAGE = defineUsage({
  name: 'fleet probe',
  summary: SUMMARIES.fleet,
  examples: [
    [
      'fleet probe --hosts node-1,node-2,node-3',
      'Probe three hosts over ssh, one at a time (safe on a running cluster)',
    ],
    ['fleet probe --hosts node-1,node-2,node-3 --all-at-once', 'Probe new hosts in parallel and detect shared storage'],
    [
      'fleet probe /data/etcd --hosts node-1,node-2 --sudo --report fleet.html',
      'Probe another directory as root and write an HTML report',
    ],
    ['fleet probe --kubernetes --storage-class gp3,io2', 'Compare StorageClasses for a hosted control plane'],
  ],
  options: OPTIONS,
  common: ['--hosts', '--kubernetes', '--storage-class', '--plan', '--sudo', '--duration', '--details', '--report'],
});
