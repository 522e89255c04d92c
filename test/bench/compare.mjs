// Compares the bundled server with etcd 3.6 in a table: latency, CPU time, memory, throughput, compaction and start.
//
//   npm run bench [-- --full] [--only profiles,puts,history] [--rounds N] [--seconds N] [--etcd VERSION-OR-PATH] [--cold]
//
// Sections for --only:
//   profiles  the three headline profiles, one after the other on three members
//   puts      puts with etcd's own load tool on three members: one client, fixed rates, 100 and 1,000 clients, then the memory
//   history   the same tool on one member: 100 and 1,000 clients, then the compaction of a million revisions
//
// The two servers are measured in turn, in new processes each time. Both first get the warm-up that etcdmark gives to members before a
// load; --cold leaves it out. Three rounds with runs of 10 seconds take almost 15 minutes. --full makes ten rounds and adds the 95 %
// interval of each ratio. `npm run peers -- 3.6.18` and `npm run peers -- load-tool` build what the comparison needs.
//
// The exit code is 0 if every target is met, otherwise 1. Use an idle machine: neighbours slow both servers, but not equally.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import process from 'node:process';
import { performance } from 'node:perf_hooks';
import { setTimeout } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { realClock } from '../../dist/common/platform/clock.js';
import { connectControl } from '../../dist/harness/measure/cluster/control/index.js';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { ascending, median, quantileRanks } from '../../dist/harness/base/stats/index.js';
import { loadProfile, warmUp } from '../../dist/harness/measure/runner/index.js';
import { runProfile } from '../../dist/harness/measure/runner/run-profile.js';
import { etcdOf, LOAD_TOOL } from '../peers/peers.mjs';
import { cpuSecondsOf, leaderOf, memoryOf } from './support/server-target.mjs';

const run = promisify(execFile);
const clock = realClock();
const MIB = 2 ** 20;
const HUNDRED_THOUSAND = 100_000;
const MILLION = 1_000_000;
const PUTS_PER_TXN = 100;
/** How long a member may take to give memory back after the load. */
const IDLE_MS = 5000;
const READY_MS = 60_000;
const KINDS = ['etcd', 'bundled'];

/** Highest or lowest ratio bundled / etcd that counts as reached. Source: the project's own goals. */
const AS_FAST = { most: 1 };
const AS_SMALL = { most: 1.3 };
const TWICE = { least: 2 };
/** In --full, the worse end of the interval may be this much beyond the target. */
const TOLERANCE = 1.15;

const PROFILES = ['kubectl-apply-storm', 'ci-200-jobs', 'event-flood'];
const RATES = [100, 400, 1000];
const CROWDS = [100, 1000];

const { values } = parseArgs({
  options: {
    full: { type: 'boolean', default: false },
    only: { type: 'string' },
    rounds: { type: 'string' },
    seconds: { type: 'string', default: '10' },
    etcd: { type: 'string', default: '3.6.18' },
    cold: { type: 'boolean', default: false },
  },
});
const rounds = Number(values.rounds ?? (values.full ? 10 : 3));
const seconds = Number(values.seconds);
if (!Number.isInteger(rounds) || rounds < 1) fail(`--rounds: '${values.rounds}' is not a whole number above 0`);
if (!(seconds >= 1)) fail(`--seconds: '${values.seconds}' is not a number of at least 1`);

/** Every row of the table in order: its name, unit, target and its figures by server. */
const rows = new Map();

/** Without a value it only makes the row: etcd measures round trips so rarely that a short run may have none. */
function note(kind, name, unit, target, value) {
  if (!rows.has(name)) rows.set(name, { unit, target, etcd: [], bundled: [] });
  if (value !== undefined) rows.get(name)[kind].push(value);
}

const SECTIONS = {
  profiles: () => inTurn(profilesOn),
  puts: () => inTurn(putsOn),
  history: () => inTurn(historyOn),
};

const wanted = values.only?.split(',') ?? Object.keys(SECTIONS);
const unknown = wanted.find((name) => !(name in SECTIONS));
if (unknown !== undefined) fail(`--only: '${unknown}' is not one of ${Object.keys(SECTIONS).join(', ')}`);
let binary;
try {
  binary = etcdOf(values.etcd);
} catch (error) {
  fail(error.message);
}
if (wanted.some((name) => name !== 'profiles') && !existsSync(LOAD_TOOL))
  fail("etcd's load tool is missing: build it with npm run peers -- load-tool");

const startMs = performance.now();
let round = 0;
for (; round < rounds; round++) {
  for (const name of wanted) {
    progress(name);
    await SECTIONS[name]();
  }
}
print();

