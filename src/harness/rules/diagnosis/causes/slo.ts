/** Detects a latency SLO that writes cannot meet, because each write waits for a WAL fsync that takes longer. */
import { median } from '../../../base/stats/index.ts';
import { countOver } from '../../../results/run/buckets.ts';
import { cpuShortage } from '../../cpu-waits.ts';
import { DEFAULT_THRESHOLDS } from '../../thresholds.ts';
import { type DiagnosisContext, type ClusterFinding } from '../context.ts';

/** `needed` is the SLO. `medianMs` is set if the typical fsync exceeds it, and `slowShare` is the fraction that certainly did. */
export type SloCause = ClusterFinding<
  'slo-below-fsync',
  { needed: number; medianMs: number | undefined; slowShare: number }
>;

/** Matches if the typical fsync, or enough slow ones to determine the percentile, took longer than the SLO allows for a whole request. */
export function sloBelowFsync({ miss }: DiagnosisContext): SloCause | undefined {
  if (miss?.slo === undefined) return undefined;
  const { limitMs, allowedShare, writeShare } = miss.slo;
  // The median of the per-second means ignores stalls, and is precise below etcd's first bucket of 1 ms.
  const medianMs = median(
    (miss.run.samples ?? []).flatMap(({ metrics }) => metrics['walFsyncMeanMs'] ?? []),
    0,
  );
  // etcd measures fsyncs in wall-clock time, so CPU waits stretch them, and can directly hit that fraction of them.
  const waitShare = miss.explains(miss.ms.cpu) ? (cpuShortage(miss.waits)?.share ?? 0) : 0;
  const stretchedMs = limitMs / (1 - waitShare);
  const isTypical = medianMs >= stretchedMs && writeShare > allowedShare;
  const shares = miss
    .whole()
    .members.flatMap(({ syncs }) => (syncs.count ? countOver(syncs, stretchedMs) / syncs.count : []));
  // A write does not wait for the slowest member.
  const slowShare = shares.length === 0 ? 0 : Math.min(...shares);
  if (!isTypical && (slowShare - waitShare) * writeShare <= allowedShare) return undefined;
  return {
    id: 'slo-below-fsync',
    cause: 'disk',
    needed: limitMs,
    medianMs: isTypical ? medianMs : undefined,
    slowShare,
  };
}

/** Ranks the SLO higher as a cause if it is stricter than the limit for a healthy disk. */
export function unreachableSlo(context: DiagnosisContext): SloCause | undefined {
  const found = sloBelowFsync(context);
  return found && found.needed < DEFAULT_THRESHOLDS.walFsyncHealthyP99.value ? found : undefined;
}
