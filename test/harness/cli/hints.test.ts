/** A call in the style of another tool, or with a small mistake, is told what to type. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parameterNames, profileNames, profileText } from '../../../src/harness/workload/profiles/load.ts';
import { RUN_USAGE } from '../../../src/harness/cli/usage/run.ts';
import { runCli } from '../../support/cli.ts';

async function errorOf(line, env = {}) {
  const { exitCode, stdout, stderr } = await runCli(line.split(' '), { env });
  expect([exitCode, stdout]).toEqual([2, '']);
  expect(stderr).toMatch(/^etcdmark: .*\n$/);
  return stderr.trimEnd();
}

it.each([
  ['run mixed-read-write --clients 100', /--clients: use --set clients=100$/],
  ['run --clients=100 mixed-read-write', /use --set clients=100$/],
  ['run mixed-read-write --clients 1,000', /use --set clients=1,000$/],
  ['run mixed-read-write --clients 1,10,100', /use --sweep clients=1,10,100$/],
  ['run mixed-read-write --clints 100', /did you mean --set clients=VALUE\?$/],
  ['run mixed-read-write --clien lean', /did you mean --client\?$/],
  ['run event-flood --clients 100', /use --set clients=100 with the profile .*mixed-read-write/],
  ['run missing.yaml --clients 100', /use --set clients=100 with the profile/],
  ['plan --job-duration 6m', /use --set job-duration=6m with the profile ci-200-jobs$/],
  ['plan --profile ci-200-jobs --job-duration=6m', /use --set job-duration=6m$/],
  ['run event-flood --workers 2', /unknown flag --workers: did you mean --generators\?$/],
  ['run event-flood --dryRun', /unknown flag --dryRun: did you mean --dry-run\?$/],
  ['assess --system tekton', /--set system=tekton/],
  ['probe . --job-duration 6m', /--set job-duration=6m/],
  ['fleet probe --job-duration 6m', /--set job-duration=6m/],
  ['gate --job-duration 6m', /--set job-duration=6m/],
  ['disks --clients 100', /see etcdmark disks --help$/],
  ['run mixed-read-write --val-size 1024', /use --set value-size=1024B$/],
  ['run mixed-read-write --key-size=256', /use --set key-size=256B$/],
  ['run mixed-read-write --key-space-size 500', /use --set keys=500$/],
  ['run mixed-read-write --consistency s', /use --set serializable=true$/],
  ['run mixed-read-write --rw-ratio 3', /use --set reads=75%$/],
  ['run mixed-read-write --total 10000', /--duration 30s$/],
  ['run mixed-read-write --conns 10', /remove it.*--set clients=N$/],
  ['run put', /etcdmark run mixed-read-write --set reads=0$/],
  ['put', /etcdmark run mixed-read-write --set reads=0$/],
  ['plan --profile put', /--profile mixed-read-write --set reads=0$/],
  ['run --precise put --conns=1 --clients=5 --val-size=256', /reads=0 --set clients=5 --set value-size=256B$/],
  ['run range foo --consistency=s', /--set reads=100% --set keys=1 --set serializable=true$/],
  ['run watch-latency --put-rate 50', /--set watchers=100 --set clients=1 --set rate=50$/],
  ['run lease-keepalive', /etcdmark run lease-churn$/],
  ['run stm', /has no equivalent/],
  ['plan b.db', /did you mean --snapshot b.db\?$/],
  ['plan 500', /--nodes 500\?$/],
  ['plan ci-200-jobs', /--profile ci-200-jobs\?$/],
  ['plan .kube/config', /--apiserver .kube\/config\?$/],
  ['run mixed-read-write clients=5', /--set clients=5\?$/],
  ['run mixed-read-write 127.0.0.1:1', /--endpoints 127.0.0.1:1\?$/],
  ['plan --nodes 5 --growth 30', /write 30%$/],
  ['plan --nodes 5 --growth 30/year', /write 30%\/year$/],
  ['plan --nodes 5 --growth 0.3', /write 30% or 0.3%$/],
  ['backup check b.db --min-share 50', /write 50%$/],
  ['plan --nodes 5 --instance m5.xlarg', /did you mean m5.xlarge\?/],
  ['plan --nodes 5 --instance n2-standrd-4', /did you mean n2-standard-4\?/],
  ['plan --nodes 5 --instance m9.xlarge', /The known families are/],
])('tells "%s" what to type', async (line, hint) => {
  expect(await errorOf(line)).toMatch(hint);
});

it('gives the --set for every parameter of every shipped profile', async () => {
  const flags = Object.values(RUN_USAGE.options).map(({ flag }) => flag);
  for (const profile of profileNames()) {
    for (const name of parameterNames(profile).filter((each) => !flags.includes(`--${each}`)))
      expect(await errorOf(`run ${profile} --${name} 7`)).toContain(`use --set ${name}=7`);
  }
});

it.each(['put', 'range', 'txn-put', 'txn-mixed', 'watch', 'watch-latency', 'lease-keepalive'])(
  'suggests a valid command for benchmark %s',
  async (name) => {
    const [, line] = /etcdmark (run .*)$/.exec(await errorOf(`run ${name}`));
    expect((await runCli([...line.split(' '), '--duration', '1s', '--dry-run'])).exitCode).toBe(0);
  },
);

it('finds a parameter in a profile file that a setting selects', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-hints-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'own.yaml');
  writeFileSync(path, profileText('mixed-read-write').replace('  keys:', '  tenants:').replaceAll('$keys', '$tenants'));
  expect(await errorOf(`run ${path} --tenants 3`)).toMatch(/use --set tenants=3$/);
  expect(await errorOf('plan --tenants 3', { ETCDMARK_PROFILE: path })).toMatch(/use --set tenants=3$/);
  expect(await errorOf(`run ${path} --clients 3`, { ETCDMARK_CLIENT: 'lean' })).toMatch(/use --set clients=3$/);
});

it.each([
  'run mixed-read-write --keys hunter2',
  'run mixed-read-write --clients=root:hunter2',
  'run mixed-read-write --clients:hunter2',
  'run put --val-size hunter2 --pasword hunter2',
  'run mixed-read-write --user root:a hunter2.db',
])('does not echo the value in "%s"', async (line) => {
  expect(await errorOf(line)).not.toContain('hunter2');
});

it('shows the help without arguments, and exits with 2', async () => {
  const { stdout: help } = await runCli(['--help']);
  expect(await runCli([])).toEqual({ exitCode: 2, stdout: '', stderr: help });
});
