/** Computes the planned load: the requests that the generators would have sent with zero latency. */
import { spanEndS, type Span } from '../results/merged-series.ts';
import { sum } from '../results/stats/index.ts';
import { measuredMs, type Profile } from '../workload/index.ts';
import type { LoadReport } from './worker/generator.ts';

interface PlannedLoad {
  /**
   * The planned duration after the warm-up. An operation that starts in the last phase can send requests after that
   * phase ends.
   */
  readonly durationS: number;
  readonly requestsIn: (span: Span) => number;
}

/** Returns undefined if any closed loop has no rate limit, or if a generator runs an earlier release. */
export function plannedLoad(loads: readonly LoadReport[], profile: Profile): PlannedLoad | undefined {
  const plans = loads.flatMap(({ planned }) => planned ?? []);
  const isUnpaced = profile.sources.some(({ arrivals }) => arrivals.kind === 'closed' && arrivals.rate === undefined);
  if (isUnpaced || plans.length < loads.length) return undefined;
  const lastMs = Math.max(...plans.map(({ endMs }) => endMs - profile.warmup));
  return {
    durationS: Math.max(measuredMs(profile), lastMs) / 1_000,
    requestsIn: (span) => sum(plans, ({ bySecond }) => sum(bySecond.slice(span.t, spanEndS(span)))),
  };
}
