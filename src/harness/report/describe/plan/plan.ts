/** The report and the summary of a capacity plan. */
import { PROVIDERS } from '../../../../common/disk-models/index.ts';
import { findInstanceType } from '../../../../common/disk-models/instance-types.ts';
import { plannedSize, currentVolume } from '../../../judge/plan/chosen.ts';
import { GUIDE_SOURCE } from '../../../judge/plan/instance.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import type { Estimate, ManagedProvider, Plan } from '../../../results/plan.ts';
import { pluralize, formatBytes, formatCount, formatMonth, formatRate } from '../../../results/run/index.ts';
import {
  answer,
  type Blocks,
  chart,
  type DataTable,
  reportOnly,
  facts,
  collapsed,
  type Item,
  list,
  note,
  paragraph,
  paste,
  section,
  table,
  terminalOnly,
} from '../../blocks.ts';
import { growthChart } from '../../charts/growth.ts';
import type { ResultOf } from '../../../results/result.ts';
import type { ReportOptions } from '../../options.ts';
import { paceText } from '../run/pace.ts';
import { joined, reasonList } from '../parts.ts';
import { databaseContentsSection, largestFact } from './contents.ts';
import { costFact } from './cost.ts';
import { decision, managedDecision, managedQuotaFact } from './decision.ts';
import { comparisonTable, diskFact, probeFact, io2Text, shownDisks, diskDetails } from './disks.ts';
import { clusterLine, databaseFact, databaseGrowth, hasKnownNodeCount, nameText, sizeFigures } from './growth.ts';
import { assumedShortfallText, assumedSizeText, mainAssumptionItem, notIncludedText, testedFact } from './caveats.ts';
import { jobsByQuota, jobsFact, pipelineSteps } from './jobs.ts';
import { controlPlaneFact } from './host.ts';
import { requirementsTable } from './limits.ts';
import { instanceFact, memoryFact, hostRequirements, verificationSteps, workloadsFact } from './requirements.ts';
import { planSettings, settingsFacts } from './settings.ts';
import { volumeTable } from './volume.ts';
import { sum } from '../../../results/stats/index.ts';
import { stepsSection, fileFact, forecastText, isEmergency } from './outlook.ts';
import { maintenanceSection } from '../maintenance.ts';
import { findSlowRestart } from '../../../judge/maintenance.ts';
import { roughTimeText } from '../../../results/run/maintenance.ts';
import { slowRestartWarning } from '../../../wording/maintenance.ts';

const SUBJECT = 'Capacity plan';

export function describePlan(plan: ResultOf<'plan'>, { summary }: ReportOptions): Blocks {
  if (!Object.hasOwn(plan, 'order')) return describeLegacyPlan(plan);
  const { managed } = plan;
  const { figures, ...decided } = managed ? managedDecision(plan, managed) : decision(plan);
  const warnings = list(
    [assumedSizeText(plan) ?? [], assumedShortfallText(plan) ?? [], slowRestartText(plan) ?? [], plan.warnings]
      .flat()
      .map((text) => ({ mark: 'warning', text })),
  );
  if (summary) {
    return [
      answer({ ...decided, subject: SUBJECT, second: { text: clusterLine(plan) } }),
      stepsSection(plan, true),
      managed ? managedSummary(plan, managed) : planSummary(plan),
      // A long summary truncates its lists, but not its sections.
      section('Warnings', warnings),
      !managed && plan.outlook.state === 'fits' && verificationSteps(plan, true),
      pipelineSteps(plan),
    ];
  }
  return [
    answer({
      ...decided,
      subject: joined([SUBJECT, nameText(plan)]),
      about: joined([clusterLine(plan), plan.source, `planned on ${plan.horizon.from}`]),
      figures: [...sizeFigures(plan), ...figures],
      comparison: isEmergency(plan) ? undefined : requirementsTable(plan),
      notes: [...(isEmergency(plan) ? [] : openingNotes(plan)), mainAssumptionItem(plan) ?? []].flat(),
      isEstimate: true,
    }),
    stepsSection(plan),
    warnings,
    managed ? managedReport(plan, managed) : fullReport(plan),
  ];
}

