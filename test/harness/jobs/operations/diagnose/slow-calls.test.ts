/** What saved metrics show besides a slow disk. */
import { expect, it } from 'vitest';
import { casePath, fromFiles, histogram, offline } from './support.ts';

it('reports slow Authenticate calls', async () => {
  expect(await offline({ metrics: casePath('metrics-slow-logins.txt') })).toMatchObject({
    cause: 'clients',
    text: expect.stringMatching(/720 of 800 Authenticate calls .* over 1 s/) as unknown,
  });
});

it('is inconclusive if the p99 and the limit share a histogram bucket, and reports leader changes', async () => {
  const diagnosis = await offline({ metrics: casePath('metrics-p99-near-limit.txt') });
  expect(diagnosis.cause).toBe('unknown');
  expect(diagnosis.text).toMatch(/bucket \(8 ms to 16 ms\) as the 10 ms limit.* leader has changed 36 times/);
  expect(JSON.stringify(diagnosis)).not.toMatch(/chance|for longer/);
});

function calls(method: string, type: string, counts: Readonly<Record<number, number>>): string {
  const labels = `grpc_method="${method}",grpc_type="${type}"`;
  return histogram(counts, 'grpc_server_handling_seconds')
    .replaceAll('{le', `{${labels},le`)
    .replace('_count', `_count{${labels}}`);
}

it.each([
  ['Txn', 'unary', { 1: 9_900, 300: 100 }, 'none'],
  ['Txn', 'unary', { 1: 9_899, 300: 101 }, 'unknown'],
  ['Put', 'unary', { 1: 9_990, 2_000: 10 }, 'none'],
  ['Put', 'unary', { 1: 9_989, 2_000: 11 }, 'unknown'],
  ['LeaseGrant', 'unary', { 1: 100, 2_000: 9 }, 'none'],
  ['LeaseGrant', 'unary', { 1: 1, 2_000: 4 }, 'unknown'],
  ['Watch', 'bidi_stream', { 9_000: 500 }, 'none'],
  ['Snapshot', 'server_stream', { 9_000: 500 }, 'none'],
  ['Defragment', 'unary', { 9_000: 500 }, 'none'],
  ['Lock', 'unary', { 9_000: 500 }, 'none'],
])('diagnoses %s (%s) calls with counts by latency in ms %j as cause "%s"', async (method, type, counts, cause) => {
  const text = histogram({ 1: 1_000 }) + calls('Range', 'unary', { 1: 1e6 }) + calls(method, type, counts);
  expect((await fromFiles('metrics', text)).cause).toBe(cause);
});
