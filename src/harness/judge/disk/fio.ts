/** Judges results of fio by the rules of a probe. */
import { type Latency, type Probe, VERDICTS, worstFirst } from '../../results/run/index.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { heldUpMs, totalMs } from './bounds.ts';
import { judgeDisk, type Limits, thresholdsFor } from './checks.ts';
import { highestP99Ms, latencyOfTimes, leastMedianMs, leastSamples, p99Bounds, percentileMs } from './fio-times.ts';
import { FINEST_SAMPLES, type FioTimes, mostMsOver, withPercentileAt } from './fio-times.ts';
import { findWalDifference, type FioWorkload } from './fio-workload.ts';
import { SLOW_SHARE, sureVerdict } from './percentile.ts';
import type { DiskCheck, Doubt } from './shapes.ts';
import type { Window } from './windows.ts';

export interface FioJob {
  readonly name: string;
  /** The file that it is from, if several were put together. */
  readonly heading?: string;
  readonly version: string;
  /** An errno, or 0. */
  readonly error: number;
  readonly durationMs?: number | undefined;
  /** They have a p99. */
  readonly syncs?: FioTimes | undefined;
  /** The number of syncs. Undefined if only a part of fio's text was kept. */
  readonly samples?: number | undefined;
  readonly writes?: FioTimes | undefined;
  readonly bytesPerWrite?: number | undefined;
  /** The output names an option that makes each write wait for the disk. fio's text alone never does. */
  readonly isUnbuffered?: boolean;
  readonly workload?: FioWorkload;
}

/** Why results can have no verdict. */
export type FioObstacle =
  | Ruling<'fio-failed', { job: FioJob }>
  | Ruling<`fio-${'unlike-wal' | 'in-memory' | 'no-count' | 'no-maximum' | 'few-samples' | 'slow-writes' | 'near-limit'}`>;

export interface JudgedFio {
  /** The deciding one first. */
  readonly checks: readonly DiskCheck[];
  readonly obstacle: FioObstacle | undefined;
  /** With O_DIRECT or O_SYNC, a write does much of the work that the sync does for etcd. The slower of the two is shown. */
  readonly shown: FioTimes;
  readonly writesWaited: boolean;
  readonly samples: number;
  readonly longestMs: number;
  readonly p99IntervalMs: Probe['p99IntervalMs'];
}

/** Source: assumed; a write of up to this size reaches the page cache in a fraction of this time. */
const CACHED_WRITE = { mostBytes: 65_536, mostMs: 0.2 };

type Budget = NonNullable<Probe['budget']>;

/** The jobs that get a result. A job that does not resemble the WAL gets one only if no job does, and that is inconclusive. */
export function selectFioJobs(jobs: readonly FioJob[]): FioJob[] {
  const walJobs = jobs.filter(isWalJob);
  return walJobs.length > 0 ? walJobs : jobs.filter(({ syncs }) => syncs !== undefined);
}

function isWalJob({ syncs, workload }: FioJob): boolean {
  return syncs !== undefined && findWalDifference(workload) === undefined;
}

/** Jobs that do not resemble the WAL are background load, so their failure counts for all. */
export function judgeFioJob(job: FioJob, all: readonly FioJob[], budget: Budget, confidence: number): JudgedFio {
  const { writes, syncs = { percentiles: [] } } = job;
  const samples = job.samples ?? leastSamples(syncs);
  const showsWrites = writes !== undefined && p99Of(writes) > Math.max(p99Of(syncs), CACHED_WRITE.mostMs);
  const shown = showsWrites ? writes : syncs;
  const writesWaited = writes !== undefined && (showsWrites || (writes.minMs ?? 0) >= budget.p99Ms);
  const longestMs = Math.max(syncs.maxMs ?? 0, writes?.maxMs ?? 0);
  const difference = findWalDifference(job.workload);
  const failed = [job, ...all.filter((one) => !isWalJob(one))].find(({ error }) => error !== 0);
  const obstacle: FioObstacle | undefined =
    (difference && { id: 'fio-unlike-wal' }) ??
    (failed && { id: 'fio-failed', job: failed }) ??
    findObstacle(job, syncs, budget, confidence);
  const rulesOut: Doubt['rulesOut'] = difference ? VERDICTS : ['pass', 'inconclusive'];
  const doubts: Doubt[] = obstacle ? [{ code: obstacle.id, checks: ['wal-fsync'], rulesOut }] : [];
  // An excerpt has too little to weigh chance, so its percentiles count as they stand. Its obstacle rules out a pass.
  const isExcerpt = job.samples === undefined || syncs.maxMs === undefined;
  const [times, thresholds] = [writesWaited ? writes : syncs, thresholdsFor(budget.p99Ms, budget.source)];
  const windows: Window[] = [
    { walFsyncMs: countable(times, isExcerpt ? FINEST_SAMPLES : samples, budget.p99Ms), doubts },
    ...(longestMs === 0 || difference ? [] : [{ longestMs: [longestMs, longestMs] as const }]),
  ];
  const limits = { thresholds, confidence: isExcerpt ? 0 : confidence, isForecast: true };
  const checks = windows.flatMap((window) => judgeDisk([window], limits));
  if (!isExcerpt && !difference) checks.push(...judgeWriteWait(times, samples, job, limits));
  const [low, high] = p99Bounds(shown, samples, confidence);
  const p99IntervalMs: JudgedFio['p99IntervalMs'] = high === Infinity ? null : [low, high];
  // More of fio's samples would tell no more about commits, so the probe decides what they leave open.
  const advised = checks.map((one) =>
    one.doubt && !one.outside ? { ...one, remedy: 'fio-near-limit' as const } : one,
  );
  return { checks: worstFirst(advised), obstacle, shown, writesWaited, samples, longestMs, p99IntervalMs };
}

