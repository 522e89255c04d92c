/** What a plan recommends for each member, and how to check the volume. */
import { withOptions } from '../../../../common/base/shell.ts';
import { PROVIDERS } from '../../../../common/disk-models/index.ts';
import { currentVolume, planDiskVerdict, plannedSize, recommendedDisk } from '../../../judge/plan/chosen.ts';
import { DRIVE_YEARS } from '../../../judge/plan/instance.ts';
import type { Plan } from '../../../results/plan.ts';
import { pluralize, formatBytes, formatCount, formatNumber, formatRate } from '../../../format/figures.ts';
import {
  type Blocks,
  type Fact,
  facts,
  collapsed,
  line,
  note,
  paragraph,
  paste,
  section,
  table,
} from '../../blocks.ts';
import { ifKnown, midSentence, roughly, joined } from '../phrases.ts';
import { choicesText, listText } from '../../../wording/wording.ts';
import { coversDisk, coversInstance, hasAction, estimatesExistingCluster, isOrder } from './coverage.ts';
import { observedMemoryText, controlPlaneFact, givenHostFact, sizeText, withSettingText } from './host.ts';
import { leastMemoryText, reservationText } from './memory.ts';
import { isMostlyUnexplained } from './outlook.ts';
import { speedText } from './volume.ts';
import { evictionText } from '../settings/setting-rows.ts';

export function hostRequirements(plan: Plan): Blocks {
  const { order, writesPerS } = plannedSize(plan);
  const { guide, writtenBytesPerYear, machine } = order;
  const { today } = plan.order;
  const wearText = (bytes: number): string =>
    `At least ${terabytes(bytes)} written per year at the average write rate. A probe reports more, because it runs a burst every minute.`;
  const growth = plan.growthPerMonth === 0 ? '' : `${pluralize(plan.horizon.months, 'month')} of growth, `;
  const basis = `Sized for ${growth}bursts of ${formatCount(order.burstWritesPerS)} writes/s (${formatRate(writesPerS.value)} on average), full list requests, compaction, defragmentation and a snapshot transfer to a new member.`;
  const rollout =
    order.sizing.isKubernetes &&
    plan.jobs === undefined &&
    'Most IOPS go to the burst of a single rollout, so a small cluster needs nearly as many as a large one.';
  const guideHost = coversInstance(plan) ? `an entire ${guide.machine} instance` : 'a dedicated host';
  const comparisons = [
    today && `Without growth, the recommended volume has ${formatBytes(today.sizeBytes)}, ${speedText(plan, today)}.`,
    `For ${pluralize(guide.nodes, 'node')}, etcd’s hardware guide suggests ${guideHost} (${guide.cpus} vCPUs, ${guide.memoryGB} GB, ${formatCount(guide.iops)} IOPS, ${formatCount(guide.megabytesPerS)} MB/s).`,
  ];
  return [
    facts([
      instanceFact(plan),
      controlPlaneFact(plan),
      memoryFact(plan),
      // A cloud provider replaces worn drives.
      ['Drive wear', machine && machine.provider !== 'metal' ? undefined : ifKnown(writtenBytesPerYear, wearText)],
      ['Workload', joined([basis, rollout, plan.answer === undefined && 'Assumes a dedicated volume.'], ' ')],
    ]),
    workloadTable(plan),
    collapsed('Comparison with today’s size and the etcd hardware guide', note(joined(comparisons, ' '))),
  ];
}

