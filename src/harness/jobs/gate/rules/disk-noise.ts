/** Checks whether disk latency was stable during a gate. */
import type { Pair } from '../../../results/gate.ts';
import { ascending, interpolatedQuantile } from '../../../base/stats/index.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import { metricOf, type Rule } from './metrics.ts';

/** `moved` is 0.3 if the slow fsync samples took 30% longer than the fast ones. */
export type DiskRuling =
  | Ruling<'unprobed', { moved?: undefined }>
  | Ruling<'few-probes' | 'steady' | 'noisy', { probes: number; fastMs: number; slowMs: number; moved?: number }>;

/** With fewer samples, p10 and p90 each rest on a single sample. */
const MIN_DISK_SAMPLES = 10;

/**
 * Measures how much disk latency varied. The sides alternate every 100 ms, so the variation affects both equally. It adds noise,
 * but cannot bias the result against the candidate.
 */
export function judgeDiskStability(pairs: readonly Pair[], rules: readonly Rule[]): DiskRuling {
  const probesMs = ascending(pairs.flatMap(({ diskMs }) => diskMs ?? []));
  const probes = probesMs.length;
  if (probes === 0) return { id: 'unprobed' };
  const [fastMs, slowMs] = [interpolatedQuantile(probesMs, 0.1), interpolatedQuantile(probesMs, 0.9)];
  if (probes < MIN_DISK_SAMPLES) return { id: 'few-probes', probes, fastMs, slowMs };
  const moved = slowMs / fastMs - 1;
  const isSteady = rules.every((rule) => !metricOf(rule.metric).dependsOnDisk || moved <= rule.smallestEffect);
  return { id: isSteady ? 'steady' : 'noisy', probes, fastMs, slowMs, moved };
}
