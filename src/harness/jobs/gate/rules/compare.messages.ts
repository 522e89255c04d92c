/** Messages for `compare`, both for pairs of runs and for the latest run against its history. */
import type { PairNote, PairReason } from './compare.ts';
import type { Disturbance } from './disturbances.ts';
import type { NightNote, NightReason } from './newest.ts';
import { DISK_METRICS } from '../../../rules/run/disks.ts';
import {
  pluralize,
  formatBytes,
  formatCount,
  formatMs,
  formatSeconds,
  formatPercent,
} from '../../../base/format/figures.ts';
import {
  formatCluster,
  formatInstant,
  targetText,
  listViolations,
  type Run,
  type Snapshot,
  type StatedCluster,
} from '../../../results/run/index.ts';
import { checkNames, describeCpuShortage } from '../../../rules/disk/checks.messages.ts';
import { FORMATS, ratioText } from './decide.messages.ts';
import { describeReason, metricName } from '../../../rules/run/reasons.messages.ts';
import { lookUpWording, type Wording } from '../../../rules/look-up.messages.ts';

export type AnyReason = PairReason | NightReason;
export type AnyNote = PairNote | NightNote;

export function runText(run: Run): string {
  return `${run.profile.name} on ${targetText(run)}, ${formatInstant(run.startedAt)}`;
}

/** Formatters for the conditions whose values are not plain strings or numbers. */
const CONDITIONS: Readonly<Partial<Record<string, (value: never) => string>>> = {
  disk: ({ model, place }: Record<string, string | null>) => `${model ?? 'a disk'} at ${place}`,
  cluster: (cluster: StatedCluster) => formatCluster(cluster) ?? 'default',
  'disk model': (model: string | null) => model ?? 'none',
  TLS: (hasTls: boolean) => (hasTls ? 'on' : 'off'),
  'peer RTT': (rttMs: number | null) => (rttMs === null ? 'none' : formatMs(rttMs)),
  backup: (snapshot: Snapshot | null) =>
    snapshot ? `${formatBytes(snapshot.sizeBytes)} at revision ${snapshot.revision} (hash ${snapshot.hash})` : 'none',
  'number of requests': formatCount,
  duration: formatSeconds,
};

export function conditionText(condition: string, value: unknown): string {
  const shown = CONDITIONS[condition] ?? ((plain: string | number | null): string => String(plain ?? 'unknown'));
  return shown(value as never);
}

/** Introduces a check that the baseline missed too. */
export const NOT_COUNTED = 'Not counted as a regression:';

const HOST_HINT = 'If the host is the change under test, add --machine-changed.';