export function workloadsFact(plan: Plan): Fact {
  const names = plannedSize(plan).workloads?.map(({ name }) => name);
  return ['Workloads', names && `Covers ${listText(names)}, one at a time`];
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
function memoryFact(plan: Plan): Fact {
  const { order, machineMemoryBytes, maintenance } = plannedSize(plan);
  const { newerMemoryBytes = Infinity } = order;
  const sentences = [
    reservationText(plan),
    newerMemoryBytes < machineMemoryBytes &&
      `That is for etcd before 3.6. With a later version, a host for etcd alone needs ${formatBytes(newerMemoryBytes)} instead of ${formatBytes(machineMemoryBytes)}.`,
    isOrder(plan) && 'The memory covers the estimated database, not a full quota.',
    observedMemoryText(plan),
    coversDisk(plan) && evictionText(maintenance),
  ];
  return ['Memory', joined(sentences, ' ')];
}

/** The host requirements, independent of the instance type. */
function hostText(plan: Plan): string {
  const { order, machineMemoryBytes } = plannedSize(plan);
  return `${order.cpus} vCPUs, ${leastMemoryText(plan, machineMemoryBytes)} of memory${withSettingText(plan)}, and ${hostDiskText(plan)}`;
}

function hostDiskText(plan: Plan): string {
  const { order } = plannedSize(plan);
  const { enduranceBytes } = order.machine ?? {};
  return enduranceBytes === undefined
    ? `sustained disk performance of ${speedText(plan, order.sustained ?? order)} (with fast maintenance)`
    : `a drive with power-loss protection, rated for ${terabytes(enduranceBytes)}W over ${DRIVE_YEARS} years`;
}

function instanceFact(plan: Plan): Fact {
  if (plan.host?.isGiven) return givenHostFact(plan.host);
  if (!coversInstance(plan)) return ['Host', `For etcd alone, in a common size: ${hostText(plan)}`];
  const { machine } = plannedSize(plan).order;
  const { instance } = machine ?? {};
  const others = choicesText(machine?.types.slice(1) ?? []);
  const hasNoType = machine?.types.length === 0 && machine.enduranceBytes === undefined;
  const { sharedHost } = plan.answer ?? {};
  const sharedType = sharedHost && (sharedHost.type ?? sizeText(sharedHost));
  const sentences = [
    sharedType && sharedType !== instance?.type && `${sharedType} for the whole control plane`,
    instance
      ? `${instance.type} (${instance.cpus} vCPUs, ${formatBytes(instance.memoryBytes)}), for ${sharedType === instance.type ? 'the whole control plane' : 'etcd alone'}`
      : `For etcd alone, in a common size: ${hostText(plan)}`,
    instance &&
      `Instead of ${instance.type}, any type${others && `, such as ${others},`} works if it is at least as large and has ${hostDiskText(plan)}`,
    hasNoType && `Check which ${PROVIDERS[machine.provider].title} instance types support this`,
  ].filter(Boolean);
  return [instance ? 'Instance' : 'Host', sentences.join('. ') + (sentences.length > 1 ? '.' : '')];
}

/** An existing cluster has its own data to plan from. A new volume can be verified before etcd uses it. */
function findNextStep(plan: Plan): { text: string; commands: string[] } | undefined {
  const { command = 'etcdmark plan', order } = plan;
  if (currentVolume(plan)?.isDurabilityInDoubt) return undefined;
  const bare = Object.fromEntries(OUTPUT_FLAGS.map((flag) => [flag, false]));
  if (planDiskVerdict(plan) === 'fail' && !currentVolume(plan) && command.includes('--disk'))
    return { text: 'Compare other disks', commands: [withOptions(command, { ...bare, '--disk': false })] };
  if (isMostlyUnexplained(plan) && !command.includes('--snapshot'))
    return { text: 'See what fills the database', commands: ['etcdmark plan --snapshot BACKUP --details'] };
  if (order.sizing.isMeasured) return { text: 'Check the disks, on a member’s host', commands: ['etcdmark diagnose'] };
  if (estimatesExistingCluster(plan))
    return { text: 'Plan from the cluster’s own data', commands: ['etcdmark plan --apiserver ~/.kube/config'] };
  if (hasAction(plan, 'probe')) return undefined;
  const isProbed = (currentVolume(plan) ?? recommendedDisk(plan))?.confidence === 'measured';
  return {
    text: `Verify ${isProbed ? 'each member’s' : 'a real'} volume before etcd uses it`,
    commands: [
      `${withOptions(command, { ...bare, '--json': true })} > plan.json`,
      'etcdmark probe /var/lib/etcd --plan plan.json --require-mount',
    ],
  };
}

const OUTPUT_FLAGS = ['--output', '--report', '--force', '--format', '--details', '--quiet', '--json'];

/** For a summary, which has a next step only if there is nothing else to do. */
export function nextStep(plan: Plan): Blocks {
  const isDone = plan.answer?.state === 'fits' || (planDiskVerdict(plan) === 'fail' && !currentVolume(plan));
  const next = isDone && !plan.managed ? findNextStep(plan) : undefined;
  return next && [line(`Next: ${midSentence(next.text)}`), next.commands.map((command) => line(`  ${command}`))];
}

export function nextStepSection(plan: Plan): Blocks {
  const next = findNextStep(plan);
  return next && section('Next step', paragraph(`${next.text}:`), paste(next.commands.join('\n')));
}
