/** `etcdmark fleet probe`: probes the disk on each host of a cluster. */
import { GIB } from '../../../common/base/byte-units.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { buildStorageClassResult, buildFleetResult, type FleetLimits } from '../../assemble/fleet.ts';
import {
  admissionText,
  MOUNT,
  parseNodeSelector,
  renderClassJobs,
  probeClasses,
  probeFleet,
  standaloneJob,
  startOnNodes,
  renderManifests,
  type FleetEnvironment,
  type StartedAgents,
} from '../../fleet/index.ts';
import { DISTRIBUTION_IDS } from '../../host/distributions.ts';
import { recommendedDisk, plannedSize } from '../../judge/plan/chosen.ts';
import { parseBudget, WAL_BUDGETS, type ProbeOptions } from '../../probe/index.ts';
import type { Fleet } from '../../results/fleet.ts';
import type { Plan } from '../../results/plan.ts';
import { upgradeHost } from '../../store/upgrade.ts';
import { formatCommandLine } from '../../tasks/context.ts';
import { grouped, listOption, option, toggle, type Values, withRules } from '../../tasks/options/options.ts';
import {
  oneOf,
  milliseconds,
  measuredSeconds,
  text,
  wholeNumber,
  commaSeparated,
} from '../../tasks/options/value-kinds.ts';
import { ACCEPTANCE_OPTIONS, readPlan } from '../../tasks/disk/plan-file.ts';
import { STRICT_HOST_OPTION, STRICT_OPTION } from '../../tasks/diagnosis/limit-option.ts';
import { PROBED_CLUSTER } from '../../tasks/disk/probe.ts';
import { describedLoad } from '../../tasks/disk/probed-load.ts';
import { type ClusterArguments, isCount, CLUSTER_FLAGS } from '../../tasks/options/your-cluster.ts';
import {
  CLASS_OPTIONS,
  EXECUTABLE_OPTION,
  KUBERNETES_OPTIONS,
  kubernetesOptions,
  probeFlags,
  startOnHosts,
  defaultVolumeBytes,
  DEFAULT_PEER_PORT,
  NEEDS_KUBERNETES,
} from '../../tasks/targets/remote-hosts.ts';
import { defineCommand, verdictExitCode, type CommandContext } from '../command.ts';
import type { GLOBAL_OPTIONS } from '../global-options.ts';
import { DETAILS_OPTION, print, REPORT_OPTION, UNSHARED_CI_OPTIONS, saveReports } from '../print.ts';
import { createProbeAutosaver } from '../probe-autosave.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { SUMMARIES } from '../summaries.ts';
import { conclude } from '../../tasks/conclude.ts';
import { resolveConflicts } from '../../tasks/options/conflicts.ts';