function openingNotes(plan: Plan): Item[] {
  return [controlPlaneFact(plan)[1], io2Text(plan), jobsFact(plan)[1]].flatMap((text) =>
    typeof text === 'string' ? { text } : [],
  );
}

function planSummary(plan: Plan): Blocks {
  const fits = plan.outlook.state === 'fits';
  const raisesQuota = plan.outlook.quotaBytes < plannedSize(plan).order.sizing.quotaBytes;
  const hasChoice = fits && currentVolume(plan) === undefined && shownDisks(plan).length > 1;
  return [
    table((isEmergency(plan) ? undefined : requirementsTable(plan)) ?? volumeTable(plan)),
    hasChoice && table(comparisonTable(plan, shownDisks(plan), true)),
    facts([
      ['Disk type', isEmergency(plan) ? undefined : io2Text(plan)],
      workloadsFact(plan),
      databaseFact(plan),
      ['Forecast', fits && raisesQuota ? forecastText(plan) : undefined],
      fileFact(plan),
      largestFact(plan),
      testedFact(plan),
      jobsFact(plan),
      ...settingsFacts(plan, true),
      ...(hasChoice || (isEmergency(plan) && !currentVolume(plan)) ? [] : [diskFact(plan)]),
      probeFact(plan),
      memoryFact(plan),
      ...(isEmergency(plan) ? [] : [instanceFact(plan), controlPlaneFact(plan), costFact(plan)]),
    ]),
  ];
}

function fullReport(plan: ResultOf<'plan'>): Blocks {
  return [
    section(
      'Hardware',
      isEmergency(plan) ? table(volumeTable(plan)) : diskDetails(plan),
      facts([testedFact(plan)]),
      hostRequirements(plan),
    ),
    planSettings(plan),
    section(
      'Database',
      paragraph(databaseEstimateText(plan)),
      facts([fileFact(plan)]),
      databaseGrowth(plan),
      plan.contents
        ? [
            databaseContentsSection(plan.contents),
            collapsed('Objects and write rates used in the plan', table(resourceTypeTable(plan))),
          ]
        : aside('Database contents', table(resourceTypeTable(plan))),
      aside('Jobs by quota', jobsByQuota(plan)),
      plan.nodes > 0 &&
        collapsed(
          'Database size by node count',
          chart('growth-chart', () => growthChart(plan)),
        ),
    ),
    maintenanceTimes(plan),
    section(
      'Assumptions',
      plan.target === undefined && paragraph(paceText(plan)),
      facts([['Not included', notIncludedText(plan)]]),
      list(inputItems(plan)),
      collapsed('Sources', sourceList(plan)),
      collapsed('All estimates and ranges', allEstimates(plan)),
    ),
    verificationSteps(plan),
  ];
}

/** A section that a page collapses, and that --details prints. */
function aside(title: string, blocks: Blocks): Blocks {
  return [collapsed(title, blocks), terminalOnly(section(title, blocks))];
}

/** How many resource types a summary names. */
const SUMMARY_ROWS = 3;

/** The resource types, plus a row for free pages and other space. */
function fileTable(plan: Plan, maxRows?: number): DataTable {
  const { databaseBytes, liveBytes, historyBytes } = plannedSize(plan);
  const { columns, rows } = resourceTypeTable(plan, maxRows);
  const restBytes = databaseBytes.value - liveBytes.value - historyBytes.value;
  const rest = restBytes > 0 ? [['unexplained or free', '–', '–', '–', formatBytes(restBytes), '–']] : [];
  return { columns, rows: [...rows, ...rest] };
}