/** In a job of a few seconds, one stall is more than 1 % of the time. It tests the write wait only if enough time would fail too. */
function judgeWriteWait(times: FioTimes, samples: number, { durationMs = 0 }: FioJob, limits: Limits): DiskCheck[] {
  const syncs = latencyOfTimes(withPercentileAt(times, Infinity), samples);
  const limitMs = limits.thresholds.writeWait.value;
  // fio syncs without a pause.
  const [spanMs, enoughMs] = [Math.max(durationMs, totalMs(syncs)[0]), limitMs / SLOW_SHARE];
  const [atLeastMs, byStepsMs] = heldUpMs(syncs, limitMs, spanMs);
  // A write waits for two syncs.
  const atMostMs = Math.min(byStepsMs, Math.max(atLeastMs, 2 * mostMsOver(times, samples, limitMs / 2)));
  const checks = judgeDisk([{ heldUp: { atLeastMs, atMostMs, spanS: Math.max(spanMs, enoughMs) / 1000 } }], limits);
  return checks.filter(({ verdict }) => spanMs >= enoughMs || verdict === 'fail');
}

/** Without a p99, the minimum stands for it. */
function countable(times: FioTimes, samples: number, limitMs: number): Latency {
  const latency = latencyOfTimes(withPercentileAt(times, limitMs), samples);
  return { ...latency, mean: null, p99: latency.p99 ?? latency.min };
}

export function p99Of(times: FioTimes): number {
  return percentileMs(times, 99) ?? 0;
}

function findObstacle(job: FioJob, syncs: FioTimes, budget: Budget, confidence: number): FioObstacle | undefined {
  const { samples, writes, isUnbuffered } = job;
  if (isInMemory(job, syncs)) return { id: 'fio-in-memory' };
  if (samples === undefined) return { id: 'fio-no-count' };
  if (syncs.maxMs === undefined) return { id: 'fio-no-maximum' };
  const isWithin = (limitMs: number): boolean =>
    limitMs > 0 && sureVerdict(countable(syncs, samples, limitMs), limitMs, confidence) === 'pass';
  const writeMs = writes ? highestP99Ms(writes, samples, confidence) : isUnbuffered ? Infinity : 0;
  if (isWithin(budget.p99Ms - writeMs)) return undefined;
  if (highestP99Ms(syncs, samples, confidence) === Infinity) return { id: 'fio-few-samples' };
  return { id: isWithin(budget.p99Ms) ? 'fio-slow-writes' : 'fio-near-limit' };
}

/** After a write with O_SYNC, a sync has nothing left to do on a real disk either. */
function isInMemory({ writes, bytesPerWrite = Infinity }: FioJob, syncs: FioTimes): boolean {
  const writeMs = (writes && leastMedianMs(writes)) ?? 0;
  if (bytesPerWrite <= CACHED_WRITE.mostBytes && writeMs > CACHED_WRITE.mostMs) return false;
  return (leastMedianMs(syncs) ?? p99Of(syncs)) * 1000 < DEFAULT_THRESHOLDS.implausibleSync.value;
}
