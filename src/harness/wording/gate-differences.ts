/** Messages about what differs between the sides of a gate, and about a gate that measured nothing. */
import type { Difference } from '../results/gate.ts';
import { formatBytes } from '../results/run/index.ts';

export const SKIPPED_TEXTS = {
  pass: 'Both files give etcd identical tuning settings, so there is nothing to measure.',
  accepted: 'Nothing was measured: the differences that the gate cannot test are accepted.',
  disk: 'Disk latency was not sampled, because nothing was measured.',
} as const;

export function refusedCandidateText(message: string): string {
  return `etcd does not start with the candidate's configuration: ${message}`;
}

export function refusedBaselineText(message: string): string {
  return `etcd does not start with the baseline's configuration, so there is nothing to compare with: ${message}`;
}

export const BOTH_REFUSED_TEXT =
  "etcd does not start with the baseline's configuration either. Check that the gate uses your etcd version.";

export const BUNDLED_SYNTAX_TEXT =
  'The file was only checked for common syntax errors. To check that etcd starts with it, replace bundled with an etcd binary or version.';

export function notStartedText(reason: string): string {
  return `Both files give etcd the same input, but whether etcd starts was not checked: ${reason}`;
}

export function differencesText(title: string, differences: readonly Difference[]): string {
  return `${title}: ${differences.map(differenceText).join('; ')}.`;
}

function differenceText({ name, baseline, candidate, onlyIn }: Difference): string {
  if (onlyIn !== undefined) return `${name} (${onlyIn === 'baseline' ? 'removed' : 'added'})`;
  if ((baseline ?? candidate) === undefined) return name;
  const [before, after] = [baseline, candidate].map((value) => formatSetting(name, value));
  // Rounding can hide a small change.
  return before === after ? `${name} ${baseline} → ${candidate} bytes` : `${name} ${before} → ${after}`;
}

function formatSetting(name: string, value = 'unset'): string {
  return /[-_]bytes\b|^GOMEMLIMIT$/i.test(name) && Number(value) > 0 ? formatBytes(Number(value)) : value;
}
