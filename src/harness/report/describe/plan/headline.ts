/** A plan's headline: one sentence that answers its question, and that is safe to quote without the rest. */
import { GIB } from '../../../../common/base/byte-units.ts';
import { parseVolumeName } from '../../../../common/disk-models/index.ts';
import { formatBytes, formatMonth, formatPercent, formatSeconds, pluralize } from '../../../format/figures.ts';
import type { AnswerRow } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { listText } from '../../../wording/wording.ts';
import { joined } from '../phrases.ts';
import { hostsText, orderedHost, orderPricePerMonth, roundedMoney } from './cost.ts';
import { coversDisk, findRow, isOrder, isVolumeRow } from './coverage.ts';
import { asksWhichDisk, diskChoiceText } from './disks.ts';
import { horizonText } from './growth.ts';
import { emergencyText } from './outlook.ts';
import {
  joinClauses,
  listProblems,
  listUnknownClauses,
  quotaText,
  shownDisk,
  type Subject,
  THE_CLUSTER,
  verb,
} from './problems.ts';

export function headlineText(plan: AnsweredPlan): string {
  const text = answerText(plan);
  return `${text[0]!.toUpperCase()}${text.slice(1)}${guessClause(plan)}.`;
}

function answerText(plan: AnsweredPlan): string {
  const { rows } = plan.answer;
  const quota = findRow(plan, 'quotaBytes')!;
  const emergency = quota.state !== 'fits' && emergencyText(plan);
  if (emergency)
    return withProblems(
      plan,
      emergency,
      'and',
      rows.filter((row) => row !== quota),
    );
  if (asksWhichDisk(plan))
    return withProblems(
      plan,
      diskChoiceText(plan),
      'but',
      rows.filter((row) => !isVolumeRow(row)),
    );
  const subject = subjectOf(plan);
  const isLacking = rows.some(({ state }) => state === 'tight' || state === 'short');
  if (isLacking) return joinClauses(listProblems(plan, rows, subject));
  const unknowns = listUnknownClauses(plan, rows);
  const doubt = unknowns.length > 0 ? `, but ${joinClauses(unknowns)}` : '';
  if (isOrder(plan)) return `${orderText(plan, subject)}${doubt}`;
  if (doubt === '') return fitsText(plan, subject);
  const fitting = listFittingParts(plan);
  const fits = fitting.length > 0 ? `${verb(subject, 'fit')} ${listText(fitting)}` : 'may fit';
  return `${subject.text} ${fits} ${horizonText(plan)}${doubt}`;
}

/** Extends a sentence by the problems of the rows that it does not cover. */
function withProblems(plan: AnsweredPlan, sentence: string, conjunction: string, rows: readonly AnswerRow[]): string {
  const problems = listProblems(plan, rows, THE_CLUSTER);
  const start = sentence.replace(/\.$/, '');
  return problems.length > 0 ? `${start}, ${conjunction} ${joinClauses(problems)}` : start;
}

function subjectOf({ answer: { question }, jobs: pace, order }: AnsweredPlan): Subject {
  const { nodes, jobs } = question;
  const system = pace?.pipeline?.system.replace(/^./, (letter) => letter.toUpperCase()) ?? 'CI';
  const counts = [
    nodes !== undefined && pluralize(nodes, 'node'),
    jobs !== undefined && pluralize(jobs, `${system} job`),
  ];
  return {
    text: joined(counts, ' with ') || (order.sizing.isMeasured ? 'the database' : 'the workload'),
    isPlural: (nodes ?? jobs ?? 1) !== 1,
  };
}

/** What a new cluster must be started with, by the code of the action. */
const FIRST_SETTINGS: Readonly<Partial<Record<string, string>>> = {
  'raise-quota': 'the quota',
  'snapshot-count': 'the snapshot count',
  'auto-compact': 'compaction',
  'shorter-retention': 'the history retention',
};

function orderText(plan: AnsweredPlan, subject: Subject): string {
  const disk = shownDisk(plan)!;
  const product = disk.confidence === 'measured' ? disk.name : parseVolumeName(disk.name).product;
  const price = orderPricePerMonth(plan);
  const settings = plan.answer.actions.flatMap(({ id }) => FIRST_SETTINGS[id] ?? []);
  return [
    `for ${subject.text}${horizonText(plan).startsWith('through') ? ` ${horizonText(plan)}` : ''}`,
    `, order ${hostsText(plan, orderedHost(plan))} with ${formatBytes(disk.sizeGiB * GIB)} of ${product}`,
    price === null ? '' : ` for about ${roundedMoney(price, plan)} per month`,
    settings.length > 0 ? `, and set ${listText(settings)}` : '',
  ].join('');
}

/** Empty if the size of the database is unknown, because every other need depends on it. */
function listFittingParts(plan: AnsweredPlan): string[] {
  const { rows } = plan.answer;
  const quota = findRow(plan, 'quotaBytes')!;
  const allFit = (some: readonly AnswerRow[]): boolean =>
    some.length > 0 && some.every(({ state }) => state === 'fits');
  const hostRows = rows.filter(({ resource }) => resource === 'memoryBytes' || resource === 'cpus');
  const parts = [
    quotaText(plan, quota),
    allFit(rows.filter(isVolumeRow)) && 'the disk',
    allFit(hostRows) && 'the host',
  ];
  return quota.state === 'fits' ? parts.filter((text) => text !== false) : [];
}

/** Names what was checked, unless that is everything. */
function fitsText(plan: AnsweredPlan, subject: Subject): string {
  const { notChecked } = plan.answer;
  const disk = coversDisk(plan) ? shownDisk(plan) : undefined;
  const scope = notChecked || plan.managed ? ` ${listText(listFittingParts(plan))}` : '';
  const toOrder = plan.answer.rows.some(({ basis }) => basis === 'recommended') ? ` on ${disk!.name}` : '';
  const unchecked = [!disk && 'disk', !findRow(plan, 'memoryBytes') && 'host'].filter((text) => text !== false);
  const caveats = [basisText(plan), notChecked && `${listText(unchecked)} not checked`];
  return `${subject.text} ${verb(subject, 'fit')}${scope}${toOrder} ${horizonText(plan)} (${joined(caveats, '; ')})`;
}

/** Even on a probed disk, the workload is an estimate. */
function basisText(plan: AnsweredPlan): string {
  const disk = shownDisk(plan);
  if (disk?.confidence !== 'measured') return plan.order.sizing.isMeasured ? 'estimated' : 'estimated, not measured';
  const { day, load, mayHaveCredits } = disk.probe ?? {};
  const probe = [
    'estimated from a probe',
    load && `of ${pluralize(load.count, load.unit === 'jobs' ? 'job' : 'node')}`,
    day && `in ${formatMonth(day)}`,
  ];
  return joined([joined(probe, ' '), mayHaveCredits && 'if the volume has no burst credits'], ', ');
}

function guessClause({ answer: { guess } }: AnsweredPlan): string {
  if (guess === undefined) return '';
  return guess.input === 'growth'
    ? `, assuming ${formatPercent(guess.assumed)} growth per month`
    : `, assuming jobs of ${formatSeconds(guess.assumed)}`;
}
