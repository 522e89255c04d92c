/**
 * Runs one load and judges it at the same time. It stops when the verdict is clear, when the time is over, or when it is aborted.
 *
 * All times come from the samples, so tests with simulated loads do not wait. The clock only detects loads that hang.
 */
import { definedOf } from '../../../../common/base/defined.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import { OperationError } from '../../../../common/base/errors.ts';
import { listLikelyMisses, slowTimeShare } from '../../../rules/disk/hidden-slowness.ts';
import { isStall } from '../../../rules/disk/stalls.ts';
import { p99IntervalMs, confidentVerdict } from '../../../rules/disk/percentile.ts';
import { type DiskLimits, judgeDisk } from '../../../rules/disk/checks.ts';
import type { DiskCheck } from '../../../rules/disk/types.ts';
import type { Window } from '../../../rules/disk/windows.ts';
import { PAGE_BYTES } from '../../../rules/disk/writes.ts';
import { latencyFrom, newHistogram, recordMs } from '../../../results/histogram.ts';
import { mergeFsyncStats, MergedSeries, PARTIAL_EVERY_MS } from '../../../results/merged-series.ts';
import type { HostDelays, HostSplit, Latency, Probe, Verdict } from '../../../results/run/index.ts';
import type { Timing } from '../../../results/run/timings.ts';
import { ascending, nearestRank } from '../../../base/stats/index.ts';
import type { HostLog } from '../host-log.ts';
import { commitLog } from './commit-log.ts';
import { compactionWeight, createWeightedLatency, recurringWeight } from './compaction-weight.ts';
import type {
  CommitsSpec,
  LoadRunner,
  LoadSpec,
  OnBatch,
  OnCall,
  RunningLoad,
  SampleBatch,
  TimedSample,
} from './load.ts';
import { sampleStore } from './sample-store.ts';
import { splitLog } from './split-log.ts';
import { stallLog } from './stall-log.ts';
import { type ThreadDelays, threadDelays } from './thread-delays.ts';
import { windowLog } from './window-log.ts';

export interface MeasureOptions {
  readonly spec: LoadSpec;
  readonly budgetMs: number;
  readonly limits: DiskLimits & { readonly confidence: number };
  /** The shortest time before an early stop. */
  readonly minDurationS: number;
  readonly maxDurationS: number;
  /** The load varies over time, so a good start cannot end the measurement early. */
  readonly isUneven?: boolean;
  /** The backend commits that run alongside the WAL. If either load ends or fails, so does the other. */
  readonly beside?: LoadSpec & { readonly shape: CommitsSpec };
  /** Competing I/O, which is not measured. */
  readonly neighbour?: LoadSpec;
  /** Called when time is up. Returns whether to continue for another `maxDurationS`. */
  readonly shouldExtend?: ((soFar: Measurement) => boolean) | undefined;
  /** The latency that the verdict applies to. `response` is measured from the scheduled start. */
  readonly judged: 'sync' | 'write-and-sync' | 'response';
}

export interface MeasureContext {
  readonly runner: LoadRunner;
  readonly clock: Clock;
  /** Omit it to measure without the control. */
  readonly host?: HostLog | undefined;
  readonly signal: AbortSignal | undefined;
  /** Called after each second, with the judged latencies so far. */
  readonly onSecond: (elapsedS: number, soFar: Latency) => void;
  readonly onSync?: ((syncMs: number) => void) | undefined;
  /** Called every minute with the measurement so far. */
  readonly onPartial?: ((measurement: Measurement) => void) | undefined;
}

