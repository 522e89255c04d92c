/** Builds the stored result of a probe's search from its trials. */
import { definedOf } from '../../common/base/defined.ts';
import { diskCause } from '../judge/disk/cause.ts';
import type { CheckId } from '../judge/disk/types.ts';
import { type DiskMiss, timingChecks } from '../judge/disk/knee-trial.ts';
import { isClearFailure, type Outcome, searchResult } from '../judge/knee-search.ts';
import { type Probe, type ProbeKnee, worstVerdict } from '../results/run/index.ts';

export interface DiskTrial extends Outcome {
  readonly isFull: boolean;
  readonly miss: DiskMiss | undefined;
  readonly probe: Probe;
  /** The planned rates. Undefined if the trial replayed a profile. */
  readonly writes: ProbeKnee['writes'];
}

/** What stops a search if no miss does. */
export type SearchEnd = 'time' | 'interrupted' | 'quota' | 'kubernetes' | 'machine';

/** Assumed: bounds that are this close give the limit, even if the search had more trials to run. */
const MAX_BOUNDS_RATIO = 1.3;

export function probeKnee(
  history: readonly DiskTrial[],
  end: SearchEnd,
  { size, ...times }: Pick<ProbeKnee, 'size' | 'drainedS' | 'durationS'>,
): ProbeKnee {
  // A short trial counts only if it clearly failed.
  const { met, deciding, headroom } = searchResult(history.filter((trial) => trial.isFull || isClearFailure(trial)));
  const { factor, missedFactor = Infinity } = headroom;
  const isUnfinished = (end === 'time' || end === 'interrupted') && missedFactor / factor > MAX_BOUNDS_RATIO;
  const isOpen = deciding === undefined || isUnfinished;
  const check = deciding?.miss?.check;
  // A probe names no cause for a check that is close to its limit.
  const remedy =
    check &&
    (check.causeCode
      ? check.remedy
      : diskCause({ ...deciding.probe, budgetMs: deciding.probe.budgetMs! }, { ...check, id: check.id as CheckId })
          ?.remedy);
  return {
    headroom: {
      ...headroom,
      ...(size && { [size.unit]: Math.round(factor * size.count) }),
      ...(isOpen && { limit: end, isLowerBound: true }),
    },
    ...(isUnfinished && { isUnfinished }),
    ...times,
    ...definedOf({ size, check: check?.id, remedy, writes: met && carriedWrites(met) }),
    points: history.map(({ scale, isFull, miss, probe }) => ({
      factor: scale,
      isFull,
      verdict: miss ? worstVerdict([miss.check.verdict, 'inconclusive']) : 'pass',
      ...definedOf({ check: miss?.check.id }),
      measuredMs: Object.fromEntries(
        timingChecks(probe).flatMap(({ id, measured }) => (measured ? [[id, measured]] : [])),
      ),
    })),
  };
}

function carriedWrites({ writes, probe }: DiskTrial): ProbeKnee['writes'] {
  const load = probe.load!;
  return {
    writesPerS: writes?.writesPerS ?? load.writesPerS,
    walBytesPerS: writes?.walBytesPerS ?? load.bytesPerS,
    burstWritesPerS: writes?.burstWritesPerS ?? load.peakWritesPerS!,
    burstWalBytesPerS: writes?.burstWalBytesPerS ?? load.peakBytesPerS!,
    burstRevocationsPerS: writes?.burstRevocationsPerS ?? load.peakRevocationsPerS!,
  };
}
