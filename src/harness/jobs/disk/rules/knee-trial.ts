/** Judges the trials of a probe's search. Free space and the host's own checks do not depend on their load. */
import { type Check, type Probe, type ProbeKnee, VERDICTS } from '../../../results/run/index.ts';
import {
  isClearFailure,
  type Miss,
  type Outcome,
  searchResult,
  type SearchResult,
} from '../../../rules/knee-search.ts';
import { lacksSamples, likelyVerdict } from '../../../rules/disk/checks.ts';
import { findUnsafeCheck } from '../../../rules/disk/stored.ts';
import { HOST_DOUBTS, isHostCheck } from '../../../rules/disk/host.ts';
import {
  isLimitRemedy,
  isLongestCallStall,
  judgeLoadDependence,
  type LoadFindings,
} from '../../../rules/disk/load-dependence.ts';

export interface DiskMiss extends Miss {
  readonly check: Check;
}

export interface DiskTrial extends Omit<Outcome, 'fault'>, LoadFindings {
  readonly isFull: boolean;
  readonly miss: DiskMiss | undefined;
  readonly probe: Probe;
  /** The planned rates. Undefined if the trial replayed a profile. */
  readonly writes: ProbeKnee['writes'];
}

const UNMEASURED = { limit: 'inconclusive', isLowerBound: true, isUnmeasured: true };

export function timingChecks(probe: Probe): Check[] {
  return probe.checks.filter((check) => check.unit === 'ms' && !isHostCheck(check));
}

/** A short trial has too few samples for confidence, so its measured values decide. */
export function findDiskMiss(probe: Probe, isFull: boolean): DiskMiss | undefined {
  const unsafe = findUnsafeCheck(probe);
  if (unsafe) return { check: unsafe, ...UNMEASURED };
  // If an etcd starts on the disk, the probe protects it by not sending the load.
  if (probe.liveEtcd?.pacedToPerS) return { check: timingChecks(probe)[0]!, ...UNMEASURED };
  const check = timingChecks(probe).find(
    (each) => (!isFull && lacksSamples(each) ? likelyVerdict(each) : each.verdict) !== 'pass',
  );
  if (check === undefined) return undefined;
  if (check.verdict === 'fail') return { check, limit: 'disk', isLowerBound: false };
  if (lacksSamples(check)) return { check, limit: 'disk', isLowerBound: false, isClose: true };
  return Object.values<string | undefined>(HOST_DOUBTS).includes(check.doubt)
    ? { check, limit: 'machine', isLowerBound: true }
    : { check, ...UNMEASURED };
}

export function judgeTrial(trial: Pick<DiskTrial, 'scale' | 'isFull' | 'probe' | 'writes'>): DiskTrial {
  const { probe, isFull, scale } = trial;
  const miss = findDiskMiss(probe, isFull);
  const isUnexplained = isFull && miss?.check.verdict === 'fail' && !isLimitRemedy(miss.check.remedy);
  return { ...trial, miss, isUnexplained, ...judgeLoadDependence(probe, isFull && scale <= 1) };
}

/** A short trial counts only if it clearly failed. */
export function diskSearchResult(history: readonly DiskTrial[], isFinished = true): SearchResult<DiskTrial> {
  return searchResult(
    history.filter((trial) => trial.isFull || isClearFailure(trial)),
    isFinished,
  );
}

/**
 * Returns the checks of the given load, which is the first trial. A worse check of a later trial replaces one if it does not depend on the
 * load, or if that trial's load was no higher.
 */
export function combineChecks(history: readonly DiskTrial[]): Check[] {
  const limitScale = diskSearchResult(history).headroom.factor;
  const later = history.slice(1).flatMap((trial) => {
    const { scale, isFull, miss, fault, probe } = trial;
    const isWithinGiven = scale <= 1 && (isFull || (limitScale < scale && isClearFailure(trial)));
    const isUnderAnyLoad = ({ id, verdict }: Check): boolean =>
      id === 'host-pause' ? verdict === 'fail' : id === 'stall' && verdict === 'pass' && isLongestCallStall(probe);
    return probe.checks
      .filter(
        (check) =>
          (check === fault?.check && (fault.id !== 'sleep' || scale <= 1)) ||
          (isWithinGiven && check === miss?.check) ||
          isUnderAnyLoad(check),
      )
      .map((check): Check => ({ ...check, trialFactor: scale }));
  });
  const rank = ({ verdict }: Check): number => VERDICTS.indexOf(verdict);
  const worst = new Map(history[0]!.probe.checks.map((check) => [check.id, check]));
  for (const check of later) {
    const known = worst.get(check.id);
    const isLonger = check.id === 'stall' && check.verdict === known?.verdict && check.measured! > known.measured!;
    if (known === undefined || rank(check) < rank(known) || isLonger) worst.set(check.id, check);
  }
  const faultId = history.findLast(({ fault }) => fault)?.fault!.check.id;
  return [...worst.values()].sort((a, b) => rank(a) - rank(b) || Number(b.id === faultId) - Number(a.id === faultId));
}
