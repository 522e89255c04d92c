/** The headline of a run. */
import { isMiss } from '../../../rules/run/reasons.ts';
import { waivedReasons, workloadReasons, workloadVerdict } from '../../../rules/assessment.ts';
import { headroomSentences } from '../../../rules/load.messages.ts';
import { NOTHING_MEASURED, withNext } from '../../../rules/run/reasons.messages.ts';
import { formatBytes, formatMs, formatSeconds, pluralize } from '../../../base/format/figures.ts';
import {
  formatCluster,
  metricAt,
  firstResponseLimit,
  parsePercentile,
  RESPONSE_METRIC,
  type Reason,
  type Run,
  type RunCause,
  type Verdict,
} from '../../../results/run/index.ts';
import { fsyncDelayText } from '../../../results/run/describe.ts';
import { joinSentences } from '../../../rules/sentences.messages.ts';
import { type Cell, type Headline, MARKS } from '../../../report/blocks.ts';
import { joined } from '../../../report/parts/phrases.ts';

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
  const { diskModel, diskModelConfidence, fsyncDelay, neighbour, fill, snapshot, links } = run.target;
  const trust = diskModelConfidence === undefined ? '' : ` (based on ${MODEL_BASIS[diskModelConfidence]})`;
  const { peerRttMs, leastWriteMs } = (!isClusterNamed && run.cluster) || {};
  const sentences = [
    diskModel && `Simulated disk: ${diskModel}${trust}.`,
    fsyncDelay && fsyncDelayText([{ name: diskModel!, ...fsyncDelay }]),
    neighbour && `Competing disk I/O: ${neighbour}.`,
    fill && !isClusterNamed && `Database: prefilled to ${formatBytes(fill.sizeBytes)}, compacted during the run.`,
    snapshot && `Database: restored from a ${formatBytes(snapshot.sizeBytes)} backup, compacted during the run.`,
    links && linksText(links),
    leastWriteMs !== undefined &&
      `The ${formatMs(peerRttMs!)} peer RTT was not simulated; with it, a write takes at least ${formatMs(leastWriteMs)}.`,
  ];
  return joined(sentences, ' ');
}

/** Formats the workload name, such as `event-flood (300 nodes)`. `conditionsText` reports the database size. */
export function workloadName({ profile, cluster }: Run): string {
  const stated = formatCluster({ ...cluster, databaseBytes: undefined });
  return stated === undefined ? profile.name : `${profile.name} (${stated})`;
}

function linksText({ rttMs, leaderWriteMs, followerWriteMs }: NonNullable<Run['target']['links']>): string {
  const links = `Simulated peer RTT: ${formatMs(rttMs)}`;
  if (leaderWriteMs === undefined || followerWriteMs === undefined) return `${links}.`;
  return `${links}. A single write took ${formatMs(leaderWriteMs)} on the leader and ${formatMs(followerWriteMs)} on a follower.`;
}

/** The mark of a workload in every output. `verdict` is that of its cell in a grid. */
export function workloadMark(run: Run, verdict = workloadVerdict(run)): Verdict | 'warning' {
  return verdict === 'pass' && waivedReasons(run).length > 0 ? 'warning' : verdict;
}

export function markCell(mark: Verdict | 'warning'): Cell {
  return mark === 'warning' ? { mark, text: MARKS[mark].word } : { verdict: mark };
}

/** The reason for a workload's mark, unless it passed without a warning. */
export function markedReason(run: Run): Reason | undefined {
  return workloadVerdict(run) === 'pass' ? waivedReasons(run)[0] : workloadReasons(run)[0];
}

/** A progress line with one workload's result. It ignores the disk probe, which all workloads share. */
export function workloadLine(run: Run, name = run.profile.name): string {
  const mark = workloadMark(run);
  const text = mark === 'pass' ? latencyText(run) : (markedReason(run)?.text ?? NOTHING_MEASURED);
  return `${MARKS[mark].sign} ${name}: ${text}`;
}

/** An interrupt or the result of a headroom search comes before the workload's outcome. */
export function runHeadline(run: Run): Headline {
  const opening = run.isInterrupted
    ? [
        run.knee
          ? `Interrupted after testing ${pluralize(run.knee.points.length, 'request rate')}.`
          : `Interrupted after ${formatSeconds(Math.round(run.durationS))}.`,
      ]
    : headroomSentences(run);
  const [text, ...rest] = [...opening, outcomeText(run)];
  const reason = statedReason(run);
  return { text, detail: joinSentences([...rest, reason && withNext(reason), conditionsText(run)]) };
}

function outcomeText(run: Run): string {
  const { verdict, reasons, cause, total, isInterrupted } = run;
  if (isInterrupted && verdict !== 'fail') return 'The results are partial.';
  if (reasons[0]?.verdict !== verdict) return `The recorded verdict is ${verdict}.`;
  if (verdict === 'pass' && total.scheduled === 0) return 'The disk is fast enough for etcd.';
  const outcome = `${workloadName(run)} ${OUTCOMES[verdict]}`;
  return isExplained(reasons, cause) ? `${outcome}: ${cause.because}.` : `${outcome}.`;
}

/** The deciding reason, if the headline states it because no cause explains it. */
export function statedReason({ verdict, reasons, cause, isInterrupted }: Run): Reason | undefined {
  const needsReason = verdict === 'fail' || (verdict === 'inconclusive' && !isInterrupted);
  return needsReason && reasons[0]?.verdict === verdict && !isExplained(reasons, cause) ? reasons[0] : undefined;
}

/**
 * True if the cause explains the worst reason. A failed consistency check, unsafe volume or failed probe takes precedence and has its
 * own next step.
 */
export function isExplained([first]: readonly Reason[], cause: RunCause | undefined): cause is RunCause {
  return cause !== undefined && first !== undefined && (isMiss(first) || first.metric === 'partial');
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