function fail(message) {
  console.error(message);
  process.exit(2);
}

function progress(section) {
  const minutes = ((performance.now() - startMs) / 60_000).toFixed(1);
  process.stderr.write(`round ${round + 1} of ${rounds}, ${section} (${minutes} min)\n`);
}

/** Measures both servers. The first one changes with each round. */
async function inTurn(measure) {
  for (const kind of round % 2 === 0 ? KINDS : KINDS.toReversed()) await measure(kind);
}

async function withCluster(kind, members, body) {
  const begunMs = performance.now();
  const spec = kind === 'etcd' ? { kind, binary } : { kind };
  const flags = ['--snapshot-count=10000', '--quota-backend-bytes=8589934592'];
  const target = await startTarget({ ...spec, members, flags }, { clock, readyTimeoutMs: READY_MS });
  const control = connectControl({ ...target.connection, timeoutMs: READY_MS });
  try {
    await control.put({ key: 'first' });
    if (members === 3) {
      note(kind, 'Start of three members to the first write', 's', AS_FAST, (performance.now() - begunMs) / 1000);
    }
    if (!values.cold) await warmUp(target, { clock });
    await body(target, control);
  } finally {
    control.close();
    await target.stop();
  }
}

function profilesOn(kind) {
  return withCluster(kind, 3, async (target) => {
    for (const name of PROFILES) await profileOn(kind, target, name);
  });
}

async function profileOn(kind, target, name) {
  // Pods that started in the last second would run for another quarter of a minute.
  const end = new AbortController();
  const { total, server } = await runProfile({
    profile: loadProfile(name),
    target,
    seed: 1 + round,
    client: 'lean',
    clock,
    durationS: seconds,
    prefix: `/${name}`,
    leaveKeys: true,
    signal: end.signal,
    onProgress: ({ elapsedS, totalS }) => elapsedS >= totalS && end.abort(),
  });
  const rate = `${name}, ${total.ratePerS.toFixed(0)}/s`;
  // The rate differs a little between runs, so only the first one names the row.
  const title = rowTitle(name, rate);
  note(kind, `${title}: response p50`, 'ms', AS_FAST, total.responseMs.p50);
  note(kind, `${title}: response p99`, 'ms', AS_FAST, total.responseMs.p99);
  note(kind, `${title}: CPU per request`, 'ms', AS_FAST, server.cpuUsPerOp / 1000);
  note(kind, `${title}: round trip between members p99`, 'ms', { below: 1 }, server.peerRttMs?.p99);
}

function rowTitle(name, title) {
  return [...rows.keys()].find((row) => row.startsWith(name))?.split(':')[0] ?? title;
}

function putsOn(kind) {
  return withCluster(kind, 3, async (target, control) => {
    const endpoint = await leaderOf(target, control);
    const lone = await load(endpoint, { clients: 1, total: 200 * seconds });
    note(kind, 'One client, puts: p50', 'ms', AS_FAST, lone.p50Ms);
    note(kind, 'One client, puts: p99', 'ms', AS_FAST, lone.p99Ms);
    for (const rate of RATES) {
      const total = (rate * seconds) / 2;
      const cpuS = cpuSecondsOf(target);
      await load(endpoint, { clients: 100, total, rate });
      note(kind, `CPU per put at ${rate}/s`, 'ms', AS_FAST, ((cpuSecondsOf(target) - cpuS) / total) * 1000);
    }
    for (const clients of CROWDS) {
      const { perSecond } = await load(endpoint, { clients, total: HUNDRED_THOUSAND / 2 });
      note(kind, `Three members, ${clients} clients: puts`, '/s', TWICE, perSecond);
    }
    note(kind, 'Memory of a member after 100,000 puts', 'MiB', AS_SMALL, memoryOf(target).rss / MIB);
    await setTimeout(IDLE_MS);
    note(kind, 'Memory 5 s later', 'MiB', AS_SMALL, memoryOf(target).rss / MIB);
  });
}

function historyOn(kind) {
  return withCluster(kind, 1, async (target, control) => {
    const [endpoint] = target.endpoints;
    for (const clients of CROWDS) {
      const { perSecond } = await load(endpoint, { clients, total: HUNDRED_THOUSAND });
      note(kind, `One member, ${clients} clients: puts`, '/s', TWICE, perSecond);
    }
    await writeRevisions(control, MILLION - CROWDS.length * HUNDRED_THOUSAND);
    const { header } = await control.range({ key: 'first' });
    const begunMs = performance.now();
    await control.compact({ revision: header.revision, physical: true });
    note(kind, 'Compaction of a million revisions', 's', AS_FAST, (performance.now() - begunMs) / 1000);
  });
}

