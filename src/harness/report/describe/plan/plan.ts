/** The report and the summary of a capacity plan. */
import type { AnsweredPlan, ManagedProvider, Plan, StoredPlan } from '../../../results/plan.ts';
import { PROVIDERS } from '../../../../common/disk-models/index.ts';
import { findInstanceType } from '../../../../common/disk-models/instance-types.ts';
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { GUIDE_SOURCE } from '../../../judge/plan/instance.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import { formatBytes, formatMonth, formatPercent } from '../../../format/figures.ts';
import {
  type Blocks,
  type DataTable,
  reportOnly,
  facts,
  collapsed,
  type Item,
  list,
  paragraph,
  paste,
  section,
  table,
  terminalOnly,
  type Fact,
} from '../../blocks.ts';
import type { ReportOptions } from '../../options.ts';
import { paceText } from '../run/pace.ts';
import { databaseContentsSection } from './contents.ts';
import { assumptionsTable, summaryAnswer } from './answer.ts';
import { coversDisk, coversInstance, isQuotaOptional } from './coverage.ts';
import { commandsSection, reportAnswer } from './first-screen.ts';
import { describePlanWithoutOrder, storedConclusion } from './earlier.ts';
import { allEstimates, databaseEstimateText, resourceTypeTable } from './estimates.ts';
import { hasAnswer } from './rows.ts';
import { retentionFact, assumedSizeText, notIncludedText, testedFact } from './caveats.ts';
import { nextStepSection, hostRequirements } from './requirements.ts';
import { io2Text, shownDisks, diskDetails } from './disks.ts';
import { databaseGrowth, growthChart } from './growth.ts';
import { planSettings } from './settings.ts';
import { volumeReasons, volumeTable } from './volume.ts';
import { fileFact, isEmergency } from './outlook.ts';
import { maintenanceSection } from '../maintenance.ts';
import { findSlowRestart } from '../../../judge/maintenance.ts';
import { slowRestartWarning } from '../../../wording/maintenance.ts';

export function describePlan(plan: StoredPlan, { summary = false }: ReportOptions): Blocks {
  if (plan.schemaVersion === 2 || hasAnswer(plan))
    return summary ? describePlanSummary(plan) : [reportAnswer(plan), belowAnswer(plan)];
  if (!Object.hasOwn(plan, 'order')) return describePlanWithoutOrder(plan);
  return [storedConclusion(plan, summary), summary ? section('Warnings', warningList(plan)) : belowAnswer(plan)];
}

function belowAnswer(plan: Plan): Blocks {
  return [
    growthChart(plan),
    section('Warnings', warningList(plan)),
    hasAnswer(plan) && commandsSection(plan),
    plan.managed ? managedReport(plan, plan.managed) : fullReport(plan),
  ];
}

export function describePlanSummary(plan: AnsweredPlan): Blocks {
  return summaryAnswer(plan, warningList(plan));
}

function warningList(plan: Plan): Blocks {
  const texts = [assumedSizeText(plan) ?? [], slowRestartText(plan) ?? [], plan.warnings].flat();
  return list(texts.map((text) => ({ mark: 'warning', text })));
}

/** Whether the report compares disks and their prices. */
function offersDisks(plan: Plan): boolean {
  return coversDisk(plan) && !isEmergency(plan);
}

function hardwareSection(plan: Plan): Blocks {
  return section(
    'Hardware',
    offersDisks(plan)
      ? diskDetails(plan)
      : [table(volumeTable(plan)), collapsed('How the volume was sized', list(volumeReasons(plan)))],
    facts([testedFact(plan), ['Disk type', offersDisks(plan) ? io2Text(plan) : undefined]]),
    hostRequirements(plan),
  );
}

function fullReport(plan: Plan): Blocks {
  return [
    hardwareSection(plan),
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
    ),
    maintenanceTimes(plan),
    section(
      'Assumptions',
      hasAnswer(plan) && assumptionsTable(plan.answer.assumptions),
      plan.target === undefined && paragraph(paceText(plan)),
      facts([['Not included', notIncludedText(plan)], retentionFact(plan)]),
      list(inputItems(plan)),
      collapsed('Sources', sourceList(plan)),
      collapsed('All estimates and ranges', allEstimates(plan)),
    ),
    nextStepSection(plan),
  ];
}

