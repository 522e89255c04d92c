/** A paged list must finish before a compaction removes its revision. */
import { expect, it } from 'vitest';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const HOST = '--cpus 8 --memory 64GiB --quota 8GiB';
const row = ({ answer }, name) => answer.rows.find(({ resource }) => resource === name);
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
  [MEDIUM, '--auto-compaction-mode revision --auto-compaction-retention 1000', 20, 'short'],
  [MEDIUM, '--auto-compaction-mode revision --auto-compaction-retention 6000', undefined, undefined],
  [MEDIUM, '--auto-compaction-retention 20s', 20, 'short'],
  [MEDIUM, '--auto-compaction-retention 60s', 60, 'tight'],
  [MEDIUM, '--auto-compaction-retention 90s', 90, 'tight'],
  [HUGE, '--auto-compaction-retention 2h', 7200, 'short'],
  [HUGE, '--auto-compaction-retention 4h', 14_400, 'tight'],
  [HUGE, '--auto-compaction-retention 7h', undefined, undefined],
])('compares a list with the history that is certain to be kept (%#)', async (profile, compaction, has, state) => {
  const lists = row(await plan(`${profile} ${HOST} ${compaction} --growth 0%`), 'listS');
  expect([lists?.has, lists?.state]).toEqual([has, state]);
});

it('passes with the retention that a tight row needs, and not before', async () => {
  const withRetention = (seconds) => plan(`${MEDIUM} ${HOST} --auto-compaction-retention ${seconds}s --growth 0%`);
  const tight = await withRetention(60);
  expect([tight.verdict, tight.answer.actions.map(({ id }) => id)]).toEqual(['inconclusive', ['longer-retention']]);
  expect((await withRetention(Math.ceil(row(tight, 'listS').today))).verdict).toBe('pass');
});

it.each(['--auto-compaction-retention 60s', '--auto-compaction-mode revision --auto-compaction-retention 1000'])(
  'passes with the retention that replaces %s, which covers the growth',
  async (compaction) => {
    const { answer } = await plan(`${MEDIUM} ${HOST} ${compaction}`);
    const { command } = answer.actions.find(({ id }) => id === 'longer-retention');
    expect((await plan(`${MEDIUM} ${HOST} ${command}`)).verdict).toBe('pass');
  },
);

it('sizes the host for lists that are only tight, and does not pass its vCPUs without those that are short', async () => {
  const cpus = async (cpuCount, retention) =>
    row(
      await plan(`${LARGE} --cpus ${cpuCount} --memory 64GiB --auto-compaction-retention ${retention} --growth 0%`),
      'cpus',
    );
  expect((await cpus(4, '20m')).state).toBe('short');
  expect(await cpus(4, '5m')).toMatchObject({ state: 'unknown', today: null });
});

it('recommends the longest retention for lists that need even more', async () => {
  const profile = profileFlag('long', [{ resource: 'entries', count: 3_000_000 }], { updatesPerS: 2000 });
  const result = await plan(`${profile} --growth 0%`);
  expect([result.order.sizing.autoCompaction.retentionS, row(result, 'listS').state]).toEqual([3600, 'tight']);
});

it('recommends a retention that the lists need', async () => {
  const { answer, order } = await plan(`${LARGE} --growth 0%`);
  expect(answer.rows.map(({ resource }) => resource)).not.toContain('listS');
  expect(order.sizing.autoCompaction.retentionS).toBe(3600);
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
  expect(row(await plan(`${options} --object events=1000:600B`), 'listS')).toBeUndefined();
});

it('times the smallest page of a resource type that --object replaces', async () => {
  const profile = profileFlag('pages', [
    { resource: 'entries', count: 1000, page: 10_000 },
    { resource: 'entries', count: 1000, page: 500 },
  ]);
  const result = await plan(
    `${profile} ${HOST} --object entries=2000000:300B --auto-compaction-retention 5m --growth 0%`,
  );
  expect(row(result, 'listS').state).toBe('short');
});