/** In transactions, which take a fraction of the time of single puts. */
async function writeRevisions(control, count) {
  const value = Buffer.alloc(256, 'v');
  const puts = (from) =>
    Array.from({ length: PUTS_PER_TXN }, (_, i) => ({ requestPut: { key: `key-${from + i}`, value } }));
  let next = 0;
  const write = async () => {
    while (next < count) {
      const from = next % HUNDRED_THOUSAND;
      next += PUTS_PER_TXN;
      await control.txn({ success: puts(from) });
    }
  };
  await Promise.all([write(), write(), write(), write()]);
}

function print() {
  const table = [...rows].map(([name, row]) => ({ name, ...row, ...judged(row) }));
  const missed = table.filter(({ isMet }) => !isMet).length;
  const version = values.etcd === binary ? binary : `etcd ${values.etcd}`;
  console.log(
    missed === 0
      ? `The bundled server beats ${version} everywhere: all ${table.length} targets are met.`
      : `The bundled server does not beat ${version} everywhere: ${missed} of ${table.length} targets are missed.`,
  );
  const state = values.cold ? 'new members' : 'members after a warm-up';
  console.log(`Medians of ${rounds} rounds with runs of ${seconds} s on ${state}, on this machine at this time.\n`);
  const width = Math.max(...table.map(({ name }) => name.length));
  const line = (name, etcd, bundled, ratio, target) =>
    `${name.padEnd(width)} ${etcd.padStart(12)} ${bundled.padStart(12)} ${ratio.padStart(7)}  ${target}`;
  console.log(line('', 'etcd', 'bundled', 'ratio', 'target'));
  for (const { name, etcd, bundled, unit, ratio, interval, text, isMet } of table) {
    const figure = (figures) => (figures.length === 0 ? '-' : `${short(median(figures))} ${unit}`);
    const range = interval === undefined ? '' : `  [${interval.low.toFixed(2)}, ${interval.high.toFixed(2)}]`;
    console.log(
      line(
        name,
        figure(etcd),
        figure(bundled),
        ratio?.toFixed(2) ?? '-',
        `${text} ${isMet ? 'met' : 'MISSED'}${range}`,
      ),
    );
  }
  process.exitCode = missed === 0 ? 0 : 1;
}

/** The ratio bundled / etcd of a row, its interval in a full run, and whether both meet the target. */
function judged({ etcd, bundled, target }) {
  const { least, most, below } = target;
  if (below !== undefined) return { text: `< ${below} ms`, isMet: median(bundled) < below };
  const ratios = bundled.map((figure, i) => figure / etcd[i]);
  const ratio = median(ratios);
  const interval = values.full ? medianInterval(ratios) : undefined;
  if (least === undefined) {
    const isMet = ratio <= most && (interval === undefined || interval.high <= most * TOLERANCE);
    return { ratio, interval, text: `≤ ${most.toFixed(1)}`, isMet };
  }
  const isMet = ratio >= least && (interval === undefined || interval.low >= least / TOLERANCE);
  return { ratio, interval, text: `≥ ${least.toFixed(1)}`, isMet };
}

/** The 95 % interval; undefined with less than six rounds. */
function medianInterval(ratios) {
  const sorted = ascending(ratios);
  const { lower, upper } = quantileRanks(ratios.length, 0.5, 0.05);
  const [low, high] = [sorted[lower - 1], sorted[upper - 1]];
  return low === undefined || high === undefined ? undefined : { low, high };
}

function short(value) {
  return value >= 1000 ? value.toFixed(0) : value.toPrecision(3);
}

/** Puts of 256 bytes with etcd's own load tool. */
async function load(endpoint, { clients, total, rate = 0 }) {
  const connections = Math.min(clients, 100);
  const { stdout } = await run(
    LOAD_TOOL,
    [
      `--endpoints=${endpoint}`,
      `--conns=${connections}`,
      `--clients=${clients}`,
      '--precise',
      'put',
      `--total=${total}`,
      `--rate=${rate}`,
      '--key-size=16',
      '--val-size=256',
      `--key-space-size=${HUNDRED_THOUSAND}`,
    ],
    { maxBuffer: 16 * MIB },
  );
  const number = (pattern) => Number(pattern.exec(stdout)?.[1]);
  const result = {
    perSecond: number(/Requests\/sec:\s+([\d.e+-]+)/),
    p50Ms: number(/\b50% in ([\d.e+-]+) secs/) * 1000,
    p99Ms: number(/\b99% in ([\d.e+-]+) secs/) * 1000,
  };
  if (!(result.perSecond > 0)) throw new Error(`the load tool printed no rate:\n${stdout}`);
  return result;
}