/** The result of one load. Latencies weight a compaction by its share of five minutes. */
export interface Measurement {
  readonly judgedMs: Latency;
  /** The worst five-minute windows. Empty for measurements of five minutes or less. */
  readonly windows: readonly Window[];
  /** In `timings` and `hostSplit`, `walFsyncMs` holds the judged latency. */
  readonly timings: Readonly<Record<Timing, Latency>>;
  readonly hostSplit: HostSplit | undefined;
  readonly hostSeries: HostDelays['series'];
  /** When the load began, on the control's clock. */
  readonly originMs: number;
  /** The fsync latency alone, regardless of `judged`. */
  readonly syncMs: Latency;
  readonly writeMs: Latency;
  readonly switchMs: Latency;
  readonly commits: number;
  readonly slowCommits: NonNullable<Probe['slowCommits']>;
  readonly compaction: Probe['compaction'];
  /** The limits that are missed if a compaction has coincided with a slow period that recurs every minute. */
  readonly unweightedMisses: readonly DiskCheck[];
  /** The share of the time spent in judged calls over the budget, in the worst window. */
  readonly slowTimeShare: number;
  /** The write throughput of the WAL and the backend together, in whole pages. */
  readonly writtenBytesPerS: number;
  readonly stalls: NonNullable<Probe['stalls']>;
  readonly p99IntervalMs: Probe['p99IntervalMs'];
  /** The disk's verdict and p99 for `judgedMs` alone. */
  readonly verdict: Verdict;
  readonly diskP99Ms: number | undefined;
  readonly samples: number;
  readonly bytes: number;
  readonly durationS: number;
  readonly seconds: readonly Second[];
  /** The signal aborted the measurement. */
  readonly partial: boolean;
  /** Judged latencies in time order. If there are very many, only some are kept. */
  readonly valuesMs: readonly number[];
  readonly valuesAtMs: readonly number[];
}

/**
 * Repeated testing would eventually find a verdict by chance, so an early stop needs this factor between the p99 and the limit. The value
 * is assumed.
 */
const EARLY_STOP_FACTOR = 2;
/** Assumed: the elapsed time grows by this factor between two tests for an early stop. */
const CHECK_INTERVAL_GROWTH = 1.2;
/** Keeps one-second resolution for an hour, to pinpoint when burst credits run out. */
const MAX_SERIES_POINTS = 3_600;
/** Assumed: storage that does not respond for this long is considered hung. */
const HANG_AFTER_S = 60;
/** Keeps a sample at the very end in the last second, instead of opening another. */
const BEFORE_END_MS = 1e-3;

export async function measure(options: MeasureOptions, context: MeasureContext): Promise<Measurement> {
  const log = measurementLog(options, context);
  let endMs = options.maxDurationS * 1000;
  let askedAtMs = 0;
  let partialAtMs = PARTIAL_EVERY_MS;
  let heardMs = context.clock.nowMs();
  let startedMs = Infinity;
  let nextCheckMs = options.minDurationS * 1000;
  let canStopEarly = false;

  const take: OnBatch = (batch, originMs) => {
    const knownMs = log.beginBatch(batch, originMs);
    heardMs = context.clock.nowMs();
    if (log.isEmpty()) startedMs = heardMs - batch.at(-1)!.atMs;
    if (!canStopEarly) addUntilEnd(batch);
    log.endBatch(knownMs);
    reportPartialIfDue(log.durationMs());
    checkEarlyStopIfDue(log.durationMs());
    if (canStopEarly || batch.at(-1)!.atMs >= endMs) load.stop();
  };
  const load = startLoads(options, context.runner, take, log.addCommits);
  // A thread can take seconds to start on a busy host. While the measurement can still be extended, only a sample may end it.
  const latestMs = (): number => (options.shouldExtend && askedAtMs < endMs ? Infinity : startedMs + endMs);
  const partial = await untilEnded(load, context, { heardMs: () => heardMs, latestMs });
  log.finish();
  return log.measured(partial);

  function addUntilEnd(batch: SampleBatch): void {
    for (const sample of batch) {
      if (!log.isEmpty()) {
        extendIfDue(sample.atMs);
        if (isAfterEnd(sample, endMs)) return;
      }
      log.add(sample, endMs);
    }
  }

  function extendIfDue(atMs: number): void {
    if (atMs < endMs || askedAtMs >= endMs) return;
    askedAtMs = endMs;
    if (options.shouldExtend?.(log.measured(true))) endMs += options.maxDurationS * 1000;
  }

  function reportPartialIfDue(durationMs: number): void {
    if (durationMs < partialAtMs || durationMs >= endMs) return;
    partialAtMs = durationMs + PARTIAL_EVERY_MS;
    context.onPartial?.(log.measured(true));
  }

  function checkEarlyStopIfDue(durationMs: number): void {
    if (canStopEarly || durationMs < nextCheckMs) return;
    nextCheckMs = CHECK_INTERVAL_GROWTH * durationMs;
    canStopEarly = isFarFromBudget(log.measured(true), options);
  }
}

