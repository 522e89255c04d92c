/** What a release stored still opens, and what it offered still works. Each folder of test/golden/released is one release. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { runResult } from '../../src/harness/assemble/run.ts';
import { withHeadline } from '../../src/harness/report/index.ts';
import type { MeasuredRun, Run } from '../../src/harness/results/run/index.ts';
import { readResult } from '../../src/harness/store/read-result.ts';
import { upgradeResult } from '../../src/harness/store/upgrade.ts';
import { ServerProcess } from '../server/e2e/clusters/support/server-process.ts';
import { runCli } from '../support/cli.ts';
import { freePort } from '../support/real-etcd.ts';
import { filesIn, lostFields, lostValues, readJson, RELEASES } from './fields.ts';
import { expectRecordedFields, listRecordings, SHARED_CALLS, toArgv } from './recordings.ts';

const ROOT = join(import.meta.dirname, '../..');
const MAIN = join(ROOT, 'dist/main.js');

const scratch = mkdtempSync(join(tmpdir(), 'etcdmark-released-'));
afterAll(() => rmSync(scratch, { recursive: true }));

interface Stored {
  readonly startedAt: string;
  readonly runs?: Stored[];
  readonly probes?: Stored[];
}

function unjudged(run: Run): MeasuredRun {
  const judged = ['verdict', 'reasons', 'cause', 'findings', 'recommendations', 'text', 'reason'];
  const phases = run.phases?.map((phase) => ({ ...phase, bottleneck: undefined }));
  return Object.fromEntries(Object.entries({ ...run, phases }).filter(([key]) => !judged.includes(key))) as MeasuredRun;
}

async function outputOf(...argv: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await runCli(argv);
  expect(exitCode, stderr).toBe(0);
  return stdout;
}

// Some releases have only recorded fields.
const withStoredResults = readdirSync(RELEASES).filter((release) => existsSync(join(RELEASES, release, 'run')));

describe.each(withStoredResults)('compatibility with release %s', (release) => {
  const at = (name: string): string => join(RELEASES, release, name);
  const present = (...names: string[]): string[] => names.filter((name) => existsSync(at(name)));

  it.each(['run', 'assess', 'history', ...present('recipes')])(
    'reads the results stored in %s/ without losing a value',
    async (folder) => {
      const stored = filesIn(at(folder), folder === 'assess' ? 'run.json' : '.json').map(readJson) as Stored[];
      const answer = JSON.parse(await outputOf('report', at(folder), '--json')) as Stored;
      const read = answer.runs ?? answer.probes ?? [answer];
      expect(read).toHaveLength(stored.length);
      const backOf = (one: Stored): unknown => read.find(({ startedAt }) => startedAt === one.startedAt);
      expect(stored.flatMap((one) => lostValues(one, backOf(one)))).toEqual([]);
    },
  );

  it.each(['run', 'assess', 'history', ...present('recipes', 'gate.json', 'plan.json', 'diagnosis.json')])(
    'migrates the stored %s result to the current format idempotently',
    async (name) => {
      const read = await readResult(at(name));
      expect(upgradeResult(read)).toEqual(read);
    },
  );

  // The same figures on every machine, so even the fields that only a slow run has can be compared.
  it('keeps every stored field when its runs are re-evaluated', async () => {
    const files = ['run', 'assess'].flatMap((folder) => filesIn(at(folder), 'run.json'));
    const runs = (await Promise.all(files.map(readResult))) as Run[];
    const judged = runs.map((run) => withHeadline(runResult(unjudged(run))));
    // The only warnings in these releases' runs came from the p99 of at most 20 commits, which is too little evidence.
    const corrected = ['2722733', '9d54da1'].includes(release) ? ['.reasons[].isWarning boolean'] : [];
    expect(lostFields(files.map(readJson), judged)).toEqual(corrected);
  });

  it.each(present('assess/assessed-plan.json'))('reads the plan in %s without losing a value', async (name) => {
    const { plan } = JSON.parse(await outputOf('report', at('assess'), '--json'));
    expect(lostValues(readJson(at(name)), plan)).toEqual([]);
  });

  it('keeps the verdict shown in the stored assessment report', async () => {
    const { verdict } = JSON.parse(await outputOf('report', at('assess'), '--json')) as { verdict: string };
    expect(readFileSync(at('assess/report.html'), 'utf8')).toContain(`<header class="verdict ${verdict}"`);
  });

  it('renders the stored run as HTML with charts', async () => {
    expect(await outputOf('report', at('run/run.json'), '--format=html')).toContain('<svg');
  });

  it('still accepts the stored disk model', async () => {
    await outputOf('plan', '--nodes=1', '--disk', at('model.json'));
  });

  it.each(present('snapshot.db.gz'))('still passes the stored backup in `etcdmark backup check`', async (name) => {
    const file = join(scratch, `${release}.db`);
    writeFileSync(file, gunzipSync(readFileSync(at(name))));
    await outputOf('backup', 'check', file);
  });

  it.each(readdirSync(at('.')).filter((name) => /^(gate|plan|diagnosis|backup|fleet|probe|sweep).*\.json$/.test(name)))(
    'reads the stored result file %s without losing a value',
    async (name) => {
      expect(lostValues(readJson(at(name)), JSON.parse(await outputOf('report', at(name), '--json')))).toEqual([]);
    },
  );

  it('still serves the keys and leases in the stored data directory', async () => {
    const folder = mkdtempSync(join(scratch, 'member-'));
    execFileSync('tar', ['-xzf', at('data.tar.gz'), '-C', folder]);
    const [client, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
    const urls = [
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
    ];
    const member = new ServerProcess(
      process.execPath,
      [MAIN, 'serve', '--name=m', `--data-dir=${folder}/data`, ...urls],
      {},
    );
    member.start();
    onTestFinished(() => member.kill());
    await member.waitForLine(/ready to serve client requests/);
    const post = async (path: string, body: object): Promise<unknown> =>
      (await fetch(`${client}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) })).json();

    const { revision, kvs } = readJson(at('keys.json')) as { revision: string; kvs: { key: string; lease?: string }[] };
    expect(await post('kv/range', { key: 'AA==', range_end: 'AA==' })).toMatchObject({ header: { revision }, kvs });
    const { key, lease } = kvs.find((one) => one.lease !== undefined)!;
    expect(await post('lease/timetolive', { ID: lease, keys: true })).toMatchObject({
      grantedTTL: '86400',
      keys: [key],
    });
    expect(await post('kv/put', { key: 'eA==' })).toMatchObject({ header: { revision: String(Number(revision) + 1) } });
  });
});

/** Releases share many inputs. Items whose words and file contents are equal form one group, which is run once. */
function groupByInput<Item>(items: Item[], wordsOf: (item: Item) => string[]): Item[][] {
  const contentOf = (word: string): string =>
    statSync(word, { throwIfNoEntry: false })?.isFile() ? readFileSync(word, 'latin1') : word;
  const groups = new Map<string, Item[]>();
  for (const item of items) {
    const key = JSON.stringify(wordsOf(item).map(contentOf));
    groups.set(key, [...(groups.get(key) ?? []), item]);
  }
  return [...groups.values()];
}

