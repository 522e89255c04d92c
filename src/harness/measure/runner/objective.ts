/** Parses and applies the SLOs given with `--slo`. */
import { UsageError } from '../../../common/base/errors.ts';
import { firstResponseLimit, parsePercentile } from '../../results/run/index.ts';
import { type ErrorSlo, type Profile, type Slo, sloThresholds } from '../../workload/index.ts';

export type { Slo };

/** Adds the SLOs to the profile's thresholds, replacing those on the same percentile or on errors. Throws UsageError. */
export function withSlo(profile: Profile, ...slos: readonly (Slo | ErrorSlo)[]): Profile {
  const added = slos.flatMap((slo) => sloThresholds(slo, `--slo ${slo.text}`, profile.thresholds));
  const subjects = added.map(({ metric }) => metric);
  const repeated = added.find(({ metric }, i) => subjects.indexOf(metric) !== i);
  if (repeated) throw new UsageError(`${repeated.source} limits the same metric as another --slo: remove one of them`);
  if (subjects.includes('total.errorShare')) subjects.push('total.errors');
  return {
    ...profile,
    thresholds: [...added, ...profile.thresholds.filter(({ metric }) => !subjects.includes(metric))],
  };
}

/** Source: assumed. */
const DEFAULT_SLO: Slo = { text: 'p99<50ms', quantile: 'p99', limitMs: 50 };

/** Returns the latency SLO that a headroom search reports: the first one given, else the profile's first, else a default. */
export function findLatencySlo({ thresholds }: Profile, given: readonly (Slo | ErrorSlo)[]): Slo {
  const own = firstResponseLimit(thresholds);
  const fallback = own ? { text: `p${parsePercentile(own.quantile)}<${own.limitMs}ms`, ...own } : DEFAULT_SLO;
  return given.find((slo) => 'limitMs' in slo) ?? fallback;
}
