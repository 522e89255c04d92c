/**
 * An option that is given has an effect, is refused, or is named as unused. Each call is made once as it is, and once more with each
 * option of its command. Nothing is measured, so a call lists in `later` what shows only in a measurement.
 */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { defineCommand, type Command } from '../../../src/harness/cli/command.ts';
import { parseRawValues } from '../../../src/harness/cli/command-line.ts';
import { GLOBAL_OPTIONS } from '../../../src/harness/cli/global-options.ts';
import { resolveSubcommand } from '../../../src/harness/cli/group.ts';
import { runProgram } from '../../../src/harness/cli/program.ts';
import { unusedOptionWarnings } from '../../../src/harness/measure/setup/options/conflicts.ts';
import { isPositional, toggle, withRules, type Option } from '../../../src/harness/measure/setup/options/options.ts';
import { TextStream } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';

const RELEASED = join(import.meta.dirname, '../../golden/released/9c4d3be');
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-options-'));
const out = join(folder, 'out');
const server = createServer((_, response) => response.writeHead(404).end()).listen(0, '127.0.0.1');
await once(server, 'listening');
const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;

/** Has one node and no pods, writes down what it is asked, and refuses the Job. */
const KUBECTL = `#!/bin/sh
echo "$*" >> ${out}/kubectl
case "$*" in
  *create*) cat >> ${out}/kubectl; exit 1 ;;
  *"get nodes"*) echo '{"items":[{"metadata":{"name":"a"},"spec":{},"status":{"conditions":[{"type":"Ready","status":"True"}]}}]}' ;;
  *) echo '{"items":[]}' ;;
esac
`;

beforeAll(() => {
  writeFileSync(join(folder, 'kubectl'), KUBECTL, { mode: 0o700 });
  writeFileSync(join(folder, 'ssh'), `#!/bin/sh\necho "$*" >> ${out}/ssh; exit 1\n`, { mode: 0o700 });
  // The header of a program for x86_64 is enough to be sent.
  writeFileSync(join(folder, 'program'), Buffer.from('\x7fELF'.padEnd(18) + '\x3e\0', 'latin1'));
  writeFileSync(join(folder, 'backup.db'), gunzipSync(readFileSync(join(RELEASED, 'snapshot.db.gz'))));
  writeFileSync(join(folder, 'text'), 'a');
  cpSync(RELEASED, folder, { recursive: true });
  vi.stubEnv('PATH', `${folder}:/usr/bin:/bin`);
});

afterAll(() => {
  vi.unstubAllEnvs();
  server.close();
  rmSync(folder, { recursive: true });
});

const wordsOf = (text: string): string[] => text.replaceAll('@', `${folder}/`).split(/\s+/).filter(Boolean);

/** A valid value that is not the default, for each option that takes one: by command and flag, by flag, or by placeholder. */
const VALUES = new Map(
  wordsOf(`N=7 NUMBER=0.7 N%=7% N/min=7/min DURATION=7s SIZE=7GB NAME=seven NAME=VALUE=a=7 FILE=@text PATH=/seven DIRECTORY=@out
    HOST:PORT=${address} HOST:PORT,...=${address} URL,...=http://${address} URL=http://${address} HOST,...=seven NAME,...=seven
    NAME:PASSWORD=a:7 PREFIX=/seven IMAGE=seven LABEL=a=7 TAINT=seven PROFILE=event-flood MODEL=io2 MODEL,...=io2 RUN=@run BINARY=@text
    FLAG=--heartbeat-interval=70 BUDGET=7ms VERSION=3.5 SLO=p99<7ms REGEX=seven KIND=plan RECIPE=wal SIDE=@text FOLDER=@run
    --set=jobs=7 --sweep=jobs=7,8 --limit=peerRttP99=7ms --distribution=k3s --neighbour=log-writer --record-sizes=700:1 --client=grpc-js
    --plan=@plan.json --snapshot=@backup.db --previous=@backup.db --from-fio=@inputs/fio.txt --log=@inputs/etcd.log
    --metrics=@inputs/metrics.txt --apiserver=@inputs/apiserver.txt --prices=@prices.yaml --rules=@rules.yaml
    --accepted=@accepted.yaml --executable=@program --object=secrets=7000:7kB --what-if=nodes=70 --provider=gcp
    --until=2020-01-01T00:00:00Z --selector=job=seven --add=e7=http://${address} --format=markdown --turn=0
    --auto-compaction-mode=revision --auto-compaction-retention=1m --growth=7% plan--label=seven
    --heartbeat-interval=700 --election-timeout=7000 --instance=m6i.large
    alerts--format=grafana advise--format=flags report--format=text`).map((pair): [string, string] => {
    const [, name, value] = /^(NAME=VALUE|[^=]+)=(.*)$/.exec(pair)!;
    return [name!, value!];
  }),
);

