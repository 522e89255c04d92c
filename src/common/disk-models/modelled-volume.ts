/** Computes the delay of each sync on a modelled volume, from the model's limits, credits and latencies. */
import { newCache } from '../base/cache.ts';
import { normalQuantile } from '../base/normal-quantile.ts';
import type { Random } from '../base/random.ts';
import {
  BACKEND_COMMITS_PER_S,
  commitSize,
  DEVICE_WRITES_PER_SYNC,
  MAX_WRITE_BYTES,
  PAGE_BYTES,
} from './commit-writes.ts';
import { flatLimit, lognormal } from './model.ts';
import type { DiskModel, LatencyModel, LimitModel, LognormalLatency, QuantilePoint } from './model.ts';

export interface ModelledVolume {
  readonly model: DiskModel;
  /** Returns the latency of an fsync that starts at `nowMs`, with `bytes` written since the previous one. `nowMs` must not decrease. */
  nextSyncDelayMs(nowMs: number, bytes: number, random: Random): number;
  /** Returns the remaining burst credits of each burstable rate limit. */
  credits(): number[];
}

/** The model's latencies include the transfer of this many bytes. */
const BYTES_IN_LATENCY = 8192;
/** The time constant of the exponential moving average that estimates the current fsync rate. */
const RATE_WINDOW_MS = 1000;

export function modelledVolume(given: DiskModel): ModelledVolume {
  const model = withoutThrottling(given);
  const limits = model.limits.map((limit) => ({ limit, bucket: tokenBucket(limit) }));
  let lastMs: number | undefined;
  let intervalMs = RATE_WINDOW_MS;
  const episodes = episodeFactor(model);
  const admit: Admit = (nowMs, cost) =>
    limits.reduce((atMs, { limit, bucket }) => bucket.admit(atMs, cost[limit.unit]), nowMs);
  const afterStall = createStallDelay(model);
  const afterNeighbour = createNeighbourDelay(model, admit);

  const chargeCommits = model === given ? undefined : createCommits(admit);

  const ratePerS = (nowMs: number): number => {
    if (lastMs !== undefined) {
      const sinceMs = nowMs - lastMs;
      const weight = 1 - Math.exp(-sinceMs / RATE_WINDOW_MS);
      intervalMs += (sinceMs - intervalMs) * Math.max(weight, 0.01);
    }
    lastMs = nowMs;
    return 1000 / Math.max(intervalMs, 1e-3);
  };

  return {
    model,
    credits: () => limits.filter(({ limit }) => limit.credits > 0).map(({ bucket }) => bucket.credits),
    nextSyncDelayMs(nowMs, bytes, random) {
      const rate = ratePerS(nowMs);
      chargeCommits?.(nowMs, bytes);
      const atMs = admit(afterNeighbour(afterStall(nowMs, random), random), { writes: model.writesPerSync, bytes });
      const latencyMs = drawLatencyUs(model.latency, rate, random) / 1000;
      const transferMs = (Math.max(0, bytes - BYTES_IN_LATENCY) / model.bytesPerS) * 1000;
      return atMs - nowMs + latencyMs * episodes(nowMs, random) + transferMs;
    },
  };
}

/** Charges a request to every rate limit, and returns the time at which all of them have admitted it. */
type Admit = (nowMs: number, cost: Readonly<Record<LimitModel['unit'], number>>) => number;
/** Returns the earliest start time of an fsync that is due at `nowMs`. */
type StartDelay = (nowMs: number, random: Random) => number;

/**
 * If the measured latencies include throttling, replaces them with the unthrottled latency and an explicit IOPS limit,
 * so that throttling depends on the simulated workload.
 */
function withoutThrottling(model: DiskModel): DiskModel {
  const { unthrottledSyncMs, iops } = model.volume ?? {};
  if (unthrottledSyncMs === undefined || iops === undefined) return model;
  const { stalls: _causedByTheLimit, ...rest } = model;
  return {
    ...rest,
    writesPerSync: DEVICE_WRITES_PER_SYNC,
    latency: lognormal(1000 * unthrottledSyncMs, 0, 0, 0, 0),
    limits: [flatLimit('writes', iops), ...model.limits],
  };
}

