/** The options of a diagnosis. */
import { limitOption, STRICT_OPTION } from '../../measure/setup/limit-option.ts';
import { option, listOption, toggle } from '../../measure/setup/options/options.ts';
import { measuredSeconds, inputFile } from '../../measure/setup/options/value-kinds.ts';
import { PROMETHEUS_OPTIONS } from '../../measure/setup/prometheus-options.ts';
import { CLUSTER_OPTIONS } from '../../measure/setup/targets/options.ts';
import { TIMEOUT_OPTIONS } from '../../measure/setup/options/timeout-options.ts';

export const DIAGNOSE_OPTIONS = {
  ...CLUSTER_OPTIONS,
  durationS: option('--for', measuredSeconds, 'How long to watch the cluster; with --watch, the sliding window', '1m'),
  log: listOption('--log', inputFile, 'Log file, directory or archive, or - for stdin'),
  metrics: listOption('--metrics', inputFile, "Saved output of a member's /metrics, complete or partial"),
  offline: {
    ...toggle('--offline', 'Do not connect to etcd; use only --log, --metrics and --prometheus'),
    rules: [{ ignores: [...Object.values(CLUSTER_OPTIONS).map(({ flag }) => flag), '--for'] }],
  },
  limits: limitOption,
  strictCommits: STRICT_OPTION,
  ...TIMEOUT_OPTIONS,
  ...PROMETHEUS_OPTIONS,
};
