/** Figures and log lines that look like a fault of the network or of a client, but need not be one. */
import { describe, expect, it } from 'vitest';
import { parseReading } from '../../../../../src/harness/measure/cluster/metrics/readings.ts';
import { linkRttMs } from '../../../../../src/harness/rules/peer-rtt.ts';
import { addBuckets } from '../../../../../src/harness/results/run/buckets.ts';
import { durations } from '../../../rules/diagnosis/support.ts';
import { caseText, fromFiles, histogram, zap } from './support.ts';

describe('the peer round trip histogram', () => {
  const withTrips = (counts: Record<number, number>): string =>
    histogram({ 1: 10_000 }) +
    histogram(counts, 'etcd_network_peer_round_trip_time_seconds')
      .replaceAll('{le', '{To="b2",le')
      .replace('_count ', '_count{To="b2"} ');

  it('does not blame the network for slow connection handshakes, but mentions them', async () => {
    const { cause, evidence } = await fromFiles('metrics', caseText('metrics-handshakes.txt'));
    expect(cause).toBe('none');
    expect(evidence.join()).toMatch(/over 51.2 ms, but the faster half of the probes took under 800 µs/);
  });

  it('reports handshakes that take seconds', async () => {
    const { cause, text } = await fromFiles('metrics', caseText('metrics-slow-handshakes.txt'));
    expect(cause).toBe('unknown');
    expect(text).toMatch(/p99 .* over 1.64 s, .* under 800 µs.* DNS or TLS/);
  });

  it.each<[string, Record<number, number>, string]>([
    ['a link of 20 ms with handshakes of 68 ms', { 20: 999, 68: 1_001 }, 'none'],
    ['a link of 80 ms', { 80: 1_000, 250: 1_000 }, 'network'],
    ['a link that is slow for a quarter of the time, beside slow handshakes', { 1: 750, 100: 1_250 }, 'network'],
    ['handshakes beyond the last bucket', { 1: 1_000, 20_000: 1_000 }, 'unknown'],
  ])('blames the network only if the peer link itself is slow: %s', async (_, counts, cause) => {
    expect((await fromFiles('metrics', withTrips(counts))).cause).toBe(cause);
  });

  it('estimates the peer RTT without handshakes, even from three samples', () => {
    expect(linkRttMs(addBuckets([durations(1, 1), durations(2, 512)]))).toBeLessThanOrEqual(1);
  });
});

describe('diagnosing list requests from a log', () => {
  const PODS = 'key:"/registry/pods/" range_end:"/registry/pods0" ';
  const CHECK = `${PODS}limit:10000 revision:4711 `;
  const list = (atS: number, request: string, took = '181ms'): string =>
    zap(atS, 'apply request took too long', {
      level: 'warn',
      took,
      request,
      response: 'range_response_count:8000 size:33030144',
    }) + zap(atS, 'trace[1] range', { duration: took });
  const lists = (times: number[], request: string, took?: string): string =>
    times.map((atS) => list(atS, request, took)).join('');
  const RANDOM_S = [0, 371, 790, 1_122, 1_540];

  it.each([
    ['cache checks', lists(RANDOM_S, CHECK), 'none'],
    ['cache checks by three apiservers', lists([0, 20, 150, 310, 460, 470], CHECK), 'none'],
    ['cache checks of a custom resource', lists(RANDOM_S, CHECK.replaceAll('pods', 'tekton.dev/taskruns')), 'none'],
    [
      'paginated cache checks',
      lists(RANDOM_S, CHECK) + lists([0.1, 1, 2, 3, 372], CHECK.replace('pods/', String.raw`pods/ns/a\x00`)),
      'none',
    ],
    ['lists too frequent to be cache checks', lists([0, 60, 120, 180], CHECK), 'clients'],
    ['lists without a revision', lists(RANDOM_S, `${PODS}limit:10000 `), 'clients'],
    ['lists of a namespace', lists(RANDOM_S, CHECK.replaceAll('pods', 'pods/ci')), 'clients'],
  ])(
    'does not blame clients for apiserver cache consistency checks, only for other lists: %s',
    async (_, log, cause) => {
      expect((await fromFiles('log', log)).cause).toBe(cause);
    },
  );

  it('reports slow apiserver cache checks without blaming a client', async () => {
    const { text, steps } = await fromFiles('log', lists(RANDOM_S, CHECK, '2.5s'));
    expect(text).toContain('cache checks of pods are slow');
    expect(steps).toEqual([expect.stringContaining('Store fewer or smaller pods')]);
  });

  it.each([
    ['3.6.16', false],
    ['3.7.3', true],
  ])('notes that RangeStream lists may be unlogged only for etcd 3.7 (version %s: %s)', async (version, isMissing) => {
    const log =
      zap(0, 'starting an etcd server', { 'etcd-version': version }) + zap(1, 'ready to serve client requests');
    expect((await fromFiles('log', log)).evidence.join().includes('RangeStream')).toBe(isMissing);
  });
});

it('counts a RangeStream call as one read, and does not count a Txn', () => {
  const started = Object.entries({ Range: 2, RangeStream: 1, Txn: 50 }).map(
    ([method, count]) => `grpc_server_started_total{grpc_method="${method}"} ${count}`,
  );
  expect(parseReading('m1', 0, ['etcd_mvcc_range_total 80', ...started].join('\n')).values.ranges).toBe(3);
});
