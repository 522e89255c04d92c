/** No route into a started member reaches the data, the log or the peers of an existing one. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { withControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget } from '../../../../src/harness/measure/cluster/index.ts';
import { MemberProcess } from '../../../../src/harness/measure/cluster/member-process.ts';
import * as trialStart from '../../../../src/harness/measure/cluster/trial-start.ts';
import { runCli } from '../../../support/cli.ts';
import { CONFIG_FORMATS, variableName } from '../../../support/config-files.ts';
import { describeWithPeers, findPeer, peerPath } from '../../../support/peers.ts';

const RELEASED = join(import.meta.dirname, '../../../golden/released/9c4d3be');
const clock = realClock();
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-protected-'));
const stopped = join(folder, 'stopped');
let connections = 0;
const peer = createServer((socket) => {
  connections++;
  socket.destroy();
}).listen(0, '127.0.0.1');
await once(peer, 'listening');
const peerUrl = `http://127.0.0.1:${(peer.address() as AddressInfo).port}`;
afterAll(() => {
  peer.close();
  rmSync(folder, { recursive: true });
});

const DIRECTORIES = { 'data-dir': join(stopped, 'data'), 'wal-dir': join(stopped, 'data/member/wal') };
const OTHERS = {
  name: 'a',
  'log-outputs': join(stopped, 'etcd.log'),
  'initial-advertise-peer-urls': peerUrl,
  'initial-cluster': `a=${peerUrl},b=${peerUrl.replace('127.0.0.1', 'localhost')}`,
  'initial-cluster-state': 'existing',
};
const ALL = { ...DIRECTORIES, ...OTHERS, 'max-wals': '3' };

function write(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}
/** etcd's YAML needs a list. */
const ALL_AS_KEYS = { ...ALL, 'log-outputs': `[${ALL['log-outputs']}]` };
const FILE = write('etcd.yml', CONFIG_FORMATS.yaml(ALL_AS_KEYS));
const variables = (settings: object) => Object.entries(settings).map(([name, value]) => [variableName(name), value]);
const flags = (settings: object) => Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
const etcdFlags = (words: string[]) => words.map((word) => `--etcd-flag=${word}`);

function checksums(): string[] {
  return readdirSync(stopped, { recursive: true, encoding: 'utf8' }).map((name) => {
    const facts = statSync(join(stopped, name));
    const content = facts.isFile() ? readFileSync(join(stopped, name)) : '';
    return `${name} ${facts.mtimeMs} ${createHash('sha1').update(content).digest('hex')}`;
  });
}

/** Lets any trial start finish, and interrupts the command once a later member has written its own WAL. */
async function runUntilStarted(argv: string[]): Promise<string> {
  const start = vi.spyOn(MemberProcess.prototype, 'start');
  const { tryConfigFile } = trialStart;
  let isTrying = false;
  vi.spyOn(trialStart, 'tryConfigFile').mockImplementation(async (...args) => {
    isTrying = true;
    const trial = await tryConfigFile(...args);
    start.mockClear();
    isTrying = false;
    return trial;
  });
  const stop = new AbortController();
  const hasWal = ({ dataDir }: MemberProcess) => statSync(join(dataDir, 'member/wal'), { throwIfNoEntry: false });
  const timer = setInterval(
    () => !isTrying && start.mock.contexts.length > 0 && start.mock.contexts.every(hasWal) && stop.abort(),
    5,
  );
  const { stdout, stderr } = await runCli(argv, { signal: stop.signal }).finally(() => clearInterval(timer));
  return stop.signal.aborted ? 'started' : stdout + stderr;
}

