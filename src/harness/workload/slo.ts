/** The short syntax for thresholds, which `--slo` and profiles share. */
import { DURATION_MS, parseQuantity, SHARE } from '../../common/base/units.ts';
import { UsageError } from '../../common/base/errors.ts';

/** A limit on a latency percentile. */
export interface Slo {
  readonly text: string;
  /** The percentile as spelled in thresholds, such as `p95` or `p999`. */
  readonly quantile: string;
  readonly limitMs: number;
}

export interface ErrorSlo {
  readonly text: string;
  readonly comparison: '<' | '<=';
  readonly errorShare: number;
}

interface SloThreshold {
  readonly metric: string;
  readonly comparison: '<' | '<=' | '>=';
  readonly value: number;
  readonly unit?: string;
  readonly source: string;
}

/** The share of requests that must complete, unless a threshold sets another. Source: etcdctl check perf. */
export const MIN_COMPLETED_SHARE = 0.9;

/** Parses a percentile name: `p95` is 95, and `p99.9` and `p999` are 99.9. Undefined for any other name. */
export function parsePercentile(name: string): number | undefined {
  const [, whole, fraction] = /^p(\d\d?)\.(\d+)$/.exec(name) ?? /^p(\d\d?)(\d*)$/.exec(name) ?? [];
  const percentile = name === 'p100' ? 100 : Number(`${whole}.${fraction}0`);
  return percentile > 0 ? percentile : undefined;
}

/** The path prefix of the overall latency percentiles. */
export const RESPONSE_METRIC = 'total.responseMs.';

/** Parses `p95<50ms`, k6's `p(95)<50ms`, or `errors<1%`. Undefined for other text. Throws UsageError for an ambiguous number. */
export function readSlo(written: string, flag?: string): Slo | ErrorSlo | undefined {
  const text = written.trim();
  return parseLatencySlo(text, flag) ?? parseErrorSlo(text, flag);
}

export function invalidSloText(written: string): string {
  if (/wal|fsync/i.test(written))
    return `'${written}' is not a valid SLO, because an SLO applies to requests. A run checks the WAL fsync p99 by default; to test a disk against your own limit, use etcdmark probe DIRECTORY --budget 5ms`;
  return `'${written}' is not a valid SLO: use a latency such as p99<50ms, or an error rate such as errors<1% or errors<=0%`;
}

function parseLatencySlo(text: string, flag?: string): Slo | undefined {
  const [, digits = '', limit = ''] = /^p\(?([\d.,]+)\)?\s*<(.*)$/i.exec(text) ?? [];
  const percentile = parsePercentile(`p${digits.replace(',', '.')}`);
  const limitMs = parseQuantity(limit, DURATION_MS, flag);
  if (percentile === undefined || limitMs === undefined) return undefined;
  return { text, quantile: percentile === 99.9 ? 'p999' : `p${percentile}`, limitMs };
}

/** The percent sign is required, because `errors<1` could be a count or a fraction. */
function parseErrorSlo(text: string, flag?: string): ErrorSlo | undefined {
  const [, orEqual, limit = ''] = /^error(?:s|[-_ ]?rate)?\s*<(=?)(.*%)$/i.exec(text) ?? [];
  const errorShare = parseQuantity(limit, SHARE, flag);
  if (errorShare === undefined || errorShare > 1 || (errorShare === 0 && !orEqual)) return undefined;
  return { text, comparison: orEqual ? '<=' : '<', errorShare };
}

/** Converts an SLO into thresholds. `existing` holds the profile's other thresholds. */
export function sloThresholds(
  slo: Slo | ErrorSlo,
  source: string,
  existing: readonly Pick<SloThreshold, 'metric' | 'value'>[],
): SloThreshold[] {
  if ('limitMs' in slo)
    return [{ metric: RESPONSE_METRIC + slo.quantile, comparison: '<', value: slo.limitMs, unit: 'ms', source }];
  const errors: SloThreshold = {
    metric: 'total.errorShare',
    comparison: slo.comparison,
    value: slo.errorShare,
    source,
  };
  // A failed request is not completed either, so that limit must allow as many.
  const completed: SloThreshold = {
    metric: 'total.completedShare',
    comparison: '>=',
    value: 1 - slo.errorShare,
    source,
  };
  const minShare = existing.find(({ metric }) => metric === completed.metric)?.value ?? MIN_COMPLETED_SHARE;
  return completed.value < minShare ? [errors, completed] : [errors];
}

/** Parses a value of `--slo`. Throws UsageError. */
export function parseSlo(written: string): Slo | ErrorSlo {
  const slo = readSlo(written, '--slo');
  if (slo === undefined) throw new UsageError(`--slo: ${invalidSloText(written)}`);
  return slo;
}
