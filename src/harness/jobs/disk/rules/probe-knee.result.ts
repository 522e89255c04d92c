/** Builds the stored result of a probe's search from its trials. */
import { definedOf } from '../../../../common/base/defined.ts';
import { diskCause } from '../../../rules/disk/cause.ts';
import type { CheckId } from '../../../rules/disk/types.ts';
import { combineChecks, diskSearchResult, type DiskTrial, timingChecks } from './knee-trial.ts';
import { areStallsSuspect, isLimitRemedy, REPEAT_SEARCH } from '../../../rules/disk/load-dependence.ts';
import { findOpenStall, isClearFailure, UNCONFIRMED_MISS } from '../../../rules/knee-search.ts';
import { type Check, type Probe, type ProbeKnee, type Warning, worstVerdict } from '../../../results/run/index.ts';
import { unclearStallText, UNCONFIRMED_FAILURE } from '../../../rules/disk/probe-knee.messages.ts';
import { withChecks, withDoubt } from '../../../rules/disk/probe.result.ts';

/** What stops a search if no miss does. */
export type SearchEnd = 'time' | 'interrupted' | 'quota' | 'kubernetes' | 'machine';

/** Assumed: bounds that are this close give the limit, even if the search had more trials to run. */
const MAX_BOUNDS_RATIO = 1.3;

type SearchFacts = Pick<ProbeKnee, 'size' | 'drainedS' | 'durationS' | 'error'>;

/** Returns the probe with the given load, which is the first trial, and all that the search adds to it. */
export function searchedProbe(history: readonly DiskTrial[], end: SearchEnd, facts: SearchFacts): Probe {
  const { size, error, ...times } = facts;
  const given = history[0]!.probe;
  let checks = combineChecks(history);
  const faulty = history.findLast(({ fault }) => fault);
  if (findOpenStall(history) ?? (!history[0]!.miss && areStallsSuspect(history)))
    checks = withDoubt(checks, 'stall', 'unclear-stall');
  if (error !== undefined) checks = withDoubt(checks, 'wal-fsync', 'search-error');
  const knee = {
    ...(faulty ? describeFault(faulty, size) : describeLimit(history, end, size)),
    ...times,
    ...definedOf({ size, error }),
    points: history.map(toPoint),
  };
  return {
    ...withChecks(
      given,
      checks.map((check) => withConfirmedCause(check, knee.headroom)),
    ),
    ...(end === 'interrupted' && { partial: true }),
    ...(faulty?.fault!.id === 'sleep' && { traits: faulty.probe.traits }),
    warnings: [...given.warnings, ...listWarnings(history, facts)],
    knee,
  };
}

/** One trial only estimates that a limit of the disk caused its failure. That stands if the search ends with a failure at no higher load. */
function withConfirmedCause(check: Check, { factor, failedFactor = Infinity }: ProbeKnee['headroom']): Check {
  if (
    check.verdict !== 'fail' ||
    !isLimitRemedy(check.remedy) ||
    factor === 0 ||
    failedFactor <= (check.trialFactor ?? 1)
  )
    return check;
  const { cause: _cause, causeCode: _causeCode, provision: _provision, ...rest } = check;
  return { ...rest, remedy: REPEAT_SEARCH, next: UNCONFIRMED_FAILURE };
}

function listWarnings([given, ...trials]: readonly DiskTrial[], { size, error }: SearchFacts): Warning[] {
  const { fault, probe } = trials.findLast((trial) => trial.fault) ?? {};
  if (fault) {
    const isNew = ({ code }: Warning): boolean => !given!.probe.warnings.some((known) => known.code === code);
    return probe!.warnings.filter(
      (warning) => (warning.isUnsafe ?? warning.rulesOutVerdict ?? warning.code === 'slow-wake-up') && isNew(warning),
    );
  }
  const [unclear] = trials
    .filter((trial) => trial.unclearStallMs)
    .sort((a, b) => b.unclearStallMs! - a.unclearStallMs!);
  return [
    ...(unclear ? [{ code: 'stall', text: unclearStallText(unclear.unclearStallMs!, unclear.scale, size) }] : []),
    ...(error === undefined ? [] : [{ code: 'not-measured', text: `The search stopped early: ${error}.` }]),
  ];
}

