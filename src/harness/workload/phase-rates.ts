/** Converts the rates that phases name into levels. */
import { MistakeError } from '../../common/base/errors.ts';
import type { Profile } from './profile.ts';
import { type Phase, phaseLevelRange } from './schema.ts';

/** The total rate at level 1 of the sources whose rate follows the phases. */
export function baseRatePerS({ sources }: Profile): number {
  return sources.reduce(
    (total, { pace, arrivals }) =>
      total + (pace === 'phases' && arrivals.kind !== 'recorded' ? (arrivals.rate ?? 0) : 0),
    0,
  );
}

/** The sources share a phase's rate in proportion to their own rates. Throws UsageError if they have none. */
export function resolvePhaseRates(profile: Profile): Profile {
  const basePerS = baseRatePerS(profile);
  const unlimited = profile.sources.find(({ arrivals }) => arrivals.kind === 'closed' && arrivals.rate === undefined);
  const phases = profile.phases.map((phase, i): Phase => {
    if (phase.peakPerS === undefined || phase.kind === 'pause') return phase;
    if (unlimited !== undefined || basePerS === 0) {
      throw new MistakeError(
        ['phases', i],
        unlimited === undefined
          ? `${profile.name}: phase "${phase.name}" names a rate, but no source follows the phases: add one with a rate above 0 and without pace: steady`
          : `${profile.name}: phase "${phase.name}" names a rate, but source "${unlimited.name}" has none: add a rate to its arrivals`,
      );
    }
    const { from, to } = phaseLevelRange(phase);
    const factor = phase.peakPerS / basePerS / Math.max(from, to);
    return phase.kind === 'ramp'
      ? { ...phase, from: from * factor, to: to * factor }
      : { ...phase, level: to * factor };
  });
  return { ...profile, phases };
}
