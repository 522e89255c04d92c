/** A paged list must finish before a compaction removes its revision. */
import { expect, it } from 'vitest';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const HOST = '--cpus 8 --memory 64GiB --quota 8GiB';
const row = ({ answer }, name) => answer.rows.find(({ resource }) => resource === name);
/** The warning says whether the lists are too slow even by their estimate. */
function listState({ warnings }) {
  const warning = warnings.find((text) => text.includes('paged lists'));
  return warning && (warning.includes('no vCPUs') ? 'short' : 'tight');
}
const plan = (options) => planned(...options.split(' '));

/** Each object is listed once a minute, and the first is updated. */
function profileFlag(name, lists, { size = '300B', updatesPerS = 50 } = {}) {
  const constant = (rate) => ({ kind: 'constant', rate });
  const profile = {
    schemaVersion: 1,
    name,
    description: name,
    phases: [{ name: 'hold', kind: 'hold', duration: '20s' }],
    objects: Object.fromEntries(
      lists.map(({ resource, count }, i) => [`o${i}`, { resource, count, preload: count, size }]),
    ),
    sources: [
      { name: 'updates', model: 'update', object: 'o0', arrivals: constant(`${updatesPerS}/s`) },
      ...lists.map(({ page = 500 }, i) => ({
        name: `list-${i}`,
        model: 'list',
        object: `o${i}`,
        page,
        arrivals: constant('1/min'),
      })),
    ],
  };
  return `--profile ${save(`${name}.yaml`, JSON.stringify(profile))}`;
}

// One list of these takes about 50 s, 16 min and 3 h.
const MEDIUM = profileFlag('medium', [{ resource: 'entries', count: 500_000 }]);
const LARGE = profileFlag('large', [{ resource: 'entries', count: 2_000_000 }]);
const HUGE = profileFlag('huge', [{ resource: 'entries', count: 6_000_000 }]);

it.each([
  [MEDIUM, '--auto-compaction-mode revision --auto-compaction-retention 1000', 'short'],
  [MEDIUM, '--auto-compaction-mode revision --auto-compaction-retention 6000', undefined],
  [MEDIUM, '--auto-compaction-retention 20s', 'short'],
  [MEDIUM, '--auto-compaction-retention 60s', 'tight'],
  [MEDIUM, '--auto-compaction-retention 90s', 'tight'],
  [HUGE, '--auto-compaction-retention 2h', 'short'],
  [HUGE, '--auto-compaction-retention 4h', 'tight'],
  [HUGE, '--auto-compaction-retention 7h', undefined],
])('compares a list with the history that is certain to be kept (%#)', async (profile, compaction, state) => {
  const result = await plan(`${profile} ${HOST} ${compaction} --growth 0%`);
  expect([listState(result), row(result, 'listS')]).toEqual([state, undefined]);
});

it('sizes the host for lists that are only tight, but not for those that cannot finish', async () => {
  const cpus = async (cpuCount, retention) =>
    row(
      await plan(`${LARGE} --cpus ${cpuCount} --memory 64GiB --auto-compaction-retention ${retention} --growth 0%`),
      'cpus',
    );
  expect((await cpus(4, '20m')).state).toBe('short');
  expect((await cpus(4, '5m')).state).toBe('fits');
});

it('recommends the longest retention for lists that need even more', async () => {
  const profile = profileFlag('long', [{ resource: 'entries', count: 3_000_000 }], { updatesPerS: 2000 });
  const result = await plan(`${profile} --growth 0%`);
  expect([result.order.sizing.autoCompaction.retentionS, listState(result)]).toEqual([3600, 'tight']);
});

it('recommends a retention that the lists need', async () => {
  const result = await plan(`${LARGE} --growth 0%`);
  expect([listState(result), result.order.sizing.autoCompaction.retentionS]).toEqual([undefined, 3600]);
});

it('advises a shorter compaction interval only if the lists still finish', async () => {
  const advises = async (page) => {
    const profile = profileFlag(`pods-${page}`, [{ resource: 'pods', count: 600_000, page }], {
      size: '4kB',
      updatesPerS: 900,
    });
    const { answer } = await plan(`${profile} --cpus 64 --memory 256GiB --quota 8GiB --compaction-interval 5m`);
    return answer.actions.some(({ id }) => id === 'compact-sooner');
  };
  expect([await advises(10_000), await advises(500)]).toEqual([true, false]);
});

it('applies the count of --object to the lists', async () => {
  const options = `--profile event-flood ${HOST} --growth 0%`;
  const more = await plan(`${options} --event-ttl 10m --object events=1000000:600B`);
  const longer = await plan(`${options} --event-ttl 49m`);
  expect(row(more, 'cpus').today / row(longer, 'cpus').today).toBeCloseTo(1, 0);
  expect(listState(await plan(`${options} --object events=1000:600B`))).toBeUndefined();
});

it('times the smallest page of a resource type that --object replaces', async () => {
  const profile = profileFlag('pages', [
    { resource: 'entries', count: 1000, page: 10_000 },
    { resource: 'entries', count: 1000, page: 500 },
  ]);
  const result = await plan(
    `${profile} ${HOST} --object entries=2000000:300B --auto-compaction-retention 5m --growth 0%`,
  );
  expect(listState(result)).toBe('short');
});

it('sizes the host for the lists of the other resource types', async () => {
  const profile = profileFlag('both', [
    { resource: 'entries', count: 2_000_000 },
    { resource: 'locks', count: 900_000 },
  ]);
  const result = await plan(
    `${profile} --cpus 4 --memory 64GiB --quota 8GiB --auto-compaction-retention 5m --growth 0%`,
  );
  expect([listState(result), row(result, 'cpus').state]).toEqual(['short', 'tight']);
  expect(row(result, 'cpus').today).toBeLessThan(10);
});

it('does not shorten a retention that the lists need', async () => {
  const profile = profileFlag('busy', [{ resource: 'entries', count: 6_000_000 }], { updatesPerS: 2000 });
  const result = await plan(`${profile} ${HOST} --auto-compaction-retention 4h --growth 0%`);
  expect(row(result, 'quotaBytes').state).toBe('short');
  expect(result.answer.actions.map(({ id }) => id)).not.toContain('shorter-retention');
});

const ids = ({ answer }) => answer.actions.map(({ id }) => id);

it('counts the cluster’s own objects in the lists of a workload', async () => {
  const options = `--profile list-storm ${HOST} --growth 0% --object events=2000000:600B:10/s`;
  expect([listState(await plan(options)), listState(await plan(`${options} --nodes 100`))]).toEqual(['short', 'short']);
});

it('charges CPU time for the cluster’s own objects in those lists', async () => {
  const profile = profileFlag('few', [{ resource: 'secrets', count: 1000 }]);
  const cpus = async (resource) =>
    row(await plan(`${profile} ${HOST} --nodes 10 --growth 0% --object ${resource}=700000:300B:1/s`), 'cpus').today;
  expect(await cpus('secrets')).toBeGreaterThan(await cpus('configmaps'));
});

it('lets etcd’s own compaction abort a list while kube-apiserver compacts too', async () => {
  const options = `--profile event-flood --event-ttl 10m ${HOST} --auto-compaction-mode revision --growth 0%`;
  const result = await plan(`${options} --auto-compaction-retention 1000`);
  expect([listState(result), ids(result)]).toEqual(['short', []]);
  expect(listState(await plan(`${options} --auto-compaction-retention 100000`))).toBeUndefined();
});
