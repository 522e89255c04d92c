/** What a plan recommends for each member, and how to check the volume. */
import { withOptions } from '../../../../common/base/shell.ts';
import { PROVIDERS } from '../../../../common/disk-models/index.ts';
import { currentVolume, planDiskVerdict, plannedSize, recommendedDisk } from '../../../judge/plan/chosen.ts';
import { DRIVE_YEARS } from '../../../judge/plan/instance.ts';
import type { Plan } from '../../../results/plan.ts';
import { pluralize, formatBytes, formatCount, formatNumber, formatRate } from '../../../results/run/index.ts';
import {
  type Blocks,
  type Fact,
  facts,
  type Figure,
  collapsed,
  line,
  note,
  paste,
  section,
  table,
} from '../../blocks.ts';
import { AND, ifKnown, OR, roughly, joined } from '../parts.ts';
import { controlPlaneFact, givenHostFact, reserveText } from './host.ts';
import { speedText } from './volume.ts';
import { evictionText } from '../settings/setting-rows.ts';

export function hostRequirements(plan: Plan): Blocks {
  const { order, writesPerS } = plannedSize(plan);
  const { guide, writtenBytesPerYear, machine } = order;
  const { today } = plan.order;
  const wearText = (bytes: number): string =>
    `At least ${terabytes(bytes)} written per year at the average write rate. A probe reports more, because it runs a burst every minute.`;
  const basis = `Sized for ${pluralize(plan.horizon.months, 'month')} of growth, bursts of ${formatCount(order.burstWritesPerS)} writes/s (${formatRate(writesPerS.value)} on average), full list requests, compaction, defragmentation and a snapshot transfer to a new member. Assumes a dedicated volume.`;
  const comparisons = [
    today && `Without growth, the recommended volume has ${formatBytes(today.sizeBytes)}, ${speedText(plan, today)}.`,
    `For ${pluralize(guide.nodes, 'node')}, etcd’s hardware guide suggests an entire ${guide.machine} instance (${guide.cpus} vCPUs, ${guide.memoryGB} GB, ${formatCount(guide.iops)} IOPS, ${formatCount(guide.megabytesPerS)} MB/s).`,
  ];
  return [
    facts([
      instanceFact(plan, true),
      controlPlaneFact(plan),
      memoryFact(plan, true),
      // A cloud provider replaces worn drives.
      ['Drive wear', machine && machine.provider !== 'metal' ? undefined : ifKnown(writtenBytesPerYear, wearText)],
      ['Workload', basis],
    ]),
    workloadTable(plan),
    collapsed('Comparison with today’s size and the etcd hardware guide', note(joined(comparisons, ' '))),
  ];
}

export function workloadsFact(plan: Plan): Fact {
  const names = plannedSize(plan).workloads?.map(({ name }) => name);
  return ['Workloads', names && `Covers ${AND.format(names)}, one at a time`];
}

function workloadTable(plan: Plan): Blocks {
  const { workloads } = plannedSize(plan);
  if (workloads === undefined) return [];
  return [
    table({
      columns: ['Workload', 'Database', 'IOPS', 'MiB/s', 'vCPUs', 'Host memory'],
      rows: workloads.map(({ name, databaseBytes, iops, mibPerS, cpus, machineMemoryBytes }) => [
        name,
        formatBytes(databaseBytes),
        formatCount(iops),
        formatCount(mibPerS),
        formatCount(cpus),
        formatBytes(machineMemoryBytes),
      ]),
    }),
    note(
      `Each resource is sized for the workload that needs the most of it. The database’s contents and forecast are those of ${workloads[0]!.name}.`,
    ),
  ];
}

function terabytes(bytes: number): string {
  return `${formatNumber(roughly(bytes / 1e12))} TB`;
}

/** Names the etcd version where it matters: 3.5 keeps far more of its Raft log in memory. */
export function memoryFact(plan: Plan, isDetailed = false): Fact {
  const { order, machineMemoryBytes } = plannedSize(plan);
  const { memoryLimitBytes, addMemoryAtBytes = Infinity, newerMemoryBytes = Infinity, sizing } = order;
  const newer =
    isDetailed &&
    newerMemoryBytes < machineMemoryBytes &&
    `A dedicated host with ${formatBytes(newerMemoryBytes)} is enough for etcd 3.6 or later.`;
  if (plan.host)
    return [
      'Memory',
      joined([reserveText(plan, plan.host), newer, isDetailed && evictionText(plannedSize(plan).maintenance)], ' '),
    ];
  const scope =
    addMemoryAtBytes < sizing.quotaBytes &&
    !isThresholdForHost(plan) &&
    `That covers a database of ${formatBytes(addMemoryAtBytes)}.`;
  return [
    'Memory',
    ifKnown(memoryLimitBytes, (bytes) => joined([`Reserve ${formatBytes(bytes)} for etcd.`, scope, newer], ' ')),
  ];
}