/**
 * Simulates the backend commits that result from WAL writes, and charges them to the rate limits. The commit interval
 * starts when the previous commit ends.
 */
function createCommits(admit: Admit): (nowMs: number, walBytes: number) => void {
  const pauseMs = 1000 / BACKEND_COMMITS_PER_S;
  let dueMs: number | undefined;
  let uncommittedBytes = 0;
  return (nowMs, walBytes) => {
    dueMs ??= nowMs + pauseMs;
    if (nowMs >= dueMs) {
      const { writes, pages } = commitSize(uncommittedBytes);
      const endMs = admit(admit(dueMs, { writes, bytes: pages * PAGE_BYTES }), { writes: 0, bytes: 0 });
      dueMs = Math.max(endMs, nowMs) + pauseMs;
      uncommittedBytes = 0;
    }
    uncommittedBytes += walBytes;
  };
}

/** Each volume has a random phase, so that the members of a cluster do not stall at the same time. */
function createStallDelay({ stalls }: DiskModel): StartDelay {
  if (stalls === undefined) return (nowMs) => nowMs;
  const periodMs = stalls.everyS * 1000;
  let originMs: number | undefined;
  return (nowMs, random) => {
    originMs ??= nowMs - random.float() * periodMs;
    const leftMs = periodMs - ((nowMs - originMs) % periodMs);
    return leftMs <= stalls.lengthMs ? nowMs + leftMs : nowMs;
  };
}

/** The delay before competing I/O begins, which lets the members start. Assumed to be shorter than the warm-up. */
const NEIGHBOUR_AFTER_MS = 3000;

/**
 * Competing writes reach the volume in one batch when they are synced, and the volume serves requests in arrival order. A writer that
 * falls behind continues as fast as the limits allow.
 */
function createNeighbourDelay({ neighbour, bytesPerS }: DiskModel, admit: Admit): StartDelay {
  if (neighbour === undefined) return (nowMs) => nowMs;
  const steps = Math.max(1, neighbour.syncEvery);
  const bytes = steps * neighbour.stepBytes;
  const periodMs = (1000 * steps) / neighbour.stepsPerS;
  let nextMs: number | undefined;
  let endMs = -Infinity;
  return (nowMs, random) => {
    nextMs ??= nowMs + NEIGHBOUR_AFTER_MS + random.float() * periodMs;
    while (nextMs <= nowMs) {
      const admittedMs = admit(nextMs, { writes: Math.ceil(bytes / MAX_WRITE_BYTES), bytes });
      endMs = admit(Math.max(admittedMs, nextMs + (1000 * bytes) / bytesPerS), { writes: 0, bytes: 0 });
      nextMs = Math.max(nextMs + periodMs, endMs);
    }
    return Math.max(nowMs, endMs);
  };
}

/** Returns the latency multiplier at a given time. Episode gaps and lengths are exponentially distributed with the model's means. */
function episodeFactor({ episodes }: DiskModel): (nowMs: number, random: Random) => number {
  if (episodes === undefined) return () => 1;
  let inside = false;
  let untilMs: number | undefined;
  const draw = (meanS: number, random: Random): number => -Math.log(1 - random.float()) * meanS * 1000;
  return (nowMs, random) => {
    untilMs ??= nowMs + draw(episodes.everyS, random);
    while (nowMs >= untilMs) {
      inside = !inside;
      untilMs += draw(inside ? episodes.lengthS : episodes.everyS, random);
    }
    return inside ? episodes.factor : 1;
  };
}

function drawLatencyUs(model: LatencyModel, ratePerS: number, random: Random): number {
  if (model.kind === 'lognormal') return drawLognormal(model, random);
  const table = model.tables.find((one) => one.ratePerS >= ratePerS) ?? model.tables.at(-1);
  return table === undefined ? 0 : quantileAt(table.quantiles, random.float());
}

