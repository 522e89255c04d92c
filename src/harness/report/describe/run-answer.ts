/** The headline and check rows of a run. */
import { isMiss, workloadReasons, workloadVerdict } from '../../judge/index.ts';
import { headroomSentence } from '../../wording/load.ts';
import { NOTHING_MEASURED, withNext } from '../../wording/run/reasons.ts';
import {
  formatCluster,
  metricAt,
  firstResponseLimit,
  formatBytes,
  formatMs,
  formatSeconds,
  parsePercentile,
  RESPONSE_METRIC,
} from '../../results/run/index.ts';
import type { Reason, Run, RunCause, Verdict } from '../../results/run/index.ts';
import { type CheckRow, type Item, MARKS } from '../blocks.ts';
import { ifKnown, joined, fractionOf, checkUtilization } from './parts.ts';

const MODEL_BASIS = {
  measured: 'a disk probe',
  high: 'several published measurements',
  medium: 'few published measurements',
  low: 'vendor claims or assumptions',
};

/** The predicate of a headline whose subject is a workload. */
export const OUTCOMES: Readonly<Record<Verdict, string>> = {
  pass: 'passed',
  fail: 'failed',
  inconclusive: 'was inconclusive',
};

/** States the test conditions that qualify the results, such as a simulated or shared disk. */
export function conditionsText(run: Run, isClusterNamed = false): string {
  const { diskModel, diskModelConfidence, neighbour, fill, snapshot, links } = run.target;
  const trust = diskModelConfidence === undefined ? '' : ` (based on ${MODEL_BASIS[diskModelConfidence]})`;
  const { peerRttMs, leastWriteMs } = (!isClusterNamed && run.cluster) || {};
  const sentences = [
    diskModel && `Simulated disk: ${diskModel}${trust}. `,
    neighbour && `Competing disk I/O: ${neighbour}. `,
    fill && !isClusterNamed && `Database: prefilled to ${formatBytes(fill.sizeBytes)}, compacted during the run. `,
    snapshot && `Database: restored from a ${formatBytes(snapshot.sizeBytes)} backup, compacted during the run. `,
    links && linksText(links),
    leastWriteMs !== undefined &&
      `The ${formatMs(peerRttMs!)} peer RTT was not simulated; with it, a write takes at least ${formatMs(leastWriteMs)}. `,
  ];
  return joined(sentences, '');
}

/** Formats the workload name, such as `event-flood (300 nodes)`. `conditionsText` reports the database size. */
export function workloadName({ profile, cluster }: Run): string {
  const stated = formatCluster({ ...cluster, databaseBytes: undefined });
  return stated === undefined ? profile.name : `${profile.name} (${stated})`;
}

function linksText({ rttMs, leaderWriteMs, followerWriteMs }: NonNullable<Run['target']['links']>): string {
  const links = `Simulated peer RTT: ${formatMs(rttMs)}`;
  if (leaderWriteMs === undefined || followerWriteMs === undefined) return `${links}. `;
  return `${links}. A single write took ${formatMs(leaderWriteMs)} on the leader and ${formatMs(followerWriteMs)} on a follower. `;
}

/** A progress line with one workload's result. It ignores the disk probe, which all workloads share. */
export function workloadLine(run: Run): string {
  const verdict = workloadVerdict(run);
  const text = verdict === 'pass' ? latencyText(run) : (workloadReasons(run)[0]?.text ?? NOTHING_MEASURED);
  return `${MARKS[verdict].sign} ${run.profile.name}: ${text}`;
}

/** Starts with `conditionsText`, which the HTML report splits off as the answer's `lead`. */
export function runHeadline(run: Run): string {
  const { verdict, reasons = [], cause, total } = run;
  const interrupted = run.isInterrupted && `Interrupted after ${formatSeconds(Math.round(run.durationS))}.`;
  const first = interrupted || headroomSentence(run);
  const opening = conditionsText(run) + (first ? `${first} ` : '');
  if (interrupted && verdict !== 'fail') return `${opening}The results are partial.`;
  const isCurrent = reasons[0]?.verdict === verdict;
  if (isCurrent && total.scheduled > 0 && verdict === 'pass') return opening + passedText(run);
  if (isCurrent && isExplained(reasons, cause)) return opening + missedText(run, cause);
  const decided = verdict === 'pass' ? 'The disk is fast enough for etcd.' : reasons[0] && withNext(reasons[0]);
  const load = workloadName(run) === run.profile.name ? '' : `${workloadName(run)}: `;
  return opening + load + (isCurrent ? decided! : `The recorded verdict is ${verdict}.`);
}

