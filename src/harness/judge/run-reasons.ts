import { definedOf } from '../../common/base/defined.ts';
import {
  besideLimit,
  figureAt,
  formatCount,
  formatMs,
  formatQuantity,
  formatShare,
  fullVolumeText,
  worstFirst,
  wrongAnswers,
} from '../results/run/index.ts';
import type { Probe, Reason, MeasuredRun, Threshold, Verdict } from '../results/run/index.ts';
import { cpuShortage, longestWaitMs, otherPrograms } from './cpu-waits.ts';
import { ruleOf } from './disk/checks.ts';
import {
  aloneStep,
  CPU_STEP,
  diskFault,
  memberChecks,
  overloadsSharedDisk,
  reasonOf,
  sharedDiskText,
} from './disk/members.ts';
import { checksOf, nextStepOf } from './disk/stored.ts';
import { memberReasons } from './members.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';
import { unsafeVolume } from './disk/volume.ts';

const { leastCompletedShare, mostErrorShare } = DEFAULT_THRESHOLDS;

export interface Judgement {
  readonly verdict: Verdict;
  /** The result in one sentence. */
  readonly headline: string;
  /** The decisive reasons first; never empty. */
  readonly reasons: readonly Reason[];
}

/**
 * The verdict on one Run. A limit that is met stays met, however busy the load generator was, because response times include its
 * delays. A missed limit is inconclusive if the load generator or other programs on this machine could have caused the miss. They excuse
 * only as much time as they took.
 */
export function judge(run: MeasuredRun): Judgement {
  const full = fullVolumeText(run);
  const measured = [...audit(run), ...(run.disk ? [probeReason(run.disk)] : []), ...safety(run)];
  const reasons =
    full === undefined ? [...measured, ...completeness(run), ...loadAndDisks(run)] : [volumeReason(full), ...measured];
  if (reasons.length === 0) {
    reasons.push({ metric: 'total.scheduled', verdict: 'inconclusive', text: NOTHING_MEASURED });
  }
  const sorted = worstFirst(reasons);
  const verdict = sorted[0]?.verdict ?? 'inconclusive';
  return { verdict, headline: headline(verdict, sorted, run), reasons: sorted };
}

function audit(run: MeasuredRun): Reason[] {
  if (run.audit === undefined) return [];
  const [first] = wrongAnswers(run.audit);
  const text =
    first === undefined
      ? `The final audit found all ${formatCount(run.audit.acknowledgedWrites)} acknowledged writes.`
      : `The target gave a wrong answer: ${first}.`;
  return [{ metric: 'audit', verdict: first === undefined ? 'pass' : 'fail', text: text.replace(/\.+$/, '.') }];
}

/** The deciding check of a probe, with its next step. */
export function probeReason(probe: Probe): Reason {
  const checks = checksOf(probe);
  const check = probe.verdict === 'pass' ? checks.find(({ id }) => id === 'wal-fsync')! : checks[0];
  const metric = check.id === 'wal-fsync' ? 'disk.walFsyncMs.p99' : 'disk.checks';
  const opening = {
    pass: `The disk under ${probe.path} passed its probe`,
    fail: `The disk under ${probe.path} ${ruleOf(check.id).fault}`,
    inconclusive: `The probe of ${probe.path} is inconclusive, because ${check.because}`,
  }[probe.verdict];
  const text = `${opening}. ${check.text}.`;
  return { metric, verdict: probe.verdict, text, ...definedOf({ doubt: check.doubt, next: nextStepOf(probe) }) };
}

function safety(run: MeasuredRun): Reason[] {
  const unsafe = unsafeVolume(run);
  return unsafe ? [{ metric: 'target.volume', verdict: 'fail', text: unsafe.text, next: unsafe.next }] : [];
}

function load(run: MeasuredRun): Reason[] {
  if (run.total.scheduled === 0) return [];
  const thresholds = run.profile.thresholds ?? [];
  const named = new Set(thresholds.map(({ metric }) => metric));
  const defaults: Threshold[] = [
    { metric: 'total.completedShare', comparison: '>=', value: leastCompletedShare.value },
    { metric: 'total.errorShare', comparison: '<=', value: mostErrorShare.value },
  ];
  return [...thresholds, ...defaults.filter(({ metric }) => !named.has(metric))].map((threshold) => {
    const reason = judgeThreshold(run, threshold);
    const excuse = reason.verdict === 'fail' ? excuseFor(run, threshold) : undefined;
    return excuse === undefined
      ? reason
      : { ...reason, ...excuse, verdict: 'inconclusive', text: `${reason.text} ${excuse.text}` };
  });
}

