/** What the probe behind a model left untested. */
import type { DiskModel, ProbeFacts } from './model.ts';
import type { ProviderName } from './providers.ts';

/** The default duration of a probe, less a margin for rounding. */
export const MIN_FULL_PROBE_S = 59;

/** The volume classes that include types with burst credits. A probe cannot tell those types from the others. */
export const CREDIT_CLASSES: ReadonlyMap<string, ProviderName> = new Map([
  ['aws-ebs', 'aws'],
  ['azure-disk', 'azure'],
]);

/** The most credits of those types, in writes and in time at the burst rate. Source: Azure's P4 and the smallest gp2 in `catalogue.ts`. */
const MAX_CREDITS = { writes: 6_084_000, durationS: 1862 };

/** What a probe observed, beyond the model's own fields. */
export interface ProbeExtent {
  readonly isShort: boolean;
  /** Absent if the user named the volume's type. */
  readonly volumeClass: string | undefined;
  /** The fsyncs of the `sustained` recipe, which uses up credits. Zero for other recipes. */
  readonly sustainedSyncs: number;
}

export function probeFacts(model: DiskModel, { isShort, volumeClass = '', sustainedSyncs }: ProbeExtent): ProbeFacts {
  const { trialS = Infinity, drainedS = 0 } = model.volume?.limit?.conditions ?? {};
  const hasKnownCredits = model.limits.some(({ credits }) => credits > 0);
  const hasOutlasted = sustainedSyncs * model.writesPerSync >= MAX_CREDITS.writes || drainedS >= MAX_CREDITS.durationS;
  return {
    isProvisional: isShort || isShortProbe(trialS),
    mayHaveCredits: CREDIT_CLASSES.has(volumeClass) && !hasKnownCredits && !hasOutlasted,
  };
}

export function isShortProbe(durationS: number): boolean {
  return Math.round(durationS) < MIN_FULL_PROBE_S;
}
