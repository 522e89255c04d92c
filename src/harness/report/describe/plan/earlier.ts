/** Renders the plans of releases up to 1.7.0, which have no answer, from what they stored. */
import { currentVolume, plannedSize, recommendedDisk } from '../../../judge/plan/chosen.ts';
import type { Requirement } from '../../../results/plan-limits.ts';
import type { Version1Plan } from '../../../results/plan.ts';
import { formatBytes, formatCount, formatMonth } from '../../../format/figures.ts';
import { answer, type Blocks, type DataTable, facts, list, note, section, table } from '../../blocks.ts';
import { ifKnown, joined, reasonList } from '../phrases.ts';
import { SUBJECT } from './answer.ts';
import { comparisonTable, shownDisks } from './disks.ts';
import { allEstimates, databaseEstimateText, resourceTypeTable } from './estimates.ts';
import { clusterLine, databaseText, growthFactor, nameText } from './growth.ts';
import { emergencyText, forecastMonth, stepsNote } from './outlook.ts';
import { settingsFacts } from './settings.ts';
import { formatAvailable, formatResource, volumeTable } from './volume.ts';

/** The earliest plans have usage estimates, but no recommendation. */
export function describePlanWithoutOrder(plan: Version1Plan): Blocks {
  const { disks, quotaBytes, diskSizeBytes, machineMemoryBytes } = plannedSize(plan);
  const text = `This plan is from an earlier release and leaves no room for bursts or growth (${formatBytes(quotaBytes.value)} quota, ${formatBytes(diskSizeBytes)} volume, ${formatBytes(machineMemoryBytes)} of memory). Run etcdmark plan again before you provision.`;
  return [
    answer({
      subject: SUBJECT,
      text: databaseEstimateText(plan),
      second: { mark: 'warning', text },
      about: plan.source,
    }),
    reasonList(disks.map((disk) => ({ verdict: disk.verdict, text: `${disk.name}: ${disk.text}` }))),
    section('Database contents', table(resourceTypeTable(plan))),
    section('Resource usage per member', allEstimates(plan)),
  ];
}

/** Takes the place of the answer. A plan within another result has no stored headline. */
export function storedConclusion(plan: Version1Plan, isSummary: boolean): Blocks {
  const { outlook, managed, host } = plan;
  const disk = currentVolume(plan) ?? recommendedDisk(plan);
  const steps = outlook.steps.map(({ text, command }) => ({ text, code: command }));
  const { memoryLimitBytes } = plannedSize(plan).order;
  const reserve = ifKnown(host?.reserveBytes ?? memoryLimitBytes, (bytes) => `Reserve ${formatBytes(bytes)} for etcd.`);
  return [
    answer({
      subject: joined([SUBJECT, nameText(plan)]),
      verdict: plan.verdict,
      text: plan.text ?? emergencyText(plan) ?? (disk ? `${disk.name}: ${disk.text}.` : databaseEstimateText(plan)),
      second: { text: databaseText(plan) },
      about: joined([clusterLine(plan), `planned on ${plan.horizon.from} by an earlier release`]),
      comparison: requirementsTable(plan) ?? (isSummary && !managed ? volumeTable(plan) : undefined),
      isEstimate: true,
    }),
    steps.length > 0 && section('Steps', list(steps, 'steps'), note(stepsNote(plan))),
    isSummary && !managed && table(comparisonTable(plan, shownDisks(plan), true)),
    !managed &&
      facts([...(isSummary ? settingsFacts(plan) : []), ['Memory', isSummary || !host ? reserve : undefined]]),
  ];
}

const ROW_NAMES: Readonly<Record<Requirement['resource'], string>> = {
  quotaBytes: 'Quota',
  sizeBytes: 'Volume',
  iops: 'IOPS',
  mibPerS: 'Throughput',
  writesPerS: 'Writes/s',
  memoryBytes: 'Host memory',
  cpus: 'vCPUs',
};

/** The table of release 1.7.0. */
function requirementsTable(plan: Version1Plan): DataTable | undefined {
  const { requirements, horizon } = plan;
  if (requirements === undefined) return undefined;
  const amountText = ({ resource }: Requirement, value: number, format = formatResource): string => {
    if (resource === 'writesPerS' || resource === 'cpus') return formatCount(value);
    return resource === 'iops' || resource === 'mibPerS' ? format(plan, resource, value) : formatBytes(value);
  };
  const grows = growthFactor(plan) > 1;
  return {
    columns: ['Per member', 'Available', 'Needed', ...(grows ? [`By ${formatMonth(horizon.until)}`] : []), 'Runs out'],
    rows: requirements.map((row) => [
      ROW_NAMES[row.resource],
      row.has === null
        ? 'unknown'
        : joined([amountText(row, row.has, formatAvailable), row.basis !== 'current' && `(${row.basis})`], ' '),
      amountText(row, row.today),
      ...(grows ? [amountText(row, row.atHorizon)] : []),
      forecastMonth(plan, row.day) ?? '–',
    ]),
  };
}