const OPTIONS = {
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
  // For backward compatibility, --nodes also accepts a node selector.
  nodes: {
    ...PROBED_CLUSTER.nodes,
    isForOthers: () => false,
    read: (texts: readonly string[]) => (isCount(texts[0] ?? '0') ? PROBED_CLUSTER.nodes.read(texts) : texts[0]),
  },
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

type FleetArguments = Omit<Values<typeof OPTIONS>, 'nodes'> & ClusterArguments & Values<typeof GLOBAL_OPTIONS>;

export const fleetProbeCommand = defineCommand({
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
  run: async ({ nodes, ...given }, context) => {
    const selection = typeof nodes === 'string' ? { nodes: undefined, nodeSelector: nodes } : { nodes };
    const args = resolveConflicts(OPTIONS, { ...given, ...selection }, context);
    const { clock, stdout } = context;
    if (typeof nodes === 'string' && !args.kubernetes && !context.presetFlags?.includes('--nodes')) {
      context.stderr.write(
        `etcdmark: --nodes ${nodes} is not used without --kubernetes: to set the cluster size, pass a number\n`,
      );
    }
    if (args.storageClasses.length > 0) return qualifyClasses(args, context);
    if (args.printYaml) {
      stdout.write(renderJobManifest(args));
      return EXIT.done;
    }
    const options = probeOptions(args, context);
    const startedAt = new Date(clock.wallMs()).toISOString();
    const path = args.kubernetes ? MOUNT : args.path;
    const { agents, failed, close } = args.kubernetes
      ? await startPods(args, context)
      : await startOnHosts(args, context);
    try {
      const probe = { path, requireMount: args.requireMount, ...options };
      return await measureAndPrint(args, context, startedAt, async (environment, limits) => {
        const plan = { probe, allAtOnce: args.allAtOnce, peerPort: args.peerPort };
        const measurement = await probeFleet(agents, plan, environment);
        return buildFleetResult({ ...measurement, hosts: [...measurement.hosts.map(upgradeHost), ...failed] }, limits);
      });
    } finally {
      await close();
    }
  },
});

function probeOptions(args: FleetArguments, context: CommandContext): Omit<ProbeOptions, 'path'> {
  const { budget, strictCommits, strictHost, durationS } = args;
  const { growing: _growing, ...load } = describedLoad(args, context);
  return {
    budget,
    isStrict: strictCommits,
    isStrictHost: strictHost,
    ...load,
    ...definedOf({ durationS }),
  };
}

async function qualifyClasses(args: FleetArguments, context: CommandContext): Promise<number> {
  // Validate the options even with --print-yaml, so that a bad profile fails here and not in a pod.
  const probe = probeOptions(args, context);
  const plan = args.plan === undefined ? undefined : readPlan(args.plan, context);
  const claims = {
    ...kubernetesOptions(args, context),
    classes: args.storageClasses,
    volumeBytes:
      args.volumeBytes ?? (plan && plannedVolumeBytes(plan)) ?? defaultVolumeBytes(probe.database?.quotaBytes),
    nodes: args.nodeSelector === undefined ? [] : parseNodeSelector(args.nodeSelector),
    tolerated: args.tolerate,
  };
  if (args.printYaml) {
    context.stdout.write(renderClassJobs(claims, probeFlags(args), args.durationS));
    return EXIT.done;
  }
  const startedAt = new Date(context.clock.wallMs()).toISOString();
  return measureAndPrint(args, context, startedAt, async (environment, limits) => {
    const classes = await probeClasses(claims, probe, environment);
    return buildStorageClassResult(classes.map(upgradeHost), claims.volumeBytes, limits);
  });
}

/** Uses the size of the recommended disk, which may be larger than the data requires in order to reach its performance. */
function plannedVolumeBytes(plan: Plan): number {
  const chosen = recommendedDisk(plan);
  return chosen === undefined ? plannedSize(plan).diskSizeBytes : Math.ceil(chosen.sizeGiB) * GIB;
}

/** Resolves to the exit code. */
async function measureAndPrint(
  args: FleetArguments,
  context: CommandContext,
  startedAt: string,
  measure: (environment: FleetEnvironment, limits: FleetLimits) => Promise<Fleet>,
): Promise<number> {
  const { clock, signal, progress } = context;
  const autosaver = createProbeAutosaver(context);
  const measured = await measure(
    { clock, signal, progress, onPartial: autosaver.soFar },
    { warnAboveMs: args.warnAboveMs, accepted: args.accept },
  );
  const fleet = await conclude({ ...measured, startedAt, command: formatCommandLine(context.argv) }, context);
  await print(fleet, args, context, { details: args.details });
  await autosaver.end(fleet.hosts.flatMap(({ probe }) => probe ?? []));
  await saveReports(fleet, args, context);
  if (fleet.hosts.every(({ probe }) => probe === undefined)) return EXIT.operationError;
  return verdictExitCode(fleet.accepted === true ? 'pass' : fleet.verdict);
}

function startPods(args: FleetArguments, context: CommandContext): Promise<StartedAgents> {
  const { path, nodeSelector, tolerate, distribution } = args;
  context.progress.update({ phase: 'starting a pod on each node', elapsedS: 0 });
  return startOnNodes({
    ...kubernetesOptions(args, context),
    selector: nodeSelector,
    path,
    distribution,
    tolerated: tolerate,
  });
}

function renderJobManifest(args: FleetArguments): string {
  const { image, path, distribution, tolerate, nodeSelector, namespace = 'NAMESPACE' } = args;
  const nodes = nodeSelector === undefined ? undefined : parseNodeSelector(nodeSelector);
  const job = standaloneJob(
    { image, path, distribution, nodes, tolerated: tolerate },
    probeFlags(args),
    args.durationS,
  );
  const notes = [
    admissionText(namespace, distribution === 'openshift'),
    'Set completions and parallelism to the number of etcd nodes. Each result is labeled with its node.',
    'If a node appears twice, another node was cordoned, tainted or down.',
    'Read the results: kubectl logs --selector app.kubernetes.io/instance=etcdmark-probe --container probe',
  ];
  return renderManifests(notes, [job]);
}
