// Checks that `diagnose` and `run` count elections as etcd's logs do, and that the timeout from each stops them.
//
//   npm run bench -- timeout-advice [--busy] [--fault links|disks|restarts] [--command diagnose|run] [--output DIRECTORY]
//
// The links of three real members freeze for 2.5 to 3 s, or their disks stall for 2.3 s. Each command gets its own cluster, and then
// another with the timeout that it recommended. All run side by side, for two to three minutes. --busy adds a busy loop per CPU, and
// --output keeps the results. `--fault restarts` instead checks that a rolling restart is a fault with SIGKILL, but not with SIGTERM.
// Needs `npm run peers` (or ETCD=path), and what support/slow-disk/README.md lists.
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { parseReading } from '../../dist/harness/measure/cluster/metrics/readings.js';
import { startStallingCluster, whileStalling } from '../support/stalling-cluster.ts';
import { ETCD, etcdmark } from './support/etcdmark.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';

const { values: args } = parseArgs({
  options: {
    busy: { type: 'boolean' },
    fault: { type: 'string' },
    command: { type: 'string' },
    output: { type: 'string' },
  },
});
// Many processes start at once, which delays their first connection.
process.env.ETCDCTL_DIAL_TIMEOUT = '10s';
process.env.ETCDCTL_COMMAND_TIMEOUT = '10s';

const FREEZES_MS = [2500, 3000, 2750];
const FREEZE_GAP_MS = 7000;
/** Members are sampled once per second, and a sample can wait for 2 s, so an election this close to either end may be missed. */
const EDGE_MS = 3000;

/** Each returns its result, the period in which it sampled, the elections that it counted, and its election timeout. */
const COMMANDS = {
  async diagnose(endpoints) {
    const result = await etcdmark('diagnose', `--endpoints=${endpoints}`, '--for=40s');
    const fromMs = Date.parse(result.startedAt);
    const period = { fromMs, toMs: fromMs + 1000 * result.durationS };
    const advisedMs = result.timeouts.recommended.electionMs;
    return { result, ...period, counted: result.series.leaderChanges.length, advisedMs };
  },
  async run(endpoints) {
    const target = [`--endpoints=${endpoints}`, '--live-etcd-at-risk'];
    const result = await etcdmark('run', 'steady-state', '--nodes=5', '--duration=35s', ...target);
    // Second 0 is the end of the preload. Only a stall relates it to the time of day.
    const [{ at = result.startedAt, atS = 0 } = {}] = result.stalls ?? [];
    const fromMs = Date.parse(at) - 1000 * atS;
    const period = { fromMs, toMs: fromMs + 1000 * result.samples.at(-1).t };
    const { recommended, current } = result.recommendations.find(({ setting }) => setting === 'election-timeout');
    return { result, ...period, counted: result.server.leaderChanges, advisedMs: recommended ?? current };
  },
};

/** An idle member does not fsync, and so would not notice a stalled disk. */
function keepWriting(endpoints, signal) {
  return withControl({ endpoints: endpoints.split(',') }, async (control) => {
    while (await sleep(100, true, { signal }).catch(() => false))
      control.put({ key: 'key', value: new Uint8Array(1) }).catch(() => undefined);
  });
}

async function trial(command, step, electionMs, disks) {
  const dataDirs = disks?.map((disk) => join(disk, `${command}-${step}`));
  const cluster = await startStallingCluster({ binary: ETCD, electionMs, dataDirs });
  const ended = new globalThis.AbortController();
  const writing = keepWriting(cluster.endpoints, ended.signal);
  try {
    const task = COMMANDS[command](cluster.endpoints);
    const found = await (disks ? task : whileStalling(cluster, 'freeze', FREEZES_MS, FREEZE_GAP_MS, task));
    const name = `${disks ? 'disks' : 'links'}-${command}-${step}.json`;
    if (args.output) writeFileSync(join(args.output, name), JSON.stringify(found.result));
    const within = (edgeMs) =>
      cluster.electedAtMs().filter((ms) => ms > found.fromMs + edgeMs && ms < found.toMs - edgeMs);
    return { ...found, logged: within(0).length, minLogged: within(EDGE_MS).length };
  } finally {
    ended.abort();
    await writing;
    await cluster.stop();
  }
}

async function followAdvice(command, disks) {
  const before = await trial(command, 'before', 1000, disks);
  const after = await trial(command, 'after', before.advisedMs, disks);
  const isCounted = before.counted > 0 && before.counted >= before.minLogged && before.counted <= before.logged;
  return {
    fault: disks ? 'disks' : 'links',
    command,
    counted: before.counted,
    logged: before.logged,
    'advice (ms)': before.advisedMs,
    'elections after': after.logged,
    'second advice (ms)': after.advisedMs,
    ok: isCounted && after.logged === 0 && after.advisedMs === before.advisedMs,
  };
}

/** Both commands read from every member once per second. Gives up after a minute. */
async function untilSampled(endpoints) {
  const countReads = async (url) =>
    parseReading(url, 0, await (await globalThis.fetch(`${url}/metrics`)).text()).values.ranges;
  for (let i = 0; i < 60 && Math.min(...(await Promise.all(endpoints.split(',').map(countReads)))) < 5; i++)
    await sleep(1000);
}

async function restart(command, signal) {
  const cluster = await startStallingCluster({ binary: ETCD, electionMs: 1000 });
  try {
    const restarts = untilSampled(cluster.endpoints).then(() => cluster.restartAll(signal, 4000));
    const { result, advisedMs } = await COMMANDS[command](cluster.endpoints).finally(() => restarts);
    if (args.output) writeFileSync(join(args.output, `${signal}-${command}.json`), JSON.stringify(result));
    const isFault =
      command === 'run' ? result.findings.some(({ code }) => code === 'leader-changes') : result.cause === 'pause';
    return {
      signal,
      command,
      verdict: result.verdict,
      isFault,
      ok: isFault === (signal === 'SIGKILL') && advisedMs === 1000,
    };
  } catch ({ message }) {
    return { signal, command, ok: false, error: message };
  } finally {
    await cluster.stop();
  }
}

const followAll = (disks) =>
  Promise.all(
    (args.command ? [args.command] : Object.keys(COMMANDS)).map((command) =>
      followAdvice(command, disks).catch(({ message }) => ({ command, ok: false, error: message })),
    ),
  );
const stalling = (STALL_EVERY_S, use) =>
  withSlowVolume({ SYNC_MS: 0.5, SIZE: '2G', STALL_MS: 2300, STALL_EVERY_S }, use);

for (let i = 0; args.busy && i < availableParallelism(); i++) new Worker('for (;;);', { eval: true }).unref();
const FAULTS = {
  links: () => followAll(),
  disks: () => stalling(11, (a) => stalling(13, (b) => stalling(15, (c) => followAll([a, b, c])))),
  restarts: () =>
    Promise.all([restart('diagnose', 'SIGTERM'), restart('diagnose', 'SIGKILL'), restart('run', 'SIGTERM')]),
};
const rows = await Promise.all((args.fault ? [args.fault] : ['links', 'disks']).map((fault) => FAULTS[fault]()));
console.table(rows.flat());
process.exitCode = rows.flat().every(({ ok }) => ok) ? 0 : 1;
