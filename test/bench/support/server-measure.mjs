// For server.mjs: measures both servers in turn and prints the ratio of their figures.
import { parseArgs } from 'node:util';
import { ratioOf } from '../../../dist/harness/base/stats/index.js';
import { KINDS, startServer } from './server-target.mjs';

const { values } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    only: { type: 'string' },
    rounds: { type: 'string' },
    keys: { type: 'string' },
    revisions: { type: 'string' },
  },
});

export const quick = values.quick;
export const only = values.only?.split(',');
export const ROUNDS = Number(values.rounds ?? (quick ? 5 : 10));
if (!Number.isInteger(ROUNDS) || ROUNDS < 2) {
  console.error(`--rounds: '${values.rounds}' must be a whole number of at least 2`);
  process.exit(2);
}
/** For slow measurements: restarts and compactions. */
export const FEW_ROUNDS = Math.min(ROUNDS, 5);
/** The value of --keys, or the section's default. */
export const keysOr = (usual) => Number(values.keys ?? usual);
/** Revisions per key. */
export const REVISIONS = Number(values.revisions ?? 1);

/** Intended duration of one measurement on the slower server. */
const SLICE_SECONDS = quick ? 0.3 : 1;
/** Done before the first measurement, because a member's code is compiled while it runs. Takes about two seconds. */
const WARM_UP = { operation: 'put', callers: 100, count: 30_000 };
/** Calls that are used to estimate the rate. Few, because some operations take 50 ms. */
const PROBE_CALLS = 50;
/** Resolution of the CPU time in /proc. */
const LEAST_CPU_SECONDS = 0.005;
/** Shares of the slower server's highest rate, so that both servers keep up. */
const SHARES = [0.1, 0.4];
/** Needed for a p99. */
const LEAST_TAIL_CALLS = 200;

export const rate = ({ count, seconds }) => count / seconds;

/** Measures both servers once per round, in changing order, after one warm-up each. */
export async function interleave(rounds, slice) {
  const slices = { ours: [], etcd: [] };
  for (const kind of KINDS) await slice(kind);
  for (let round = 0; round < rounds; round++) {
    for (const kind of round % 2 === 0 ? KINDS : KINDS.toReversed()) slices[kind].push(await slice(kind));
  }
  return slices;
}

export async function withServers(members, body) {
  const servers = {};
  try {
    for (const kind of KINDS) servers[kind] = await startServer(kind, members);
    for (const kind of KINDS) await servers[kind].load.ask('closed', WARM_UP);
    await body(servers);
  } finally {
    for (const server of Object.values(servers)) await server.stop();
  }
}

/** Rate, latency and server cost in a closed loop. */
export async function closed(servers, job) {
  const count = Math.max(job.callers * 2, 20, Math.round((await slowerRate(servers, job)) * SLICE_SECONDS));
  return interleave(ROUNDS, (kind) => closedSlice(servers[kind], { ...job, count }));
}

/** Latency at fixed rates: each of SHARES of the slower server's highest rate. */
export async function atEqualRates(servers, job) {
  const most = await slowerRate(servers, job);
  const results = [];
  for (const share of SHARES) {
    const perSecond = Math.max(1, Math.round(most * share));
    const count = Math.max(LEAST_TAIL_CALLS, Math.round(perSecond * SLICE_SECONDS * 2));
    const open = { operation: job.operation, rate: perSecond, count };
    const slices = await interleave(Math.max(10, ROUNDS), (kind) => servers[kind].load.ask('open', open));
    results.push({ share: `at ${share * 100} %`, slices });
  }
  return results;
}

async function closedSlice(server, job) {
  const [cpu, syncs] = [server.cpuSeconds(), await server.syncs()];
  const result = await server.load.ask('closed', job);
  const { count } = result;
  return {
    ...result,
    cpuUs: (Math.max(LEAST_CPU_SECONDS, server.cpuSeconds() - cpu) / count) * 1e6,
    syncs: ((await server.syncs()) - syncs) / count,
  };
}

async function slowerRate(servers, job) {
  let slowest = Infinity;
  for (const kind of KINDS) {
    const probe = { ...job, count: Math.max(PROBE_CALLS, job.callers * 2) };
    await servers[kind].load.ask('closed', probe);
    slowest = Math.min(slowest, rate(await servers[kind].load.ask('closed', probe)));
  }
  return slowest;
}

/** Targets of the ratio bundled / etcd. Source: the project's own goals. */
export const RATE = { least: 1.5 };
export const TAIL = { most: 1.1, isTail: true };
export const LONE_CLIENT = { most: 1.1 };
export const MEMORY = { most: 1.2 };
export const START = { most: 1.5 };
export const NONE = undefined;

const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];
const short = (value) => (value >= 1000 ? value.toFixed(0) : value.toPrecision(3));

function judged([low, high], target) {
  if (target === undefined) return '';
  const { least, most, isTail } = target;
  const want = least === undefined ? `≤ ${most}` : `≥ ${least}`;
  const isMet = least === undefined ? high <= most : low >= least;
  const isMissed = least === undefined ? low > most : high < least;
  const isPassed = isMet || (isTail === true && !isMissed);
  return `  ${want}: ${isPassed ? 'met' : isMissed ? 'NOT MET' : 'cannot tell'}`;
}

/** Prints the ratio of the figures that `pick` takes from the measurements, and whether it meets the target. */
export function report(name, slices, pick, target, unit = '') {
  const pairs = slices.ours.map((ours, i) => ({ candidate: pick(ours), baseline: pick(slices.etcd[i]) }));
  const { ratio, interval } = ratioOf(pairs);
  const medians = KINDS.map((kind) => short(median(slices[kind].map(pick)))).join(' : ');
  const range = interval.map((bound) => bound.toPrecision(3)).join(', ');
  console.log(
    `${name.padEnd(52)} ${ratio.toPrecision(3).padStart(5)} [${range}]${judged(interval, target)}  (${medians}${unit})`,
  );
}
