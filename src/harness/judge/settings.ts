/** Types and helpers shared by the recommendations for all etcd settings. */
import type { Recommendation, Settings } from '../results/run/index.ts';
import type { Ruling } from './ruling.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

/** etcd's defaults for the settings that must never be lowered. */
export const NEVER_LOWERED_DEFAULTS: Readonly<Record<string, number>> = {
  'heartbeat-interval': DEFAULT_THRESHOLDS.heartbeatDefault.value,
  'election-timeout': DEFAULT_THRESHOLDS.electionDefault.value,
  'quota-backend-bytes': DEFAULT_THRESHOLDS.quotaDefault.value,
};

export type Values = Pick<Recommendation, 'answer' | 'current' | 'recommended'>;

/** `Id` is the etcd flag name. If the answer is `cannot tell`, `because[0]` says what is unknown. */
export type SettingAdvice<Id extends string, Ground extends Ruling> = Ruling<Id, Values & { because: Ground[] }>;

/** Compares the current and recommended values. Null means unknown. */
export function compareValues(current: number | null, recommended: number | null): Values {
  const answer = current === null ? 'set' : current === recommended ? 'keep' : 'change';
  return { answer: recommended === null ? 'cannot tell' : answer, current, recommended };
}

/** True if the measurements require more than etcd's default, and the setting is not known to be high enough. */
export function mustBeRaised({ setting, answer, need }: Recommendation): boolean {
  return (
    (answer === 'change' || answer === 'set') && (need?.value ?? 0) > (NEVER_LOWERED_DEFAULTS[setting] ?? Infinity)
  );
}

export type Timeouts = Readonly<Record<'heartbeatMs' | 'electionMs', number>>;

/** Unknown timeouts are assumed to be etcd's defaults. */
export function timeoutsOf({ heartbeatIntervalMs, electionTimeoutMs }: Settings): Timeouts {
  return {
    heartbeatMs: heartbeatIntervalMs ?? DEFAULT_THRESHOLDS.heartbeatDefault.value,
    electionMs: electionTimeoutMs ?? DEFAULT_THRESHOLDS.electionDefault.value,
  };
}
