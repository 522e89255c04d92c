/** Computes live metrics from the generators' per-second reports. */
import { definedOf } from '../../../common/base/defined.ts';
import { changeBetween } from '../cluster/metrics/readings.ts';
import { newHistogram } from '../../results/histogram.ts';
import type { LiveFigures, RequestCounts } from '../../base/progress/progress.ts';
import { quantileMs } from '../../results/run/buckets.ts';
import { sum } from '../../base/stats/index.ts';
import { buildLevels, measuredMs, type Profile, timedPhases } from '../../workload/index.ts';
import { addCounts } from './collect.ts';
import type { MemberLog } from './metrics/member-log.ts';
import type { SecondRecord } from './worker/recorder.ts';

/** Assumed: long enough for a p99 at 100 requests/s, and short enough to follow a burst. */
const WINDOW_S = 3;

export interface Progress extends LiveFigures {
  readonly elapsedS: number;
  readonly totalS: number;
  readonly phase: string;
  /** The requests since the previous progress report. */
  readonly requests: RequestCounts;
}

export class LiveWindow {
  private readonly profile: Profile;
  private readonly durationS: number;
  private recent: SecondRecord[] = [];
  private unreported: SecondRecord[] = [];
  private reportedS = 0;

  constructor(profile: Profile) {
    this.profile = profile;
    this.durationS = (profile.warmup + measuredMs(profile)) / 1_000;
  }

  add(record: SecondRecord): void {
    this.recent.push(record);
    this.unreported.push(record);
  }

  /** Reports the last whole seconds before `atS`. A second without a record had no responses, so a stall shows as a falling rate. */
  report(atS: number): Progress {
    const elapsedS = Math.floor(atS);
    this.recent = this.recent.filter(({ second }) => second >= elapsedS - WINDOW_S);
    const window = this.recent.filter(({ second }) => second < elapsedS);
    const latency = window.reduce((histogram, { response }) => addCounts(histogram, response), newHistogram());
    const percentileMs = (percentile: number): number => latency.getValueAtPercentile(percentile) / 1_000;
    return {
      elapsedS,
      // Operations in flight at the end can take longer than the profile.
      totalS: Math.max(elapsedS, this.durationS),
      phase: phaseAt(this.profile, 1_000 * Math.max(0, elapsedS - 1)),
      ...(elapsedS > 0 && {
        ratePerS: latency.totalCount / Math.min(WINDOW_S, elapsedS),
        errors: sum(window, ({ errors }) => errors),
      }),
      ...(latency.totalCount > 0 && { p50Ms: percentileMs(50), p99Ms: percentileMs(99) }),
      requests: this.takeRequests(Math.min(atS, this.durationS)),
    };
  }

  private takeRequests(untilS: number): RequestCounts {
    const records = this.unreported.splice(0);
    const closedLoopCount = closedLoopRequests(this.profile, this.reportedS, untilS);
    this.reportedS = untilS;
    return {
      planned: closedLoopCount === undefined ? undefined : closedLoopCount + sum(records, ({ due }) => due),
      completed: sum(records.flatMap(({ completed }) => Object.values(completed))),
      errors: sum(records, ({ errors }) => errors),
      latencies: records.map(({ measuredResponse, response }) => measuredResponse ?? response),
    };
  }
}

/** Returns how many requests the closed loops' rate limits allow in this interval, or undefined if any loop is unlimited. */
function closedLoopRequests({ sources, warmup, phases }: Profile, fromS: number, toS: number): number | undefined {
  const level = buildLevels(warmup, phases).levelAt((1_000 * (fromS + toS)) / 2);
  const ratesPerS = sources.flatMap(({ arrivals, pace }) =>
    arrivals.kind === 'closed' ? (arrivals.rate ?? NaN) * (pace === 'steady' ? 1 : level) : [],
  );
  return ratesPerS.some(Number.isNaN) ? undefined : sum(ratesPerS) * (toS - fromS);
}

function phaseAt(profile: Profile, atMs: number): string {
  if (atMs < profile.warmup) return 'warm-up';
  return timedPhases(profile).find(({ endMs }) => endMs > atMs)?.name ?? 'tail';
}

/** Returns the slowest member's WAL fsync p99 over the last few seconds. Omitted if no member reported an fsync. */
export function recentWalFsync({ readings }: Pick<MemberLog, 'readings'>, nowMs: number): LiveFigures {
  const p99sMs = [...readings.values()].flatMap((list) => {
    const before = list.findLast(({ atMs }) => atMs <= nowMs - 1_000 * WINDOW_S) ?? list[0]!;
    const { walFsync } = changeBetween(before, list.at(-1)!);
    return (walFsync && quantileMs(walFsync, 0.99)) ?? [];
  });
  return definedOf({ walFsyncP99Ms: p99sMs.length === 0 ? undefined : Math.max(...p99sMs) });
}
