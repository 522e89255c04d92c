/** Every wrong call gets one line that says what is wrong and what to type instead, and the right exit code. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { profileText } from '../../../src/harness/measure/runner/index.ts';
import { runCli } from '../../support/cli.ts';

const directory = mkdtempSync(join(tmpdir(), 'etcdmark-cli-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function file(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

const storm = profileText('kubectl-apply-storm');

describe('command-line error reporting', () => {
  it.each<[string[], number, RegExp]>([
    [['porbe'], 2, /unknown command 'porbe': did you mean probe\?/],
    [['benchmark'], 2, /unknown command 'benchmark': use assess, probe, fleet, run, .* or serve/],
    [['--json'], 2, /missing command/],
    [['probe', '--xyzzy'], 2, /unknown flag --xyzzy: see etcdmark probe --help/],
    [['probe', '--budgett', '8ms'], 2, /unknown flag --budgett: did you mean --budget\?/],
    [['advise', 'a', 'b'], 2, /unexpected argument 'b': see etcdmark advise --help/],
    [['diagnose', '--user', 'al:two', 'words'], 2, /unexpected argument: write --user NAME:PASSWORD, in quotes/],
    [
      ['diagnose', '--prometheus-user=al:two', 'words'],
      2,
      /unexpected argument: write --prometheus-user NAME:PASSWORD/,
    ],
    [['diagnose', '--prometheus-header', 'A:', 'b'], 2, /unexpected argument: write --prometheus-header NAME=VALUE/],
    [['probe', '--json=yes'], 2, /--json takes no value: remove '=yes'/],
    [['probe', '/dev/null/etcd'], 2, /\/dev\/null\/etcd has a file as a parent: specify etcd’s data directory/],
    [['backup', 'check'], 2, /no backup file given: run etcdmark backup check FILE/],
    [['plan', '--nodes=150', '--rtt', '70ms'], 2, /unknown flag --rtt: .*--peer-rtt-ms/],
    [['plan', '--nodes=150', '--disk', directory], 2, /is a directory.* etcdmark probe .* --save-model/],
    [['plan', '--nodes=150', '--jobs', '200,400,800'], 2, /one value.* --find-knee/],
    [['run', 'event-flood', '--slo', 'wal-fsync-p99<10ms'], 2, /etcdmark probe DIRECTORY --budget/],
    [['plan'], 2, /--nodes N --pods N/],
    [
      ['plan', '--nodes', '5', '--object', 'pods'],
      2,
      /--object: 'pods' is not a resource type.*write secrets=2600:2\.9kB/,
    ],
    [['plan', '--nodes', '5', '--churn', '5'], 2, /--churn: '5' is not a rate.*10\/min/],
    [['plan', '--nodes', '5', '--what-if', 'disks=5'], 2, /--what-if: 'disks=5'.*nodes=5000,pods=150000/],
    [
      ['plan', '--snapshot', 'a.db', '--pods', '5'],
      2,
      /--pods cannot be combined with --snapshot, which provides this value/,
    ],
    [['plan', '--profile', 'mixed-read-write'], 2, /no fixed request rate to plan for/],
    [['plan', '--nodes', '5', '--months', '-1'], 2, /--months/],
    [['plan', '--nodes', '5', '--etcd-version', 'new'], 2, /write 3\.5 or 3\.6/],
    [['plan', '--nodes', '5', '--since', '90d'], 2, /--since needs --prometheus/],
    [['plan', '--nodes', '5', '--disk', 'gp9'], 2, /unknown disk model 'gp9'/],
    [['diagnose', '--election-timeout', '2.5'], 2, /'2.5' is not a whole number of milliseconds/],
    [['run', 'steady-state', '--heartbeat-interval=500', '--election-timeout=1s'], 2, /must be at least 5 times/],
    [['diagnose', '--watch', '--log', 'x'], 2, /--watch and --log cannot be combined/],
    [['diagnose', '--log', '/no/file'], 2, /--log \/no\/file cannot be read/],
    [['diagnose', '--endpoints', '127.0.0.1:1'], 1, /127\.0\.0\.1:1 refused the connection/],
    [['runbook', 'restart'], 2, /'restart' is unknown: use recover-space, .* or upgrade/],
    [
      ['runbook', 'upgrade', '--run'],
      2,
      /upgrade does not support --run: run the printed commands on the member hosts/,
    ],
    [
      ['runbook', 'grow', '3-to-5', '--add', 'etcd-4'],
      2,
      /--add etcd-4 is not NAME=URL: use a value such as etcd-4=https:/,
    ],
    [['gate'], 2, /--baseline is missing/],
    [['gate', '--baseline', 'etcd'], 2, /--candidate is missing/],
    [
      ['gate', '--baseline', 'etcd', '--candidate', '9.9.9', '--releases', 'http://127.0.0.1:9'],
      1,
      /cannot download .*: pass the path to an etcd 9\.9\.9 binary instead/,
    ],
    [['gate', '--baseline', 'etcd', '--candidate', 'etcd', '--self-test', '2'], 2, /--self-test .*remove --candidate/],
    [
      ['gate', '--baseline', 'etcd', '--candidate', 'etcd', '--rules', '/no/file'],
      2,
      /--rules \/no\/file cannot be read/,
    ],
    [['gate', '--baseline', '/no/etcd', '--candidate', '/no/etcd'], 1, /cannot start \/no\/etcd/],
    [['compare'], 2, /missing argument: etcdmark compare <run\.\.\.>/],
    [['probe', '/etc/passwd'], 2, /\/etc\/passwd is not a directory/],
    [['probe', '/proc'], 1, /\/proc/],
    [['probe', '.', '--duration', '5'], 2, /--duration: '5' is not a duration.*30s/],
    [['probe', '.', '--recipe', 'fast'], 2, /--recipe: 'fast' is unknown: use member, wal,/],
    [['probe', '.', '--profile', 'event-flood', '--rate', '5'], 2, /--profile and --rate both set the workload/],
    [['probe', '.', '--budget', 'ten'], 2, /unknown budget 'ten': use etcd,/],
    [
      ['probe', '.', '--neighbour', 'noise', '--recipe', 'together'],
      2,
      /--neighbour: 'noise' is unknown: use image-pull/,
    ],
    [['probe', '.', '--with-fio'], 2, /--with-fio has no effect with --recipe member: use it with fio-2300, fio-8000/],
    [
      ['probe', '.', '--neighbour', 'image-pull'],
      2,
      /--neighbour has no effect with --recipe member: use it with together/,
    ],
    [
      ['probe', '.', '--rate', '5', '--recipe', 'ladder'],
      2,
      /--rate has no effect with --recipe ladder: use it with member, wal, fio-2300/,
    ],
    [['probe', '--from-fio', '/nope', '--recipe', 'fast'], 2, /--recipe: 'fast' is unknown: use member, wal,/],
    [['probe', '/mnt/a', '--from-fio', '/nope'], 2, /--from-fio and a path cannot be combined/],
    [['probe', '--strict-commits', '--from-fio', '/nope'], 2, /--from-fio and --strict-commits cannot be combined/],
    [['probe', '--rate', '5', '--from-fio', '/nope'], 2, /--from-fio and --rate cannot be combined/],
    [['run', 'event-flood', '--user', 'a:b'], 2, /--user needs --endpoints/],
    [['run', 'event-flood', '--cacert', 'ca.pem', '--etcd', 'etcd'], 2, /--cacert needs --endpoints/],
    [['probe', '--from-fio', '/nope'], 2, /--from-fio \/nope cannot be read/],
    [['run', 'event-flood', '--find-knee', '--slo', 'fast'], 2, /--slo: 'fast' is not a valid SLO/],
    [
      ['run', 'event-flood', '--disk-model', 'gp3', '--etcd', 'etcd', '--neighbour', 'image-pull'],
      2,
      /only the bundled server simulates/,
    ],
    [['run'], 2, /missing argument: etcdmark run <profile>; see etcdmark profiles/],
    [['run', 'event-flud'], 2, /unknown profile "event-flud": did you mean event-flood\?/],
    [['run', 'nope'], 2, /unknown profile "nope": .*kubectl-apply-storm/],
    [['run', 'ci-200-jobs', '--dry-run', '--set', 'jobs=many'], 2, /--set jobs=many: "many" is not a number/],
    [['run', 'event-flood', '--dry-run', '--prefix', '/x/'], 2, /--prefix: '\/x\/' is not a key prefix/],
    [
      ['run', 'leader-loss', '--dry-run', '--endpoints', '127.0.0.1:1'],
      2,
      /leader-loss uses the action "kill-leader", which is allowed only on members that etcdmark starts \(the bundled cluster or --etcd\)/,
    ],
    [['assess', '--disk-model', 'floppy'], 2, /^etcdmark: unknown disk model 'floppy'/],
    [['run', 'event-flood', '--members', '0'], 2, /--members: '0' is not a whole number from 1 to 9/],
    [['run', 'event-flood', '--etcd', 'x', '--endpoints', 'y:1'], 2, /--etcd and --endpoints cannot be combined/],
    [['run', 'event-flood', '--endpoints', 'y:1', '--members', '3'], 2, /--members and --endpoints cannot be combined/],
    [['run', 'event-flood', '--hosts', 'a,b'], 2, /--hosts needs --endpoints: other hosts cannot reach/],
    [
      ['run', 'event-flood', '--endpoints', 'y:1', '--image', 'x', '--context', 'c'],
      2,
      /--context requires --kubernetes/,
    ],
    [['run', 'event-flood', '--rate-scale', '-1'], 2, /--rate-scale: '-1' is not a number above 0/],
    [['run', 'event-flood', '--client', 'fat'], 2, /--client: 'fat' is unknown: use lean or grpc-js/],
    [
      ['run', 'event-flood', '--endpoints', '127.0.0.1:1'],
      1,
      /127\.0\.0\.1:1 refused the connection: check that etcd is running there/,
    ],
    [['run', 'event-flood', '--etcd', '/bin/nope', '--members', '1'], 1, /: cannot start \/bin\/nope: file not found/],
    [
      ['run', 'event-flood', '--etcd', '/etc/passwd', '--members', '1'],
      1,
      /: cannot start \/etc\/passwd: file is not executable/,
    ],
    [['profiles', 'lst'], 2, /action: 'lst' is unknown: use list, show, check or schema/],
    [['profiles', 'show'], 2, /profiles show requires a profile name or file/],
    [['report', '/nope'], 2, /\/nope does not exist/],
    [['advise', '/nope'], 2, /\/nope does not exist/],
    [['cluster', '--port', '65534'], 2, /--port 65534 is too high: the last member would use port 65539/],
    [['run', 'event-flood', '--disk-model', 'gp3,io9'], 2, /unknown disk model 'io9'/],
    [['run', 'event-flood', '--disk-model', 'gp3,io2', '--find-knee'], 2, /--find-knee needs a single --disk-model/],
    [['run', 'mixed-read-write', '--sweep', 'clients=1,many'], 2, /--sweep clients: 'many' is not a number/],
    [['disks', 'gp9'], 2, /unknown disk model 'gp9': use one of gp2:100GiB, gp3/],
    [['cluster', '--members', '99'], 2, /--members: '99' is not a whole number from 1 to 9/],
    [['run', 'event-flood', '--duration', '-5s'], 2, /--duration: '-5s' is not a duration/],
    [
      ['run', 'event-flood', '--duration', '1s', '--duration', '2s'],
      2,
      /--duration is given twice: remove one of them/,
    ],
    [['run', 'event-flood', '--members', '1', '--members=2'], 2, /--members is given twice: remove one of them/],
    [['run', 'event-flood', '--prefix', '/größe'], 2, /--prefix: '\/größe' is not a key prefix: .* ASCII/],
    [['run', 'event-flood', '--prefix', '/测试'], 2, /--prefix: .* ASCII/],
    [['run', 'event-flood', '--prefix', '/a\tb'], 2, /--prefix: .* ASCII/],
    [['diagnose', '--offline', '--etcd-prefix', '/größe'], 2, /--etcd-prefix: .* ASCII/],
    [['run', 'event-flood', '--prefix', ''], 2, /--prefix: '' is not a key prefix/],
    [['run', 'event-flood', '--prefix', '/bench/'], 2, /--prefix: '\/bench\/' is not a key prefix/],
    [
      ['probe', '--peer', '127.0.0.1:1', '.'],
      1,
      /cannot connect to peer 127\.0\.0\.1:1: connection refused; check that a member is running there/,
    ],
    [['probe', '.', '--seed', '-1'], 2, /--seed: '-1' is not a whole number from 0/],
    [
      ['probe', '.', '--report', '/etc/passwd/disk.html'],
      1,
      /--report: cannot create the directory \/etc\/passwd: it is not a directory/,
    ],
    [['probe', '.', '--history', '/proc/no'], 1, /--history: cannot create the directory \/proc\/no: /],
    [['run', 'event-flood', '--members'], 2, /--members needs a value: --members=N/],
    [['run', 'event-flood', '--etcd', '--members', '1'], 2, /--etcd needs a value/],
    [['run', 'event-flood', '--members', 'two'], 2, /--members: 'two' is not a whole number from 1 to 9/],
    [['assess', '--peer', 'nowhere'], 2, /peer 'nowhere' is not HOST:PORT/],
    [['run', 'event-flood', '--peer', '127.0.0.1:1'], 1, /cannot connect to peer 127\.0\.0\.1:1: connection refused/],
    [['run', 'event-flood', '--peer', 'a:1', '--peer-rtt-ms', '1'], 2, /--peer-rtt-ms and --peer cannot be combined/],
    [['advise', '/nope', '--peer-rtt-ms=fast'], 2, /--peer-rtt-ms: 'fast' is not a number/],
    [['run', 'event-flood', '--data-root', '/nope'], 2, /--data-root \/nope does not exist: use an existing directory/],
    [['run', 'event-flood', '--data-root', '/etc/passwd'], 2, /--data-root \/etc\/passwd is not a directory/],
    [['cluster', '--data-dir', '/nope'], 2, /--data-dir \/nope does not exist: use an existing directory/],
    [['cluster', '--data-dir', '/proc'], 1, /cannot create a data directory in \/proc/],
    // Rejected before the measurement, because its result could not be stored.
    [
      ['run', 'event-flood', '--output', '/etc/passwd'],
      1,
      /cannot store runs under \/etc\/passwd: it is not a directory/,
    ],
    [['run', 'event-flood', '--output', '/proc/no/runs'], 1, /cannot store runs under \/proc\/no\/runs: .* --output/],
    [['assess', '--output', '/etc/passwd/runs'], 1, /under \/etc\/passwd\/runs: a part of the path is not a directory/],
  ])('rejects %j with a one-line error', async (argv, exitCode, message) => {
    const outcome = await runCli(argv);
    expect(outcome.stderr).toMatch(message);
    expect(outcome.exitCode).toBe(exitCode);
    expect(outcome.stdout).toBe('');
    const said = outcome.stderr
      .trimEnd()
      .split('\n')
      .filter((line) => line.startsWith('etcdmark: '));
    expect(said).toHaveLength(1);
  });

  it('reports an interruption before anything was measured', async () => {
    const outcome = await runCli(['run', 'event-flood', '--members', '1', '--output', join(directory, 'runs')], {
      signal: AbortSignal.abort('SIGINT'),
    });
    expect(outcome.stderr).toMatch(/^etcdmark: interrupted before anything was measured$/m);
    expect(outcome.exitCode).toBe(130);
  });

  it.each<[string, string, RegExp]>([
    ['unknown-key.yaml', 'kind: x\n', /unknown key "kind"; allowed: schemaVersion, name/],
    ['unknown-unit.yaml', storm.replace('200/s', '200/fortnight'), /unknown unit "\/fortnight".*\/s, \/min, \/h/],
    ['not.yaml', 'a: [', /is not valid YAML: .* at line 1, column 5\n$/],
    ['text.yaml', 'some words', /text\.yaml is not a profile: expected a YAML mapping with schemaVersion/],
    ['empty.yaml', '', /empty\.yaml is not a profile/],
  ])('rejects the invalid profile %s', async (name, text, message) => {
    const outcome = await runCli(['profiles', 'check', file(name, text)]);
    expect(outcome.stderr).toMatch(message);
    expect(outcome.exitCode).toBe(2);
  });

  it.each<[string, string, number, RegExp]>([
    ['truncated.json', '{"schemaVersion":1,"kind":"run"', 1, /truncated/],
    ['newer.json', '{"schemaVersion":99,"kind":"run"}', 2, /has version 99 .* reads only up to version 1/],
    ['other.json', '{"a":1}', 2, /not a run document/],
  ])('rejects the invalid run file %s', async (name, text, exitCode, message) => {
    const outcome = await runCli(['report', file(name, text)]);
    expect(outcome.stderr).toMatch(message);
    expect(outcome.exitCode).toBe(exitCode);
  });
});
