/** What the advice on all settings of etcd has in common. */
import type { Recommendation } from '../results/run/index.ts';
import type { Ruling } from './ruling.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

/** etcd's defaults of the settings that must never be lowered. */
export const RAISED_ONLY: Readonly<Record<string, number>> = {
  'heartbeat-interval': DEFAULT_THRESHOLDS.heartbeatDefault.value,
  'election-timeout': DEFAULT_THRESHOLDS.electionDefault.value,
  'quota-backend-bytes': DEFAULT_THRESHOLDS.quotaDefault.value,
};

export type Values = Pick<Recommendation, 'answer' | 'current' | 'recommended'>;

/** `Id` is the name of etcd's flag. If the answer is `cannot tell`, the first of `because` says what is unknown. */
export type SettingAdvice<Id extends string, Ground extends Ruling> = Ruling<Id, Values & { because: Ground[] }>;

/** Null is unknown. */
export function compareValues(current: number | null, recommended: number | null): Values {
  const answer = current === null ? 'set' : current === recommended ? 'keep' : 'change';
  return { answer: recommended === null ? 'cannot tell' : answer, current, recommended };
}

/** What was measured needs more than etcd's default, and the setting is not known to have that. */
export function mustBeRaised({ setting, answer, need }: Recommendation): boolean {
  return (answer === 'change' || answer === 'set') && (need?.value ?? 0) > (RAISED_ONLY[setting] ?? Infinity);
}
