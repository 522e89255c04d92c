/**
 * Shortens a profile in which a burst starts jobs and a final pause lets them finish. The burst keeps its length and
 * the jobs get shorter, which preserves concurrency and rates while the workload ends on time.
 */
import { podStartupMs, withLifetimeMs } from './pod-model.ts';
import type { Profile } from './profile.ts';
import type { Phase } from './schema.ts';

/** The burst's maximum share of the time in which jobs start. Source: assumed. Every phase must have a nonzero duration. */
const MAX_BURST_SHARE = 0.9;

/**
 * Returns the shortened phases and sources. Returns undefined if the profile has a different shape, or is not being
 * shortened.
 */
export function shortenJobs(profile: Profile, factor: number): Pick<Profile, 'phases' | 'sources'> | undefined {
  const times = sumPhaseDurations(profile);
  if (times === undefined || factor >= 1) return undefined;
  const { burstMs, steadyMs } = times;
  const startingMs = (burstMs + steadyMs) * factor;
  const keptMs = Math.min(burstMs, MAX_BURST_SHARE * startingMs);
  const steady = (startingMs - keptMs) / steadyMs;
  const factors = { burst: keptMs / burstMs, hold: steady, ramp: steady, pause: factor };
  return {
    phases: profile.phases.map((phase) => ({ ...phase, duration: phase.duration * factors[phase.kind] })),
    sources: profile.sources.map((source) =>
      source.model === 'pod' ? withLifetimeMs(source, (podStartupMs(source) + source.runFor) * factor) : source,
    ),
  };
}

/** Returns the shortest duration in which all jobs of the burst overlap, or 0 if the profile has a different shape. */
export function minJobsDurationS(profile: Profile): number {
  const times = sumPhaseDurations(profile);
  if (times === undefined) return 0;
  const { burstMs, steadyMs, pauseMs, jobMs } = times;
  const factor = burstMs / Math.min(jobMs, MAX_BURST_SHARE * (burstMs + steadyMs));
  return (Math.min(1, factor) * (burstMs + steadyMs + pauseMs)) / 1_000;
}

function sumPhaseDurations({
  phases,
  sources,
}: Profile): Record<'burstMs' | 'steadyMs' | 'pauseMs' | 'jobMs', number> | undefined {
  const totalMs = (...kinds: Phase['kind'][]): number =>
    phases.reduce((sum, { kind, duration }) => sum + (kinds.includes(kind) ? duration : 0), 0);
  const jobMs = Math.max(
    0,
    ...sources.map((source) => (source.model === 'pod' ? podStartupMs(source) + source.runFor : 0)),
  );
  const times = { burstMs: totalMs('burst'), steadyMs: totalMs('hold', 'ramp'), pauseMs: totalMs('pause'), jobMs };
  return phases.at(-1)?.kind === 'pause' && Object.values(times).every((ms) => ms > 0) ? times : undefined;
}
