// Load profiles, servers and generators.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import process from 'node:process';
import { Generator } from '../../../dist/harness/measure/runner/worker/generator.js';
import { latencyFromCounts } from '../../../dist/harness/measure/runner/collect.js';
import { composeProfile, parseProfile } from '../../../dist/harness/workload/index.js';
import { realClock } from '../../../dist/common/platform/clock.js';

export const CONNECTIONS = 10;
export const CALLERS = 1_000;

export const clock = realClock();
const children = new Set();
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL');
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

export const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];

/** A profile of 256-byte puts; `sequential` writes each to a new key. */
export function puts(arrivals, seconds, { pick = 'sequential', warmup = '0s' } = {}) {
  const written = {
    schemaVersion: 1,
    name: 'puts',
    description: 'Puts of 256 bytes',
    warmup,
    phases: [{ name: 'puts', kind: 'hold', duration: `${seconds}s` }],
    objects: { key: { resource: 'keys', size: '256B', entropy: 1, count: 1_000 } },
    sources: [{ name: 'puts', model: 'mixed', object: 'key', reads: 0, pick, arrivals }],
  };
  return composeProfile(parseProfile(written, 'puts'), () => undefined);
}

/** Starts a program of this folder and waits for its first message. */
async function helper(file, args) {
  const options = { stdio: ['ignore', 'ignore', 'inherit', 'ipc'], serialization: 'advanced', execArgv: [] };
  const child = fork(join(import.meta.dirname, file), args, options);
  children.add(child);
  child.once('exit', () => children.delete(child));
  const [hello] = await once(child, 'message');
  return { child, hello };
}

/** A server that answers puts without doing anything. */
export async function nullServer() {
  const { child, hello } = await helper('null-server.mjs', []);
  return { child, endpoint: `127.0.0.1:${hello}`, stop: () => child.kill('SIGKILL') };
}

/** A generator whose process stays alive between runs, so that its code stays compiled. */
export function warmGenerator(endpoint) {
  const load = new Generator();
  let seed = 0;
  return {
    async run(profile) {
      await load.prepare(taskOf(profile, endpoint, 'lean', ++seed));
      await load.run(clock.nowMs() + 50);
      const { classes, cpuUs, requests, scheduleLag } = await load.report();
      const errors = classes.reduce((sum, each) => sum + each.errors, 0);
      if (errors > 0) throw new Error(`${errors} errors`);
      return { cpuUsPerOp: cpuUs / requests, lag: latencyFromCounts(scheduleLag) };
    },
    stop: () => load.quit(),
  };
}

function taskOf(profile, endpoint, client, seed) {
  return {
    kind: 'load',
    connect: { client, endpoints: [endpoint], connections: CONNECTIONS, timeoutMs: 10_000 },
    profile,
    seed,
    prefix: `/load-${seed}`,
    shard: 0,
    shards: 1,
    mayCompact: false,
    mostInFlight: Infinity,
  };
}

/** Runs a profile with one generator; `during` gets the start time. */
export async function drive(profile, endpoint, { client = 'lean', during, seed = 1 } = {}) {
  const load = new Generator();
  try {
    await load.prepare(taskOf(profile, endpoint, client, seed));
    const startMs = clock.nowMs() + 200;
    const [, told] = await Promise.all([load.run(startMs), during?.(startMs)]);
    const report = await load.report();
    const classes = report.classes.filter(({ phase }) => profile.warmup === 0 || phase > 0);
    return {
      told,
      response: latencyFromCounts(classes.map((each) => each.response)),
      service: latencyFromCounts(classes.map((each) => each.service)),
      lag: latencyFromCounts(report.scheduleLag.slice(profile.warmup === 0 ? 0 : 1)),
      loopDelay: latencyFromCounts([report.loopDelay]),
      errors: report.classes.reduce((sum, each) => sum + each.errors, 0),
      completed: classes.reduce((sum, each) => sum + each.completed, 0),
      requests: report.requests,
      cpuUsPerOp: report.cpuUs / report.requests,
    };
  } finally {
    await load.quit();
  }
}
