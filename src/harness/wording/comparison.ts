/** Comparisons of stored runs in words: in pairs, and of the newest run with its history. */
import type { PairNote, PairReason } from '../judge/gate/compare.ts';
import type { Noise } from '../judge/gate/machine-speed.ts';
import type { NightNote, NightReason } from '../judge/gate/newest.ts';
import { countOf, formatBytes, formatCount, formatMs, formatSeconds, formatShare } from '../results/run/figures.ts';
import {
  clusterText,
  formatInstant,
  targetText,
  wrongAnswers,
  type Run,
  type Snapshot,
  type StatedCluster,
} from '../results/run/index.ts';
import { FORMATS, ratioText } from './gate.ts';
import { wordedReason } from './run/reasons.ts';
import type { Wording } from './wording.ts';

export type AnyReason = PairReason | NightReason;
export type AnyNote = PairNote | NightNote;

export function runText(run: Run): string {
  return `${run.profile.name} on ${targetText(run)}, ${formatInstant(run.startedAt)}`;
}

/** The conditions whose values cannot be shown as they are. */
const CONDITIONS: Readonly<Partial<Record<string, (value: never) => string>>> = {
  disk: ({ model, place }: Record<string, string | null>) => `${model ?? 'a disk'} at ${place}`,
  cluster: (cluster: StatedCluster) => clusterText(cluster) ?? 'the default',
  'use of TLS': (hasTls: boolean) => (hasTls ? 'TLS' : 'none'),
  'round trip of the links': (rttMs: number | null) => (rttMs === null ? 'none' : formatMs(rttMs)),
  backup: (one: Snapshot | null) =>
    one ? `${formatBytes(one.sizeBytes)} at revision ${one.revision} (hash ${one.hash})` : 'none',
  'number of requests': formatCount,
  duration: formatSeconds,
};

const MACHINE_HINT = 'If the machine is the change under test, add --machine-changed.';

export const WORDS: Wording<AnyReason | AnyNote, string> = {
  differs({ condition, values }) {
    const shown = CONDITIONS[condition] ?? ((value: string | number | null): string => String(value ?? 'unknown'));
    return `The runs differ in the ${condition}: ${(values as never[]).map((value) => shown(value)).join(' and ')}.`;
  },
  'wrong-answer': ({ audit }) => `The candidate gave a wrong answer: ${wrongAnswers(audit)[0]}`,
  'failed-requests'({ measured, usualBefore, mostBefore }) {
    const before =
      mostBefore === 0 ? 'none' : `usually ${formatShare(usualBefore)}, at most ${formatShare(mostBefore)}`;
    return `${formatShare(measured)} of the requests failed in a run of the candidate; of the baseline, ${before}.`;
  },
  'lost-measurement': ({ metric }) => `A run of the candidate lacks a measurement that the baseline has: ${metric}.`,
  'missed-check': ({ verdict, worst: reason, baseline, candidate, wasMs }) =>
    `${verdict === 'pass' ? 'As in the baseline: ' : ''}${wordedReason(reason, reason.run).text}${wasMs === undefined ? '' : ` The baseline had ${formatMs(wasMs)}.`} Runs that did not pass this check: candidate ${candidate.join(' of ')}, baseline ${baseline.join(' of ')}.`,

  'one-pair': () =>
    'One pair of runs cannot show whether a difference is noise. Name at least five pairs, or use etcdmark gate.',
  'saturated-runs': ({ count, runs }) => `${count} of ${runs} runs had the load generator as bottleneck.`,
  'partial-runs': ({ count, runs }) => `${count} of ${runs} runs were cut short.`,
  'few-pairs': ({ metric, measured, needed }) =>
    `${metric.name}: measured in ${countOf(measured, 'pair')}; at least ${needed} pairs are needed.`,
  ratio: (found) => ratioText(found.metric, found, 'inconclusive: measure more pairs'),
  'error-rates': ({ pairs, falseAlarms, missed }) =>
    `With ${pairs} pairs, the error rate is at most ${formatShare(falseAlarms)} for a false alarm and ${formatShare(missed)} for a false pass in response times and rate.`,

  'short-history': ({ measured, needed }) =>
    `The history has ${countOf(measured, 'earlier run')} of this load and machine; at least ${needed} are needed.`,
  'cut-short': () => 'The newest run was cut short.',
  overloaded: ({ metric }) => `${metric.name}: the load generator was overloaded in the newest run.`,
  unmeasured: ({ metric }) => `${metric.name}: not measured in the newest run.`,
  'few-runs': ({ metric }) => `${metric.name}: usable in only ${countOf(metric.earlier.length, 'earlier run')}.`,
  spread({ verdict, doubt, measured, metric: { name, unit, step, earlier, isCorrected } }) {
    const meaning = {
      fail: 'That is worse than their spread explains',
      pass: `A regression of ${formatShare(step)} is ruled out`,
      inconclusive: `A regression of ${formatShare(step)} is neither shown nor ruled out`,
      'machine-speed': 'The speed of the machine can explain that: run it again',
      hiccup: 'One hiccup can cause that: run it again, or set a limit with --slo',
    }[doubt ?? verdict];
    const [value, least, most] = [measured, Math.min(...earlier), Math.max(...earlier)].map(FORMATS[unit]);
    return `${name}: ${value}; ${earlier.length} earlier runs had ${least} to ${most}${isCorrected ? ', corrected for the speed of the machine' : ''}. ${meaning}.`;
  },

  'machine-hint': () => MACHINE_HINT,
  'other-machines': () => `Runs of other machines are left out. ${MACHINE_HINT}`,
  'left-out': ({ count }) => `Left out: ${countOf(count, 'run')} cut short, or with another rate, duration or target.`,
  'other-speed': ({ slowdown }) =>
    `For the candidate, the machine was ${Math.max(slowdown, 1 / slowdown).toFixed(2)} times as ${slowdown > 1 ? 'slow' : 'fast'} in a fixed CPU suite.`,
  noisy: ({ noise }) => `For the candidate, the machine was noisy: ${noiseText(noise)}.`,
};

/** A clause. */
export function noiseText(noise: Noise): string {
  return noise.id === 'drift'
    ? `the CPU suite took ${formatMs(noise.beforeMs)} before the run, and ${formatMs(noise.afterMs)} after it`
    : `other work slowed the CPU suite from ${formatMs(noise.busy.p50Ms)} to a mean of ${formatMs(noise.busy.meanMs)}`;
}
