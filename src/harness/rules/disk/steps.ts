/** Selects the step that determines the verdict of a multi-step probe. */
import { type Latency, type Probe, slowestByP99, worstFirst } from '../../results/run/index.ts';

type Rung = NonNullable<Probe['ladder']>[number];
type Phase = NonNullable<Probe['phases']>[number];

/** A disk that completes this share of the scheduled fsyncs is assumed to sustain the rate. */
const REACHED_SHARE = 0.98;

export function isRateSustained(
  rung: Pick<Rung, 'ratePerS' | 'achievedPerS'> & { readonly p99Ms: number | undefined },
  budgetMs: number,
): boolean {
  return (rung.p99Ms ?? Infinity) < budgetMs && rung.achievedPerS >= REACHED_SHARE * rung.ratePerS;
}

/** Returns the highest rate that passed, or the lowest rate if none did. */
export function judgedRung(rungs: readonly Rung[]): Rung | undefined {
  const falling = rungs.toSorted((a, b) => b.ratePerS - a.ratePerS);
  return falling.find((rung) => rung.withinBudget && rung.verdict === 'pass') ?? falling.at(-1);
}

/**
 * Returns the worst phase, and the slowest commits. Phases with competing I/O count only if the user selected neighbours. Ties go to the
 * phase with the most competing I/O.
 */
export function judgedPhase(
  phases: readonly Phase[],
  withNeighbours: boolean,
): { phase: Phase; backendCommitMs: Latency } {
  const counted = phases
    .filter(({ beside }) => withNeighbours || beside.length < 2)
    .sort((a, b) => b.beside.length - a.beside.length || (b.walFsyncMs.p99 ?? 0) - (a.walFsyncMs.p99 ?? 0));
  return {
    phase: worstFirst(counted)[0]!,
    backendCommitMs: slowestByP99(counted.flatMap((step) => step.backendCommitMs ?? [])),
  };
}
