/** Parses and applies the latency SLO given with `--slo`. */
import { UsageError } from '../../common/base/errors.ts';
import { DURATION_MS, parseQuantity } from '../../common/base/units.ts';
import { firstResponseLimit, parsePercentile, RESPONSE_METRIC } from '../results/run/index.ts';
import type { Profile } from '../workload/index.ts';

export interface Slo {
  readonly text: string;
  /** The percentile as spelled in thresholds, such as `p95` or `p999`. */
  readonly quantile: string;
  readonly limitMs: number;
}

/** Parses `p95<50ms`, or k6's `p(95)<50ms`. Throws UsageError. */
export function parseSlo(text: string): Slo {
  const [, digits = '', limit = ''] = /^p\(?([\d.,]+)\)?\s*<(.*)$/i.exec(text.trim()) ?? [];
  const percentile = parsePercentile(`p${digits.replace(',', '.')}`);
  const limitMs = parseQuantity(limit, DURATION_MS, '--slo');
  if (percentile === undefined || limitMs === undefined) {
    throw new UsageError(`--slo: '${text}' is not a valid SLO: use a percentile, < and a duration, such as p99<50ms`);
  }
  return { text: text.trim(), quantile: percentile === 99.9 ? 'p999' : `p${percentile}`, limitMs };
}

/** Adds the SLO to the profile's thresholds, replacing any threshold for the same percentile. */
export function withSlo(profile: Profile, { text, quantile, limitMs }: Slo): Profile {
  const metric = RESPONSE_METRIC + quantile;
  const others = profile.thresholds.filter((threshold) => threshold.metric !== metric);
  const objective = { metric, comparison: '<', value: limitMs, unit: 'ms', source: `--slo ${text}` } as const;
  return { ...profile, thresholds: [objective, ...others] };
}

/** Returns the profile's first threshold on a percentile of total latency. */
export function findLatencySlo({ thresholds }: Profile): Slo | undefined {
  const own = firstResponseLimit(thresholds);
  return own && { text: `p${parsePercentile(own.quantile)}<${own.limitMs}ms`, ...own };
}