it('sizes the host for the lists of the other resource types', async () => {
  const profile = profileFlag('both', [
    { resource: 'entries', count: 2_000_000 },
    { resource: 'locks', count: 900_000 },
  ]);
  const result = await plan(
    `${profile} --cpus 4 --memory 64GiB --quota 8GiB --auto-compaction-retention 5m --growth 0%`,
  );
  expect([row(result, 'listS').state, row(result, 'cpus').state]).toEqual(['short', 'tight']);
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
  const alone = row(await plan(options), 'listS');
  expect(alone.state).toBe('short');
  expect(row(await plan(`${options} --nodes 100`), 'listS').today).toBeGreaterThanOrEqual(alone.today);
});

it('charges CPU time for the cluster’s own objects in those lists', async () => {
  const profile = profileFlag('few', [{ resource: 'secrets', count: 1000 }]);
  const cpus = async (resource) =>
    row(await plan(`${profile} ${HOST} --nodes 10 --growth 0% --object ${resource}=700000:300B:1/s`), 'cpus').today;
  expect(await cpus('secrets')).toBeGreaterThan(await cpus('configmaps'));
});

it('gives a job limit at which the lists still finish', async () => {
  const profile = {
    schemaVersion: 1,
    name: 'listed-jobs',
    description: 'CI jobs whose events are listed',
    parameters: { jobs: { default: 200, description: 'jobs' } },
    objects: {
      pod: { resource: 'pods', size: '4KiB' },
      job: { resource: 'jobs', size: '2KiB' },
      event: { resource: 'events', size: '547B' },
    },
    sources: [
      {
        name: 'jobs',
        model: 'jobs',
        object: 'pod',
        ownerObject: 'job',
        eventObject: 'event',
        eventLease: { ttl: '1h', reuseFor: '60s', reuseObjects: 1000 },
        jobs: '$jobs',
        jobDuration: '20s',
        bindAfter: '200ms',
        statusEvery: '800ms',
      },
      { name: 'lists', model: 'list', object: 'event', page: 500, arrivals: { kind: 'constant', rate: '1/min' } },
    ],
    phases: [{ name: 'hold', kind: 'hold', duration: '60s' }],
  };
  const options = `--profile ${save('listed-jobs.yaml', JSON.stringify(profile))} --cpus 64 --memory 128GiB --quota 8GiB`;
  const { jobs, resource } = (await plan(options)).answer.jobLimit;
  expect(resource).toBe('listS');
  expect((await plan(`${options} --what-if jobs=${jobs}`)).verdict).toBe('pass');
  expect(row(await plan(`${options} --what-if jobs=${2 * jobs}`), 'listS')).toBeDefined();
});

it('lets etcd’s own compaction abort a list while kube-apiserver compacts too', async () => {
  const options = `--profile event-flood --event-ttl 10m ${HOST} --auto-compaction-mode revision --growth 0%`;
  const result = await plan(`${options} --auto-compaction-retention 1000`);
  expect([row(result, 'listS').state, ids(result)]).toEqual(['short', ['longer-retention']]);
  expect((await plan(`${options} --auto-compaction-retention 100000`)).verdict).toBe('pass');
});

it('advises no longer retention if kube-apiserver compacts too often anyway', async () => {
  const options = `--profile event-flood ${HOST} --auto-compaction-retention 2m`;
  expect(ids(await plan(options))).toEqual(['fewer-listed-events']);
  expect(ids(await plan(`${options} --compaction-interval 1h`))).toEqual(['longer-retention']);
});

it.each([
  ['eks', 'aws eks update-cluster-config --name CLUSTER --kube-api-server-config eventTtl=15m'],
  ['gke', undefined],
  ['aks', undefined],
])('advises a shorter event TTL on %s only if the service has that setting', async (provider, command) => {
  const { answer } = await plan(`--profile event-flood --provider ${provider}`);
  expect(answer.actions.find(({ id }) => id === 'fewer-listed-events').command).toBe(command);
});

it('puts the step for the lists before a purchase that it makes unnecessary', async () => {
  const options = '--profile event-flood --instance m6i.2xlarge --quota 8GiB --growth 0%';
  expect(ids(await plan(`${options} --event-ttl 45m`))).toEqual(['fewer-listed-events', 'larger-host']);
  expect(ids(await plan(`${options} --event-ttl 15m`))).toEqual([]);
});

it('leaves the vCPUs unknown if only one of the workloads has lists that cannot finish', async () => {
  expect(row(await plan(`--profile event-flood --profile list-storm ${HOST}`), 'cpus').state).toBe('unknown');
});