type Excuse = Required<Pick<Reason, 'doubt' | 'text' | 'next'>>;

/** Why a missed limit need not be the target's fault, with the figures that show it; undefined if it must be. */
function excuseFor(run: MeasuredRun, { metric, comparison, value }: Threshold): Excuse | undefined {
  const { generator } = run;
  const measured = figureAt(run, metric);
  const latency = /(responseMs|serviceMs)\.\w+$/.exec(metric)?.[1];
  const isRate = /\.(ratePerS|completedShare|completed|skipped)$/.test(metric);
  const isDisk = diskFault(run) !== undefined;
  const codes = Object.keys(run.total.errorsByCode ?? {});
  // No lack of CPU time makes etcd refuse a write.
  if (latency === undefined && codes.includes('RESOURCE_EXHAUSTED')) return undefined;
  const isTimeout = /\.(errors|errorShare)$/.test(metric) && codes.join() === 'DEADLINE_EXCEEDED';
  const ofGenerator = (text: string): Excuse => ({ doubt: 'generator', text, next: CPU_STEP });
  if ((latency !== undefined || isRate || isTimeout) && !isDisk && isOnlyGeneratorSlow(run)) {
    return ofGenerator('The members answered other reads quickly meanwhile, so the target may have met its limits.');
  }
  if (latency === undefined && !isRate) return undefined;
  if (!isDisk && overloadsSharedDisk(run))
    return { doubt: 'shared', text: `${sharedDiskText(run)}.`, next: aloneStep(run) };
  const [others] = isDisk ? [] : otherPrograms(run);
  // An assessment asks about the disk, and its members share the CPUs of the test machine with the load.
  const shortage = !isDisk && run.disk && run.target.kind !== 'endpoints' && cpuShortage(run);
  const busy =
    others?.text ?? (shortage && `${shortage.text}: this machine is short of CPU, which is no fault of the disk`);
  const ofCpu = { doubt: 'cpu', text: `${busy}.`, next: CPU_STEP };
  if (latency !== undefined && measured !== undefined) {
    // A response time starts at the scheduled time. A service time starts when the request is sent.
    const lateMs = latency === 'responseMs' ? (generator.scheduleLagMs?.p99 ?? 0) : 0;
    const delayMs = lateMs + (generator.eventLoopDelayP99Ms ?? 0);
    if (busy && COMPARISONS[comparison].holds(measured - delayMs - longestWaitMs(run), value)) return ofCpu;
    if (!COMPARISONS[comparison].holds(measured - delayMs, value)) return undefined;
    return ofGenerator(
      `The load generator was up to ${formatMs(delayMs)} late (p99), so the target may have met the limit.`,
    );
  }
  if (busy) return ofCpu;
  if (!generator.saturated || !isRate) return undefined;
  const figures = (generator.because ?? []).map(({ text }) => text).join('; ');
  return ofGenerator(
    `The load generator was at its limit${figures === '' ? '' : ` (${figures})`}, so the target may manage this rate.`,
  );
}

/** One request can meet several delays of a starved generator. The reads that etcdmark sends each second pass it by. */
function isOnlyGeneratorSlow({ generator, total, samples = [] }: MeasuredRun): boolean {
  const { dominantShare, generatorLagShare } = DEFAULT_THRESHOLDS;
  const slowMs = total.responseMs.p99 ?? Infinity;
  const lateMs = Math.max(generator.scheduleLagMs?.p99 ?? 0, generator.eventLoopDelayP99Ms ?? 0);
  const reads = samples.flatMap(({ metrics }) => metrics['readMs'] ?? []);
  const slowReads = reads.filter((ms) => ms > slowMs * generatorLagShare.value);
  return lateMs >= slowMs * dominantShare.value && slowReads.length < reads.length * generatorLagShare.value;
}

/** A fault of the disk stands before the slow answers that it causes. */
function loadAndDisks(run: MeasuredRun): Reason[] {
  const disks = memberChecks(run).map(reasonOf);
  const faults = disks.filter(({ verdict }) => verdict === 'fail');
  return [
    ...faults,
    ...memberReasons(run),
    ...load(run),
    ...disks.filter((reason) => !faults.includes(reason)),
    ...modelledFault(run),
  ];
}