function wordOf(command: string, { flag, placeholder, writes }: Option): string {
  if (placeholder === undefined) return flag;
  const value = writes ? join(out, 'new') : (VALUES.get(command + flag) ?? VALUES.get(flag) ?? VALUES.get(placeholder));
  if (value === undefined) throw new Error(`${command} ${flag} needs an entry in VALUES`);
  return `${flag}=${value}`;
}

/** They concern stderr and terminals, or allow something that need not come up. */
const GENERAL = /^--(quiet|verbose|color|debug|force|allow-.*|live-etcd-at-risk|skip-hash-check)$/;

interface Call {
  readonly line: string;
  /** Ctrl-C is pressed before it starts. */
  readonly isInterrupted?: true;
  readonly later?: string;
  /** Options that would start a measurement, or that this input cannot show. */
  readonly others?: string;
}

const CLUSTER = '--nodes --pods --database-size --profile --set --jobs --peer-rtt-ms';
const CONNECTION = '--cacert --cert --key --insecure-skip-tls-verify --user --metrics-endpoints --etcd-prefix';
const FILES = '--report --junit --markdown';
const OF_FLEET = `${CLUSTER} --plan --budget --strict-commits --strict-host --warn-above-ms --accept --duration --details --json ${FILES}`;
const TIMEOUTS = '--heartbeat-interval --election-timeout';
const OF_LOAD = `${CLUSTER} ${CONNECTION} ${TIMEOUTS} --quota --duration --rate-scale --seed --client --generators --label --peer --strict-commits --json`;

const CALLS: readonly Call[] = [
  { line: 'fleet probe --kubernetes --print-yaml' },
  { line: 'fleet probe --kubernetes --print-yaml --storage-class=a' },
  { line: 'fleet probe --kubernetes', later: `${OF_FLEET} --all-at-once --peer-port` },
  {
    line: 'fleet probe --kubernetes --storage-class=a',
    later: `${CLUSTER} --budget --strict-commits --strict-host --warn-above-ms --accept --details`,
  },
  {
    line: 'fleet probe --hosts=a --executable=@program',
    later: `${OF_FLEET} --all-at-once --peer-port --require-mount`,
  },
  { line: 'fleet clean @none', isInterrupted: true },
  { line: 'fleet watch @out --port=0', isInterrupted: true },
  { line: 'probe --from-fio=@inputs/fio.txt', later: '--turn --confidence --label' },
  { line: 'probe @out --record-facts=@out/facts' },
  { line: 'run @profiles/parameters.yaml --dry-run', later: '--seed --snapshot' },
  {
    line: `run event-flood --endpoints=${address} --output=@out`,
    isInterrupted: true,
    later: `${OF_LOAD} --prefix --dry-run --find-knee --slo --hosts --kubernetes --only-thresholds --details ${FILES}`,
  },
  { line: `assess --endpoints=${address} --output=@out`, isInterrupted: true, later: `${OF_LOAD} --details ${FILES}` },
  {
    line: 'gate --baseline=@none --self-test=1',
    isInterrupted: true,
    later: `${CLUSTER} --snapshot --tls --link-rtt-ms --disk-model --time-budget --rules --accepted --releases --seed --label --history --generators --quota`,
  },
  { line: 'plan --nodes=3 --disk=gp3 --details' },
  { line: 'plan --apiserver=@inputs/apiserver.txt --disk=gp3 --json' },
  {
    line: 'diagnose --offline --log=@inputs/etcd.log --metrics=@inputs/metrics.txt --json',
    others: '--limit --strict-commits',
  },
  {
    line: `learn --endpoints=${address} --output=@out/a.yaml`,
    isInterrupted: true,
    later: `${CONNECTION} --apiserver --for --max-mib-per-s --json`,
  },
  { line: 'backup check @text', later: '--previous --min-share --etcd --data-root --user --details' },
  { line: 'runbook' },
  {
    line: `runbook defragment --endpoints=${address}`,
    later: `${CONNECTION} --distribution --data-dir --wal-dir --run --json`,
  },
  { line: 'cluster --members=1', isInterrupted: true, later: '--port --data-dir --etcd-flag --json' },
  { line: 'alerts' },
  { line: 'alerts --format=prometheus-rule --json' },
  { line: 'compare --history=@run @run', others: '--machine-changed' },
  { line: 'report @run --json' },
  { line: 'report --schema=probe', others: '--json' },
  { line: 'advise @run', others: '--verify' },
  { line: 'profiles' },
  { line: 'disks' },
  { line: 'completion bash' },
];

const flagsIn = (note: string): string[] => note.split(' not used ')[0]!.split(/[ ,]+/);

/** Random names, free ports and times. */
const VARYING = /[0-9a-f]{8,}|localhost:\d+|T\d\d:[\d:.]+Z| · .*/g;

