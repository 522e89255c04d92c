/** The report of one run: verdict, cause, findings, settings and measurements. */
import { isSecondaryFinding } from '../../judge/index.ts';
import { fellBehind } from '../../judge/run/schedule.ts';
import { causeText } from '../../wording/run/findings.ts';
import {
  uncapitalize,
  pluralize,
  formatMs,
  formatRate,
  formatSeconds,
  formatPercent,
  isMeasured,
  type Knee,
  type Run,
  targetText,
  VOLUME_FULL,
} from '../../results/run/index.ts';
import {
  answer,
  type Blocks,
  cards,
  type CheckRow,
  type Fact,
  type Figure,
  flat,
  type Item,
  list,
  note,
  htmlOnly,
  paragraph,
  section,
  worstMarksFirst,
} from '../blocks.ts';
import { latencyBreakdownChart } from '../charts/time-spent.ts';
import type { ReportOptions } from '../options.ts';
import { findingCard, infoNote } from './advice.ts';
import { coverageText, notIncludedText, paceText } from './pace.ts';
import { ifKnown, joined, hostLabel, reproduceSection, speedText } from './parts.ts';
import { budgetOf } from './probe-answer.ts';
import { conditionsText, isExplained, latencyCells, limitRows, runHeadline } from './run-answer.ts';
import { mainCharts, runEvidence } from './run-evidence.ts';
import { combineAdvice, settingChanges, settingsSection, sizingWarnings } from './settings.ts';

export function describeRun(run: Run, { summary }: ReportOptions = {}, subject = run.profile.name): Blocks {
  const [{ verdict, reasons = [], cause, findings }, advice] = [run, combineAdvice([run])];
  // These warnings already appear as reasons.
  const warnings = (run.warnings ?? []).filter(({ code }) => !['cut-short', 'no-metrics', VOLUME_FULL].includes(code));
  const { checks, notes } = limitRows(run);
  const [action, ...more] = reasons[0]?.verdict === verdict && isExplained(reasons, cause) ? cause.steps : [];
  // A terminal shows only the text of a card.
  const secondaryCards = findings
    .filter((one) => isSecondaryFinding(one) && one.text !== action)
    .map(({ settle, ...one }) => findingCard({ ...one, text: joined([one.text, settle !== one.text && settle], ' ') }));
  const head = {
    subject,
    verdict,
    text: runHeadline(run),
    lead: conditionsText(run),
    namesVerdict: true,
    partial: run.partial,
    second: action === undefined ? undefined : { text: `Next: ${uncapitalize(action)}` },
    about: joined([hostLabel(run.environment), `${run.profile.name} on ${targetText(run)}`]),
    startedAt: run.startedAt,
    figures: keyMetrics(run),
    checks,
    notes: [
      ...sizingWarnings(advice),
      ...scheduleNotes(run),
      ...notes,
      ...warnings.map(({ text }): Item => ({ mark: 'warning', text })),
    ],
  };
  if (summary) {
    const titles = secondaryCards.map(({ mark, title = '' }): Item => ({ mark, text: title }));
    return answer({
      ...head,
      checks: truncateChecks(checks),
      settings: flat(settingChanges(advice)),
      notes: [
        ...head.notes.filter(({ mark }) => mark !== 'pass'),
        ...[paceText(run)].flatMap((text) => (text ? { text } : [])),
        ...titles,
        ...head.notes.filter(({ mark }) => mark === 'pass'),
      ],
      next: verdict === 'pass' ? [] : ['Add --details for the full analysis.'],
    });
  }
  return [
    answer(head),
    mainCharts(run),
    paragraph(joined([paceText(run), coverageText(run)], ' ')),
    cause &&
      section(
        'Cause',
        paragraph(joined([action === undefined && `${causeText(cause)}.`, ...cause.evidence], ' ')),
        list(action === undefined ? cause.steps : more),
        latencyBreakdownChart(run, reasons),
      ),
    section(verdict === 'pass' ? 'Findings' : 'Other findings', cards(secondaryCards)),
    settingsSection(advice),
    runEvidence(run, [infoNote(findings, run.disk), note(notIncludedText(run.profile.leavesOut))]),
    reproduceSection(run.command, run.environment, runFacts(run)),
    htmlOnly(
      note('All data on this page comes from run.json. To regenerate the page, run etcdmark report on that file.'),
    ),
  ];
}

