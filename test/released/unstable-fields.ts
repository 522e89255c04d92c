/** JSON paths that a measurement prints only on some hosts, or only with some verdicts. */
import { isCode, without } from './fields.ts';

/** Paths that only some machines give, or only a slow or a quick one. Each also stands for the paths below it. */
const OF_MACHINE = ['warnings', 'stalls', 'environment.virtualization', 'environment.os'];
export const OF_RUNS_MACHINE = [
  ...OF_MACHINE,
  ...['events', 'samples[].spanS', 'samples[].metrics.cpuPausedPercent', 'target.volume', 'generator.because'],
  ...['rollout.readyS', 'rollout.etcdWriteMs', 'rollout.decidedBy', 'rollout.leastReadyS', 'rollout.sentShare'],
  // An assessment probes a second time only if the host was short of CPU. laws/assessment.long.test.ts covers that case.
  ...['workloadProbe', 'facts.hasBuiltInThresholds'],
];
export const OF_PROBES_MACHINE = [
  ...OF_MACHINE,
  ...['volume', 'host', 'deviceUse', 'database.roomBytes', 'database.advisedQuotaBytes', 'traits.coldRead'],
  ...['longestSync', 'hiccups', 'maxRateWithinBudgetPerS', 'p99IntervalMs', 'secondsToDecide', 'decidedBy', 'next'],
  ...['checks[].isWarning', 'checks[].doubt', 'checks[].because', 'checks[].next', 'hostDelays.throttledShare'],
  'traits.mayBeBurst',
];

const UNSTABLE_IN_SHORT_RUN = [
  ...OF_RUNS_MACHINE,
  // These depend on the verdict.
  ...['cause', 'reasons', 'findings', 'bottleneck', 'phases[].bottleneck', 'steadyState'],
  // A busy host can miss every sample in one second.
  ...['server', 'samples', 'series[].completed', 'generator.ceilingPerS', 'generator.eventLoopDelayP99Ms'],
  // Evidence and costs follow the measured figures, and one slow fsync raises the election timeout.
  ...['recommendations[].because', 'recommendations[].cost'],
  ...['recommended', 'settle'].map((field) => `recommendations[setting=election-timeout].${field}`),
];

const UNSTABLE_IN_SHORT_PROBE = [
  ...OF_PROBES_MACHINE,
  // These depend on the verdict.
  ...['cause', 'causeCode', 'isProlonged', 'checks[].remedy', 'checks[].cause', 'checks[].causeCode'],
  // A slow disk may not finish a commit in one second.
  ...['backendCommitMs', 'checks[id=backend-commit]', 'checks[id=write-wait]', 'hostDelays.split.net'],
  // A fast disk has no slow commits.
  'slowCommits',
  // A busy host may never be quiet, and not every kernel has these counters.
  ...['split.quiet', 'split.representative', 'split.delayOnsets'].map((field) => `hostDelays.${field}`),
  ...['stealByCpu', 'saturatedShare'].map((field) => `hostDelays.${field}`),
  // These depend on the volume, and on other processes that use it.
  ...['checks[id=size]', 'liveEtcd'],
];

const ENVIRONMENT = ['instanceType', 'cpuLimit', 'memoryLimitBytes'].map((field) => `environment.${field}`);
const RUN = [...UNSTABLE_IN_SHORT_RUN, ...ENVIRONMENT];
const PROBE = [...UNSTABLE_IN_SHORT_PROBE, ...ENVIRONMENT];

const HOST = ['environment.virtualization', 'environment.os', ...ENVIRONMENT];
const GATE = [
  ...HOST,
  // These depend on the verdict, and on the number of pairs that fit into the time budget.
  ...['disk', 'explanation', 'results[].interval', 'results[].member', 'results[].outliers', 'results[].doubt'],
  // A busy host may not finish a commit in one slice.
  ...['baseline', 'candidate'].map((side) => `pairs[].${side}.backendCommitP99Ms`),
];

