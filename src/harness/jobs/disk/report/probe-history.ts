/** Builds a volume's history from stored probes, and detects changes in latency. */
import { judgedLatency } from '../../../rules/disk/stored.ts';
import { isMeasured, type Probe } from '../../../results/run/index.ts';
import { changePoints } from '../../../base/stats/index.ts';

export interface HistoryRow {
  readonly startedAt: string;
  readonly verdict: Probe['verdict'];
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly samples: number;
  /** Set if the p99 changed to another level with this probe. */
  readonly moved: { readonly fromMs: number; readonly toMs: number } | undefined;
}

/** Expects Probes with the same `historyKey`. The oldest comes first. Probes without date or samples are omitted. */
export function volumeHistory(probes: readonly Probe[]): HistoryRow[] {
  const dated = probes
    .flatMap((probe) => {
      const latency = judgedLatency(probe);
      return probe.startedAt === undefined || !isMeasured(latency) ? [] : [{ probe, latency, at: probe.startedAt }];
    })
    .sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  // Probes are few and noisy, so report only changes of at least 50% with three probes on each side.
  const moves = changePoints(
    dated.map(({ latency }) => Math.max(latency.p99, 1e-3)),
    { minimumEffect: 0.5, minimumSegment: 3, significance: 0.05 },
  );
  return dated.map(({ probe, latency, at }, index) => {
    const move = moves.find((move) => move.index === index);
    return {
      startedAt: at,
      verdict: probe.verdict,
      p50Ms: latency.p50,
      p99Ms: latency.p99,
      samples: latency.count,
      moved: move === undefined ? undefined : { fromMs: move.before, toMs: move.after },
    };
  });
}

/** Probes with the same path, device and recipe are comparable. */
export function historyKey({ path, recipe, volume }: Probe): string {
  return [path, volume.device ?? '', recipe ?? 'wal'].join(' ');
}
