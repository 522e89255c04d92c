import { describe, expect, it } from 'vitest';
import type { Reading } from '../../../../src/harness/measure/cluster/metrics/readings.ts';
import { LiveMetrics } from '../../../../src/harness/report/live-metrics.ts';
import { everySecond } from '../../../../src/harness/measure/runner/every-second.ts';
import { LiveWindow, recentWalFsync } from '../../../../src/harness/measure/runner/live.ts';
import type { SecondRecord } from '../../../../src/harness/measure/runner/worker/recorder.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { constant, PODS, profileOf } from '../../workload/profiles.ts';

const windowFor = (arrivals: object = constant('100/s')): LiveWindow =>
  new LiveWindow(
    profileOf({
      warmup: '1s',
      phases: [{ name: 'load', kind: 'hold', duration: '10s' }],
      objects: { pod: PODS },
      sources: [{ name: 'get', model: 'get', object: 'pod', arrivals }],
    }),
  );

/** `count` responses that each took `ms`. */
function second(at: number, count: number, ms: number, more: Partial<SecondRecord> = {}): SecondRecord {
  const response = Uint32Array.from(count === 0 ? [] : [1_000 * ms, count]);
  return {
    second: at,
    completed: { get: count },
    errors: 0,
    skipped: 0,
    due: count,
    response,
    service: response,
    ...more,
  };
}

describe('live statistics', () => {
  it('cover the last three seconds of all generators', () => {
    const live = windowFor();
    for (const record of [
      second(0, 900, 500),
      second(1, 100, 1),
      second(2, 50, 1),
      second(2, 50, 1, { errors: 2 }),
      second(3, 100, 2),
    ])
      live.add(record);
    expect(live.report(4)).toMatchObject({ phase: 'load', totalS: 11, ratePerS: 100, p50Ms: 1, p99Ms: 2, errors: 2 });
  });

  it('show zero throughput and no latency during a stall, but still count the scheduled requests', () => {
    const live = windowFor();
    live.add(second(1, 100, 1));
    live.report(2);
    live.add(second(4, 0, 0, { due: 100 }));
    const { ratePerS, p99Ms, requests } = live.report(5);
    expect([ratePerS, p99Ms, requests.planned, requests.completed]).toEqual([0, undefined, 100, 0]);
  });

  it('count planned requests from a closed loop’s rate limit, and none without a limit', () => {
    const limited = windowFor({ kind: 'closed', clients: 5, rate: '100/s' });
    expect([2, 3, 14].map((elapsedS) => limited.report(elapsedS).requests.planned)).toEqual([200, 100, 800]);
    expect(limited.report(15)).toMatchObject({ phase: 'tail', totalS: 15 });
    expect(windowFor({ kind: 'closed', clients: 5 }).report(1).requests.planned).toBeUndefined();
  });

  it('have the recent WAL fsync p99 of the slowest member, and none from stale metrics', () => {
    const reading = (atMs: number, fast: number, count: number): Reading => ({
      member: 'm',
      atMs,
      values: {},
      walFsync: {
        bounds: [
          { leS: 0.001, count: fast },
          { leS: 0.002, count },
        ],
        count,
        sumS: 0,
      },
    });
    const readings = new Map([
      ['slow at first', [reading(0, 0, 0), reading(1_000, 0, 100), reading(4_000, 100, 200)]],
      ['idle', [reading(0, 0, 0), reading(4_000, 0, 0)]],
    ]);
    expect(recentWalFsync({ readings }, 4_000).walFsyncP99Ms).toBeCloseTo(0.99);
    readings.set('slow now', [reading(1_000, 0, 0), reading(4_000, 0, 100)]);
    expect(recentWalFsync({ readings }, 4_000).walFsyncP99Ms).toBeCloseTo(1.99);
    expect(recentWalFsync({ readings }, 8_000)).toEqual({});
  });

  it('are updated once per second', () => {
    const [clock, ticks] = [new ManualClock(), [] as number[]];
    const timer = everySecond(clock, clock.nowMs() + 200, (elapsedS) => ticks.push(elapsedS));
    clock.advance(3_300);
    timer.cancel();
    clock.advance(5_000);
    expect(ticks).toEqual([1, 2, 3]);
  });
});

it('live metrics count each request once, and leave the warm-up out of the histogram', () => {
  const [live, metrics] = [windowFor(), new LiveMetrics()];
  for (const record of [
    second(0, 7, 500, { measuredResponse: new Uint32Array() }),
    second(1, 90, 1, { errors: 3 }),
    second(2, 10, 12),
  ]) {
    live.add(record);
    metrics.addRequests('a "b"', live.report(record.second + 1).requests, { walFsyncP99Ms: 4 });
  }
  metrics.addSync('/mnt', 10);
  expect(metrics.text().replaceAll('workload="a \\"b\\""', 'W').split('\n')).toEqual(
    expect.arrayContaining([
      'etcdmark_requests_planned_total{W} 107',
      'etcdmark_requests_completed_total{W} 107',
      'etcdmark_request_errors_total{W} 3',
      'etcdmark_request_duration_seconds_bucket{W,le="0.00075"} 0',
      'etcdmark_request_duration_seconds_bucket{W,le="0.001"} 90',
      'etcdmark_request_duration_seconds_bucket{W,le="0.01"} 90',
      'etcdmark_request_duration_seconds_bucket{W,le="0.015"} 100',
      'etcdmark_request_duration_seconds_bucket{W,le="+Inf"} 100',
      'etcdmark_request_duration_seconds_sum{W} 0.21',
      'etcdmark_wal_fsync_p99_seconds{W} 0.004',
      'etcdmark_probe_fsync_duration_seconds_bucket{path="/mnt",le="0.01"} 1',
    ]),
  );
});