export const COMPARISON_MESSAGES: Wording<AnyReason | AnyNote, string> = {
  differs: ({ condition, values }) =>
    `The runs differ in ${condition}: ${values.map((value) => conditionText(condition, value)).join(' vs. ')}.`,
  'wrong-answer': ({ audit }) => `The candidate failed the consistency check: ${listViolations(audit)[0]}`,
  'failed-requests': ({ measured, medianBefore, maxBefore }) =>
    maxBefore === 0
      ? `The error rate reached ${formatPercent(measured)} in a candidate run. The baseline had no errors.`
      : `The error rate reached ${formatPercent(measured)} in a candidate run (baseline: median ${formatPercent(medianBefore)}, max ${formatPercent(maxBefore)}).`,
  'lost-measurement': ({ metric }) => {
    const check = Object.keys(DISK_METRICS).find((id) => DISK_METRICS[id] === metric);
    return `${check ? checkNames(check).name : metricName(metric)} was measured in the baseline, but is missing from a candidate run.`;
  },
  'missed-check': ({ verdict, worst: reason, baseline, candidate, wasMs }) =>
    [
      ...(verdict === 'pass' ? [NOT_COUNTED] : []),
      describeReason(reason, reason.run).text,
      ...(wasMs === undefined ? [] : [`The baseline had ${formatMs(wasMs)}.`]),
      `Runs that did not pass this check: candidate ${candidate.join(' of ')}, baseline ${baseline.join(' of ')}.`,
    ].join(' '),

  'one-pair': () =>
    'One pair of runs is not enough to tell a change from noise. For a verdict, use etcdmark gate, which repeats the runs for you, or compare at least five pairs.',
  'saturated-runs': ({ count, runs }) => `The load generator was the bottleneck in ${count} of ${runs} runs.`,
  'partial-runs': ({ count, runs }) => `${count} of ${runs} runs did not complete.`,
  'few-pairs': ({ metric, measured, needed }) =>
    `${metric.name} was measured in ${pluralize(measured, 'pair')}; at least ${needed} pairs are needed.`,
  ratio: (found) => ratioText(found.metric, found, 'Measure more pairs.'),
  'error-rates': ({ pairs, falseAlarms, missed }) =>
    `With ${pairs} pairs, the latency and throughput tests have a false alarm rate of at most ${formatPercent(falseAlarms)} and a false pass rate of at most ${formatPercent(missed)}.`,

  'short-history': ({ measured, needed }) =>
    `The history has ${pluralize(measured, 'earlier run')} with the same workload and host; at least ${needed} are needed.`,
  'cut-short': () => 'The latest run did not complete.',
  overloaded: ({ metric }) =>
    `${metric.name} is inconclusive, because the load generator was overloaded in the latest run.`,
  unmeasured: ({ metric }) => `${metric.name} was not measured in the latest run.`,
  'few-runs': ({ metric }) =>
    `${metric.name} has usable values in only ${pluralize(metric.earlier.length, 'earlier run')}.`,
  spread({ verdict, doubt, measured, metric: { name, unit, step, earlier, isCorrected } }) {
    const conclusion = {
      fail: 'The regression is larger than the run-to-run variation.',
      pass: `Any regression is under ${formatPercent(step)}.`,
      inconclusive: `A ${formatPercent(step)} regression can be neither confirmed nor ruled out.`,
      'machine-speed': 'A change in host speed could explain this result. Repeat the run.',
      hiccup: 'A single latency spike could explain this result. Repeat the run, or set an SLO with --slo.',
    }[doubt ?? verdict];
    const [value, min, max] = [measured, Math.min(...earlier), Math.max(...earlier)].map(FORMATS[unit]);
    const adjusted = isCorrected ? ', adjusted for host speed' : '';
    return `${name} was ${value} (${earlier.length} earlier runs: ${min} to ${max}${adjusted}). ${conclusion}`;
  },

  'machine-hint': () => HOST_HINT,
  'other-machines': () => `Runs from other hosts were excluded. ${HOST_HINT}`,
  'left-out': ({ count }) =>
    `Excluded ${pluralize(count, 'run')} that did not complete or had a different rate, duration or target.`,
  'other-speed': ({ slowdown }) =>
    slowdown > 1
      ? `The host was ${slowdown.toFixed(2)}× slower for the candidate, according to a fixed CPU benchmark.`
      : `The host was ${(1 / slowdown).toFixed(2)}× faster for the candidate, according to a fixed CPU benchmark.`,
  noisy: ({ side, count, runs, noise }) =>
    runs === 1
      ? `The ${side} run was disturbed, so the changes may be misleading: ${noiseText(noise)}.`
      : `${count} of ${runs} ${side} runs ${count === 1 ? 'was disturbed:' : 'were disturbed. In the first,'} ${noiseText(noise)}.`,
};

const DISTURBANCES: Wording<Disturbance, string> = {
  drift: ({ beforeMs, afterMs }) =>
    `the CPU benchmark took ${formatMs(beforeMs)} before the run and ${formatMs(afterMs)} after it`,
  'other-work': ({ busy }) =>
    `CPU contention slowed the CPU benchmark from ${formatMs(busy.p50Ms)} to a mean of ${formatMs(busy.meanMs)}`,
  'short-of-cpu': ({ shortage }) => describeCpuShortage(shortage).detail,
  generator: () => 'the load generator sent requests late or was short of CPU',
  partial: () => 'the workload stopped early',
};

/** The evidence for a disturbed run, in lower case to follow a colon. */
export function noiseText(noise: Disturbance): string {
  return lookUpWording(DISTURBANCES, noise, undefined);
}