/** A model slows only the WAL down, and a short run can miss its stalls. Another load may be light enough for the real disk. */
function modelledFault({ target: { diskModelFault: fault }, profile }: MeasuredRun): Reason[] {
  if (fault === undefined) return [];
  const [metric, text] = ['target.diskModelFault', `The real disk failed: ${fault.text}.`];
  if (fault.profile === profile.name) return [{ metric, verdict: 'fail', text }];
  return [{ metric, verdict: 'inconclusive', text: `${text} To judge it for this load, probe it with --profile.` }];
}

function judgeThreshold(run: MeasuredRun, { metric, comparison, value, unit }: Threshold): Reason {
  const measured = figureAt(run, metric);
  const share = metric.endsWith('Share');
  const inUnit = unit ?? (/Ms\.[a-zA-Z0-9]+$/.test(metric) ? 'ms' : undefined);
  const format = (figure: number): string => (share ? formatShare(figure) : formatQuantity(figure, inUnit));
  const limit = `must be ${COMPARISONS[comparison].word} ${format(value)}`;
  const name = metricName(metric);
  if (measured === undefined) return { metric, verdict: 'inconclusive', text: `${name}: not measured (${limit}).` };
  const verdict = COMPARISONS[comparison].holds(measured, value) ? 'pass' : 'fail';
  return { metric, verdict, text: `${name}: ${besideLimit(measured, value, format)} (${limit}).` };
}

const COMPARISONS: Record<Threshold['comparison'], { word: string; holds(figure: number, limit: number): boolean }> = {
  '<': { word: 'below', holds: (figure, limit) => figure < limit },
  '<=': { word: 'at most', holds: (figure, limit) => figure <= limit },
  '>': { word: 'above', holds: (figure, limit) => figure > limit },
  '>=': { word: 'at least', holds: (figure, limit) => figure >= limit },
  '=': { word: 'exactly', holds: (figure, limit) => figure === limit },
};

/** The name of a figure for people, or its path if it has none. */
function metricName(path: string): string {
  const figure = Object.keys(FIGURE_NAMES).find((each) => path.endsWith(`.${each}`));
  if (figure === undefined) return path;
  const scope = path.slice(0, -figure.length - 1);
  if (scope === 'total') return FIGURE_NAMES[figure]!;
  return scope.startsWith('operations.') ? `${FIGURE_NAMES[figure]!} of ${scope.slice('operations.'.length)}` : path;
}

const FIGURE_NAMES: Readonly<Record<string, string>> = {
  completedShare: 'Completed requests',
  errorShare: 'Failed requests',
  errors: 'Errors',
  skipped: 'Requests never sent',
  ratePerS: 'Throughput',
  'responseMs.p50': 'Response time p50',
  'responseMs.p90': 'Response time p90',
  'responseMs.p99': 'Response time p99',
  'responseMs.p999': 'Response time p99.9',
  'responseMs.max': 'Longest response time',
  'responseMs.stdDev': 'Standard deviation of the response time',
  'serviceMs.p50': 'Service time p50',
  'serviceMs.p90': 'Service time p90',
  'serviceMs.p99': 'Service time p99',
  'serviceMs.p999': 'Service time p99.9',
  'serviceMs.max': 'Longest service time',
  'serviceMs.stdDev': 'Standard deviation of the service time',
};

function completeness(run: MeasuredRun): Reason[] {
  if (!run.partial) return [];
  const cause = run.warnings?.find(({ code }) => code === 'cut-short')?.text ?? 'the run was cut short';
  const text = `${cause[0]!.toUpperCase()}${cause.slice(1)}; the report covers what was measured until then.`;
  return [{ metric: 'partial', verdict: 'inconclusive', text }];
}

/** Errors and slow answers after that are no fault of the target. */
function volumeReason(full: string): Reason {
  const text = `This load says nothing about the target, because ${full}.`;
  return { metric: 'total.errors', verdict: 'inconclusive', text };
}

export const NOTHING_MEASURED = 'Nothing was measured.';

export function withNext({ text, next }: Pick<Reason, 'text' | 'next'>): string {
  return next === undefined ? text : `${text} ${next}`;
}

export function headline(verdict: Verdict, reasons: readonly Reason[], run: MeasuredRun): string {
  const decisive = reasons.find((reason) => reason.verdict === verdict);
  if (verdict !== 'pass') return decisive ? withNext(decisive) : NOTHING_MEASURED;
  if (run.disk === undefined) return `The target handled the load of ${run.profile.name}.`;
  if (run.total.scheduled === 0) return 'The disk is fast enough for etcd.';
  return `The disk is fast enough for etcd, and the target handled the load of ${run.profile.name}.`;
}