describeWithPeers(['etcd'], 'a stopped member', () => {
  let before: string[];
  beforeAll(async () => {
    const target = await startTarget({ kind: 'etcd', binary: peerPath('etcd'), members: 1 }, { clock });
    await target.faults!.terminate('member-1');
    cpSync(target.members[0]!.dataDir!, DIRECTORIES['data-dir'], {
      recursive: true,
      filter: (path) => !path.endsWith('.tmp'),
    });
    await target.stop();
    writeFileSync(OTHERS['log-outputs'], 'stopped\n');
    // Most of a new WAL segment is preallocated space, which is slow to hash.
    for (const name of readdirSync(DIRECTORIES['wal-dir'])) truncateSync(join(DIRECTORIES['wal-dir'], name), 65_536);
    before = checksums();
  });
  afterEach(() => {
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
  });

  const etcd = findPeer('etcd')!;
  const shared = ['--live-etcd-at-risk', `--output=${folder}/out`];
  const load = [...shared, `--etcd=${etcd}`, '--members=1', '--duration=1s'];
  const run = (...words: string[]) => ['run', 'event-flood', ...load, ...words];
  const assess = (...words: string[]) => ['assess', folder, '--probe-duration=1s', ...load, ...words];
  const cluster = (...words: string[]) => ['cluster', '--members=1', ...words];
  const gate = (...words: string[]) => {
    const side = [etcd, ...words].join(' ');
    return ['gate', ...shared, '--profile=gate/one-writer', `--baseline=${side}`, `--candidate=${side} --max-wals=4`];
  };
  const profile = (settings: object): string => {
    const text = readFileSync(join(import.meta.dirname, '../../../../profiles/mixed-read-write.yaml'), 'utf8');
    return write(`${Object.keys(settings)[0]}.yaml`, `${text}\nmemberFlags: ${JSON.stringify(flags(settings))}`);
  };
  const routes = (settings: object): [string, string[]][] => [
    ...[run, assess].flatMap((command): [string, string[]][] => [
      [`${command.name} with flags`, command(...etcdFlags(flags(settings)))],
      [
        `${command.name} with space-separated flag values`,
        command(...etcdFlags(Object.entries(settings).flatMap(([name, value]) => [`-${name}`, value]))),
      ],
    ]),
    ['gate with flags', gate(...flags(settings))],
    ['gate with environment variables', gate(...variables(settings).map((pair) => pair.join('=')))],
    ['gate with a profile', [...gate(), `--profile=${profile(settings)}`]],
    ['run with a profile', ['run', profile(settings), ...load]],
  ];
  const expectUntouched = async (argv: string[], outcome = /^started$/): Promise<void> => {
    expect(await runUntilStarted(argv)).toMatch(outcome);
    expect([checksums(), connections]).toEqual([before, 0]);
  };

  for (const [name, path] of Object.entries(DIRECTORIES)) {
    it.each(routes({ [name]: path }))(`keeps its ${name} untouched, because that path is rejected by %s`, (_, argv) =>
      expectUntouched(argv, /holds the data of an etcd member/),
    );
  }

  it.each(routes(OTHERS))('keeps its log file and peers untouched when they are passed through %s', (_, argv) =>
    expectUntouched(argv),
  );

  it.each([
    ...routes({ 'config-file': FILE }),
    ['run --config-file', run('--config-file', FILE)],
    ['assess --config-file', assess('--config-file', FILE)],
    [
      'a disk comparison',
      ['run', 'event-flood', ...shared, '--members=1', '--disk-model=gp3,io2', '--config-file', FILE],
    ],
    ['cluster', cluster(`--etcd-flag=--config-file=${FILE}`)],
  ])('is untouched if its configuration file is passed to %s', (_, argv) => expectUntouched(argv));

  it.each(Object.entries(CONFIG_FORMATS))(
    'is untouched by the trial start and the gate of a %s file',
    (name, format) => {
      const file = write(name, format(name === 'yaml' || name === 'k3s' ? ALL_AS_KEYS : ALL));
      return expectUntouched(
        gate(`config=${file}`),
        { quotedYaml: /unmarshal/, talos: /allow/, talosMember: /allow/ }[name],
      );
    },
  );

  it('is untouched by a trial start in which a flag without a value takes the next one', () => {
    const file = write(
      'flags',
      flags(ALL)
        .map((flag) => `--metrics ${flag}`)
        .join('\n'),
    );
    return expectUntouched(
      ['gate', ...shared, `--baseline=${etcd} config=${file}`, `--candidate=${etcd} config=${file}`],
      /PASS/,
    );
  });

  it('is untouched if `etcdmark cluster` inherits its data directory as an etcdmark variable', () => {
    const env = { ETCDMARK_ETCD_FLAG: `--data-dir=${DIRECTORIES['data-dir']}` };
    return expect(runCli(cluster('--etcd-flag=--max-wals=4'), { env })).resolves.toMatchObject({
      stderr: expect.stringContaining('holds the data'),
    });
  });

  it.each([
    run(),
    assess('--etcd-flag=--max-wals=4'),
    cluster(),
    gate(),
    ['advise', join(RELEASED, 'run'), '--verify', '--live-etcd-at-risk', `--etcd=${etcd}`],
    ['backup', 'check', write('backup.db', gunzipSync(readFileSync(join(RELEASED, 'snapshot.db.gz'))))],
  ])('is untouched if `etcdmark %s` inherits the member’s environment variables', (...argv) => {
    for (const [name, value] of variables({ ...ALL, 'config-file': FILE })) vi.stubEnv(name, value);
    return expectUntouched(argv);
  });
});

describeWithPeers(['etcd'], 'an empty --data-dir and --wal-dir', () => {
  it.each(['etcd', 'bundled'] as const)('hold the data of a %s member, and are emptied on stop', async (kind) => {
    const directories = { 'data-dir': join(folder, `${kind}-data`), 'wal-dir': join(folder, `${kind}-wal`) };
    const entries = () => Object.values(directories).map((path) => readdirSync(path, { recursive: true }).join());
    for (const path of Object.values(directories)) mkdirSync(path);
    const target = await startTarget(
      { kind, binary: peerPath('etcd'), members: 1, flags: flags(directories) },
      { clock },
    );
    const put = () =>
      withControl(target.connection, async (control) => Number((await control.put({ key: 'a' })).header!.revision));
    try {
      expect(entries()).toEqual([expect.stringContaining('member-1/member'), expect.stringContaining('.wal')]);
      const revisions = [await put()];
      for (const step of ['save', 'reset', 'clear'] as const) revisions.push(await target.data![step]().then(put));
      expect(revisions).toEqual([2, 3, 3, 2]);
    } finally {
      await target.stop();
    }
    expect(entries()).toEqual(['', '']);
  });
});
