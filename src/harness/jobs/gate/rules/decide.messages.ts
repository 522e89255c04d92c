/** Messages for a gate's results, faults and next steps. */
import { shellWord, withOptions } from '../../../../common/base/shell.ts';
import type { MetricRuling } from './decide.ts';
import type { DiskRuling } from './disk-noise.ts';
import type { Fault, FaultRuling, SideFault } from './faults.ts';
import type { Metric, Unit } from './metrics.ts';
import type { MissingEvidence } from './missing-evidence.ts';
import type { NextStep } from './next-step.ts';
import type { PairedMetric } from './regression-test.ts';
import type { MetricResult, Side } from '../../../results/gate.ts';
import {
  pluralize,
  formatBytes,
  formatMs,
  formatNumber,
  formatRate,
  formatPercent,
} from '../../../base/format/figures.ts';
import { lookUpWording, type Wording } from '../../../rules/look-up.messages.ts';

export const FORMATS: Readonly<Record<Unit, (value: number) => string>> = {
  ms: formatMs,
  us: (us) => formatMs(us / 1_000),
  bytes: formatBytes,
  perS: formatRate,
  share: formatPercent,
  count: formatNumber,
};

export function changeText(ratio: number): string {
  const percent = formatNumber(Math.round(Math.abs(ratio - 1) * 1000) / 10);
  return `${percent === '0' ? '' : ratio < 1 ? '-' : '+'}${percent}%`;
}

type Ratio = Pick<MetricResult, 'verdict' | 'ratio' | 'interval' | 'worseIn' | 'worstRatio'>;

/** `advice` is a sentence that follows an inconclusive result. */
export function ratioText(metric: Omit<PairedMetric, 'pairs'>, found: Ratio, advice: string): string {
  const { name, smallestEffect, limitMs } = metric;
  if (found.worseIn !== undefined) {
    const outliers = `${name} was up to ${formatNumber(found.worstRatio!)}× worse than the baseline in ${pluralize(found.worseIn, 'pair')}.`;
    return {
      fail: outliers,
      inconclusive: `${outliers} More pairs are needed to confirm a regression.`,
      pass: `${outliers} This may be noise.`,
    }[found.verdict];
  }
  const change = `${changeText(found.ratio!)} (confidence interval ${found.interval!.map(changeText).join(' to ')})`;
  const threshold = formatPercent(smallestEffect);
  if (found.verdict === 'inconclusive') return `${name} is inconclusive: ${change}. ${advice}`;
  if (limitMs === undefined) {
    return found.verdict === 'fail'
      ? `${name} regressed by more than ${threshold}: ${change}.`
      : `${name} did not regress by more than ${threshold}: ${change}.`;
  }
  return found.verdict === 'fail'
    ? `${name} regressed by more than ${threshold} and exceeds ${formatMs(limitMs)}: ${change}.`
    : `${name} is under ${formatMs(limitMs)} or did not regress by more than ${threshold}: ${change}.`;
}

const MISSING_EVIDENCE_MESSAGES: Wording<MissingEvidence, string> = {
  'pairs-to-fail': ({ measured, needed }) =>
    `Confirming a regression usually takes at least ${needed} pairs, and only ${measured} were measured.`,
  'confidence-to-fail': () => 'More pairs are needed, because a fail requires higher confidence than the 95% shown.',
  'confidence-to-pass': () => 'More pairs are needed, because a pass requires higher confidence than the 95% shown.',
  outliers: () => 'More pairs are needed to tell whether the outliers are noise.',
};

export function missingEvidenceText(missing: MissingEvidence): string {
  return lookUpWording(MISSING_EVIDENCE_MESSAGES, missing, undefined);
}

const METRIC_MESSAGES: Wording<MetricRuling, string, Metric> = {
  'no-ratio'({ baseline, candidate }, { name, unit }) {
    const shown = (value: number | undefined): string => (value === undefined ? 'not measured' : FORMATS[unit](value));
    return `${name}: baseline ${shown(baseline)}, candidate ${shown(candidate)}.`;
  },
  generator: (_, { name }) => `${name} is inconclusive, because the load generator was the bottleneck.`,
  rounds({ baseline, candidate, worseIn, pairs }, { name, unit }) {
    const format = FORMATS[unit];
    return `${name}: baseline ${format(baseline!)}, candidate ${format(candidate!)}. The candidate exceeded the threshold in ${worseIn} of ${pluralize(pairs, 'round')}.`;
  },
  ratio(result, metric) {
    const { pairs, doubt, noise = 0, ruledOut, smallestEffect } = result;
    const advice =
      typeof doubt === 'object'
        ? missingEvidenceText(doubt)
        : {
            noise: `The ratio varied by ${formatPercent(noise)} over ${pairs} pairs.`,
            'few-pairs': `Too few pairs were measured (${pairs}).`,
          }[doubt];
    return ratioText({ ...metric, smallestEffect: ruledOut ?? smallestEffect! }, result, advice);
  },
};

export function metricText(ruling: MetricRuling, metric: Metric): string {
  return lookUpWording(METRIC_MESSAGES, ruling, metric);
}

export function diskText(disk: DiskRuling): string {
  if (disk.id === 'unprobed') {
    return 'Disk latency was not sampled, because one side is a running cluster or the sides use different disks.';
  }
  const range = `${formatMs(disk.fastMs)} to ${formatMs(disk.slowMs)}`;
  return {
    'few-probes': `Too few samples (${disk.probes}) to tell whether disk latency was stable: fsync took ${range}.`,
    steady: `Disk latency was stable: fsync took ${range}.`,
    noisy: `Disk latency was noisy: fsync took ${range}.`,
  }[disk.id];
}