function stepMs({ writeMs, syncMs, switchMs }: TimedSample): number {
  return Math.max(writeMs + syncMs, switchMs);
}

/** The step that is under way when the time ends counts only if it is a stall. */
function isAfterEnd(sample: TimedSample, endMs: number): boolean {
  return sample.atMs - (isStall(stepMs(sample)) ? stepMs(sample) : 0) > endMs;
}

function judgedValueMs({ syncMs, writeMs, lateMs }: TimedSample, judged: MeasureOptions['judged']): number {
  if (judged === 'sync') return syncMs;
  return judged === 'response' ? syncMs + writeMs + lateMs : syncMs + writeMs;
}

/** Accumulates the samples of a load and of the commits beside it. */
interface MeasurementLog {
  /** Returns the time up to which the host's delays are known, for `endBatch`. */
  beginBatch(batch: SampleBatch, originMs: number): number;
  add(sample: TimedSample, endMs: number): void;
  endBatch(knownMs: number): void;
  readonly addCommits: OnBatch;
  finish(): void;
  isEmpty(): boolean;
  durationMs(): number;
  measured(partial: boolean): Measurement;
}

function measurementLog(options: MeasureOptions, context: MeasureContext): MeasurementLog {
  const { judged, beside, limits } = options;
  const judgedLatency = createWeightedLatency();
  const syncs = judged === 'sync' ? judgedLatency : createWeightedLatency();
  const writes = newHistogram();
  const switches = newHistogram();
  const store = sampleStore();
  const series = secondSeries(({ t }) =>
    context.onSecond(t + 1, judgedLatency.weighed(compactionWeight(commits.compactions(), durationMs).weight)),
  );
  const { host } = context;
  const windows = windowLog(limits, host?.evidence);
  const split = host && splitLog(windows, limits);
  const [mainDelays, besideDelays] = [threadDelays(host), threadDelays(host)];
  const recorder =
    (timing: Timing, delays: ThreadDelays): OnCall =>
    (endMs, durationMs, isCompacting) => {
      windows.add(timing, durationMs);
      split?.add({ timing, delays, endMs, durationMs, isCompacting });
    };
  const recordJudged = recorder('walFsyncMs', mainDelays);
  const log = stallLog(recorder('writeWaitMs', mainDelays), mainDelays.lateMs);
  const commits = commitLog(beside?.shape.compaction, recorder('backendCommitMs', besideDelays));
  let hostSeries: Readonly<HostDelays['series']> | undefined;
  let samples = 0;
  let bytes = 0;
  let durationMs = 0;

  return {
    beginBatch(batch, originMs) {
      mainDelays.add(batch, originMs);
      hostSeries ??= host?.startSeries(originMs);
      return host?.update() ?? 0;
    },
    add(sample, endMs) {
      const { atMs, isCompacting = false } = sample;
      const valueMs = judgedValueMs(sample, judged);
      durationMs = samples === 0 ? atMs : Math.min(atMs, endMs);
      windows.reach(durationMs / 1000);
      log.add(atMs, stepMs(sample), isCompacting, sample.applyWaitMs);
      judgedLatency.add(valueMs, isCompacting);
      recordJudged(atMs, valueMs, isCompacting);
      if (syncs !== judgedLatency) syncs.add(sample.syncMs, isCompacting);
      context.onSync?.(sample.syncMs);
      recordMs(writes, sample.writeMs);
      if (sample.switchMs > 0) recordMs(switches, sample.switchMs);
      store.add(valueMs, durationMs);
      series.add(valueMs, Math.min(durationMs, endMs - BEFORE_END_MS), sample.switchMs > 0);
      samples += 1;
      bytes += sample.bytes;
    },
    endBatch: (knownMs) => split?.settle(knownMs),
    addCommits(batch, originMs) {
      besideDelays.add(batch, originMs);
      commits.add(batch);
    },
    finish() {
      series.finish();
      host?.update();
      split?.finish();
    },
    isEmpty: () => samples === 0,
    durationMs: () => durationMs,
    measured,
  };

  function weighed(weight: number): Record<Timing, Latency> & Pick<Measurement, 'hostSplit'> {
    return {
      walFsyncMs: judgedLatency.weighed(weight),
      backendCommitMs: commits.latency.weighed(weight),
      writeWaitMs: log.writeWaitMs(weight),
      hostSplit: split && { ...split.weighed(weight), ...host.evidence(durationMs / 1000) },
    };
  }

  function measured(partial: boolean): Measurement {
    const compactions = commits.compactions();
    const { share, weight } = compactionWeight(compactions, durationMs);
    const whole = weighed(weight);
    const { hostSplit, ...timings } = whole;
    const judgedMs = timings.walFsyncMs;
    const weighedS = (durationMs - (1 - weight) * compactions.totalMs) / 1000;
    const fullWeight = recurringWeight(compactions.count, durationMs) ?? weight;
    const worst = windows.worst(durationMs / 1000);
    const [check] = judgeDisk([{ walFsyncMs: judgedMs, hostSplit }], { ...limits, isForecast: true });
    return {
      judgedMs,
      windows: worst,
      unweightedMisses: fullWeight > weight ? listLikelyMisses(weighed(fullWeight), limits) : [],
      slowTimeShare: Math.max(
        slowTimeShare(whole, weighedS, options.budgetMs),
        ...worst.map((window) => slowTimeShare(window, window.toS! - window.fromS!, options.budgetMs)),
      ),
      timings,
      hostSplit,
      hostSeries: (hostSeries ?? []).filter(({ t }) => t < durationMs / 1000),
      originMs: mainDelays.originMs(),
      syncMs: syncs === judgedLatency ? judgedMs : syncs.weighed(weight),
      writeMs: latencyFrom(writes),
      switchMs: latencyFrom(switches),
      commits: commits.count(),
      slowCommits: commits.slow.list(),
      compaction:
        share === 0
          ? undefined
          : {
              count: compactions.count,
              ...definedOf({ periods: commits.periods() }),
              durationS: compactions.totalMs / compactions.count / 1000,
              share,
              walFsyncMs: syncs.whileCompacting(),
              backendCommitMs: commits.latency.whileCompacting(),
            },
      // Each fsync rewrites the page in which the previous one ended.
      writtenBytesPerS: (1000 * (bytes + samples * PAGE_BYTES)) / durationMs + commits.bytes(weight) / weighedS,
      stalls: log.stalls(),
      p99IntervalMs: p99IntervalMs(judgedMs, limits.confidence),
      verdict: check!.verdict,
      diskP99Ms: check!.measured,
      samples,
      bytes,
      durationS: durationMs / 1000,
      seconds: series.seconds,
      partial,
      valuesMs: store.values,
      valuesAtMs: store.atMs,
    };
  }
}

