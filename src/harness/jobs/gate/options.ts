/** The options of a gate. */
import { DEFAULT_DATABASE_BYTES } from './measure/defaults.ts';
import { DEFAULT_BUDGET_S } from './rules/rounds.ts';
import { UPGRADE_PRESET } from './rules/upgrade.ts';
import { formatBytes } from '../../base/format/figures.ts';
import { LABEL_OPTION } from '../../measure/setup/options/label-option.ts';
import {
  LIVE_ETCD_OPTION,
  RELEASES_OPTION,
  MEMBER_OPTIONS,
  QUOTA_OPTION,
} from '../../measure/setup/targets/options.ts';
import { GENERATORS_OPTION } from '../../measure/setup/load-options.ts';
import { option, toggle, type Option, withRules } from '../../measure/setup/options/options.ts';
import { diskModelName, measuredSeconds, seed, text, inputFile } from '../../measure/setup/options/value-kinds.ts';
import { withDefaults, YOUR_CLUSTER } from '../../measure/setup/options/your-cluster.ts';

const EXPLAIN = toggle('--explain', 'Profile a regression even on a running cluster; --no-explain disables profiling');
/** Like a toggle, but undefined if the flag is not given. */
const EXPLAIN_OPTION: Option<boolean | undefined> = {
  ...EXPLAIN,
  read: (texts) => (texts.length === 0 ? undefined : EXPLAIN.read(texts)),
};

export const gateSide = text('SIDE', { reads: 'embedded' });

const startedOnlyText = (flag: string): string =>
  `${flag} only applies to members that the gate starts: remove it, or use an etcd binary instead of host:port`;

export const GATE_OPTIONS = {
  baseline: withRules(
    option(
      '--baseline',
      gateSide,
      "Known-good etcd: a binary, a version such as 3.6.18, 'bundled' or host:port, followed by any config=FILE, flags and VARIABLE=value",
    ),
    // A started side can match a running cluster's TLS, but not its data or its network.
    {
      overrides: ['--snapshot', '--link-rtt-ms', '--disk-model'],
      when: ({ runningSides }) => runningSides !== 0,
      error: startedOnlyText,
    },
    { overrides: ['--tls'], when: ({ startedSides }) => startedSides === 0, error: startedOnlyText },
    {
      overrides: ['--quota'],
      when: ({ runningSides }) => runningSides === 0,
      error: () => '--quota only applies to a running cluster: add --quota-backend-bytes=BYTES to both sides instead',
    },
    {
      overrides: ['--database-size'],
      without: ['--allow-fill', '--database-size 0'],
      when: ({ runningSides }) => runningSides !== 0,
      error: () => '--database-size would prefill a running cluster: add --allow-fill',
    },
  ),
  candidate: option('--candidate', gateSide, 'The etcd under test, in the same format as --baseline'),
  ...withDefaults({
    profile: 'the built-in gate scenarios',
    databaseBytes: `${formatBytes(DEFAULT_DATABASE_BYTES)}; 0 for none`,
  }),
  peerRttMs: {
    ...YOUR_CLUSTER.peerRttMs,
    help: 'Peer RTT in ms, only recorded in the result; --link-rtt-ms simulates it',
  },
  ...MEMBER_OPTIONS,
  diskModel: option('--disk-model', diskModelName, 'Simulate a disk on each side without disk-model=, such as gp3'),
  generators: GENERATORS_OPTION,
  budgetS: option(
    '--time-budget',
    measuredSeconds,
    `Time for measuring; a verdict ends it early, and profiling a regression adds to it (default: ${DEFAULT_BUDGET_S / 60}m, less with --profile)`,
  ),
  rules: option(
    '--rules',
    inputFile,
    `YAML file with per-metric thresholds and actions, or '${UPGRADE_PRESET}' to compare releases`,
  ),
  accepted: option(
    '--accepted',
    inputFile,
    'YAML file with accepted regressions or untested differences, and their expiry dates',
  ),
  releases: RELEASES_OPTION,
  explain: EXPLAIN_OPTION,
  output: option('--output', text('DIRECTORY'), 'Directory for the pprof files of a failed gate', 'reports/runs'),
  label: LABEL_OPTION,
  seed: option('--seed', seed, 'Seed for the random order of baseline and candidate', '1'),
  quota: QUOTA_OPTION,
  allowKubernetes: toggle('--allow-kubernetes', 'Allow load on endpoints that hold Kubernetes data'),
  allowFill: toggle('--allow-fill', 'Allow prefilling a running cluster; its database file does not shrink afterward'),
  allowCompaction: toggle('--allow-compaction', 'Allow compacting the entire history of a running cluster'),
  liveEtcdAtRisk: LIVE_ETCD_OPTION,
};
