// Times every command through the command line, the executable and the library, on a usual input and on one ten times as large.
//
//   npm run build:executable && npm run bench -- commands [only the rows that match this regular expression]
//
// Each cell has the seconds for the two inputs, from one call each. A server is timed until it is ready, and the library after its import.
// Fails if ten times the input takes over ten times as long. Needs `npm run peers -- 3.6.18`, and an idle host.
import { on } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { execa } from 'execa';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { freePorts } from '../../dist/harness/measure/cluster/ports.js';
import * as library from '../../dist/harness/index.js';
import { ETCD, scratch } from './support/etcdmark.mjs';
import { putKeys, writeSlowRequestLog } from './support/inputs.mjs';
import { clock } from './support/load.mjs';

const DIST = join(import.meta.dirname, '../../dist');
const NPM = [process.execPath, join(DIST, 'main.js')];
const EXECUTABLE = [join(DIST, 'etcdmark')];
const FACTOR = 10;
/** Pass, inconclusive and fail. */
const VERDICT_EXIT_CODES = [0, 3, 99];
const SERVING = /ready to serve client requests/;

await using running = new AsyncDisposableStack();
process.chdir(scratch);

/** Creates an input on first use, once for each size. */
function perSize(create) {
  const made = new Map();
  return (size) => made.getOrInsertComputed(size, create);
}

const etcdWith = perSize(async (keys) => {
  const target = await startTarget({ kind: 'etcd', binary: ETCD, members: 1, flags: ['--unsafe-no-fsync'] }, { clock });
  running.defer(() => target.stop());
  await putKeys(target.connection, '/registry/secrets/default/', keys);
  return target.endpoints[0];
});

const backupWith = perSize(async (keys) => {
  const file = `${keys}.db`;
  await execa(join(dirname(ETCD), 'etcdctl'), [`--endpoints=${await etcdWith(keys)}`, 'snapshot', 'save', file]);
  return file;
});

const memberFlagsWith = perSize(async (keys) => {
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flags = {
    dataDir: `member-${keys}`,
    listenClientUrls: client,
    advertiseClientUrls: client,
    listenPeerUrls: peer,
  };
  await timeServerS(NPM, toWords('serve', flags), SERVING, () => putKeys({ endpoints: [client] }, '/data/', keys));
  return flags;
});

const logWith = perSize((megabytes) => {
  writeSlowRequestLog(`${megabytes}.log`, megabytes);
  return `${megabytes}.log`;
});

const measuredRun = perSize(() => library.run({ profile: 'event-flood', etcd: ETCD, members: 1, duration: '2s' }));

/** Stores a run that repeats one measured second, and was started `day` days into 2026. */
async function storeRun(directory, seconds, day = 0) {
  const run = await measuredRun();
  const repeat = (entries) => Array.from({ length: seconds }, (_, t) => ({ ...entries[1], t }));
  const startedAt = new Date(Date.UTC(2026, 0, 1 + day)).toISOString();
  const changed = {
    id: startedAt,
    startedAt,
    durationS: seconds,
    series: repeat(run.series),
    samples: repeat(run.samples),
  };
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'run.json'), JSON.stringify({ ...run, ...changed }));
  return directory;
}

const runOf = perSize((seconds) => storeRun(`run-${seconds}`, seconds));
const runsIn = perSize((count) =>
  Promise.all(Array.from({ length: count }, (_, day) => storeRun(`runs-${count}/${day}`, 60, day))),
);

function profileWith(sources) {
  const source = (_, i) => ({
    name: `s${i}`,
    model: 'update',
    object: 'pod',
    arrivals: { kind: 'constant', rate: '5/s' },
  });
  const profile = {
    schemaVersion: 1,
    name: 'many-sources',
    description: 'Updates of pods',
    phases: [{ name: 'load', kind: 'hold', duration: '1m' }],
    objects: { pod: { resource: 'pods', count: 100, preload: 100, size: '1KiB' } },
    sources: Array.from({ length: sources }, source),
  };
  writeFileSync('profile.yaml', JSON.stringify(profile));
  return 'profile.yaml';
}

async function startCluster(options) {
  const cluster = await library.startCluster(options);
  return () => cluster.stop();
}

// This ssh runs its command on this host.
writeFileSync('ssh', '#!/bin/sh\nfor command; do :; done\nexec sh -c "$command"\n', { mode: 0o755 });
process.env.PATH = `${scratch}:${process.env.PATH}`;

const MEMBER = { etcd: ETCD, members: 1, duration: '1s' };
const MIXED = { profile: 'mixed-read-write', duration: '1s', output: 'runs' };
const onEtcd = (options) => async (keys) => ({ endpoints: await etcdWith(keys), ...options });

/**
 * `usual` is the size of the input, if the command has one. `options` are those of the library, and `_` has the arguments. A server
 * prints `ready`. `call` may resolve with a function that stops what it started.
 */
