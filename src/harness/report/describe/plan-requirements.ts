/** What a plan recommends for each member, and how to check the volume. */
import { withOptions } from '../../../common/base/shell.ts';
import { PROVIDERS } from '../../../common/disk-models/index.ts';
import { plannedSize } from '../../judge/plan/chosen.ts';
import { DRIVE_YEARS } from '../../judge/plan/instance.ts';
import type { Plan } from '../../results/plan.ts';
import {
  pluralize,
  formatBytes,
  formatCount,
  formatNumber,
  formatRate,
  type Resources,
} from '../../results/run/index.ts';
import {
  type Blocks,
  type DataTable,
  type Fact,
  facts,
  type Figure,
  collapsed,
  line,
  list,
  note,
  paste,
  section,
  table,
} from '../blocks.ts';
import { ifKnown, OR, roughly } from './parts.ts';
import { formatResource, speedText } from './plan-volume.ts';

/** Compares the recommendation with current usage and etcd's hardware guide. */
function usageComparisonTable(plan: Plan): DataTable {
  const { order, ...one } = plannedSize(plan);
  const { guide } = order;
  const withoutGrowth = (key: keyof Resources): string => formatResource(plan, key, plan.order.today?.[key]);
  return {
    columns: [
      'Per member',
      'Recommended',
      'Without growth',
      plan.target ? 'Average usage' : 'Current average',
      'etcd hardware guide',
    ],
    rows: [
      [
        'Volume size',
        formatBytes(one.diskSizeBytes),
        withoutGrowth('sizeBytes'),
        formatBytes(one.databaseBytes.value),
        '–',
      ],
      [
        'IOPS',
        formatCount(order.iops),
        withoutGrowth('iops'),
        ...[one.diskWritesPerS.value, guide.iops].map(formatCount),
      ],
      [
        'Throughput',
        formatResource(plan, 'mibPerS', order.mibPerS),
        withoutGrowth('mibPerS'),
        `${formatBytes(one.diskBytesPerS.value)}/s`,
        `${formatCount(guide.megabytesPerS)} MB/s`,
      ],
      ['CPUs', `${order.cpus}`, '–', '–', `${guide.cpus}`],
      ['Memory', formatBytes(one.machineMemoryBytes), '–', formatBytes(one.memoryBytes.value), `${guide.memoryGB} GB`],
    ],
  };
}

export function requirementsSection(plan: Plan): Blocks {
  const { order, writesPerS } = plannedSize(plan);
  const { guide, writtenBytesPerYear, machine } = order;
  return section(
    'Requirements per member',
    facts([
      ['Host', hostText(plan)],
      ['Instance types', OR.format(machine?.types ?? [])],
      [
        'Drive wear',
        ifKnown(
          writtenBytesPerYear,
          (bytes) =>
            `At least ${terabytes(bytes)} written per year at the average write rate. A probe reports more, because it runs a burst every minute.`,
        ),
      ],
    ]),
    list([
      {
        title: 'Workload:',
        text: `Sized for ${pluralize(plan.horizon.months, 'month')} of growth, bursts of ${formatCount(order.burstWritesPerS)} writes/s (${formatRate(writesPerS.value)} on average), full list requests, compaction, defragmentation and a snapshot transfer to a new member. Assumes a dedicated volume.`,
      },
    ]),

    collapsed('Comparison with average usage and the etcd hardware guide', [
      table(usageComparisonTable(plan)),
      note(
        `The hardware guide’s figures are for an entire ${guide.machine} instance, its example for ${pluralize(guide.nodes, 'node')}.`,
      ),
    ]),
  );
}

function terabytes(bytes: number): string {
  return `${formatNumber(roughly(bytes / 1e12))} TB`;
}

/** Names the etcd version where it matters: 3.5 keeps far more of its Raft log in memory. */
export function memoryFact(plan: Plan): Fact {
  const { memoryLimitBytes: limitBytes, newerMemoryLimitBytes: newerBytes = limitBytes } = plannedSize(plan).order;
  const newer = newerBytes && newerBytes !== limitBytes ? ` (${formatBytes(newerBytes)} for etcd 3.6 or later)` : '';
  return ['Memory', ifKnown(limitBytes, (bytes) => `${formatBytes(bytes)} as a container limit${newer}`)];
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
  const { order, machineMemoryBytes } = plannedSize(plan);
  const { instance } = order.machine ?? {};
  return instance
    ? {
        label: 'Instance',
        value: `${instance.cpus} vCPUs`,
        note: `${instance.type}, ${formatBytes(instance.memoryBytes)}`,
      }
    : { label: 'Host', value: `${order.cpus} vCPUs`, note: `${formatBytes(machineMemoryBytes)} of memory` };
}

export function instanceFact(plan: Plan): Fact {
  const { addMemoryAtBytes, machine } = plannedSize(plan).order;
  const { instance } = machine ?? {};
  const hasNoType = machine?.types.length === 0 && machine.enduranceBytes === undefined;
  const sentences = [
    instance ? `${instance.type} (${instance.cpus} vCPUs, ${formatBytes(instance.memoryBytes)})` : hostText(plan),
    hasNoType && `Check which ${PROVIDERS[machine.provider].title} instance types support this`,
    addMemoryAtBytes !== undefined && `Add memory if the database grows beyond ${formatBytes(addMemoryAtBytes)}`,
  ].filter(Boolean);
  return [instance ? 'Instance' : 'Host', sentences.join('. ') + (sentences.length > 1 ? '.' : '')];
}

/** The commands that verify a volume. A summary prints them without a section, so that they count toward its line limit. */
export function verificationSteps({ command = 'etcdmark plan' }: Plan, isSummary = false): Blocks {
  const save = `${withOptions(command, { '--output': false, '--report': false, '--force': false, '--format': false, '--details': false, '--quiet': false, '--json': true })} > plan.json`;
  const title = 'Next: verify a real volume before etcd uses it';
  const commands = [save, 'etcdmark probe /var/lib/etcd --plan plan.json --require-mount'];
  return isSummary
    ? [line(title), commands.map((text) => line(`  ${text}`))]
    : section(title, paste(commands.join('\n')));
}
