/** The memory to reserve, against the peaks that `npm run bench -- plan-memory` measured on etcd 3.5.35. */
import { expect, it } from 'vitest';
import { planned } from './planned.ts';

const GIB = 2 ** 30;

it.each([
  ['20000:3kB:100/s', 1.47, 0.99],
  ['5000:10kB:30/s', 2.86, 1.01],
  ['10000:1kB:300/s', 0.9, 0.78],
  ['1000:8kB:120/s', 3.26, 1.79],
  ['40000:6kB:15/s', 3.33, 3.11],
])(
  'covers the peaks of %s, and at most twice that with the default snapshot count',
  async (load, usualGiB, lowerGiB) => {
    const options = '--auto-compaction-retention 5m --etcd-version 3.5 --growth 0 --cpus 4 --memory 512MiB';
    const { host } = await planned('--object', `entries=${load}`, ...options.split(' '));
    expect(host.reserveBytes / GIB).toBeGreaterThan(lowerGiB);
    expect(host.untunedReserveBytes / GIB).toBeGreaterThan(usualGiB);
    expect(host.untunedReserveBytes / GIB).toBeLessThan(2 * usualGiB);
  },
);

// The highest peaks of etcd 3.6.16 while two clients listed these objects.
it.each([
  ['20800:20770B', 4_261],
  ['12000:33kB', 4_452],
])('covers two full lists of %s', async (objects, peakMiB) => {
  const options = `--object configmaps=${objects}:0/s --etcd-version 3.6 --growth 0 --cpus 4 --memory 16GiB`;
  const { host } = await planned(...options.split(' '));
  expect(host.reserveBytes).toBeGreaterThan(peakMiB * 2 ** 20);
});