describe('compatibility with all releases', () => {
  const profiles = withStoredResults.flatMap((release) =>
    [...filesIn(join(RELEASES, release, 'profiles'), '.yaml'), join(RELEASES, release, 'learned.yaml')].filter(
      existsSync,
    ),
  );
  it.each(groupByInput(profiles, (path) => [path]).map(([path]) => relative(RELEASES, path!)))(
    'still accepts the stored profile %s',
    async (name) => void (await outputOf('profiles', 'check', join(RELEASES, name))),
  );

  // fresh-fields.long.test.ts checks the calls that all releases share.
  const ownCalls = withStoredResults.flatMap(listRecordings).filter(({ name }) => !(name in SHARED_CALLS));
  it.each(groupByInput(ownCalls, (call) => toArgv(call, scratch)).map((group) => ({ ...group[0]!, group })))(
    'still prints the JSON fields of $name, as recorded by $release',
    async ({ group }) => {
      const outcome = await runCli(toArgv(group[0]!, scratch));
      for (const recording of group) expectRecordedFields(recording, outcome);
    },
  );

  const flagLines = withStoredResults.flatMap((release) =>
    readFileSync(join(RELEASES, release, 'flags.txt'), 'utf8')
      .trim()
      .split('\n'),
  );
  const released = [...new Set(flagLines)].map((line) => line.split(' '));
  it.each([...new Set(released.map(([name]) => name!))])('still accepts every released flag of %s', async (command) => {
    const flags = released.filter(([name]) => name === command).map(([, flag]) => flag!);
    // The first unknown flag is named. The last one never exists, so no command runs.
    const argv = [
      command,
      ...flags.map(
        (flag) => `${flag}=${flag.endsWith('disk-model') ? 'gp3' : flag.endsWith('neighbour') ? 'log-writer' : 0}`,
      ),
      '--zz-the-end',
    ];
    const { stderr } =
      command === 'serve' ? spawnSync(process.execPath, [MAIN, ...argv], { cwd: scratch }) : await runCli(argv);
    expect(String(stderr)).toMatch(/(unknown flag|not defined:) --zz-the-end/);
  });
});

