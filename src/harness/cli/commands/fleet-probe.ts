/** `etcdmark fleet probe`: probes the disk on each host of a cluster. */
import { GIB } from '../../../common/base/byte-units.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { buildStorageClassResult, buildFleetResult, type FleetLimits } from '../../jobs/disk/rules/fleet.result.ts';
import { admissionText, MOUNT, standaloneJob } from '../../measure/remote/manifest.ts';
import { parseNodeSelector } from '../../measure/remote/nodes.ts';
import { renderClassJobs, renderManifests } from '../../jobs/disk/fleet/class-manifest.ts';
import { probeClasses } from '../../jobs/disk/fleet/probe-classes.ts';
import { probeFleet } from '../../jobs/disk/fleet/probe-fleet.ts';
import { startOnNodes } from '../../measure/remote/kubernetes.ts';
import type { FleetEnvironment, StartedAgents } from '../../measure/remote/channel.ts';
import { recommendedDisk, plannedSize } from '../../rules/planning/chosen.ts';
import type { ProbeOptions } from '../../measure/probe/index.ts';
import type { Fleet } from '../../results/fleet.ts';
import type { Plan } from '../../results/plan.ts';
import { formatCommandLine } from '../../measure/setup/context.ts';
import type { Values } from '../../measure/setup/options/options.ts';
import { readPlan } from '../../jobs/plan/plan-file.ts';
import { describedLoad } from '../../jobs/plan/probed-load.ts';
import { kubernetesOptions, probeFlags, startOnHosts, defaultVolumeBytes } from '../../jobs/benchmark/remote-hosts.ts';
import { defineCommand, verdictExitCode, type CommandContext } from '../command.ts';
import type { GLOBAL_OPTIONS } from '../global-options.ts';
import { print, saveReports } from '../print.ts';
import { createProbeAutosaver } from '../probe-autosave.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { conclude } from '../../jobs/conclude.ts';
import { resolveConflicts } from '../../measure/setup/options/conflicts.ts';
import { OPTIONS, FLEET_PROBE_USAGE } from '../usage/fleet-probe.ts';

type FleetArguments = Values<typeof OPTIONS> & Values<typeof GLOBAL_OPTIONS>;

export const fleetProbeCommand = defineCommand({
  ...FLEET_PROBE_USAGE,
  run: async (given, context) => {
    const args = resolveConflicts(OPTIONS, given, context);
    const { clock, stdout } = context;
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
        return buildFleetResult({ ...measurement, hosts: [...measurement.hosts, ...failed] }, limits);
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
    return buildStorageClassResult(classes, claims.volumeBytes, limits);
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
