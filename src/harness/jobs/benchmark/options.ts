/** The options of a run. */
import { UsageError } from '../../../common/base/errors.ts';
import { LOAD_OPTIONS } from '../../measure/setup/load-options.ts';
import {
  grouped,
  listOption,
  option,
  toggle,
  type ValueKind,
  withRules,
  type Rule,
} from '../../measure/setup/options/options.ts';
import { keyPrefix, commaSeparated } from '../../measure/setup/options/value-kinds.ts';
import { EXECUTABLE_OPTION, KUBERNETES_OPTIONS } from './remote-options.ts';
import { STEADY_PROFILE } from '../../workload/profiles/names.ts';
import { YOUR_CLUSTER } from '../../measure/setup/options/your-cluster.ts';
import { parseSlo } from '../../workload/slo.ts';

const runPrefix: ValueKind<string> = {
  ...keyPrefix,
  parse: (value, flag) => {
    if (value !== '' && !value.endsWith('/')) return keyPrefix.parse(value, flag);
    throw new UsageError(`${flag}: '${value}' is not a key prefix: write it without a trailing slash, such as /bench`);
  },
};

const NEEDS_ENDPOINTS: Rule = {
  requires: ['--endpoints'],
  error: (flag) => `${flag} needs --endpoints: other hosts cannot reach the local cluster that etcdmark starts`,
};

export const RUN_OPTIONS = {
  ...YOUR_CLUSTER,
  profile: {
    ...YOUR_CLUSTER.profile,
    flag: 'profile',
    help: `${YOUR_CLUSTER.profile.help} (default with --nodes: ${STEADY_PROFILE})`,
    isList: false,
    isSettable: true,
  },
  prefix: option('--prefix', runPrefix, 'Key prefix for the workload (default: /etcdmark/registry)'),
  findKnee: toggle('--find-knee', 'Measure the capacity: the max throughput that meets the SLO'),
  slo: listOption(
    '--slo',
    { placeholder: 'SLO', parse: parseSlo },
    'Threshold on latency or errors, such as p95<20ms or errors<1% (repeatable)',
  ),
  onlyThresholds: toggle(
    '--only-thresholds',
    'Base the verdict only on --slo, the profile’s thresholds and the consistency check',
  ),
  ...LOAD_OPTIONS,
  ...grouped('Distributed load generation (with --endpoints)', {
    hosts: {
      ...option('--hosts', commaSeparated('HOST'), 'Run load generators on these ssh hosts'),
      rules: [{ excludes: ['--kubernetes'] }, NEEDS_ENDPOINTS],
    },
    executable: EXECUTABLE_OPTION,
    kubernetes: withRules(
      toggle('--kubernetes', 'Run load generators in pods (--generators sets how many)'),
      NEEDS_ENDPOINTS,
    ),
    ...KUBERNETES_OPTIONS,
  }),
};