/** Omits the average size and the write rate, so that long custom resource names fit 80 columns. */
function summaryFileTable(plan: Plan): DataTable {
  const { columns, rows } = fileTable(plan, SUMMARY_ROWS);
  const narrow = <T>(cells: readonly T[]): T[] => cells.toSpliced(2, 2);
  return { columns: narrow(columns), rows: rows.map(narrow) };
}

function managedSummary(plan: Plan, provider: ManagedProvider): Blocks {
  return [
    facts([
      workloadsFact(plan),
      managedQuotaFact(plan, provider),
      databaseFact(plan),
      ['Forecast', forecastText(plan)],
      jobsFact(plan),
    ]),
    table(summaryFileTable(plan)),
  ];
}

function managedReport(plan: Plan, provider: ManagedProvider): Blocks {
  // The network inputs do not apply, because the provider runs the members.
  const inputs = plan.inputs.filter(({ id }) => id === undefined);
  return [
    section('Database', databaseGrowth(plan), table(fileTable(plan)), jobsByQuota(plan)),
    section(
      'Assumptions',
      facts([managedQuotaFact(plan, provider), ['Not included', notIncludedText(plan)]]),
      list(inputItems({ ...plan, inputs })),
      reportOnly(paragraph('Quota source:'), list([linkItem(MANAGED_SERVICES[provider].source)])),
      plan.command !== undefined && collapsed('Reproduce this plan', paste(plan.command)),
    ),
  ];
}