/** Slow calls on a late host are no reason to stop: more time can show whether they are the disk's. */
function isFarFromBudget({ judgedMs, verdict }: Measurement, { budgetMs, limits, isUneven }: MeasureOptions): boolean {
  const isAt = (factor: number, expected: Verdict): boolean =>
    confidentVerdict(judgedMs, factor * budgetMs, limits.confidence) === expected;
  if (isAt(EARLY_STOP_FACTOR, 'fail')) return verdict === 'fail';
  return !isUneven && isAt(1 / EARLY_STOP_FACTOR, 'pass');
}

/** Starts the commits, then the neighbor, then the measured load. */
function startLoads(
  { spec, beside, neighbour }: MeasureOptions,
  runner: LoadRunner,
  onBatch: OnBatch,
  onCommits: OnBatch,
): RunningLoad {
  const startMain = (): RunningLoad => runner.start(spec, onBatch);
  const ignore = (): void => {};
  const start = (): RunningLoad => (neighbour ? combineLoads(runner.start(neighbour, ignore), startMain) : startMain());
  return beside ? combineLoads(runner.start(beside, onCommits), start) : start();
}

/** Combines two loads so that they stop together. */
function combineLoads(first: RunningLoad, startSecond: () => RunningLoad): RunningLoad {
  const loads = [first];
  const stop = (): void => loads.forEach((load) => load.stop());
  const runSecond = async (): Promise<void> => {
    loads.push(startSecond());
    await loads[1]!.ended;
  };
  const ends = [first.ended, runSecond()].map((ended) => ended.finally(stop));
  return { stop, ended: Promise.allSettled(ends).then(async () => void (await Promise.all(ends))) };
}

