/** The options of an assessment. */
import { LONG_WORKLOAD_S } from '../../rules/thresholds.ts';
import { STRICT_HOST_OPTION } from '../../measure/setup/limit-option.ts';
import { LOAD_OPTIONS } from '../../measure/setup/load-options.ts';
import { option, withRules, type Rule } from '../../measure/setup/options/options.ts';
import { existingDirectory, measuredSeconds } from '../../measure/setup/options/value-kinds.ts';
import { ACCEPTANCE_OPTIONS, PLAN_RULE, ENDURANCE_OPTION, KNEE_OPTIONS } from './probe-options.ts';
import { DEFAULT_MEMBERS } from '../../measure/setup/targets/options.ts';
import { withDefaults, WORKLOAD_FLAGS } from '../../measure/setup/options/your-cluster.ts';

/**
 * Default workload duration: enough requests for a p99 per request class, and the minimum for ci-200-jobs to reach full
 * concurrency.
 */
export const DEFAULT_WORKLOAD_S = 10;

/** The workloads that stress a control plane most: a release rollout, an event flood, and many CI jobs. */
export const DEFAULT_PROFILES = ['kubectl-apply-storm', 'event-flood', 'ci-200-jobs'];

/** One CPU per member and one for the load generator. With fewer, the workloads would measure CPU contention. */
export const MIN_CPUS_FOR_THREE_MEMBERS = DEFAULT_MEMBERS + 1;

/** A --profile on the command line replaces the plan's workloads. */
const usesPlannedWorkloads: Rule['when'] = ({ profile }, presetFlags) =>
  (profile as readonly string[]).length === 0 || presetFlags.includes('--profile');

const PROBE_FLAGS = ['--probe-duration', '--endurance', '--strict-host', '--find-knee'];

export const ASSESS_OPTIONS = {
  path: option(
    'path',
    existingDirectory,
    'Directory to probe, also used for the members’ data (default: the current directory)',
  ),
  ...ACCEPTANCE_OPTIONS,
  plan: {
    ...ACCEPTANCE_OPTIONS.plan,
    rules: [{ ...PLAN_RULE, overrides: WORKLOAD_FLAGS, when: usesPlannedWorkloads }],
  },
  ...withDefaults({ profile: `those of --plan, or ${DEFAULT_PROFILES.join(', ')}` }),
  probeDurationS: option(
    '--probe-duration',
    measuredSeconds,
    'Duration of the disk probe (default: 1m, or up to 5m if a result is close to its limit)',
  ),
  ...KNEE_OPTIONS,
  enduranceBytes: ENDURANCE_OPTION,
  strictHost: STRICT_HOST_OPTION,
  ...LOAD_OPTIONS,
  endpoints: withRules(LOAD_OPTIONS.endpoints, { ignores: PROBE_FLAGS, without: ['path'] }),
  members: {
    ...LOAD_OPTIONS.members,
    help: `Number of members to start (default: 3, or 1 with several disks or fewer than ${MIN_CPUS_FOR_THREE_MEMBERS} CPUs)`,
  },
  diskModel: {
    ...withRules(LOAD_OPTIONS.diskModel, { ignores: [...PROBE_FLAGS, '--require-mount'], withSeveral: true }),
    help: 'Simulate a disk, or compare several: nvme,ssd,gp3,io2 (see etcdmark disks), or files from probe --save-model',
  },
  dataRoot: {
    ...LOAD_OPTIONS.dataRoot,
    help: 'Directory for the members’ data (default: the probed path)',
  },
  durationS: option(
    '--duration',
    measuredSeconds,
    `Fixed duration of each workload (default: ${DEFAULT_WORKLOAD_S}s; an unclear result is rerun for ${LONG_WORKLOAD_S}s, unless you compare disk models)`,
  ),
};
