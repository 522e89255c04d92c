/** Logs of every supported etcd, from record-slow-volume: 30 writes with flushes of 110 ms, and 3 writes with flushes of 1,100 ms. */
import { expect, it } from 'vitest';
import { casePath, countEvents, offline } from './support.ts';

// The expected counts are from grep.
it.each([
  ['3.4-110ms', 0, 0, 1, 0],
  ['3.4-zap-110ms', 32, 0, 1, 0],
  ['3.5-110ms', 32, 0, 1, 0],
  ['3.6-110ms', 31, 0, 1, 0],
  ['3.7-110ms', 32, 0, 1, 1],
  ['3.4-1100ms', 0, 7, 1, 2],
  ['3.4-zap-1100ms', 5, 7, 1, 2],
  ['3.5-1100ms', 5, 8, 1, 6],
  ['3.6-1100ms', 5, 9, 1, 8],
  ['3.7-1100ms', 5, 8, 1, 6],
])(
  'parses the log %s into %d slow traces, %d slow fsyncs, %d slow requests and %d slow responses',
  async (name, ...expected) => {
    const log = casePath(`slow-volume/${name}.log.gz`);
    expect(await countEvents(log, ['slow-trace', 'slow-sync', 'slow-request', 'slow-answer'])).toEqual(expected);
  },
);

it.each(['3.4', '3.4-zap', '3.5', '3.6', '3.7'])('blames the disk of etcd %s for flushes of 1,100 ms', async (name) => {
  expect(await offline({ log: casePath(`slow-volume/${name}-1100ms.log.gz`) })).toMatchObject({
    cause: 'disk',
    member: 'm1',
  });
});

// The default logger of etcd 3.4 writes no traces.
it.each(['3.4-zap', '3.5', '3.6', '3.7'])('does not pass etcd %s with flushes of 110 ms', async (name) => {
  expect((await offline({ log: casePath(`slow-volume/${name}-110ms.log.gz`) })).verdict).toBe('inconclusive');
});