const FAULT_MESSAGES: Wording<Fault, string, Side> = {
  'bad-backup': ({ message }, side) => `The ${side} could not use the backup: ${message}`,
  'no-start': ({ message }, side) => `The ${side} failed to start: ${message}`,
  'no-service': ({ message }, side) => `The ${side} failed to serve the workload: ${message}`,
  ended: ({ message }, side) => `The ${side} exited during the workload: ${message}`,
  'wrong-answer': ({ message }, side) => `The ${side} failed the consistency check: ${message}`,
  'late-watch': ({ message }, side) => `The ${side} delayed watch events: ${message}`,
  'failed-requests': ({ failed, scheduled, errorCodes }, side) =>
    `The ${side} failed ${failed} of ${scheduled} requests: ${errorCodes.join(', ') || 'not sent'}`,
  stall: ({ member, measured }, side) =>
    `The ${side} stalled: a WAL fsync or backend commit on ${member} took over ${formatMs(measured)}`,
  'slow-response': ({ tookMs }, side) =>
    `The ${side} stalled: it took ${formatMs(tookMs)} to respond to a request between measurements`,
  unsafe: ({ writes, syncs }, side) =>
    `The ${side} is unsafe: it acknowledged ${pluralize(writes, 'write')} with ${pluralize(syncs, 'WAL fsync')}, so a power failure can lose data`,
  election: (_, side) => `The ${side} had a leader election under load`,
};

export function faultText(fault: SideFault): string {
  return lookUpWording<Fault, string, Side>(FAULT_MESSAGES, fault, fault.side);
}

export function describeFault(ruling: FaultRuling): Pick<MetricResult, 'verdict' | 'text'> {
  const { verdict } = ruling;
  if (ruling.id === 'cut-short') return { verdict, text: 'The gate was interrupted.' };
  if (ruling.id === 'overloaded') {
    const text = `The host was overloaded: the median write took at least ${formatMs(ruling.measured)} in both clusters, which can hide a regression.`;
    return { verdict, text };
  }
  if (ruling.id === 'not-run') {
    const text = ruling.stage === 'pairs' ? 'No pairs could be measured.' : 'No cluster rounds could be measured.';
    return { verdict, text };
  }
  const { last, own, others } = ruling;
  const counts = last.kind === 'broken' ? '' : ` (occurrences: candidate ${own}, baseline ${others})`;
  return { verdict, text: faultText(last) + counts };
}

const STEP_MESSAGES: Wording<NextStep, string> = {
  'run-again': () => 'Run the gate again',
  look: () => 'Review the warnings, which do not fail the gate',
  bisect: ({ profile }) =>
    `To find the commit, run this gate under git bisect run with ${profile === undefined ? '' : `--profile ${shellWord(profile)} `}--bisect`,
  generator: ({ metrics }) =>
    `Use more --generators on a host with more CPUs, or set action: warn for ${ruleKeys(metrics)} in --rules`,
  'one-sided': ({ metrics }) =>
    `Make both sides report the same metrics, or set action: off for ${ruleKeys(metrics)} in --rules`,
  quieter: ({ metrics }) => `Use a quieter host, or set a wider margin for ${ruleKeys(metrics)} in --rules`,
  'more-time': ({ minutes, rules }) =>
    `A verdict needs more time. Rerun with --time-budget ${minutes}m${rules ? ` --rules ${rules}` : ''}`,
  narrower: ({ command, profiles, leftOut, rules }) =>
    `To stay within the time budget, test less. This command leaves out ${leftOut.join(', ')}: ${withOptions(command, { '--profile': false, ...(rules && { '--rules': rules }), ...(WRITES_FILE.test(command) && { '--force': true }) })} ${profiles.map((name) => `--profile ${shellWord(name)}`).join(' ')}`,
};

export const UPGRADE_ADVICE =
  'The minor versions differ. To fail only on user-visible regressions, use --rules upgrade';

export function tlsAdviceText(names: readonly string[]): string {
  return `To test ${names.join(', ')}, add --tls. The gate applies TLS settings only to members that use TLS.`;
}

/** The first gate has already written these files. */
const WRITES_FILE = / --(report|junit|markdown)\b/;

const MAX_KEYS = 4;

function ruleKeys(metrics: readonly string[]): string {
  return metrics.length > MAX_KEYS ? pluralize(metrics.length, 'metric') : metrics.join(', ');
}

/** `changes` lists the differences between two sides that run the same program. In that case, there is no commit to bisect. */
export function nextStepText(step: NextStep, changes?: readonly string[]): string {
  return step.id === 'bisect' && changes
    ? sameProgramText(changes, step.metrics)
    : lookUpWording(STEP_MESSAGES, step, undefined);
}

function sameProgramText(changes: readonly string[], metrics: readonly string[]): string {
  if (changes.length === 0) {
    return `The baseline and the candidate are identical, so this is a false alarm. Raise smallestEffect for ${ruleKeys(metrics)} in --rules.`;
  }
  return changes.length === 1
    ? `The only difference is ${changes[0]}. Revert it, or accept the regression.`
    : `The only differences are ${changes.join(', ')}. Test them one at a time, or accept the regression.`;
}
