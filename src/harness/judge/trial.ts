/** Whether a target held one rate in the search for its highest. */
import type { OperationStats } from '../results/run/index.ts';
import type { Ruling } from './ruling.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

export interface Slo {
  readonly text: string;
  readonly quantile: 'p50' | 'p90' | 'p99' | 'p999';
  readonly limitMs: number;
}

export interface Trial {
  /** The scheduled rate. */
  readonly ratePerS: number;
  readonly total: OperationStats;
  /** The load generator was the bottleneck, so a missed objective says nothing about the server. */
  readonly saturated: boolean;
}

export type Miss =
  | Ruling<'unanswered' | 'generator'>
  | Ruling<'errors' | 'unsent', { measured: number }>
  | Ruling<'slow', { quantile: Slo['quantile']; needed: number }>;

/** Why a trial does not count as held; undefined if it does. */
export function whyMissed({ total, saturated }: Trial, { quantile, limitMs }: Slo): Miss | undefined {
  const latencyMs = total.responseMs[quantile];
  const sentShare = (total.scheduled - total.skipped) / total.scheduled;
  if (total.errors > 0) return { id: 'errors', measured: total.errors };
  if (latencyMs === null) return { id: 'unanswered' };
  // Response times include the delays of the load generator, so an objective that is met stays met.
  if (latencyMs < limitMs && sentShare >= DEFAULT_THRESHOLDS.leastCompletedShare.value) return undefined;
  if (saturated) return { id: 'generator' };
  return latencyMs < limitMs ? { id: 'unsent', measured: sentShare } : { id: 'slow', quantile, needed: limitMs };
}
