/** The summary of an assessment: headline, disk checks, one row per workload, and next steps. */
import { isProbeReason, jitterReasons, workloadReasons, workloadVerdict } from '../../judge/assessment.ts';
import { likelyVerdict } from '../../judge/disk/checks.ts';
import { fellBehind } from '../../judge/run/schedule.ts';
import { assessmentDecision } from '../../assemble/run.ts';
import {
  pluralize,
  formatMs,
  formatRate,
  type Probe,
  type Run,
  targetText,
  type Verdict,
} from '../../results/run/index.ts';
import { type AnswerBlock, checkGroups, type CheckRow, type Item } from '../blocks.ts';
import type { ResultOf } from '../../results/result.ts';
import { joined, midSentence, orDash, fractionOf } from './parts.ts';
import { nextLines, probeNotes, probeRowsByGroup, probeSentence, rowNotes, testedText } from './probe-summary.ts';
import { conditionsText, workloadName, OUTCOMES, responseLimitMs } from './run-answer.ts';
import { limitUtilization } from './run-checks.ts';
import { type Advice, sizingWarnings } from './settings.ts';

export function assessmentSummary(
  { verdict, runs, disk, decision = assessmentDecision(runs) }: ResultOf<'assessment'>,
  advice: Advice,
): Required<Pick<AnswerBlock, 'verdict' | 'text' | 'groups' | 'notes' | 'next'>> {
  const probe = disk ?? runs.find((run) => run.disk !== undefined)?.disk;
  // Earlier releases stored no decision, and their verdict may differ from the recomputed one.
  const isDecided = decision.verdict === verdict;
  const isByProbe = probe?.verdict === verdict && (isProbeReason(decision) || !isDecided);
  const isSettled = verdict === 'pass' && probe?.verdict === 'inconclusive';
  const undecided =
    verdict === 'pass' ? runs.filter((run) => workloadVerdict(run) !== 'pass' && !hasOnlyJitter(run)) : [];
  const [jitter] = runs
    .flatMap(jitterReasons)
    .filter((reason) => likelyVerdict(reason) === 'fail')
    .sort((a, b) => a.needed! - b.needed! || b.measured! - a.measured!);
  const settled = [
    undecided.length > 0 &&
      `The verdict is based on the disk probe, because this host could not evaluate ${pluralize(undecided.length, 'workload')}.`,
    isSettled && 'The disk probe alone was inconclusive, but all workloads passed on this disk.',
  ];
  // A failed workload's row already shows the value.
  const decided = verdict === 'fail' && decision.row ? decision.note : decision.text;
  const notes: Item[] = [
    ...(isByProbe || isSettled || !isDecided || !decided ? [] : [{ mark: verdict, text: decided }]),
    ...undersizedWorkloads(runs),
    ...sizingWarnings(advice),
    ...(probe ? [...probeNotes(probe), ...rowNotes(probe)] : []),
    ...settled.flatMap((text) => (text ? { text } : [])),
  ];
  const tested = joined(
    [probe && testedText(probe, 'The disk probe ran'), conditionsText(runs[0]!, isByProbe || isSettled)],
    ' ',
  );
  const deciding = runs.find(({ profile }) => profile.name === decision.load);
  const next =
    verdict === 'pass' && jitter?.doubt === 'cpu' && !probe?.checks?.some((check) => check.next)
      ? jitter.next
      : decision.next;
  return {
    verdict,
    text:
      isByProbe || isSettled
        ? probeSentence(probe, verdict, jitter)
        : workloadHeadline(verdict, deciding && workloadName(deciding), probe, decision.doubt),
    groups: checkGroups({
      ...(probe && probeRowsByGroup(probe, isSettled)),
      Workloads: runs.map((run) => workloadRow(run, verdict)),
    }),
    notes,
    next: [serverText(runs.at(-1)!), ...nextLines(verdict, tested, isDecided ? next : undefined)],
  };
}

function serverText(run: Run): string {
  return run.target.kind === 'bundled'
    ? 'The workloads ran on etcdmark’s bundled server, so their latencies are not etcd’s. To measure etcd, add --etcd VERSION.'
    : `The workloads ran on ${targetText(run)}.`;
}

