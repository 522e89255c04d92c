import { expect, it } from 'vitest';
import { chooseGeneratorCount, type HostResources } from '../../../../src/harness/measure/runner/generator-count.ts';
import { loadProfile } from '../../../../src/harness/measure/runner/index.ts';
import { PODS, profileOf } from '../../workload/profiles.ts';

const GIB = 2 ** 30;
const LARGE: HostResources = { cpuCount: 64, memoryBytes: 256 * GIB };

const reads = (arrivals: object, phases?: object[]) =>
  profileOf({
    objects: { pod: PODS },
    sources: [{ name: 'reads', model: 'get', object: 'pod', arrivals }],
    ...(phases && { phases }),
  });
const HEAVY = reads({ kind: 'constant', rate: '75000/s' });

it.each(['kubectl-apply-storm', 'event-flood', 'ci-200-jobs', 'steady-state', 'gate/one-writer'])(
  'the %s workload needs only one load generator process',
  (name) => expect(chooseGeneratorCount([loadProfile(name)], LARGE)).toBe(1),
);

it.each<[string, Partial<HostResources>, number]>([
  ['64 CPUs', {}, 8],
  ['8 CPUs', { cpuCount: 8 }, 4],
  ['one CPU', { cpuCount: 1 }, 1],
  ['a cgroup of 4 CPUs', { cpuLimit: 4 }, 2],
  ['a cgroup of half a CPU', { cpuLimit: 0.5 }, 1],
  ['a cgroup of 1 GiB', { memoryLimitBytes: GIB }, 2],
])('uses as many generators as a heavy load needs, up to the capacity of a host with %s', (_, machine, count) => {
  expect(chooseGeneratorCount([loadProfile('event-flood'), HEAVY], { ...LARGE, ...machine })).toBe(count);
});

it('chooses the number of load generators from the burst rate, not the mean', () => {
  const phases = [
    { name: 'quiet', kind: 'hold', duration: '19s' },
    { name: 'burst', kind: 'burst', duration: '1s', level: 25 },
  ];
  expect(chooseGeneratorCount([reads({ kind: 'constant', rate: '1000/s' }, phases)], LARGE)).toBe(3);
});

it.each([
  [{ clients: 10 }, 1],
  [{ clients: 10_000 }, 2],
  [{ clients: 10_000, rate: '100/s' }, 1],
  [{ clients: 10_000, rate: '45000/s' }, 5],
])('for the closed-loop load %o, sets the number of load generators to %i', (loop, count) => {
  expect(chooseGeneratorCount([reads({ kind: 'closed', ...loop })], LARGE)).toBe(count);
});

it('adds load generators for a high watch event rate', () => {
  const profile = loadProfile('watch-fanout');
  const withWatches = (count: number) => ({ ...profile, watches: [{ ...profile.watches[0]!, count }] });
  expect([100, 4_000, 400_000].map((count) => chooseGeneratorCount([withWatches(count)], LARGE))).toEqual([1, 10, 32]);
});
