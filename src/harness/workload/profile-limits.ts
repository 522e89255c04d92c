/** Checks a profile against the input limits, after includes, cluster size and scaling have multiplied its numbers. */
import { assertWithin, INPUT_LIMITS, type InputLimit } from '../../common/base/input-limits.ts';
import type { Profile } from './profile.ts';

/** Throws UsageError if the profile exceeds a limit. `name` identifies the profile in the error. */
export function assertProfileLimits(profile: Profile, name: string): void {
  const check = (limit: InputLimit, field: string, ...parts: number[]): void =>
    assertWithin(limit, Math.round(parts.reduce((sum, part) => sum + part, 0)), `${name}: ${field}`);
  for (const list of ['include', 'phases', 'objects', 'sources', 'watches', 'actions'] as const) {
    check(INPUT_LIMITS.profileParts, list, Object.keys(profile[list]).length);
  }
  const objects = Object.values(profile.objects);
  check(INPUT_LIMITS.duration, 'duration', ...profile.phases.map(({ duration }) => duration / 1_000));
  check(INPUT_LIMITS.duration, 'warmup', profile.warmup / 1_000);
  check(INPUT_LIMITS.objects, 'count', ...objects.map(({ count }) => count));
  check(INPUT_LIMITS.preload, 'preload', ...objects.map(({ preload }) => preload));
  check(INPUT_LIMITS.watches, 'count', ...profile.watches.map(({ count }) => count));
  for (const source of profile.sources) {
    const { arrivals } = source;
    const field = `source "${source.name}"`;
    if (arrivals.kind === 'closed') check(INPUT_LIMITS.clients, field, arrivals.clients);
    if (arrivals.kind === 'bursts') check(INPUT_LIMITS.clients, field, arrivals.burst);
    if (arrivals.kind === 'recorded')
      check(INPUT_LIMITS.rate, field, (1_000 * arrivals.offsets.length) / (arrivals.every ?? Infinity));
    if (source.model === 'pod') check(INPUT_LIMITS.steps, field, source.events, source.statusWrites);
    if (source.model === 'lease') check(INPUT_LIMITS.steps, field, source.keepAlives);
  }
}
