/** The plans of releases up to 1.7.0 have no rows. Their pages show what they stored. */
import { formatBytes, formatCount, formatMonth } from '../../../base/format/figures.ts';
import type { Requirement } from '../../../results/plan-limits.ts';
import type { Version1Plan } from '../../../results/plan.ts';
import { answer, type Blocks, list, section, table } from '../../../report/blocks.ts';
import { ifKnown, reasonList } from '../../../report/parts/phrases.ts';
import { databaseText } from './basis.ts';
import { resourceTypeTable, usageTable } from './estimates.ts';
import { listWarnings } from './lines.ts';
import { RESOURCE_WORDS } from './rows.ts';
import { plannedSize, shownDisk } from '../../../report/parts/stored-plan.ts';
import { layOut } from './summary.ts';
import { speedText, throughputOf } from '../../../report/parts/plan-words.ts';

/** The earliest plans have usage estimates, but no recommendation. */
export function describePlanWithoutOrder(plan: Version1Plan): Blocks {
  const { disks, databaseBytes, quotaBytes, diskSizeBytes, machineMemoryBytes } = plannedSize(plan);
  const text = `This plan is from an earlier release and leaves no room for bursts or growth (${formatBytes(quotaBytes.value)} quota, ${formatBytes(diskSizeBytes)} volume, ${formatBytes(machineMemoryBytes)} of memory). Run etcdmark plan again before you provision.`;
  return [
    answer({
      subject: 'Capacity plan',
      text: `The estimated database size is ${formatBytes(databaseBytes.value)}.`,
      second: { mark: 'warning', text },
      about: plan.source,
    }),
    reasonList(disks.map((disk) => ({ verdict: disk.verdict, text: `${disk.name}: ${disk.text}` }))),
    section('Database contents', resourceTypeTable(plan)),
    section('Resource usage per member', usageTable(plan)),
  ];
}

/** A plan within another result has no stored headline. */
export function earlierSummary(plan: Version1Plan): Blocks {
  const { order, diskSizeBytes, machineMemoryBytes } = plannedSize(plan);
  const disk = shownDisk(plan);
  const text = plan.text ?? (disk ? `${disk.name}: ${disk.text}.` : 'No disk is sufficient.');
  const steps = plan.outlook.steps.map(({ text, command }) => ({ text, code: command }));
  const needs = `${formatBytes(diskSizeBytes)}, ${speedText(plan, order)} per member, on ${order.cpus} vCPUs and ${formatBytes(machineMemoryBytes)}.`;
  return layOut(plan, { text, detail: databaseText(plan) }, (hasHints) => [
    [requirementsTable(plan), list(steps, 'steps')],
    [
      ['Needs', plan.managed || plan.requirements ? undefined : needs],
      [
        'Memory',
        plan.managed || plan.host
          ? undefined
          : ifKnown(order.memoryLimitBytes, (bytes) => `Reserve ${formatBytes(bytes)} for etcd.`),
      ],
      ...listWarnings(plan, hasHints),
      ['Next', `An earlier release made this plan on ${plan.horizon.from}. Plan again before you buy.`],
    ],
  ]);
}

/** The table of release 1.7.0. */
function requirementsTable(plan: Version1Plan): Blocks {
  const amountText = ({ resource }: Requirement, value: number | null, isAvailable = false): string => {
    if (value === null) return 'unknown';
    if (resource === 'mibPerS') return throughputOf(plan, value, isAvailable);
    return resource.endsWith('Bytes') ? formatBytes(value) : formatCount(value);
  };
  return table({
    columns: ['Per member', 'Available', 'Needed', `By ${formatMonth(plan.horizon.until)}`, 'Runs out'],
    rows: (plan.requirements ?? []).map((row) => [
      row.resource === 'writesPerS' ? 'Writes/s' : RESOURCE_WORDS[row.resource].name,
      amountText(row, row.has, true) + (row.basis === 'current' ? '' : ` (${row.basis})`),
      amountText(row, row.today),
      amountText(row, row.atHorizon),
      ifKnown(row.day, formatMonth) ?? '–',
    ]),
  });
}
