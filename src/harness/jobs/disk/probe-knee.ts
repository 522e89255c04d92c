/** Finds the largest load under which a disk passes the probe's checks. */
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { seededRandom } from '../../../common/base/random.ts';
import { modelFromProbe } from '../../rules/disk/model.result.ts';
import { type SearchEnd, searchedProbe } from './rules/probe-knee.result.ts';
import { type DiskTrial, judgeTrial } from './rules/knee-trial.ts';
import type { NextTrial, SearchPlan } from '../../rules/knee-search.ts';
import { growthFactor } from '../../rules/planning/fit.ts';
import { scaleWrites } from '../../rules/planning/need.ts';
import { expectedProbeS, liveEtcdAt, MIN_COMPLETE_PROBE_S, type ProbeOptions } from '../../measure/probe/index.ts';
import type { Probe } from '../../results/run/index.ts';
import { loadText, trialText } from '../../rules/disk/probe-knee.messages.ts';
import { fitProfile, MAX_CHAINS } from '../../workload/index.ts';
import { plannedWrites, type ProbedLoad } from '../plan/index.ts';
import { wasSuspended } from '../../results/run/faults.ts';
import { type JudgedEnvironment, runProbe } from './run-probe.ts';
import { runSearch } from '../../measure/setup/search.ts';
import { DEFAULT_BUDGET_S } from './probe-options.ts';

/** Lengths as shares of a full trial. Assumed: ten minutes then have room for five short trials and five full ones. */
const [SHORT_SHARE, FIRST_DRAIN_SHARE, LATER_DRAIN_SHARE] = [1 / 4, 2 / 3, 1 / 30];
/** Short trials leave time for this many full ones. */
const RESERVED_FULL_TRIALS = 4;
/** Assumed: the error of a plan's estimate, that of a short trial, and the spread of repeated full trials. */
const STEPS = { step: 1.5, precision: 1.25, fullStep: 1.12 };
/** The lowest load to try, as a share of the given one. */
const MIN_SCALE = 0.02;
/** The largest share of a probe's schedule to use, because the number of writes is random. */
const MAX_SCHEDULE_SHARE = 0.5;

export type KneeOptions = ProbeOptions & ProbedLoad & { readonly searchS?: number | undefined };

export function expectedSearchS({ searchS = DEFAULT_BUDGET_S }: Pick<KneeOptions, 'searchS'>): number {
  return searchS;
}

/** Throws UsageError if a running etcd uses the disk. */
export function assertMaySaturate(path: string, liveEtcdAtRisk = false): void {
  const live = liveEtcdAtRisk ? undefined : liveEtcdAt(path);
  if (live === undefined) return;
  throw new UsageError(
    `${path}: ${live.evidence}, and --find-knee would saturate its volume: test an identical volume, or add --live-etcd-at-risk`,
  );
}

