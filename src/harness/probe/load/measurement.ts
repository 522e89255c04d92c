/**
 * Runs one load and judges it at the same time. It stops when the verdict is certain, when the time is over, or when it is aborted.
 *
 * All times come from the samples, so tests with simulated loads do not wait. The clock only detects loads that hang.
 */
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError } from '../../../common/base/errors.ts';
import type { Latency, Probe, Verdict } from '../../results/run/index.ts';
import {
  ascending,
  effectiveSampleSizes,
  nearestRank,
  type QuantileInterval,
  samplesToDecide,
  sequentialQuantile,
  shareConfidence,
} from '../../results/stats/index.ts';
import { latencyFrom, newHistogram, recordMs } from '../../results/histogram.ts';
import { commitLog } from './commit-log.ts';
import { compactionWeight, weighedLatency } from './compaction-weight.ts';
import { PAGE_BYTES } from '../../judge/member-writes.ts';
import type { CommitsSpec, LoadRunner, LoadSpec, RunningLoad, SampleBatch } from './load.ts';
import { sampleStore } from './sample-store.ts';
import { isStall, stallLog } from './stall-log.ts';
import { budgetVerdict, thresholdsFor } from '../../judge/index.ts';
import { combineSyncs, MergedSeries, PARTIAL_EVERY_MS } from '../../results/merged-series.ts';

export interface MeasureOptions {
  readonly spec: LoadSpec;
  readonly budgetMs: number;
  readonly confidence: number;
  /** The shortest time before an early stop. */
  readonly minDurationS: number;
  readonly maxDurationS: number;
  /** The load changes over time, so its start does not stand for the whole: only a p99 of twice the budget ends it early. */
  readonly isUneven?: boolean;
  /** The commits that belong to the measured WAL: if one load ends or fails, so does the other. */
  readonly beside?: LoadSpec & { readonly shape: CommitsSpec };
  /** Asked when the time is over: whether to go on for `maxDurationS` more. */
  readonly goesOn?: ((soFar: Measurement) => boolean) | undefined;
  /** Which part of a step the verdict is about. `response` counts from the scheduled time. */
  readonly judged: 'sync' | 'write-and-sync' | 'response';
  /** Rejects if there is no sample for this long. */
  readonly hangAfterS: number;
}

export interface MeasureContext {
  readonly runner: LoadRunner;
  readonly clock: Clock;
  readonly signal: AbortSignal | undefined;
  readonly onSecond: (second: Second) => void;
  /** Gets the measurement so far, every minute. */
  readonly onPartial?: ((measurement: Measurement) => void) | undefined;
}

/** In its latencies, a compaction counts by its share of five minutes. */
export interface Measurement {
  readonly judgedMs: Latency;
  /** Always the sync alone. */
  readonly syncMs: Latency;
  readonly writeMs: Latency;
  readonly switchMs: Latency;
  /** The commits beside it. */
  readonly besideMs: Latency;
  readonly commits: number;
  readonly hiccups: NonNullable<Probe['hiccups']>;
  readonly compaction: Probe['compaction'];
  /** Of both loads, in whole pages. */
  readonly writtenBytesPerS: number;
  readonly stalls: NonNullable<Probe['stalls']>;
  readonly writeWaitMs: Latency;
  readonly interval: QuantileInterval | undefined;
  readonly verdict: Verdict;
  /** How many samples reached the budget, and how sure that makes that the p99 is below it. */
  readonly overBudget: { readonly samples: number; readonly passConfidence: number };
  /** How long the measurement must be for a verdict; null if no length is enough; undefined if there is a verdict. */
  readonly secondsToDecide: number | null | undefined;
  readonly samples: number;
  readonly bytes: number;
  readonly durationS: number;
  readonly seconds: readonly Second[];
  /** The signal aborted the measurement. */
  readonly partial: boolean;
  /** Judged latencies outside of compactions, in time order. If there are very many, only some are kept. */
  readonly valuesMs: Float64Array;
  readonly valuesAtMs: Float64Array;
}

const QUANTILE = 0.99;
/** Each second of an hour, so that the end of burst credits is found to the second. */
const MOST_POINTS = 3_600;

