/** The rulings of a gate in words. */
import { shellWord } from '../../common/base/shell.ts';
import type { MetricRuling } from '../judge/gate/decide.ts';
import type { DiskRuling } from '../judge/gate/disk-noise.ts';
import type { Fault, FaultRuling } from '../judge/gate/faults.ts';
import type { Metric, Unit } from '../judge/gate/metrics.ts';
import type { NextStep } from '../judge/gate/next-step.ts';
import type { PairedMetric } from '../judge/gate/worse.ts';
import type { MetricResult } from '../results/gate.ts';
import {
  countOf,
  formatBytes,
  formatMs,
  formatNumber,
  formatRate,
  formatSeconds,
  formatShare,
} from '../results/run/index.ts';
import { worded, type Wording } from './wording.ts';

export const FORMATS: Readonly<Record<Unit, (value: number) => string>> = {
  ms: formatMs,
  us: (us) => formatMs(us / 1_000),
  bytes: formatBytes,
  perS: formatRate,
  share: formatShare,
  count: formatNumber,
};

export function changeText(ratio: number): string {
  const percent = formatNumber(Math.round(Math.abs(ratio - 1) * 1000) / 10);
  return `${percent === '0' ? '' : ratio < 1 ? '-' : '+'}${percent}%`;
}

type Ratio = Pick<MetricResult, 'verdict' | 'ratio' | 'interval' | 'worseIn' | 'worstRatio'>;

/** `undecided`: the words for `inconclusive`. */
export function ratioText(metric: Omit<PairedMetric, 'pairs'>, found: Ratio, undecided: string): string {
  const { name, smallestEffect, limitMs } = metric;
  const worse = `${limitMs === undefined ? '' : `both over ${formatMs(limitMs)} and `}worse by more than ${formatShare(smallestEffect)}`;
  if (found.worseIn !== undefined) {
    const end = { fail: '', inconclusive: ', which is too few to decide', pass: ', which can be noise' }[found.verdict];
    return `${name}: up to ${formatNumber(found.worstRatio!)} × worse than the baseline in ${countOf(found.worseIn, 'pair')}${end}.`;
  }
  const meaning = { fail: worse, pass: `not ${worse}`, inconclusive: undecided }[found.verdict];
  return `${name}: ${formatNumber(found.ratio!)} × the baseline (${found.interval!.map(formatNumber).join(' to ')}), ${meaning}.`;
}

const METRIC: Wording<MetricRuling, string, Metric> = {
  'no-ratio'({ baseline, candidate }, { name, unit }) {
    const shown = (value: number | undefined): string => (value === undefined ? 'not measured' : FORMATS[unit](value));
    return `${name}: ${shown(baseline)} for the baseline, ${shown(candidate)} for the candidate.`;
  },
  generator: (_, { name }) => `${name}: the load generator was the bottleneck.`,
  rounds({ baseline, candidate, worseIn, pairs }, { name, unit }) {
    const format = FORMATS[unit];
    return `${name}: ${format(baseline!)} for the baseline, ${format(candidate!)} for the candidate, which was over its limit in ${worseIn} of ${countOf(pairs, 'round')}.`;
  },
  ratio(result, metric) {
    const { pairs, doubt, noise = 0, ruledOut, smallestEffect } = result;
    const undecided = {
      noise: `undecided after ${pairs} pairs that vary by ${formatShare(noise)}`,
      'few-pairs': `too few pairs to decide (${pairs})`,
    }[doubt];
    return ratioText({ ...metric, smallestEffect: ruledOut ?? smallestEffect! }, result, undecided);
  },
};

export function metricText(ruling: MetricRuling, metric: Metric): string {
  return worded(METRIC, ruling, metric);
}

export function diskClause(disk: DiskRuling): string {
  if (disk.id === 'unprobed') {
    return 'The disk was not probed, because a side is a running cluster or the sides use different disks';
  }
  const few = `${countOf(disk.probes, 'disk probe')} ${disk.probes === 1 ? 'is' : 'are'} too few to tell whether the disk was steady`;
  const finding = { 'few-probes': few, steady: 'The disk was steady', noisy: 'The disk was noisy' }[disk.id];
  return `${finding}: a sync took ${formatMs(disk.fastMs)} to ${formatMs(disk.slowMs)}`;
}

