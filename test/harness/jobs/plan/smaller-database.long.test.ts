/** A host is judged with the database that it holds today. */
import { describe, expect, it } from 'vitest';
import { planned } from './planned.ts';
const GIB = 2 ** 30;
const plan = (options) => planned(...options.split(' '));
const row = ({ answer }, name) => answer.rows.find(({ resource }) => resource === name);
const memory = (result) => row(result, 'memoryBytes');
const ids = ({ answer }) => answer.actions.map(({ id }) => id);

const TEKTON = ['system=tekton', 'job-duration=10m', 'tasks=5', 'pod-size=20kB', 'run-size=40kB', 'task-size=15kB']
  .map((parameter) => `--set ${parameter}`)
  .join(' ');
const FRAGMENTED = '--nodes 100 --database-size 7GiB --database-in-use 500MiB --etcd-version 3.6 --growth 0%';

describe('steps that shrink the database at once', () => {
  it.each([
    ['8GiB', 'short', 'fail'],
    ['10GiB', 'tight', 'inconclusive'],
    ['32GiB', 'fits', 'pass'],
  ])('leave a host of %s %s, as under a quota that needs no step', async (size, state, verdict) => {
    const [full, roomy] = await Promise.all(
      ['8GiB', '16GiB'].map((quota) => plan(`${FRAGMENTED} --cpus 8 --memory ${size} --quota ${quota}`)),
    );
    expect([memory(full).state, memory(roomy).state, full.host.verdict]).toEqual([state, state, verdict]);
    expect(memory(full).today).toBe(memory(roomy).today);
    expect(ids(full)).toEqual(state === 'short' ? ['compact', 'measure-contents'] : ['compact']);
  });

  it('are the fix for the memory that today’s database lacks', async () => {
    const result = await plan(
      `${TEKTON} --set jobs=500 --set keep-finished=72h --quota 8GiB --cpus 8 --memory 24GiB --dedicated-host --growth 0`,
    );
    expect(ids(result)).not.toContain('larger-host');
  });

  it('do not hide hosts that are needed after them too, which are sized for the smaller database', async () => {
    const result = await plan(`${TEKTON} --set jobs=500 --set keep-finished=72h --quota 8GiB --cpus 8 --memory 4GiB`);
    expect(ids(result)).toContain('larger-host');
    expect(result.host.controlPlane.memoryBytes).toBeLessThan(memory(result).today);
  });

  it('leave a host short whose need is that of a published sizing', async () => {
    const result = await plan(`${FRAGMENTED} --distribution openshift --cpus 16 --memory 8GiB --quota 8GiB`);
    expect(memory(result).state).toBe('short');
  });

  it('replace a move for a host that is tight until then', async () => {
    const result = await plan(`${FRAGMENTED} --quota 8GiB --jobs 200 --cpus 8 --memory 12GiB`);
    expect([memory(result).state, ids(result).includes('larger-host')]).toEqual(['tight', false]);
  });

  it('do not lower the need of a host that was not checked', async () => {
    const { answer } = await plan(`${FRAGMENTED} --quota 8GiB`);
    const { need } = answer.notChecked.find(({ resource }) => resource === 'memoryBytes');
    expect(memory(await plan(`${FRAGMENTED} --quota 8GiB --cpus 8 --memory ${need}`)).today).toBe(need);
  });
});