const UNSTABLE_BY_COMMAND: Readonly<Record<string, readonly string[]>> = {
  run: RUN,
  probe: PROBE,
  fleet: [...HOST, 'warnings', 'next', 'reasons', 'timeouts', ...PROBE.map((path) => `hosts[].probe.${path}`)],
  gate: [...GATE, ...GATE.map((path) => `documents[].${path}`)],
  diagnose: [
    ...HOST,
    ...['members[].local.disks', 'checks[].isLimited', 'checks[].next'],
    // These depend on the verdict.
    ...['causes', 'evidence', 'member', 'steps'],
  ],
  backup: HOST,
  assess: [
    'decision',
    ...PROBE.map((path) => `disk.${path}`),
    // Each run repeats the assessment's probe.
    ...[...RUN, 'disk'].map((path) => `runs[].${path}`),
  ],
};

/** The unstable paths of a call. Undefined if the call measures nothing, so that its output is the same on every host. */
function unstablePaths(call: string): readonly string[] | undefined {
  return /--from-fio|--dry-run|--offline/.test(call) ? undefined : UNSTABLE_BY_COMMAND[call.split(' ')[0]!];
}

export function isMeasurement(call: string): boolean {
  return unstablePaths(call) !== undefined;
}

/** Paths that a call no longer prints because its result was corrected. Other calls still print them. CHANGELOG.md names each. */
const CORRECTED: Readonly<Record<string, readonly string[]>> = {
  'plan --profile event-flood --disk gp3 --json --quiet': [
    // Expiring events are no WAL syncs, so the default volume is sufficient and no larger one is offered.
    'disks[name=gp3:30GiB:3500iops]',
    'order.present.lacks',
    // A list of an hour's events outlasts its revision, and would do so sooner with a shorter compaction interval.
    'verdict = pass',
    'reason = ok',
    'answer.state = fits',
    'remedies[].id = compact-sooner',
  ],
  // The upgraded volume no longer gets throughput only to copy the database.
  'plan --nodes 5000 --disk gp3 --json --quiet': ['disks[name=gp3:30GiB:3200iops:210MiB/s]', 'limits[].next.mibPerS'],
  // A container's memory limit is not a hardware limit.
  'plan --set jobs=300 --disk gp3 --json --quiet': ['jobsFit.allowed.limit = memory'],
  // The p99 of a few commits is too little evidence for a warning.
  'advise ../2722733/assess --json --quiet': ['findings[code=slow-backend-commit]'],
  // Since 1.4.0, the disk and quota are sized for the database after the steps. The `compact` step also defragments.
  'plan --nodes 100 --database-size 7GiB --quota 8GiB --disk gp3 --json --quiet': [
    'disks[name=gp3:30GiB:3000iops:385MiB/s]',
    // The time to copy the database is no reason to upgrade a volume.
    'disks[name=gp3:30GiB:3000iops:210MiB/s]',
    'disks[name=gp3].reason = below-recommended',
    'order.quota.id = maximum',
    'outlook.steps[].id = defragment',
  ],
};

/** The ratings that changed when 1.5.0 refitted the disk models. */
const REFITTED = [
  'disks[].confidence = medium',
  ...['io2', 'azure-standard-ssd'].flatMap((name) => [
    `disks[name=${name}].confidence = low`,
    `disks[name=${name}].verdict = inconclusive`,
  ]),
];

/** A plan called a setting `change` although it advised keeping it. Only these calls keep their quota. */
function listKeptSettings(call: string): string[] {
  if (!call.startsWith('plan ')) return [];
  const keepsQuota = /--object secrets=|--quota 8GiB/.test(call);
  const settings = ['heartbeat-interval', 'election-timeout', ...(keepsQuota ? ['quota-backend-bytes'] : [])];
  return settings.map((setting) => `settings[setting=${setting}].answer = change`);
}

/** The fields that a call prints on every host, even a busy one. The codes of a measurement depend on the host. */
export function stableFields(call: string, fields: readonly string[]): string[] {
  const kept = without(
    unstablePaths(call) ?? [...REFITTED, ...listKeptSettings(call), ...(CORRECTED[call] ?? [])],
    fields,
  );
  return isMeasurement(call) ? kept.filter((field) => !isCode(field)) : kept;
}