/** Probes with the given load, and then searches. An interrupt or an I/O error keeps the finished trials. */
export async function runProbeWithKnee(options: KneeOptions, environment: JudgedEnvironment): Promise<Probe> {
  const { clock, signal, onProgress, onPartial } = environment;
  const startMs = clock.nowMs();
  const size = options.growing?.size;
  // A trial without a compaction would confirm too high a limit.
  const fullS = Math.max(MIN_COMPLETE_PROBE_S, expectedProbeS(options));
  const elapsedS = (): number => (clock.nowMs() - startMs) / 1000;
  const leftS = (): number => Math.max(0, expectedSearchS(options) - elapsedS());
  const reporter = (phase: string): Pick<JudgedEnvironment, 'onProgress'> => ({
    onProgress: (state) => onProgress?.({ ...state, phase, leftS: leftS() }),
  });
  const given = await runProbe({ ...options, durationS: fullS }, { ...environment, ...reporter(loadText(1, size)) });
  if (given.partial || wasSuspended(given)) return given;
  const first = judgeTrial({ scale: 1, isFull: true, probe: given, writes: options.plan });
  const largest = findLargest(options, given);
  const trialS = (isFull: boolean): number => (isFull ? fullS : SHORT_SHARE * fullS);
  const drainS = ({ length }: readonly DiskTrial[]): number =>
    fullS * (length === 1 ? FIRST_DRAIN_SHARE : LATER_DRAIN_SHARE);
  const phaseOf = ({ scale, isFull }: NextTrial): string =>
    `${isFull ? 'full' : 'short'} trial with ${loadText(scale, size)}`;
  // The same writes in every trial keep chance out of their comparison.
  const seed = environment.random.uint32();
  // The first full trial measures the disk again, now without its burst credits.
  const isFirstFull = (next: NextTrial, history: readonly DiskTrial[]): boolean =>
    next.isFull && !history.slice(1).some(({ isFull }) => isFull);
  const traitsS = Math.max(0, elapsedS() - given.durationS!);
  let overheadS = traitsS;
  const run = async (next: NextTrial, history: readonly DiskTrial[]): Promise<DiskTrial> => {
    const traits = isFirstFull(next, history) ? undefined : history.at(-1)!.probe.traits;
    const load = {
      ...options,
      ...scaleLoad(options, next.scale),
      durationS: trialS(next.isFull),
      trial: { drainS: drainS(history), isFull: next.isFull, traits },
    };
    const own = { random: seededRandom(seed), watchBeforeMs: 0, onPartial: undefined, onSync: undefined };
    const endS = elapsedS() + load.trial.drainS + load.durationS;
    const probe = await runProbe(load, { ...environment, ...reporter(phaseOf(next)), ...own });
    if (wasSuspended(probe) && !probe.partial && leftS() > 0) return run(next, history);
    overheadS = Math.max(0, elapsedS() - endS);
    const trial = judgeTrial({ ...next, probe, writes: load.plan });
    if (probe.partial && trial.fault?.check.verdict !== 'fail') throw new OperationError('the trial was interrupted');
    const phase = phaseOf(next);
    const notice = trialText(phaseOf(next), probe, trial.miss?.check);
    onProgress?.({ path: options.path, phase, elapsedS: 0, leftS: leftS(), p99Ms: undefined, notice });
    return trial;
  };
  let finished: readonly DiskTrial[] = [];
  const result = (end: SearchEnd, error?: string): Probe => {
    const drainedS = finished.length > 1 ? FIRST_DRAIN_SHARE * fullS : 0;
    return searchedProbe(finished, end, { size, drainedS, durationS: elapsedS(), error });
  };
  try {
    // Burst credits can have helped the first probe, so its pass confirms nothing.
    const { isFinished } = await runSearch(
      { ...first, isFull: first.miss !== undefined },
      {
        plan: { ...planSearch(options, given, largest.factor), onlyFullCompacts: trialS(false) < MIN_COMPLETE_PROBE_S },
        run,
        hasSpareTime: () => leftS() > RESERVED_FULL_TRIALS * (fullS + traitsS),
        hasTimeFor: (next, history) =>
          drainS(history) + trialS(next.isFull) + (isFirstFull(next, history) ? traitsS : overheadS) <= leftS(),
        onTrial({ history }) {
          finished = history;
          onPartial?.(result('interrupted'));
        },
      },
    );
    return result(isFinished ? largest.limit : 'time');
  } catch (error) {
    if (!(error instanceof OperationError)) throw error;
    return result('interrupted', signal?.aborted ? undefined : error.message);
  }
}

function findLargest({ growing }: KneeOptions, { load }: Probe): { factor: number; limit: SearchEnd } {
  const factor = (MAX_SCHEDULE_SHARE * MAX_CHAINS) / (load!.writesPerS * load!.cycleS!);
  const allowed = growing?.largest();
  return allowed && allowed.factor < factor ? allowed : { factor, limit: 'machine' };
}

function planSearch({ growing }: KneeOptions, given: Probe, maxScale: number): SearchPlan {
  const { objection: _objection, ...model } = modelFromProbe(given, given.path);
  const estimate = growing && given.traits ? (growthFactor(model, growing.writesAt) ?? maxScale) : 0;
  const nearest = (wanted: number): number => {
    const scale = Math.min(Math.max(wanted, MIN_SCALE), Math.max(1, maxScale));
    return growing ? Math.max(1, Math.round(scale * growing.size.count)) / growing.size.count : scale;
  };
  return { ...STEPS, firstScale: estimate || 1, nearest };
}

function scaleLoad({ growing, plan, profile, otherProfiles = [] }: KneeOptions, scale: number): ProbedLoad {
  if (growing) return { plan: plannedWrites(growing.loadAt(scale)), database: undefined, plannedDatabase: undefined };
  if (plan)
    return {
      plan: { ...scaleWrites(plan, scale), databaseBytes: scale * plan.databaseBytes },
      database: undefined,
      plannedDatabase: undefined,
    };
  const [first, ...others] = [profile!, ...otherProfiles].map((each) => fitProfile(each, { rateScale: scale }));
  return { profile: first!, otherProfiles: others };
}