/** Warns about each workload that was smaller or slower than its profile specifies. */
export function undersizedWorkloads(runs: readonly Run[]): Item[] {
  const texts = runs.flatMap((run) => {
    const { warnings = [], profile, total, schedule } = run;
    const short = warnings
      .filter(({ code }) => ['fewer-jobs', 'silent-source', 'missing-objects'].includes(code))
      .map(({ text }) => text);
    if (!fellBehind(run)) return short;
    return [
      ...short,
      `${profile.name} reached only ${formatRate(total.ratePerS)} of the planned ${formatRate(schedule!.plannedPerS)}.`,
    ];
  });
  return texts.map((text) => ({ mark: 'warning', text }));
}

function workloadHeadline(verdict: Verdict, load: string | undefined, probe: Probe | undefined, doubt = ''): string {
  if (load === undefined)
    return probe ? 'Inconclusive: not all workloads were measured' : 'Inconclusive: the disk was not measured';
  if (probe?.verdict === 'pass' && HOST_DOUBTS.includes(doubt))
    return `${probe.path} passed the disk probe, but the host delayed workload ${load}`;
  return `Workload ${load} ${OUTCOMES[verdict]}${probe === undefined ? '' : ` on ${probe.path}`}`;
}

const HOST_DOUBTS = ['cpu', 'cpu-stall', 'generator'];

function hasOnlyJitter(run: Run): boolean {
  const { length } = jitterReasons(run);
  return length > 0 && length === workloadReasons(run).filter(({ verdict }) => verdict !== 'pass').length;
}

export const DOUBT_LABELS: Readonly<Partial<Record<string, string>>> = {
  cpu: 'CPU contention',
  'cpu-stall': 'CPU contention',
  shared: 'shared disk',
  generator: 'generator lagged',
  'few-samples': 'too few samples',
  'near-limit': 'close to a limit',
  bucket: 'close to a limit',
};

/** The row shows the missed limit for a failed workload, and the p99 latency for a passing one. */
function workloadRow(run: Run, whole: Verdict): CheckRow {
  const verdict = workloadVerdict(run);
  const { name } = run.profile;
  const [reason] = workloadReasons(run);
  if (verdict === 'fail' && whole === 'fail' && reason?.row !== undefined) {
    const { row, needed, unit } = reason;
    const isLatencyCheck = needed !== undefined && unit === 'ms' && reason.measured !== undefined;
    return {
      mark: verdict,
      name: `${name} ${midSentence(isLatencyCheck ? (reason.name ?? row.name) : row.name)}`,
      value: row.value,
      limit: isLatencyCheck ? `limit ${formatMs(needed)}` : row.limit,
      share: limitUtilization(reason, run),
    };
  }
  if (hasOnlyJitter(run)) {
    const { measured = 0, needed = 0, name: metric = '' } = reason!;
    const mark = measured < needed ? 'info' : run.disk?.isStrictHost ? 'fail' : 'warning';
    const [value, limit] = [formatMs(measured), `limit ${formatMs(needed)}`];
    return { mark, name: `${name} ${midSentence(metric)}`, value, limit, share: fractionOf(measured, needed) };
  }
  if (verdict !== 'pass') {
    return {
      mark: whole === 'pass' ? 'info' : verdict,
      name,
      value: verdict === 'fail' ? 'failed' : verdict,
      limit: DOUBT_LABELS[reason?.doubt ?? ''] ?? '',
    };
  }
  const limitMs = responseLimitMs(run);
  const limit = limitMs === undefined ? '' : `limit ${formatMs(limitMs)}`;
  const { responseMs } = run.total;
  return {
    mark: verdict,
    name: `${name} latency p99`,
    value: orDash(responseMs, 'p99'),
    limit,
    share: fractionOf(responseMs.p99, limitMs),
  };
}

/** Tells the progress display which limit a workload is rerun for. */
export function rerunLine(run: Run, durationS: number): string {
  const { metric, name = metric, needed = 0 } = workloadReasons(run)[0]!;
  return `${run.profile.name} is close to the ${formatMs(needed)} limit for ${midSentence(name)}. Rerunning it for ${durationS} s.`;
}
