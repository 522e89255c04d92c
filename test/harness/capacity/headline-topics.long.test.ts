/** A plan's headline has one item per topic, and each topic has what the report would add to it. */
import { describe, expect, it } from 'vitest';
import { formatMonth } from '../../../src/harness/format/figures.ts';
import { render } from '../../../src/harness/index.ts';
import { planned } from './planned.ts';

const plan = (command: string) => planned(...command.split(' '));
const textOf = async (command: string) => (await plan(command)).text;
const plain = (text) => text.replaceAll('\u00a0', ' ');

describe('the conditions of a headline', () => {
  it('are a list in every format, and sentences in the JSON', async () => {
    const result = await plan('--nodes 50 --provider aws');
    const items = [
      'Probe a volume before you use it, and start etcd with a quota of 8 GiB.',
      'Reserve 1.5 GiB for etcd, with no container limit. Alert on memory use.',
    ];
    expect(result.text.endsWith(`per month. ${items.join(' ')}`), result.text).toBe(true);
    expect(plain(await render(result, 'markdown'))).toContain(`\n\n- ${items.join('\n- ')}\n\n`);
    expect(plain(await render(result, 'text', { summary: true }))).toContain(`\n  • ${items.join('\n  • ')}\n`);
    const [heading] = /<h1>.*?<\/h1>/s.exec(await render(result, 'html'));
    expect(heading.match(/class="condition"/g)).toHaveLength(items.length);
  });

  it('become a paragraph only in a summary that is short of lines', async () => {
    const result = await plan('--nodes 800 --jobs 400 --disk gp2:100GiB --instance m5.xlarge');
    expect(await render(result, 'text', { summary: true })).not.toContain('•');
    expect(await render(result, 'text')).toContain('\n  • Before the other changes, switch to gp3');
  });
});

describe('the topic of the memory', () => {
  it('calls the lower snapshot count optional only if no step sets it', async () => {
    const withMemory = (size) => textOf(`--nodes 115 --jobs 100 --cpus 4 --memory ${size}`);
    expect(await withMemory('16GiB')).toContain('An optional lower Raft snapshot count saves 1.5 GiB.');
    expect(await withMemory('8GiB')).toMatch(/^(?!.*optional).*need a lower Raft snapshot count/);
  });
});

describe('the topic of the hosts', () => {
  it.each([
    ['--nodes 700 --cpus 8 --memory 8GiB', ': yours have 50% of the needed memory.'],
    ['--nodes 300 --cpus 2 --memory 32GiB', ': yours have 66% of the needed vCPUs.'],
    ['--nodes 450 --jobs 100 --instance m6i.xlarge', ': yours are just enough without growth.'],
    ['--nodes 400 --instance m6i.xlarge', 'choose m6i.2xlarge ($420 more per month). '],
  ])('says how urgent the move of %s is', async (options, expected) => {
    expect(await textOf(options)).toContain(expected);
  });

  it('names a need that is far below the hosts, and hosts of that size fit', async () => {
    const withHost = (host) => plan(`--nodes 50 --disk gp3 ${host}`);
    expect((await withHost('--cpus 16 --memory 64GiB')).text).toContain('this load needs only 2 vCPUs and 5 GiB.');
    expect((await withHost('--cpus 2 --memory 5GiB')).verdict).toBe('pass');
  });

  it.each([
    ['the number of nodes is unknown', '--jobs 50 --instance m5.8xlarge'],
    ['the vCPUs are close to their need', '--nodes 50 --cpus 4 --memory 64GiB'],
    ['unseen data may need the memory', '--nodes 50 --cpus 16 --memory 128GiB --database-size 900MiB'],
    ['the cluster has yet to shrink', '--nodes 1000 --what-if nodes=50 --cpus 16 --memory 64GiB'],
    ['the size of the database is unknown', '--nodes 20 --jobs 100 --set system=tekton --cpus 16 --memory 64GiB'],
  ])('suggests no smaller hosts if %s', async (_, options) => {
    expect(await textOf(options)).not.toContain('needs only');
  });
});

it('dates a probe that can wait', async () => {
  const { text, answer } = await plan('--nodes 30 --disk gp2:500GiB');
  expect(text).toContain(`needs a probe by ${formatMonth(answer.actions[0].day)}.`);
});

it.each([
  ['--profile event-flood --instance m5.4xlarge --disk gp3', true],
  ['--nodes 800 --jobs 400 --disk gp2:100GiB', false],
  ['--nodes 800 --jobs 400 --disk gp3', false],
])('says if the quota of %s precedes other changes', async (options, isFirst) => {
  expect((await textOf(options)).includes('Raise the quota before the other changes')).toBe(isFirst);
});

it.each([
  ['--nodes 20 --jobs 30 --set system=tekton --set keep-finished=2h --provider aws', 'pruning of runs after 2 h'],
  ['--nodes 20 --jobs 30 --set system=argo --set keep-finished=0 --provider aws', 'pruning of runs at once'],
  ['--nodes 100 --growth 30%/year --quota 2GiB', '30% growth per year'],
  ['--object routes=80000:2kB:100/s --auto-compaction-retention 1h --quota 2GiB', 'no other data in etcd'],
  ['--profile kubectl-apply-storm --instance m6i.xlarge --disk gp3', 'no other data in etcd'],
])('names what the reader of %s has not seen', async (options, expected) => {
  expect((await textOf(options)).split('Assumes ')[1]).toContain(expected);
});

it.each([
  ['--nodes 250 --pods 9000 --disk gp2:100GiB', /^250 nodes may fit today, .* depends on its burst credits/],
  [
    '--provider eks --database-size 6.2GiB --growth 5%',
    /needs a smaller database now.* A larger tier only postpones this, until /,
  ],
  ['--jobs 300 --set system=tekton --quota 8GiB', /At the high estimate, only \d+ jobs would fit\./],
  ['--jobs 300 --set system=tekton --disk gp3', /only \d+ jobs would fit, even with a quota of 8 GiB\./],
  ['--jobs 700 --provider gke --growth 200%/year', /only \d+ jobs would fit\./],
  ['--object routes=5000:2kB:1/s --quota 2GiB', /Assumes .*that etcd’s own auto-compaction is off/],
  ['--object routes=5000:2kB:1/s --quota 2GiB --auto-compaction-retention 0', /^(?!.*is off)/],
])('claims no more than is known about %s', async (options, expected) => {
  expect(await textOf(options)).toMatch(expected);
});

it('gives no date for a database to fill if it assumes that etcd rejects writes', async () => {
  const report = async (size) =>
    render(await plan(`--nodes 120 --database-size ${size} --database-in-use 1.1GiB --quota 2GiB`), 'text');
  const forecast = /fills\s+the\s+2\sGiB\s+quota\s+in/;
  expect(await report('1.5GiB')).toMatch(forecast);
  expect(await report('1.9GiB')).not.toMatch(forecast);
});

it('gives a probe one deadline in a plan for a change', async () => {
  const text = await textOf('--nodes 100 --what-if nodes=20 --disk gp2:100GiB --quota 8GiB --growth 10%');
  expect(text).toMatch(/needs a probe by \w+ \d{4}\./);
});