/** The maximum number of check rows that lets a summary fit on one screen. */
const MAX_SUMMARY_ROWS = 7;

function truncateChecks(checks: readonly CheckRow[]): readonly CheckRow[] {
  if (checks.length <= MAX_SUMMARY_ROWS) return checks;
  const isPassed = ({ mark }: CheckRow): boolean => mark === 'pass';
  const all = [...worstMarksFirst(checks.filter((row) => !isPassed(row))), ...checks.filter(isPassed)];
  const rest = all.slice(MAX_SUMMARY_ROWS - 1);
  const { mark } = rest[0]!;
  return [
    ...all.slice(0, MAX_SUMMARY_ROWS - 1),
    { mark, name: pluralize(rest.length, 'more check'), value: '', limit: '' },
  ];
}

/** Returns the key metrics: the latency distribution, and values that no check shows. */
function keyMetrics(run: Run): Figure[] {
  const isChecked = (metric: string): boolean => run.reasons?.some((one) => one.metric === metric) ?? false;
  const figures: Figure[] = [];
  const disk = run.disk;
  if (disk !== undefined && isMeasured(disk.walFsyncMs)) {
    const budget = `limit ${formatMs(budgetOf(disk))}`;
    figures.push({
      label: 'Probe fsync p99',
      value: formatMs(disk.walFsyncMs.p99),
      note: budget,
      verdict: disk.verdict,
    });
  }
  if (run.total.scheduled > 0) {
    const { scheduled, completed, ratePerS } = run.total;
    const [p50, p95, p99, max] = latencyCells(run);
    figures.push({ label: 'Latency p50', value: p50, note: `p95 ${p95}, p99 ${p99}, max ${max}` });
    const share = formatPercent(completed / scheduled);
    const requested = run.schedule?.plannedPerS ?? run.profile.ratePerS;
    if (!isChecked('total.ratePerS'))
      figures.push({
        label: 'Throughput',
        value: formatRate(ratePerS),
        note: requested === undefined ? `${share} completed` : `${formatRate(requested)} planned`,
      });
  }
  if (run.knee !== undefined) figures.push(kneeFigure(run.knee));
  return figures;
}

function scheduleNotes(run: Run): Item[] {
  if (!fellBehind(run)) return [];
  const { plannedS, plannedPerS, tookS } = run.schedule!;
  const planned = `${formatRate(plannedPerS)} for ${formatSeconds(plannedS)}`;
  return [
    {
      mark: 'warning',
      text: `The workload fell behind schedule: ${formatRate(run.total.ratePerS)} for ${formatSeconds(tookS)} instead of ${planned}.`,
    },
  ];
}

/** Shows the highest rate that met the SLO, and the lowest that did not. */
function kneeFigure({ slo, maxRatePerS, intervalPerS, headroom }: Knee): Figure {
  const value = maxRatePerS === null ? 'not found' : formatRate(maxRatePerS);
  const beyond =
    intervalPerS === null || headroom?.isLowerBound ? '' : `; ${formatRate(intervalPerS[1])} does not pass`;
  return {
    label: 'Max throughput',
    value: maxRatePerS !== null && headroom?.isLowerBound ? `≥ ${value}` : value,
    note: `${maxRatePerS === null ? `SLO: ${slo}` : `meets ${slo}`}${beyond}`,
  };
}

function runFacts(run: Run): Fact[] {
  const { target, profile } = run;
  const volume = run.disk?.volume;
  const named = (values: object = {}): string[] => Object.entries(values).map((entry) => entry.join(' '));
  return [
    ['Seed', String(run.seed)],
    ['Profile', joined([profile.name, profile.loop && `${profile.loop} loop`, ...named(profile.scale)], ', ')],
    ['Duration', formatSeconds(run.durationS)],
    ['Warm-up (excluded)', ifKnown(run.warmup?.durationS, formatSeconds)],
    ['Steady state', run.steadyState?.text],
    ['Target version', target.version],
    ['Endpoints', target.endpoints?.join(', ')],
    ['Data directory', target.dataDirectory],
    ['Settings', named(target.settings).join(', ')],
    ['Disk', joined([volume?.device, volume?.model, volume?.filesystem], ', ')],
    ['Mount options', volume?.mountOptions],
    ['Host speed', speedText(run)],
    ['Run ID', run.id],
  ];
}