/** All that can be seen of a call, and apart from that the lines that name unused options. */
async function outcomeOf(argv: readonly string[], call: Call, commands: readonly Command[]) {
  rmSync(out, { recursive: true, force: true });
  mkdirSync(out);
  const [stdout, stderr] = [new TextStream(), new TextStream()];
  const signal = call.isInterrupted ? AbortSignal.abort() : new AbortController().signal;
  // Without `argv`, no result repeats the option in its command line.
  const loaders = Object.fromEntries(commands.map((one) => [one.name, async () => one]));
  const exitCode = await runProgram(argv, { stdout, stderr, argv: [], version: '0', env: {}, signal }, loaders);
  const files = readdirSync(out, { recursive: true, encoding: 'utf8' }).filter((name) =>
    statSync(join(out, name)).isFile(),
  );
  const written = files.map((name) => (name === 'facts' ? name : readFileSync(join(out, name), 'utf8')));
  const lines = stderr.text.split('\n');
  const named = lines.filter((line) => line.includes(' not used '));
  const rest = lines.filter((line) => !named.includes(line));
  const seen = [exitCode, stdout.text, ...rest, ...written].join('\n').replaceAll(VARYING, '');
  return { seen, named: named.flatMap(flagsIn), isRefused: exitCode === 2 };
}

/** What is wrong with the options of this call. */
async function faultsOf(call: Call, commands = COMMANDS): Promise<string[]> {
  const argv = wordsOf(call.line);
  const command = commands.find((one) => one.name === argv[0])!;
  const { name, options } = command;
  const own = resolveSubcommand(command, argv.slice(1));
  const usual = await outcomeOf(argv, call, commands);
  expect(usual.isRefused, usual.seen).toBe(false);
  // Otherwise every option would seem to have an effect.
  expect((await outcomeOf(argv, call, commands)).seen).toBe(usual.seen);
  const left = [...wordsOf(call.others ?? ''), ...argv.map((word) => word.split('=')[0])];
  const table = { ...options, ...GLOBAL_OPTIONS };
  const all = Object.values<Option>(table).filter(
    (one) => !isPositional(one) && !GENERAL.test(one.flag) && !left.includes(one.flag),
  );
  // The options of other subcommands are refused, so each needs a call of its own.
  const ownFlags = Object.values<Option>({ ...(!own.subcommands && own.options), ...GLOBAL_OPTIONS }).map(
    ({ flag }) => flag,
  );
  const listed = all.filter(
    (one) =>
      ownFlags.includes(one.flag) &&
      unusedOptionWarnings(parseRawValues(table, [...argv.slice(1), wordOf(name, one)], name)).some((text) =>
        flagsIn(text).includes(one.flag),
      ),
  );
  const later = all.filter(({ flag }) => wordsOf(call.later ?? '').includes(flag));
  const faults = later.filter((one) => listed.includes(one)).map(({ flag }) => `${flag} is named, but used later`);
  // One call is enough for all that are named, unless one of them is refused or has an effect.
  const together = await outcomeOf([...argv, ...listed.map((one) => wordOf(name, one))], call, commands);
  const cleared = listed.filter(({ flag }) => together.seen === usual.seen && together.named.includes(flag));
  for (const one of all.filter((each) => !later.includes(each) && !cleared.includes(each))) {
    const word = wordOf(name, one);
    // A refusal must be for the option, and not for its value.
    one.read([word.slice(one.flag.length + 1) || 'true']);
    const { seen, named } = await outcomeOf([...argv, word], call, commands);
    const isNamed = named.includes(one.flag) && !usual.named.includes(one.flag);
    if (isNamed && seen !== usual.seen) faults.push(`${one.flag} is named as unused, but has an effect`);
    if (!isNamed && seen === usual.seen) faults.push(`${one.flag} is dropped in silence`);
  }
  return faults;
}

it('has a test case for every command', () => {
  const called = new Set(['serve', ...CALLS.map(({ line }) => line.split(' ')[0])]);
  expect(COMMANDS.map(({ name }) => name).filter((name) => !called.has(name))).toEqual([]);
});

it.each(CALLS.map((call) => [call.line.replace(address, 'HOST:PORT'), call] as const))(
  '%s does not silently ignore any option',
  async (_, call) => {
    const faults = await faultsOf(call);
    expect(faults, faults.join('; ')).toEqual([]);
  },
);

it('detects a silently ignored option, and an option wrongly reported as unused', async () => {
  const options = {
    forgotten: toggle('--forgotten', ''),
    image: withRules(toggle('--image', ''), { usedWith: ['--kubernetes'] }),
  };
  const run = ({ image, json }: { image: boolean; json: boolean }): Promise<number> =>
    Promise.resolve(image || json ? 3 : 0);
  const planted = defineCommand({ name: 'planted', summary: '', examples: [], options, run });
  expect(await faultsOf({ line: 'planted' }, [planted])).toEqual([
    '--forgotten is dropped in silence',
    '--image is named as unused, but has an effect',
  ]);
});