function drawLognormal({ medianUs, sigma, outliers }: LognormalLatency, random: Random): number {
  if (random.float() < outliers.share) {
    return (outliers.fromMs + (outliers.toMs - outliers.fromMs) * random.float()) * 1000;
  }
  return medianUs * Math.exp(sigma * normalQuantile(Math.max(random.float(), 1e-12)));
}

/** Returns a latency quantile of the idle volume, excluding throttling. */
export function modelQuantileMs({ latency }: DiskModel, q: number): number {
  if (latency.kind === 'measured') return quantileAt(latency.tables[0]?.quantiles ?? [], q) / 1000;
  const { medianUs, sigma, outliers } = latency;
  const key = [medianUs, sigma, outliers.share, outliers.fromMs, outliers.toMs, q].join();
  return cachedQuantiles(key, () => fittedQuantileMs(latency, q));
}

/** A plan asks for the same few quantiles at every load that it tries. */
const cachedQuantiles = newCache<number>({ maxEntries: 1_000 });

function fittedQuantileMs(
  { medianUs, sigma, outliers }: Exclude<DiskModel['latency'], { kind: 'measured' }>,
  q: number,
): number {
  const { share, fromMs, toMs } = outliers;
  const bodyMs = (p: number): number => (medianUs * Math.exp(sigma * normalQuantile(p))) / 1000;
  const outliersBelow = (ms: number): number => Math.min(1, Math.max(0, (ms - fromMs) / (toMs - fromMs)));
  const shareBelow = (p: number): number => (1 - share) * p + (share === 0 ? 0 : share * outliersBelow(bodyMs(p)));
  let low = 1e-12;
  let high = 1 - 1e-12;
  if (shareBelow(high) < q) return fromMs + ((q - 1 + share) / share) * (toMs - fromMs);
  for (let step = 0; step < 50; step++) {
    const middle = (low + high) / 2;
    if (shareBelow(middle) < q) low = middle;
    else high = middle;
  }
  return bodyMs(high);
}

/** Interpolates between the points on a logarithmic scale, because latencies span orders of magnitude. */
function quantileAt(points: readonly QuantilePoint[], q: number): number {
  const above = points.findIndex((point) => point.q >= q);
  const high = points[above === -1 ? points.length - 1 : above];
  const low = points[Math.max(0, (above === -1 ? points.length : above) - 1)];
  if (high === undefined || low === undefined) return 0;
  if (high.q === low.q || low.us <= 0) return high.us;
  return low.us * (high.us / low.us) ** ((q - low.q) / (high.q - low.q));
}

interface TokenBucket {
  /**
   * Takes `tokens` from the bucket at `nowMs`, or as soon afterwards as the limit allows. Returns the time at which
   * they were taken.
   */
  admit(nowMs: number, tokens: number): number;
  /** The credits left after the last call of `admit`. */
  readonly credits: number;
}

/** Requests may exceed the burst rate for this long, so a few requests at once do not wait. */
const TOLERANCE_MS = 10;

export function tokenBucket({ baselinePerS, burstPerS, credits: capacity }: LimitModel): TokenBucket {
  let credits = capacity;
  let filledMs: number | undefined;
  /** The time at which the next request would be admitted if requests were paced at exactly the burst rate. */
  let dueMs = -Infinity;
  return {
    get credits() {
      return credits;
    },
    admit(nowMs, tokens) {
      let atMs = Math.max(nowMs, dueMs - TOLERANCE_MS);
      if (capacity > 0) {
        filledMs ??= atMs;
        const filled = Math.min(capacity, credits + ((atMs - filledMs) * baselinePerS) / 1000);
        // If there are too few credits, the request waits for them to refill at the baseline rate.
        if (filled < tokens) atMs += ((tokens - filled) / baselinePerS) * 1000;
        credits = Math.max(filled, tokens) - tokens;
        filledMs = atMs;
      }
      dueMs = Math.max(dueMs, atMs) + (tokens / burstPerS) * 1000;
      return atMs;
    },
  };
}