/** Renders a plan from an early release, which has usage estimates but no recommendation. */
function describeLegacyPlan(plan: ResultOf<'plan'>): Blocks {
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

function allEstimates(plan: ResultOf<'plan'>): Blocks {
  const { because } = plannedSize(plan).databaseBytes;
  return [
    table(usageTable(plan)),
    because.length > 0 && note(`Main sources of uncertainty in the database size: ${because.join('; ')}.`),

    plan.command !== undefined && [paragraph('To reproduce this plan:'), paste(plan.command)],
  ];
}

function inputItems({ inputs }: Plan): Item[] {
  return ['Measured', 'Given', 'Assumed'].flatMap((title) => {
    const names = inputs.filter(({ origin }) => origin === title.toLowerCase()).map(({ name }) => name);
    return names.length === 0 ? [] : { title: `${title}:`, text: `${names.join('; ')}.` };
  });
}

function sourceList(plan: Plan): Blocks {
  const disks = shownDisks(plan);
  const priceSources =
    !isEmergency(plan) && disks.some(({ pricePerMonth }) => pricePerMonth !== null) ? plan.prices.sources : [];
  const { provider } = plannedSize(plan).order.machine ?? {};
  const instanceSources = [
    (plan.host?.isGiven ? findInstanceType(plan.host.type ?? '') : provider && PROVIDERS[provider])?.source ?? [],
    plan.host?.controlPlane?.published.map(({ source }) => source) ?? [],
  ].flat();
  const all = new Set([...priceSources, ...instanceSources, ...disks.flatMap(({ sources }) => sources), GUIDE_SOURCE]);
  return list([...all].map(linkItem));
}

function linkItem(source: string): Item {
  const [, text = source, href] = /^(.*): (https?:\/\/\S+)$/.exec(source) ?? [];
  return { text, href };
}

function maintenanceTimes(plan: Plan): Blocks {
  const { maintenance, order } = plannedSize(plan);
  const later = order.maintenance && { label: formatMonth(plan.horizon.until), times: order.maintenance };
  const hasChanged = later?.times.database.fileBytes !== maintenance?.database.fileBytes;
  return maintenanceSection(maintenance, order.sizing, hasChanged ? later : undefined);
}

/** Warns about today's database, or else about that at the horizon. */
function slowRestartText(plan: Plan): string | undefined {
  const { maintenance, order } = plannedSize(plan);
  const [slow] = [maintenance, order.maintenance].flatMap(
    (times) => (times && findSlowRestart(times, order.sizing.isKubernetes)) ?? [],
  );
  return slow && !plan.managed ? slowRestartWarning(slow).text : undefined;
}

function rangeText({ low, high }: Estimate, format: (value: number) => string): string {
  const [from, to] = [format(low), format(high)];
  return from === to ? from : `${from} to ${to}`;
}

function databaseEstimateText(plan: Plan): string {
  const { databaseBytes, ...size } = plannedSize(plan);
  const [likely, range] = [formatBytes(databaseBytes.value), rangeText(databaseBytes, formatBytes)];
  const estimate = range === likely ? likely : `${likely} (${range})`;
  return hasKnownNodeCount(plan)
    ? `With ${pluralize(size.nodes, 'node')} and ${pluralize(size.pods, 'pod')}, the estimated database size is ${estimate}.`
    : `The estimated database size is ${estimate}.`;
}

const bytesPerS = (value: number): string => `${formatBytes(value)}/s`;

const ROWS = [
  ['Database size', 'databaseBytes', formatBytes],
  ['\u00a0\u00a0live data', 'liveBytes', formatBytes],
  ['\u00a0\u00a0history', 'historyBytes', formatBytes],
  ['Memory per member', 'memoryBytes', formatBytes],
  ['Writes', 'writesPerS', formatRate],
  ['WAL fsyncs', 'walSyncsPerS', formatRate],
  ['WAL throughput', 'walBytesPerS', bytesPerS],
  ['Disk write throughput', 'diskBytesPerS', bytesPerS],
  ['Disk write IOPS', 'diskWritesPerS', formatCount],
  ['Replication traffic', 'networkBytesPerS', bytesPerS],
  ['Defragmentation pause', 'defragmentS', roughTimeText],
  ['Restore from backup', 'restoreS', roughTimeText],
  ['New member catch-up', 'catchUpS', roughTimeText],
] as const;

function usageTable(plan: Plan): DataTable {
  const sizes = plan.target === undefined ? [plan] : [plan, plan.target];
  const rows = ROWS.map(([name, figure, format]) => [
    name,
    ...sizes.flatMap((size) =>
      figure === 'historyBytes' && plan.contents?.isHistoryUnknown
        ? ['unknown', '–']
        : [format(size[figure].value), rangeText(size[figure], format)],
    ),
  ]);
  return { columns: ['', 'Now', 'Range', ...(plan.target === undefined ? [] : ['Planned', 'Range'])], rows };
}

function resourceTypeTable(plan: Plan, maxRows = 6): DataTable {
  const all = plannedSize(plan).kinds.filter(({ count, writesPerS }) => count + writesPerS > 0);
  const kinds = all.sort((a, b) => b.liveBytes + b.historyBytes - a.liveBytes - a.historyBytes);
  const isAssumed = plan.leftOut === 'operators' || (plan.profile !== undefined && plan.leftOut !== undefined);
  const rest = kinds.slice(maxRows);
  const count = sum(rest, (kind) => kind.count);
  const others = {
    name: `${rest.length} more types`,
    count,
    valueBytes: sum(rest, (kind) => kind.count * kind.valueBytes) / Math.max(1, count),
    writesPerS: sum(rest, (kind) => kind.writesPerS),
    liveBytes: sum(rest, (kind) => kind.liveBytes),
    historyBytes: sum(rest, (kind) => kind.historyBytes),
  };
  const shown = kinds.length > maxRows + 1 ? [...kinds.slice(0, maxRows), others] : kinds;
  return {
    columns: ['Resource type', isAssumed ? 'Count (assumed)' : 'Count', 'Avg size', 'Writes', 'Live data', 'History'],
    rows: shown.map((kind) => [
      kind.name,
      formatCount(kind.count),
      formatBytes(kind.valueBytes),
      kind.writesPerS > 0 ? formatRate(kind.writesPerS) : '–',
      formatBytes(kind.liveBytes),
      kind.historyBytes > 0 ? formatBytes(kind.historyBytes) : '–',
    ]),
  };
}