const FAULT: Wording<Fault, string> = {
  'bad-backup': ({ message }) => `cannot use the backup: ${message}`,
  'no-start': ({ message }) => `does not start: ${message}`,
  'no-service': ({ message }) => `does not serve the load: ${message}`,
  ended: ({ message }) => `ended during the load: ${message}`,
  'wrong-answer': ({ message }) => `failed the consistency check: ${message}`,
  'late-watch': ({ message }) => `delayed watch events: ${message}`,
  'failed-requests': ({ failed, scheduled, errorCodes }) =>
    `failed ${failed} of ${scheduled} requests: ${errorCodes.join(', ') || 'not sent'}`,
  stall: ({ member, measured }) => `stalled: a WAL fsync or commit of ${member} took over ${formatMs(measured)}`,
  unsafe: ({ writes, syncs }) =>
    `is unsafe: it acknowledged ${countOf(writes, 'write')} with ${countOf(syncs, 'sync')} of its log, so a power failure can lose writes`,
  election: () => 'lost its leader under load',
};

/** Follows "The candidate". */
export function faultText(fault: Fault): string {
  return worded(FAULT, fault, undefined);
}

export function wordedFault(ruling: FaultRuling): Pick<MetricResult, 'verdict' | 'text'> {
  if (ruling.id === 'cut-short') return { verdict: ruling.verdict, text: 'The gate was cut short.' };
  if (ruling.id === 'not-run') {
    const missing = ruling.stage === 'pairs' ? 'pair' : 'round with three members';
    return { verdict: ruling.verdict, text: `No ${missing} could be measured.` };
  }
  const { verdict, last, own, others } = ruling;
  const counts = last.kind === 'broken' ? '' : ` (candidate: ${countOf(own, 'time')}, baseline: ${others})`;
  return { verdict, text: `The ${last.side} ${faultText(last)}${counts}` };
}

const STEP: Wording<NextStep, string> = {
  'run-again': () => 'Run the gate again',
  look: () => 'Review the warnings, which do not fail the gate',
  bisect: ({ profile }) =>
    `To find the commit, let git bisect run this gate with ${profile === undefined ? '' : `--profile ${shellWord(profile)} `}--bisect`,
  generator: ({ metrics }) =>
    `Use more --generators on a host with more CPUs, or set action: warn for ${ruleKeys(metrics)} in --rules`,
  'one-sided': ({ metrics }) => `Set up both sides alike, or set action: off for ${ruleKeys(metrics)} in --rules`,
  quieter: ({ metrics }) => `Use a quieter host, or set a wider margin for ${ruleKeys(metrics)} in --rules`,
  'more-rounds': ({ minutes, profile }) =>
    `More rounds are needed. Rerun with ${profile === undefined ? '' : `--profile ${profile} `}--time-budget ${minutes}m`,
  'more-pairs': ({ minutes, morePairs, moreS }) =>
    `Deciding needs about ${countOf(morePairs, 'more pair')} (${formatSeconds(Math.ceil(moreS))}). Rerun with --time-budget ${minutes}m`,
};

const MAX_KEYS = 4;

function ruleKeys(metrics: readonly string[]): string {
  return metrics.length > MAX_KEYS ? countOf(metrics.length, 'metric') : metrics.join(', ');
}

/** `changes`: what the sides differ in, if they are the same program. There is no commit to find then. */
export function nextStepText(step: NextStep, changes?: readonly string[]): string {
  return step.id === 'bisect' && changes ? sameProgramText(changes, step.metrics) : worded(STEP, step, undefined);
}

function sameProgramText(changes: readonly string[], metrics: readonly string[]): string {
  if (changes.length === 0) {
    return `Both sides are the same, so this is a false alarm: raise smallestEffect for ${ruleKeys(metrics)} in --rules`;
  }
  const remedy = changes.length === 1 ? 'undo that change' : 'gate one change at a time';
  return `The sides differ only in ${changes.join(', ')}: ${remedy}, or accept the cost`;
}