/** Resolves when the load has ended: true if the signal aborted it. Throws if the load fails or hangs. */
async function untilEnded(
  load: ReturnType<LoadRunner['start']>,
  { clock, signal, host }: MeasureContext,
  { heardMs, latestMs }: Readonly<Record<'heardMs' | 'latestMs', () => number>>,
): Promise<boolean> {
  const abort = (): void => load.stop();
  if (signal?.aborted) abort();
  signal?.addEventListener('abort', abort);
  let timer = { cancel: () => {} };
  const hung = new Promise<never>((_, reject) => {
    const check = (): void => {
      host?.update();
      const silentS = (clock.nowMs() - heardMs() - (host?.lateMs(heardMs(), clock.nowMs()) ?? 0)) / 1000;
      // A fallback: normally a sample ends the load on time.
      if (clock.nowMs() > latestMs() + 1000) load.stop();
      if (silentS < HANG_AFTER_S) timer = clock.after(1000, check);
      else
        reject(
          new OperationError(
            `the volume is not responding: no write or fsync has completed for ${silentS.toFixed(0)} s`,
          ),
        );
    };
    timer = clock.after(1000, check);
  });
  try {
    await Promise.race([load.ended, hung]);
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', abort);
  }
  return signal?.aborted === true;
}

export type Second = NonNullable<Probe['series']>[number];

interface SecondSeries {
  add(valueMs: number, atMs: number, isSwitch?: boolean): void;
  /** All complete seconds, and after `finish` the last one too. */
  readonly seconds: readonly Second[];
  finish(): void;
}

function secondSeries(onSecond: (second: Second) => void): SecondSeries {
  const merged = new MergedSeries<Second>((...both) => ({ t: both[0].t, ...mergeFsyncStats(both) }), MAX_SERIES_POINTS);
  let current = 0;
  let values: number[] = [];
  let switches = 0;
  const close = (onClosed?: typeof onSecond): void => {
    if (values.length > 0) {
      const sorted = ascending(values);
      const at = (q: number): number => nearestRank(sorted, q);
      const marked = switches === 0 ? {} : { switches };
      const second = { t: current, count: values.length, p50: at(0.5), p99: at(0.99), max: at(1), ...marked };
      merged.add(second);
      onClosed?.(second);
    }
    values = [];
    switches = 0;
  };
  return {
    seconds: merged.points,
    add(valueMs, atMs, isSwitch = false) {
      const second = Math.floor(atMs / 1000);
      if (second !== current) {
        close(onSecond);
        current = second;
      }
      values.push(valueMs);
      if (isSwitch) switches += 1;
    },
    finish: close,
  };
}