describe('the deletion of finished runs', () => {
  const retention = ({ answer }) =>
    /^Delete finished runs after (.*?) to free/.exec(answer.actions.find(({ id }) => id.startsWith('prune-')).text)[1];

  it('keeps them as long as the quota allows, and the next plan agrees on the size and the memory', async () => {
    const options = `${TEKTON.replace('tekton', 'argo')} --set jobs=600 --quota 8GiB --cpus 4 --memory 32GiB --etcd-version 3.6`;
    const result = await plan(`${options} --set keep-finished=24h`);
    expect(retention(result)).toBe('6 h');
    const next = await plan(`${options} --set keep-finished=6h`);
    expect(ids(next)).toEqual([]);
    expect(result.order.databaseBytes.value / next.order.databaseBytes.value).toBeCloseTo(1, 2);
    expect(result.host.reserveBytes).toBeGreaterThanOrEqual(next.host.reserveBytes);
  });

  it('does not depend on the hosts', async () => {
    const options = `${TEKTON} --set jobs=500 --quota 8GiB --cpus 8 --dedicated-host --etcd-version 3.6 --memory`;
    const [large, small] = await Promise.all(
      ['64GiB', '12GiB'].map((size) => plan(`${options} ${size} --set keep-finished=72h`)),
    );
    expect([retention(large), retention(small), ids(small)]).toEqual([
      '6 h',
      '6 h',
      ['prune-tekton', 'larger-host', 'measure-database'],
    ]);
    expect(ids(await plan(`${options} 12GiB --set keep-finished=60m`))).toEqual([]);
  });

  it('leaves the memory for the pods that finish until it is due', async () => {
    const options = `${TEKTON.replace('15kB', '150kB')} --set jobs=30 --quota 8GiB --cpus 8 --memory 64GiB --growth 20% --months 12`;
    const [shared, alone] = await Promise.all(
      ['', ' --dedicated-host'].map((flag) => plan(`${options} --set keep-finished=24h${flag}`)),
    );
    expect(shared.answer.actions.find(({ id }) => id === 'prune-tekton').day > shared.horizon.from).toBe(true);
    // Twice the memory of 12,500 pods.
    expect(memory(shared).atHorizon - memory(alone).atHorizon).toBeGreaterThan(6.4 * GIB);
  });

  it('is followed by a shorter event TTL rather than a second etcd, however large the database was', async () => {
    const options = '--nodes 50 --jobs 600 --set system=tekton --set job-duration=5m --quota 8GiB';
    const result = await plan(`${options} --set keep-finished=24h`);
    expect(retention(result)).toBe('5 min');
    expect(ids(result)).toEqual(['prune-tekton', 'shorter-event-ttl', 'compact-sooner', 'measure-database']);
  });

  it('is no reason to doubt object sizes that the user has set', async () => {
    const result = await plan(`${TEKTON} --nodes 50 --set jobs=250 --set keep-finished=12h --quota 8GiB`);
    expect([result.verdict, result.order.assumedSize]).toEqual(['pass', undefined]);
  });
});

describe('finished pods, of which Kubernetes keeps at most 12,500', () => {
  const KEPT = '--set system=tekton --set keep-finished=24h --cpus 4 --etcd-version 3.6 --quota 8GiB';

  it.each([10, 23, 150, 900])('give the same job limit for a plan of %i jobs', async (jobs) => {
    const { jobLimit } = (await plan(`${KEPT} --memory 8GiB --set jobs=${jobs}`)).answer;
    expect(jobLimit).toMatchObject({ jobs: 1, resource: 'memoryBytes', isLowerBound: true });
  });

  it('need the same memory after growth as in a plan for that many jobs', async () => {
    const growing = await plan(`${KEPT} --memory 16GiB --set jobs=50`);
    const grown = await plan(`${KEPT} --memory 16GiB --set jobs=80 --growth 0%`);
    expect(Math.abs(memory(growing).atHorizon - memory(grown).today)).toBeLessThanOrEqual(GIB / 2);
  });

  it('take memory in the control plane whether or not the nodes are given', async () => {
    const alone = await plan(`${KEPT} --memory 12GiB --set jobs=50 --growth 0%`);
    const withNodes = await plan(`${KEPT} --memory 12GiB --set jobs=50 --growth 0% --nodes 3`);
    expect([memory(alone).state, memory(withNodes).state]).toEqual(['tight', 'tight']);
  });
});

it('counts all pods of a cluster for the control plane, even if --object has fewer', async () => {
  const result = await plan('--nodes 500 --object pods=100:5kB --cpus 8 --memory 8GiB --etcd-version 3.6 --quota 8GiB');
  expect(memory(result).state).toBe('tight');
});