export async function measure(options: MeasureOptions, context: MeasureContext): Promise<Measurement> {
  const { budgetMs, maxDurationS, minDurationS, judged, beside } = options;
  const alpha = 1 - options.confidence;
  const watch = sequentialQuantile({ quantile: QUANTILE, alpha });
  const judgedLatency = weighedLatency();
  const syncs = judged === 'sync' ? judgedLatency : weighedLatency();
  const writes = newHistogram();
  const switches = newHistogram();
  const store = sampleStore();
  const series = secondSeries(context.onSecond);
  const log = stallLog();
  const commits = commitLog(thresholdsFor(budgetMs).backendCommitP99.value, beside?.shape.compaction);
  let [samples, usualSamples] = [0, 0];
  let bytes = 0;
  let endMs = maxDurationS * 1000;
  let askedAtMs = 0;
  let partialAtMs = PARTIAL_EVERY_MS;
  let durationMs = 0;
  let heardMs = context.clock.nowMs();
  let startedMs = Infinity;
  let certain: QuantileInterval | undefined;

  // A look with `watch` would use up some of the confidence of the final verdict.
  const soFar = (): Measurement =>
    measured((values) => sequentialQuantile({ quantile: QUANTILE, alpha }).look(values), true);
  const take = (batch: SampleBatch): void => {
    heardMs = context.clock.nowMs();
    if (samples === 0) startedMs = heardMs - batch.atMs.at(-1)!;
    for (let i = 0; i < batch.atMs.length && certain === undefined; i++) {
      const atMs = batch.atMs[i]!;
      if (samples > 0 && atMs >= endMs && askedAtMs < endMs) {
        askedAtMs = endMs;
        if (options.goesOn?.(soFar())) endMs += maxDurationS * 1000;
      }
      // The step that is under way when the time ends counts only if it is a stall.
      const stepMs = Math.max(batch.writeMs[i]! + batch.syncMs[i]!, batch.switchMs[i]!);
      if (samples > 0 && atMs - (isStall(stepMs) ? stepMs : 0) > endMs) break;
      const isCompacting = batch.isCompacting[i] === 1;
      log.add(atMs, stepMs, isCompacting);
      durationMs = samples === 0 ? atMs : Math.min(atMs, endMs);
      let value = batch.syncMs[i]!;
      if (judged !== 'sync') value += batch.writeMs[i]!;
      if (judged === 'response') value += batch.lateMs[i]!;
      judgedLatency.add(value, isCompacting);
      if (syncs !== judgedLatency) syncs.add(batch.syncMs[i]!, isCompacting);
      recordMs(writes, batch.writeMs[i]!);
      if (batch.switchMs[i]! > 0) recordMs(switches, batch.switchMs[i]!);
      if (!isCompacting) {
        store.add(value, durationMs);
        usualSamples += 1;
      }
      series.add(value, Math.min(durationMs, endMs - 1e-3), batch.switchMs[i]! > 0);
      samples += 1;
      bytes += batch.bytes[i]!;
    }
    if (durationMs >= partialAtMs && durationMs < endMs) {
      partialAtMs = durationMs + PARTIAL_EVERY_MS;
      context.onPartial?.(soFar());
    }
    if (certain === undefined && durationMs >= minDurationS * 1000 && watch.due(usualSamples)) {
      const interval = watch.look(store.values);
      const isDecided = budgetVerdict(interval, budgetMs) !== 'inconclusive';
      if (options.isUneven ? interval.low >= 2 * budgetMs : isDecided) certain = interval;
    }
    if (certain !== undefined || batch.atMs.at(-1)! >= endMs) load.stop();
  };

  const start = (): RunningLoad => context.runner.start(options.spec, take);
  const load = beside
    ? paired(
        context.runner.start(beside, (batch) => commits.add(batch)),
        start,
      )
    : start();
  // A thread can take seconds to start on a busy machine. While the load may go on, only a sample can end it.
  const latestMs = (): number => (options.goesOn && askedAtMs < endMs ? Infinity : startedMs + endMs);
  const partial = await untilEnded(load, options, context, { heardMs: () => heardMs, latestMs });
  series.finish();
  return measured((values) => certain ?? (partial ? watch.look(values) : watch.finalLook(values)), partial);

  function measured(look: (values: Float64Array) => QuantileInterval, partial: boolean): Measurement {
    const compactions = commits.compactions();
    const { share, weight } = compactionWeight(compactions, durationMs);
    // The store may hold only some of the usual samples.
    const picked = judgedLatency.picked((weight * store.values.length) / Math.max(1, usualSamples));
    const values = new Float64Array(store.values.length + picked.length);
    values.set(store.values);
    values.set(picked, store.values.length);
    const interval = values.length === 0 ? undefined : look(values);
    const verdict = interval === undefined ? 'inconclusive' : budgetVerdict(interval, budgetMs);
    const judgedMs = judgedLatency.weighed(weight);
    const weighedS = (durationMs - (1 - weight) * compactions.totalMs) / 1000;
    return {
      judgedMs,
      syncMs: syncs === judgedLatency ? judgedMs : syncs.weighed(weight),
      writeMs: latencyFrom(writes),
      switchMs: latencyFrom(switches),
      besideMs: commits.latency.weighed(weight),
      commits: commits.count(),
      hiccups: commits.hiccups(),
      compaction:
        share === 0
          ? undefined
          : {
              count: compactions.count,
              durationS: compactions.totalMs / compactions.count / 1000,
              share,
              walFsyncMs: syncs.whileCompacting(),
              backendCommitMs: commits.latency.whileCompacting(),
            },
      // Each sync writes the page again in which the last one ended.
      writtenBytesPerS: (1000 * (bytes + samples * PAGE_BYTES)) / durationMs + commits.bytes(weight) / weighedS,
      stalls: log.stalls(),
      writeWaitMs: log.writeWaitMs(weight),
      interval,
      verdict,
      overBudget: overBudget(values, judgedMs.count, budgetMs),
      secondsToDecide:
        verdict !== 'inconclusive' ? undefined : secondsToDecide(values, budgetMs, alpha, durationMs / 1000),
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

/** Two loads as one. */
function paired(first: RunningLoad, startSecond: () => RunningLoad): RunningLoad {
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
  { hangAfterS }: MeasureOptions,
  { clock, signal }: MeasureContext,
  { heardMs, latestMs }: Readonly<Record<'heardMs' | 'latestMs', () => number>>,
): Promise<boolean> {
  let aborted = signal?.aborted ?? false;
  const abort = (): void => {
    aborted = true;
    load.stop();
  };
  if (aborted) abort();
  signal?.addEventListener('abort', abort);
  let timer = { cancel: () => {} };
  const hung = new Promise<never>((_, reject) => {
    const check = (): void => {
      const silentS = (clock.nowMs() - heardMs()) / 1000;
      // Usually its samples end the load on time.
      if (clock.nowMs() > latestMs() + 1000) load.stop();
      if (silentS < hangAfterS) timer = clock.after(1000, check);
      else
        reject(new OperationError(`the volume hangs: no write or fdatasync has finished for ${silentS.toFixed(0)} s`));
    };
    timer = clock.after(1000, check);
  });
  try {
    await Promise.race([load.ended, hung]);
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', abort);
  }
  return aborted;
}

/** `values` may be only some of the `samples`. Slow syncs come in groups, so the effective number of samples counts. */
function overBudget(values: Float64Array, samples: number, budgetMs: number): Measurement['overBudget'] {
  const over = values.reduce((count, value) => count + (value >= budgetMs ? 1 : 0), 0);
  if (values.length === 0) return { samples: 0, passConfidence: 0 };
  const share = over / values.length;
  const effective = Math.floor(effectiveSampleSizes(values)(budgetMs * (1 - 1e-9)));
  const { below } = shareConfidence(share * effective, effective, 1 - QUANTILE);
  return { samples: Math.round(share * samples), passConfidence: below };
}

/** How long the measurement must be for a verdict, at its present rate; null if the p99 is too close to the budget. */
function secondsToDecide(values: Float64Array, budgetMs: number, alpha: number, elapsedS: number): number | null {
  if (values.length === 0 || elapsedS === 0) return null;
  let above = 0;
  for (const value of values) if (value >= budgetMs) above += 1;
  const needed = samplesToDecide(above / values.length, QUANTILE, alpha / 2);
  if (needed === undefined) return null;
  // At least longer than this measurement, which was not enough.
  return Math.ceil(Math.max(elapsedS + 1, (needed / effectiveSampleSizes(values)(budgetMs)) * elapsedS));
}

export type Second = NonNullable<Probe['series']>[number];

interface SecondSeries {
  add(valueMs: number, atMs: number, isSwitch?: boolean): void;
  /** All complete seconds, and after `finish` the last one too. */
  readonly seconds: readonly Second[];
  finish(): void;
}

function secondSeries(onSecond: (second: Second) => void): SecondSeries {
  const merged = new MergedSeries<Second>((...both) => ({ t: both[0].t, ...combineSyncs(both) }), MOST_POINTS);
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
