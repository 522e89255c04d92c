/** A host is judged with the database that it holds today, and is not replaced without naming a smaller database that fits it. */
import { describe, expect, it } from 'vitest';
import { render } from '../../../src/harness/index.ts';
import { planned } from './planned.ts';

const GIB = 2 ** 30;
const plan = (options) => planned(...options.split(' '));
const row = ({ answer }, name) => answer.rows.find(({ resource }) => resource === name);
const memory = (result) => row(result, 'memoryBytes');
const ids = ({ answer }) => answer.actions.map(({ id }) => id);
const summary = async (result) => (await render(result, 'text', { summary: true, width: 200 })).replaceAll(/\s+/g, ' ');

const TEKTON = ['system=tekton', 'job-duration=10m', 'tasks=5', 'pod-size=20kB', 'run-size=40kB', 'task-size=15kB']
  .map((parameter) => `--set ${parameter}`)
  .join(' ');
const FRAGMENTED = '--nodes 100 --database-size 7GiB --database-in-use 500MiB --etcd-version 3.6 --growth 0%';

describe('steps that shrink the database at once', () => {
  it.each([
    ['8GiB', 'short', 'fail'],
    ['16GiB', 'tight', 'inconclusive'],
    ['32GiB', 'fits', 'pass'],
  ])('leave a host of %s %s, as under a quota that needs no step', async (size, state, verdict) => {
    const [full, roomy] = await Promise.all(
      ['8GiB', '16GiB'].map((quota) => plan(`${FRAGMENTED} --cpus 8 --memory ${size} --quota ${quota}`)),
    );
    expect([memory(full).state, memory(roomy).state, full.host.verdict]).toEqual([state, state, verdict]);
    expect(memory(full).today).toBe(memory(roomy).today);
    expect(memory(full).todayAfterSteps).toBeLessThan(8 * GIB);
    expect(full.host.shortfalls.map(({ resource }) => resource)).toEqual(state === 'fits' ? [] : ['memory']);
    expect(ids(full)).toEqual(['compact']);
  });

  it('are the fix for the memory that today’s database lacks', async () => {
    const result = await plan(`${TEKTON} --set jobs=500 --set keep-finished=72h --quota 8GiB --cpus 8 --memory 16GiB`);
    expect(result.text).toMatch(/are short of quota \(fix: fewer finished runs\) and memory \(same fix\)/);
    expect(ids(result)).not.toContain('larger-host');
    expect(await summary(result)).toContain('today’s memory show the need without the steps');
  });

  it('do not hide hosts that are needed after them too, which are sized for the smaller database', async () => {
    const result = await plan(`${TEKTON} --set jobs=500 --set keep-finished=72h --quota 8GiB --cpus 8 --memory 4GiB`);
    expect(result.text).toMatch(/memory \(same fix\), and also need .*hosts with more memory now/);
    expect(result.host.next.memoryBytes).toBeLessThan(memory(result).today);
  });

  it('do not lower the need of a host that was not checked', async () => {
    const { answer } = await plan(`${FRAGMENTED} --quota 8GiB`);
    const { need } = answer.notChecked.find(({ resource }) => resource === 'memoryBytes');
    expect(memory(await plan(`${FRAGMENTED} --quota 8GiB --cpus 8 --memory ${need}`)).state).toBe('fits');
  });
});

it('dates a later step for a quota that is short today', async () => {
  const options = '--set jobs=800 --set keep-finished=6h --instance m6i.4xlarge --dedicated-host --growth 30%/year';
  expect((await plan(`${TEKTON} ${options}`)).text).toMatch(/short of quota, also need fewer finished runs by \w+ 20/);
});

describe('finished pods, of which Kubernetes keeps at most 12,500', () => {
  const KEPT = '--set system=tekton --set keep-finished=24h --cpus 4 --etcd-version 3.6 --quota 8GiB';

  it.each([10, 23, 150, 900])('give the same job limit for a plan of %i jobs', async (jobs) => {
    const { jobLimit } = (await plan(`${KEPT} --memory 8GiB --set jobs=${jobs}`)).answer;
    expect(jobLimit).toMatchObject({ jobs: 5, resource: 'memoryBytes' });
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

describe('instead of larger hosts', () => {
  const HOST = '--quota 8GiB --instance m6i.xlarge --etcd-version 3.6';
  const withRuns = (kept, host = HOST) =>
    plan(`${TEKTON} --set jobs=150 --set keep-finished=${kept} ${host} --dedicated-host`);

  it.each([
    [HOST, '6 h', '24h'],
    ['--quota 8GiB --cpus 4 --memory 4GiB --etcd-version 3.6', '60 min', '6h'],
  ])('names the longest retention of runs that fits %s', async (host, retention, longer) => {
    const result = await withRuns('24h', host);
    expect(result.text).toContain(`To keep your hosts instead, delete finished runs after ${retention}.`);
    expect(memory(await withRuns(`${result.answer.hostAlternative.keptS}s`, host)).state).toBe('fits');
    expect(ids(await withRuns(longer, host))).toContain('larger-host');
  });

  it('names no retention if the vCPUs are too few anyway', async () => {
    const result = await withRuns('24h', '--quota 8GiB --cpus 1 --memory 16GiB --etcd-version 3.6');
    expect([ids(result).includes('larger-host'), result.answer.hostAlternative]).toEqual([true, undefined]);
  });

  it('advises a defragmentation first if the hosts fit without the unexplained data', async () => {
    const result = await plan(`--nodes 200 --database-size 5000MiB ${HOST}`);
    expect(result.text).toContain('Before you buy hosts, compact and defragment, and plan again');
    expect(memory(await plan(`--nodes 200 --database-size 200MiB ${HOST}`)).state).toBe('fits');
    const larger = await plan(`--nodes 900 --database-size 5000MiB ${HOST}`);
    expect([ids(larger).includes('larger-host'), larger.answer.hostAlternative]).toEqual([true, undefined]);
  });
});