/**
 * True if the cause explains the worst reason. A failed consistency check, unsafe volume or failed probe takes precedence and has its
 * own next step.
 */
export function isExplained([first]: readonly Reason[], cause: RunCause | undefined): cause is RunCause {
  return cause !== undefined && first !== undefined && (isMiss(first) || first.metric === 'partial');
}

function missedText(run: Run, { because }: RunCause): string {
  return `${workloadName(run)} ${OUTCOMES[run.verdict === 'fail' ? 'fail' : 'inconclusive']}: ${because}.`;
}

/** Returns a row for each check, and notes for what does not fit in a row. */
export function limitRows(run: Run): { checks: CheckRow[]; notes: Item[] } {
  const marked = (run.reasons ?? []).map((reason) => ({
    ...reason,
    mark: reason.isWarning ? ('warning' as const) : reason.verdict,
  }));
  return {
    checks: marked.flatMap((reason) => {
      const { mark, row } = reason;
      return row && !isRedundant(reason, run) ? { mark, ...row, share: limitUtilization(reason, run) } : [];
    }),
    notes: marked.flatMap(({ mark, note: text }, i) =>
      text && marked.findIndex(({ note }) => note === text) === i ? { mark, text } : [],
    ),
  };
}

const ERROR_METRICS = ['total.errors', 'total.errorShare'];

/** Error count, error rate and completion rate are redundant, unless some requests were never sent. */
function isRedundant({ metric, verdict }: Reason, { reasons = [], total }: Run): boolean {
  // Reasons are sorted worst first.
  const errors = reasons.find((one) => one.row !== undefined && ERROR_METRICS.includes(one.metric));
  if (errors === undefined) return false;
  if (ERROR_METRICS.includes(metric)) return metric !== errors.metric;
  const isOnlyErrors = verdict === errors.verdict && total.completed + total.errors >= total.scheduled;
  return metric === 'total.completedShare' && (verdict === 'pass' || isOnlyErrors);
}

export function limitUtilization(reason: Reason, run: Run): number | undefined {
  if (reason.needed !== undefined) return checkUtilization(reason);
  const [threshold, other] = run.profile.thresholds?.filter(({ metric }) => metric === reason.metric) ?? [];
  if (threshold === undefined || other !== undefined || threshold.comparison === '=') return undefined;
  const measured = metricAt(run, reason.metric);
  return threshold.comparison.startsWith('<')
    ? fractionOf(measured, threshold.value)
    : fractionOf(threshold.value, measured);
}

function passedText(run: Run): string {
  return `${workloadName(run)} passed: ${latencyText(run)}.`;
}

/** Formats the workload's main latency percentile with its limit. */
function latencyText(run: Run): string {
  const limit = firstResponseLimit(run.profile.thresholds);
  const quantile = responseLimitMs(run) === undefined && limit ? limit.quantile : 'p99';
  const measuredMs = metricAt(run, RESPONSE_METRIC + quantile);
  if (measuredMs === undefined) return 'no requests were measured';
  const limitMs = responseLimitMs(run) ?? limit?.limitMs;
  const latency = `p${parsePercentile(quantile)} latency ${formatMs(measuredMs)}`;
  return limitMs === undefined ? latency : `${latency} (limit ${formatMs(limitMs)})`;
}

export function responseLimitMs({ profile }: Run): number | undefined {
  return profile.thresholds?.find(({ metric }) => metric === 'total.responseMs.p99')?.value;
}

/** The p50, p95, p99 and maximum of all requests. */
export function latencyCells(run: Run): [string, string, string, string] {
  const cell = (name: string): string => ifKnown(metricAt(run, RESPONSE_METRIC + name), formatMs) ?? '–';
  return [cell('p50'), cell('p95'), cell('p99'), cell('max')];
}