type Answer = Omit<ProbeKnee, keyof SearchFacts | 'points'>;

/** A disk that failed sustains no load. Otherwise the fault leaves its limit unknown. */
function describeFault({ fault, scale }: DiskTrial, size: ProbeKnee['size']): Answer {
  const { id, check } = fault!;
  const isLowerBound = check.verdict !== 'fail';
  return {
    headroom: {
      factor: 0,
      ...(size && { [size.unit]: 0 }),
      ...(!isLowerBound && { missedFactor: scale, failedFactor: scale }),
      limit: isLowerBound ? 'inconclusive' : 'disk',
      isLowerBound,
    },
    fault: id,
    ...definedOf({ check: check.id, remedy: check.remedy }),
  };
}

function describeLimit(history: readonly DiskTrial[], end: SearchEnd, size: ProbeKnee['size']): Answer {
  const isCutShort = end === 'time' || end === 'interrupted';
  const { met, deciding, headroom } = diskSearchResult(history, !isCutShort);
  const failed = history.find((trial) => trial.scale === headroom.failedFactor && isClearFailure(trial));
  const { factor, missedFactor = Infinity } = headroom;
  const isUnfinished = isCutShort && missedFactor / factor > MAX_BOUNDS_RATIO;
  const isOpen = deciding === undefined || isUnfinished;
  const check = deciding?.miss?.check;
  const remedy = deciding && headroom.limit !== UNCONFIRMED_MISS ? findRemedy(deciding, met !== undefined) : undefined;
  return {
    headroom: {
      ...headroom,
      ...(size && { [size.unit]: Math.round(factor * size.count) }),
      ...(isOpen && { limit: end, isLowerBound: true }),
    },
    ...(isUnfinished && { isUnfinished }),
    ...definedOf({ check: check?.id, remedy, failedWrites: failed && trialWrites(failed) }),
    ...(met && {
      writes: trialWrites(met),
      confirmedBy: {
        trialS: met.probe.durationS!,
        databaseBytes: met.probe.database!.sizeBytes,
        syncP99Ms: toPoint(met).measuredMs['wal-fsync']!,
      },
    }),
  };
}

/** A probe names no cause for a check that is close to its limit, so that is looked up here, if a lower load passed. */
function findRemedy({ probe, miss }: DiskTrial, hasPassed: boolean): string | undefined {
  const { check } = miss!;
  if (check.causeCode) return check.remedy;
  if (!hasPassed) return undefined;
  return diskCause(probe, { ...check, id: check.id as CheckId })?.remedy;
}

function toPoint({ scale, isFull, miss, probe }: DiskTrial): ProbeKnee['points'][number] {
  return {
    factor: scale,
    isFull,
    verdict: miss ? worstVerdict([miss.check.verdict, 'inconclusive']) : 'pass',
    ...definedOf({ check: miss?.check.id }),
    measuredMs: Object.fromEntries(
      timingChecks(probe).flatMap(({ id, measured }) => (measured ? [[id, measured]] : [])),
    ),
  };
}

function trialWrites({ writes, probe }: DiskTrial): ProbeKnee['writes'] {
  const load = probe.load!;
  return {
    writesPerS: writes?.writesPerS ?? load.writesPerS,
    walBytesPerS: writes?.walBytesPerS ?? load.bytesPerS,
    burstWritesPerS: writes?.burstWritesPerS ?? load.peakWritesPerS!,
    burstWalBytesPerS: writes?.burstWalBytesPerS ?? load.peakBytesPerS!,
    burstRevocationsPerS: writes?.burstRevocationsPerS ?? load.peakRevocationsPerS!,
  };
}
