/** Runs a probe on the volume at one path. */
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../../common/base/clock.ts';
import { errorCode, OperationError } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import type { Interrupt } from '../../../common/platform/interrupt.ts';
import { countersBetween, diskCounters, hostTree, otherWriters, processWrites } from '../host/index.ts';
import { MAX_LISTED_WRITERS } from '../host/activity.ts';
import { type SuspensionWatch, watchSuspensions } from '../host/suspensions.ts';
import { attempt, type Tree } from '../host/tree.ts';
import type { MeasuredProbe } from '../../rules/disk/probe.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { shareOfTime, sum } from '../../base/stats/index.ts';
import type { Latency, Probe } from '../../results/run/index.ts';
import { explainFailure } from './failure.ts';
import { measure, type Measurement } from './load/measurement.ts';
import { canBeStall } from './load/stall-log.ts';
import { workerRunner } from './load/worker-runner.ts';
import { probeDocument, type Outcome } from './probe-document.ts';
import { measureOptions, type RecipeContext } from './recipes/recipe.ts';
import { makeScratch, type Scratch } from './scratch.ts';
import {
  type ProbeEnvironment,
  type ProbeOptions,
  type ProbeProgress,
  type ProbeSetup,
  resolveRecipe,
  setUpProbe,
} from './setup.ts';
import { type SurroundingsWatch, watchSurroundings } from './surroundings.ts';

/** Source: stat(2). */
const BLOCK_BYTES = 512;

/** The expected duration of a probe. It ends earlier on a clear failure, and may run longer near a limit. */
export function expectedProbeS(options: Pick<ProbeOptions, 'recipe' | 'durationS'>): number {
  return options.durationS ?? resolveRecipe(options).durationS;
}

/**
 * Probes the volume under `options.path`.
 *
 * Throws UsageError for an invalid path or recipe, and OperationError if the path is not writable or the disk fails. If the signal
 * aborts after the first samples, the Probe is marked as partial.
 */
export async function measureProbe(given: ProbeOptions, environment: ProbeEnvironment): Promise<MeasuredProbe> {
  const { clock, tree = hostTree(), disk = nodeDisk(), watchBeforeMs = 1000 } = environment;
  const setup = await setUpProbe(given, environment, tree);
  const { path, recipe, facts } = setup;
  const startedAt = new Date(clock.wallMs()).toISOString();
  const scratch = makeScratch(path, recipe.neededBytes, disk, setup.etcds);
  const freeBytes = disk.freeBytes(path);
  using suspensions = watchSuspensions();
  const { suspendedMs } = suspensions;
  let watch: SurroundingsWatch | undefined;
  try {
    const names = facts.disks.map((disk) => disk.name);
    const runner = environment.runner ?? workerRunner(disk);
    // The control starts first, so that it sees the host without the probe's I/O even if the recipe never rests.
    const { read } = (watch = await watchSurroundings(setup, runner, tree, clock));
    const before = await measureBackgroundLoad(tree, names, clock, watchBeforeMs, environment.signal);
    const countersBefore = diskCounters(tree, names);
    let countersAfter: typeof countersBefore;
    const stopCounting = (): void => {
      countersAfter = diskCounters(tree, names);
      watch!.stopCounting();
    };
    const writesBefore = processWrites(tree);
    const buildProbe = (outcome: Outcome, idleWritesPerS?: number): MeasuredProbe =>
      probeDocument({
        ...setup,
        ...outcome,
        startedAt,
        before,
        suspendedMs: suspendedMs(),
        ...read(outcome.result.main, idleWritesPerS),
        during: countersBetween(countersBefore, countersAfter ?? diskCounters(tree, names)),
        countsFlushes: Boolean(countersBefore?.flushes),
        writers: otherWriters(writesBefore, processWrites(tree), process.pid).slice(0, MAX_LISTED_WRITERS),
        preparation: runner.preparation(),
        clockStepUs: clockStepUs(clock),
        freeBytes,
        // An installed member's existing data counts as available space.
        roomBytes: freeBytes + usedBytes(join(path, 'member')),
      });
    const { onPartial } = environment;
    const onOutcome = onPartial && ((outcome: Outcome): void => onPartial(buildProbe(outcome)));
    const outcome = await runRecipe(setup, scratch, watch, environment, { onOutcome, stopCounting, suspendedMs });
    if (before === undefined || before.writesPerS <= DEFAULT_THRESHOLDS.deviceWrites.value) return buildProbe(outcome);
    // The writes before the probe may have been the end of an earlier job.
    const after = await measureBackgroundLoad(tree, names, clock, watchBeforeMs, environment.signal);
    return buildProbe(outcome, Math.min(before.writesPerS, after?.writesPerS ?? 0));
  } catch (error) {
    // A directory that is being removed can be briefly empty before it disappears.
    const directoryExists = existsSync(scratch.directory) && errorCode(error) !== 'ENOENT';
    const left = scratch.remove() ? undefined : scratch.directory;
    throw explainFailure(error, { path: given.path, neededBytes: recipe.neededBytes, directoryExists, left });
  } finally {
    scratch.remove();
    await watch?.stop();
  }
}

/** Builds a partial outcome from the running step alone. */
function partialOutcome(main: Measurement, phase: string): Outcome {
  const probe = { walFsyncMs: main.syncMs, writeMs: main.writeMs };
  return {
    result: { main, syncs: main.samples, probe },
    unfinishedStep: phase,
  };
}