describe('compatibility with release 9c4d3be', () => {
  it('still reports wal-fsync as the failure reason for an fio result that also has a stall', async () => {
    const { stdout } = await runCli(['probe', '--from-fio', join(RELEASES, '9c4d3be/inputs/fio.txt'), '--json']);
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'fail', reason: 'wal-fsync' });
  });
});

describe('compatibility with release c777666', () => {
  it.each(['etcd', 'role in (etcd)'])(
    'still applies the setting "nodes: %s" only to the fleet command, as a label selector',
    (selector) => {
      const cwd = mkdtempSync(join(scratch, 'settings-'));
      writeFileSync(join(cwd, 'etcdmark.yaml'), `nodes: '${selector}'`);
      const call = (...argv: string[]) => spawnSync(process.execPath, [MAIN, ...argv], { cwd, encoding: 'utf8' });
      expect(call('probe', '--from-fio', join(RELEASES, '9c4d3be/inputs/fio.txt'))).toMatchObject({ status: 99 });
      expect(call('gate', '--baseline=./no-etcd', '--candidate=./no-etcd').stderr).toContain('no-etcd');
      const key = /\w+/.exec(selector)![0];
      expect(call('fleet', 'probe', '--kubernetes', '--print-yaml').stdout).toContain(`- key: ${key}\n`);
    },
  );

  it('still includes growthFactor in the JSON plan for a gp3 volume', async () => {
    const metrics = join(ROOT, 'test/harness/capacity/cases/apiserver-large-database.txt');
    expect(JSON.parse(await outputOf('plan', '--apiserver', metrics, '--disk=gp3', '--json'))).toHaveProperty(
      'disks.0.growthFactor',
      expect.any(Number),
    );
  });

  it.each(['hdd', 'azure-p30'])('still reports the price region and date with --disk %s', async (disk) => {
    expect(JSON.parse(await outputOf('plan', '--nodes=100', '--disk', disk, '--json'))).toMatchObject({
      prices: { region: 'AWS us-east-1', asOf: expect.any(String) as string },
      disks: [{ pricePerMonth: null }],
    });
  });
});

describe('compatibility with the first release', () => {
  const dryRun = 'run event-flood --duration 1s --dry-run';

  it.each([
    [`${dryRun} --workers 1 --peer-rtt-ms 0`, `${dryRun} --generators 1`],
    ['run --profile event-flood --duration 1s --dryRun --rateScale 2 --peerRttMs 1', `${dryRun} --rate-scale 2`],
    ['--json true disks gp3', 'disks gp3 --json'],
    ['disks gp3 --json false --quiet=1', 'disks gp3'],
    ['profiles --action show --name event-flood', 'profiles show event-flood'],
    ['run help', 'run --help'],
  ])('gives the old command line "%s" the same output as its current equivalent', async (then, now) => {
    expect(await outputOf(...then.split(' '))).toBe(await outputOf(...now.split(' ')));
  });

  it.each([
    ['probe', '--path'],
    ['assess', '--path'],
    ['report', '--run'],
    ['advise', '--run'],
  ])('still accepts the positional argument of the %s command as the flag %s', async (command, flag) => {
    expect(await runCli([command, flag, '/dev/null/x', '--zz'])).toEqual(await runCli([command, '--zz']));
  });

  it('still provides dist/cli/main.js and the build and test:long scripts', () => {
    const { version, scripts } = readJson(join(ROOT, 'package.json')) as { version: string; scripts: object };
    expect(String(execFileSync(process.execPath, [join(ROOT, 'dist/cli/main.js'), '--version']))).toBe(`${version}\n`);
    expect(Object.keys(scripts)).toEqual(expect.arrayContaining(['build', 'test:long']));
  });
});