const ROWS = [
  { name: '-h' },
  { name: 'probe', usual: [100, 'nodes'], options: (nodes) => ({ nodes, duration: '1s' }), call: library.probe },
  {
    name: 'assess',
    usual: [20, 'jobs'],
    options: (jobs) => ({ ...MEMBER, profile: 'ci-200-jobs', jobs, probeDuration: '1s', output: 'runs' }),
    call: library.assess,
  },
  {
    name: 'fleet probe',
    usual: [100, 'nodes'],
    options: (nodes) => ({ _: [scratch], hosts: 'node-1', nodes, duration: '1s' }),
  },
  { name: 'fleet watch', options: async () => ({ _: [scratch], port: (await freePorts(1))[0] }), ready: /metrics/ },
  {
    name: 'gate',
    usual: [1_000, 'keys'],
    options: (keys) => ({
      baseline: ETCD,
      candidate: ETCD,
      profile: MIXED.profile,
      set: `keys=${keys}`,
      databaseSize: '0',
      timeBudget: '1s',
    }),
    call: library.gate,
  },
  { name: 'compare', usual: [10, 'runs'], options: async (count) => ({ _: await runsIn(count) }) },
  {
    name: 'compare --history',
    usual: [10, 'runs'],
    options: async (count) => ({ _: [(await runsIn(count)).at(-1)], history: `runs-${count}` }),
  },
  { name: 'plan', usual: [500, 'nodes'], options: (nodes) => ({ nodes, provider: 'aws' }), call: library.plan },
  {
    name: 'plan --snapshot',
    usual: [10_000, 'keys'],
    options: async (keys) => ({ snapshot: await backupWith(keys) }),
    call: library.plan,
  },
  { name: 'learn', usual: [10_000, 'keys'], options: onEtcd({ for: '1s', force: true }) },
  { name: 'disks' },
  {
    name: 'run',
    usual: [10_000, 'keys'],
    options: async (keys) => ({ ...MIXED, endpoints: await etcdWith(0), set: `keys=${keys}`, allowCompaction: true }),
    call: library.run,
  },
  { name: 'diagnose', usual: [10_000, 'keys'], options: onEtcd({ for: '1s' }), call: library.diagnose },
  {
    name: 'diagnose --log',
    usual: [10, 'MB'],
    options: (megabytes) => ({ offline: true, log: logWith(megabytes) }),
    call: library.diagnose,
  },
  { name: 'advise', usual: [60, 's of a run'], options: async (seconds) => ({ _: [await runOf(seconds)] }) },
  { name: 'backup check', usual: [10_000, 'keys'], options: async (keys) => ({ _: [await backupWith(keys)] }) },
  { name: 'runbook defragment', usual: [10_000, 'keys'], options: onEtcd({}) },
  { name: 'alerts' },
  {
    name: 'report',
    usual: [60, 's of a run'],
    options: async (seconds) => ({ _: [await runOf(seconds)], format: 'html' }),
    call: async ({ _: [path], format }) => library.render(await library.readResult(path), format),
  },
  { name: 'profiles check', usual: [10, 'sources'], options: (sources) => ({ _: [profileWith(sources)] }) },
  { name: 'cluster', options: () => ({ members: 3 }), ready: /127\.0\.0\.1/, call: startCluster },
  { name: 'serve', usual: [10_000, 'keys'], options: memberFlagsWith, ready: SERVING },
  { name: 'completion bash' },
];

function toWords(name, { _: positional = [], ...options }) {
  const flags = Object.entries(options).map(([key, value]) => {
    const flag = `--${key.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}`;
    return value === true ? flag : `${flag}=${value}`;
  });
  const [command] = name.split(' --');
  // `run` takes its profile as an argument.
  if (command === 'run') return [command, options.profile, ...flags.filter((flag) => !flag.startsWith('--profile='))];
  return [...command.split(' '), ...positional, ...flags];
}

const spawn = ([file, ...leading], words) => execa(file, [...leading, ...words], { reject: false, all: true });
const secondsSince = (startMs) => (performance.now() - startMs) / 1_000;

async function timeCommandS(program, words) {
  const startMs = performance.now();
  const { exitCode, message } = await spawn(program, words);
  if (!VERDICT_EXIT_CODES.includes(exitCode)) throw new Error(message);
  return secondsSince(startMs);
}

async function timeServerS(program, words, ready, use = () => undefined) {
  const startMs = performance.now();
  const server = spawn(program, words);
  try {
    for await (const [output] of on(server.all, 'data', { close: ['end'] })) {
      if (!ready.test(output)) continue;
      const readyS = secondsSince(startMs);
      await use();
      return readyS;
    }
    throw new Error((await server).all);
  } finally {
    server.kill('SIGINT');
    await server;
  }
}

async function timeCallS(call, options) {
  const startMs = performance.now();
  const outcome = await call(options);
  const tookS = secondsSince(startMs);
  if (typeof outcome === 'function') await outcome();
  return tookS;
}

const printRow = (...cells) => console.log(`| ${cells.map((cell, i) => cell.padEnd(i < 2 ? 18 : 12)).join(' | ')} |`);
printRow('Command', 'Usual input', 'Command line', 'Executable', 'Library', 'Growth');
printRow(...new Array(6).fill('---'));
for (const { name, usual, options = () => ({}), ready, call } of ROWS.filter((row) =>
  row.name.match(process.argv[2]),
)) {
  const inputs = usual ? [usual[0], FACTOR * usual[0]] : [undefined];
  const through = (program) => (given) => (ready ? timeServerS : timeCommandS)(program, toWords(name, given), ready);
  const ways = [
    through(NPM),
    existsSync(EXECUTABLE[0]) && through(EXECUTABLE),
    call && ((given) => timeCallS(call, given)),
  ];
  const timesS = ways.map(() => []);
  for (const size of inputs) {
    const given = await options(size);
    for (const [i, way] of ways.entries()) if (way) timesS[i].push(await way(given));
  }
  const growth = Math.max(0, ...timesS.filter(({ length }) => length > 1).map(([usualS, largeS]) => largeS / usualS));
  if (growth > FACTOR) process.exitCode = 1;
  const cells = timesS.map((own) => own.map((seconds) => seconds.toFixed(1)).join(' → '));
  printRow(name, usual?.join(' ') ?? '', ...cells, usual ? `${growth.toFixed(1)}×` : '');
}