/** Runs the steps of the recipe, and reports their progress. */
async function runRecipe(
  { path, recipe, options, mayExtend, budget, limits, notices }: ProbeSetup,
  scratch: Scratch,
  { runner, host }: SurroundingsWatch,
  { clock, random, signal, onProgress, onSync }: ProbeEnvironment,
  {
    onOutcome,
    stopCounting,
    suspendedMs,
  }: Pick<RecipeContext, 'stopCounting'> &
    Pick<SuspensionWatch, 'suspendedMs'> & { onOutcome: ((soFar: Outcome) => void) | undefined },
): Promise<Outcome> {
  const report = (progress: Omit<ProbeProgress, 'path'>): void => onProgress?.({ path: options.path, ...progress });
  let leftS = options.durationS;
  let longestSync: Probe['longestSync'];
  let bulkHangMs = 0;
  let isProlonged = false;
  let hasToldSuspension = false;
  const measureContext = { runner, host, clock, signal, onSecond: () => {} };
  const measureStep: RecipeContext['measure'] = async (name, spec, { step, ...own } = {}) => {
    const measuring = measureOptions(context, spec, own);
    const phase = step === undefined ? name : `step ${step.number} of ${step.count}, ${name}`;
    const onSecond = (elapsedS: number, { p99, max }: Latency): void => {
      const isNewlySuspended = !hasToldSuspension && suspendedMs() > 0;
      hasToldSuspension ||= isNewlySuspended;
      report({
        ...(isNewlySuspended && { notice: 'The probe was suspended, so its result will be inconclusive.' }),
        phase,
        elapsedS,
        leftS: Math.max(0, leftS - elapsedS),
        // A bulk step's latency is that of its large writes, which the summary does not judge.
        p99Ms: spec.isBulk ? undefined : (p99 ?? undefined),
        maxMs: spec.isBulk ? undefined : (max ?? undefined),
      });
    };
    report({ phase, elapsedS: 0, leftS, p99Ms: undefined });
    const onPartial = onOutcome && ((soFar: Measurement): void => onOutcome(partialOutcome(soFar, phase)));
    const shouldExtend = (soFar: Measurement): boolean => {
      if (suspendedMs() > 0 || !measuring.shouldExtend?.(soFar)) return false;
      leftS += measuring.maxDurationS;
      const notice = `The result for ${path} is not clear yet. Extending the probe to at most 5 min.`;
      const progress = { phase, elapsedS: soFar.durationS, leftS: measuring.maxDurationS, p99Ms: undefined };
      report(isProlonged ? progress : { ...progress, notice });
      return (isProlonged = true);
    };
    const prolonged = { ...measuring, shouldExtend: measuring.shouldExtend && shouldExtend };
    const measurement = await measure(prolonged, {
      ...measureContext,
      onSecond,
      onPartial,
      onSync: onSync && ((syncMs) => onSync(options.path, syncMs)),
    });
    const durationMs = Math.max(0, ...measurement.stalls.longest.map((stall) => stall.durationMs));
    if (canBeStall(spec, durationMs)) {
      if (durationMs > (longestSync?.durationMs ?? 0)) longestSync = { durationMs, step: name };
    } else if (durationMs >= DEFAULT_THRESHOLDS.bulkOutlier.value * measurement.judgedMs.p50!) {
      bulkHangMs = Math.max(bulkHangMs, durationMs);
    }
    if (step !== undefined) leftS -= measuring.maxDurationS;
    else leftS = Math.max(0, leftS - measurement.durationS);
    return measurement;
  };
  for (const notice of notices) report({ phase: recipe.name, elapsedS: 0, leftS, p99Ms: undefined, notice });
  const context: RecipeContext = {
    options,
    budget,
    limits,
    durationS: options.durationS,
    mayExtend,
    nextDirectory: () => scratch.nextDirectory(),
    nextSeed: () => random.uint32(),
    measure: measureStep,
    stopCounting,
    measureContext,
  };
  const result = await recipe.run(context);
  if (result.main.samples === 0) {
    if (signal?.aborted === true) throw new OperationError('interrupted before the first fsync');
    throw new OperationError('the probe ended before the first fsync: use a longer --duration');
  }
  return {
    result: isProlonged ? { ...result, probe: { ...result.probe, isProlonged } } : result,
    longestSync,
    bulkHangMs,
  };
}

/** Returns the disk usage of a directory, or 0 if it is missing or unreadable. */
function usedBytes(dir: string): number {
  const names = attempt(() => readdirSync(dir, { recursive: true, encoding: 'utf8' })) ?? [];
  return sum(names, (name) => BLOCK_BYTES * (attempt(() => lstatSync(join(dir, name)).blocks) ?? 0));
}

/** Measures the disk's utilization before the probe starts. Also waits if the disk has no counters, because the control needs that time. */
async function measureBackgroundLoad(
  tree: Tree,
  names: readonly string[],
  clock: Clock,
  watchMs: number,
  signal: Interrupt,
): Promise<{ busyShare: number; writesPerS: number } | undefined> {
  if (watchMs === 0) return undefined;
  const first = diskCounters(tree, names);
  const startMs = clock.nowMs();
  await pause(clock, watchMs, signal);
  const use = countersBetween(first, diskCounters(tree, names));
  const elapsedMs = clock.nowMs() - startMs;
  if (use === undefined || elapsedMs <= 0) return undefined;
  return { busyShare: shareOfTime(use.busyMs / names.length, elapsedMs), writesPerS: (use.writes / elapsedMs) * 1000 };
}

/** Measures the clock's resolution. */
function clockStepUs(clock: Clock): number {
  let smallest = Infinity;
  let last = clock.nowMs();
  for (let i = 0; i < 10_000; i++) {
    const now = clock.nowMs();
    if (now > last) smallest = Math.min(smallest, now - last);
    last = now;
  }
  return smallest === Infinity ? 0 : smallest * 1000;
}