/** Releases up to 1.4.0 computed `addMemoryAtBytes` for the host's memory, which is more than the container limit. */
function isThresholdForHost({ current }: Plan): boolean {
  return current === undefined;
}

/** The host requirements, independent of the instance type. */
function hostText(plan: Plan): string {
  const { order, machineMemoryBytes } = plannedSize(plan);
  const { enduranceBytes } = order.machine ?? {};
  const disk =
    enduranceBytes === undefined
      ? `sustained disk performance of ${speedText(plan, order.sustained ?? order)}`
      : `a drive with power-loss protection, rated for ${terabytes(enduranceBytes)}W over ${DRIVE_YEARS} years`;
  return `${order.cpus} vCPUs, ${formatBytes(machineMemoryBytes)} of memory, and ${disk}`;
}

export function instanceFigure(plan: Plan): Figure {
  const { host } = plan;
  if (host?.isGiven)
    return {
      label: 'Your host',
      value: pluralize(host.cpus, 'vCPU'),
      note: joined([host.type, formatBytes(host.memoryBytes), host.isShared ? 'shared' : 'for etcd alone'], ', '),
    };
  const { order, machineMemoryBytes } = plannedSize(plan);
  const { instance } = order.machine ?? {};
  return instance
    ? {
        label: 'Instance for etcd alone',
        value: `${instance.cpus} vCPUs`,
        note: `${plan.members} × ${instance.type}, ${formatBytes(instance.memoryBytes)}`,
      }
    : {
        label: 'Host for etcd alone',
        value: `${order.cpus} vCPUs`,
        note: `${formatBytes(machineMemoryBytes)} of memory`,
      };
}

export function instanceFact(plan: Plan, isDetailed = false): Fact {
  if (plan.host?.isGiven) return givenHostFact(plan.host);
  const { addMemoryAtBytes, machine } = plannedSize(plan).order;
  const { instance } = machine ?? {};
  const others = OR.format(machine?.types.slice(1) ?? []);
  const hasNoType = machine?.types.length === 0 && machine.enduranceBytes === undefined;
  const sentences = [
    instance
      ? `${instance.type} (${instance.cpus} vCPUs, ${formatBytes(instance.memoryBytes)}), for etcd alone`
      : `For etcd alone: ${hostText(plan)}`,
    isDetailed && instance && `Any type works that has ${hostText(plan)}${others && `, such as ${others}`}`,
    hasNoType && `Check which ${PROVIDERS[machine.provider].title} instance types support this`,
    addMemoryAtBytes !== undefined &&
      isThresholdForHost(plan) &&
      `Add memory if the database grows beyond ${formatBytes(addMemoryAtBytes)}`,
  ].filter(Boolean);
  return [instance ? 'Instance' : 'Host', sentences.join('. ') + (sentences.length > 1 ? '.' : '')];
}

/** The commands that verify a volume. A summary prints them without a section, so that they count toward its line limit. */
export function verificationSteps(plan: Plan, isSummary = false): Blocks {
  const { command = 'etcdmark plan' } = plan;
  if (currentVolume(plan)?.isDurabilityInDoubt) return undefined;
  const bare = {
    '--output': false,
    '--report': false,
    '--force': false,
    '--format': false,
    '--details': false,
    '--quiet': false,
  };
  const needsOtherDisk = planDiskVerdict(plan) === 'fail' && !currentVolume(plan) && command.includes('--disk');
  const volume =
    (currentVolume(plan) ?? recommendedDisk(plan))?.confidence === 'measured'
      ? 'each member’s volume'
      : 'a real volume';
  const title = needsOtherDisk ? 'Next: compare other disks' : `Next: verify ${volume} before etcd uses it`;
  const commands = needsOtherDisk
    ? [withOptions(command, { ...bare, '--disk': false, '--json': false })]
    : [
        `${withOptions(command, { ...bare, '--json': true })} > plan.json`,
        'etcdmark probe /var/lib/etcd --plan plan.json --require-mount',
      ];
  return isSummary
    ? [line(title), commands.map((text) => line(`  ${text}`))]
    : section(title, paste(commands.join('\n')));
}