/** A section that a page collapses, and that --details prints. */
function aside(title: string, blocks: Blocks): Blocks {
  return [collapsed(title, blocks), terminalOnly(section(title, blocks))];
}

/** The resource types, plus a row for free pages and other space. */
function fileTable(plan: Plan): DataTable {
  const { databaseBytes, liveBytes, historyBytes, order } = plannedSize(plan);
  const { columns, rows } = resourceTypeTable(plan);
  const restBytes = databaseBytes.value - liveBytes.value - historyBytes.value;
  const name = order.sizing.isMeasured ? 'unexplained or free' : 'free pages';
  const rest = restBytes > 0 ? [[name, '–', '–', '–', formatBytes(restBytes), '–']] : [];
  return { columns, rows: [...rows, ...rest] };
}

function managedQuotaFact(plan: Plan, provider: ManagedProvider): Fact {
  const { title, quotaBytes, documented } = MANAGED_SERVICES[provider];
  const { quotaBytes: own, isMeasured } = plan.order.sizing;
  const used = `${formatPercent(plan.databaseBytes.value / own)} of ${formatBytes(own)} used${isMeasured ? '' : ' (estimated)'}`;
  return ['Quota', `${used}. ${title} documents ${documented}${own === quotaBytes ? '; --quota overrides it' : ''}.`];
}

function managedReport(plan: Plan, provider: ManagedProvider): Blocks {
  // The network inputs do not apply, because the provider runs the members.
  const inputs = plan.inputs.filter(({ id }) => id === undefined);
  return [
    section('Database', databaseGrowth(plan), table(fileTable(plan))),
    section(
      'Assumptions',
      hasAnswer(plan) && assumptionsTable(plan.answer.assumptions),
      facts([managedQuotaFact(plan, provider), ['Not included', notIncludedText(plan)], retentionFact(plan)]),
      list(inputItems({ ...plan, inputs })),
      reportOnly(paragraph('Quota source:'), list([linkItem(MANAGED_SERVICES[provider].source)])),
      plan.command !== undefined && collapsed('Reproduce this plan', paste(plan.command)),
    ),
  ];
}

/** The inputs that an answer's assumptions repeat: the option that replaces each, and how the input's name begins. */
const REPEATED_INPUTS = [
  ['--growth', 'growth of'],
  ['--pods', 'number of pods'],
  ['job-duration', 'the default job-duration'],
] as const;

function isAmongAssumptions({ answer }: Plan, name: string): boolean {
  return REPEATED_INPUTS.some(
    ([option, prefix]) => name.startsWith(prefix) && answer?.assumptions.some(({ flags }) => flags.includes(option)),
  );
}

function inputItems(plan: Plan): Item[] {
  const inputs = plan.inputs.filter(({ name }) => !isAmongAssumptions(plan, name));
  const titles = {
    measured: 'Measured:',
    given: 'Given:',
    assumed: plan.answer?.assumptions.length ? 'Also assumed:' : 'Assumed:',
  };
  return Object.entries(titles).flatMap(([origin, title]) => {
    const names = inputs.filter((input) => input.origin === origin).map(({ name }) => name);
    return names.length === 0 ? [] : { title, text: `${names.join('; ')}.` };
  });
}

function sourceList(plan: Plan): Blocks {
  const disks = coversDisk(plan) ? shownDisks(plan) : [];
  const priceSources =
    offersDisks(plan) && disks.some(({ pricePerMonth }) => pricePerMonth !== null) ? plan.prices.sources : [];
  const provider = coversInstance(plan) ? plannedSize(plan).order.machine?.provider : undefined;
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
  return maintenanceSection(maintenance, order.sizing, {
    later: hasChanged ? later : undefined,
    isQuotaOptional: isQuotaOptional(plan),
  });
}

/** Warns about today's database, or else about that at the horizon. */
function slowRestartText(plan: Plan): string | undefined {
  const { maintenance, order } = plannedSize(plan);
  const [slow] = [maintenance, order.maintenance].flatMap(
    (times) => (times && findSlowRestart(times, order.sizing.isKubernetes)) ?? [],
  );
  return slow && !plan.managed ? slowRestartWarning(slow).text : undefined;
}
