// Puts etcdmark beside its peers: the generator beside etcd's load tool, and the bundled server beside etcd.
//
//   npm run bench -- peers [rounds, 3] [generator,server]
//
//   generator  CPU time for a put of 256 bytes at 1,000 and 5,000 a second, on one member of etcd 3.6. Starts are not counted
//   server     puts a second of 1,000 clients of etcd's load tool on one member, after a warm-up
//
// Each figure is ours / the peer's, from measurements in turn. `npm run peers -- 3.6.18 load-tool` builds the peers. The exit code is 1
// if the generator takes more than half of the tool's CPU time. Use an idle machine.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import process from 'node:process';
import { setTimeout } from 'node:timers/promises';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { hostTree } from '../../dist/harness/measure/host/index.js';
import { processFigures } from '../../dist/harness/measure/host/processes.js';
import { warmUp } from '../../dist/harness/measure/runner/index.js';
import { etcdOf, LOAD_TOOL } from '../peers/peers.mjs';
import { clock, CONNECTIONS, median, puts, warmGenerator } from './support/load.mjs';

const ROUNDS = Number(process.argv[2] ?? 3);
const START_S = 2;
const MEASURED_S = 5;
const MOST_CPU_RATIO = 0.5;
const ETCD = { kind: 'etcd', binary: etcdOf('3.6.18'), members: 1 };

/** Returns the ratio of the medians. */
async function inTurn(title, unit, ours, theirs) {
  const pairs = [];
  for (let round = 0; round < ROUNDS; round++) pairs.push([await ours(), await theirs()]);
  const [own, peer] = [0, 1].map((side) => median(pairs.map((pair) => pair[side])));
  const each = pairs.map(([a, b]) => (a / b).toFixed(2)).join(', ');
  console.log(`${title}: ${(own / peer).toFixed(2)} (${own.toFixed(1)} / ${peer.toFixed(1)} ${unit}; rounds ${each})`);
  return own / peer;
}

async function withTarget(spec, use) {
  const target = await startTarget(spec, { clock });
  try {
    return await use(target);
  } finally {
    await target.stop();
  }
}

/** Each put makes one revision, so etcd counts them. */
async function loadTool({ endpoints, connection }, clients, ratePerS) {
  const flags = [`--endpoints=${endpoints[0]}`, `--conns=${CONNECTIONS}`, `--clients=${clients}`, 'put'];
  const load = ['--total=100000000', `--rate=${ratePerS}`, '--key-size=16', '--val-size=256', '--key-space-size=1000'];
  const tool = spawn(LOAD_TOOL, [...flags, ...load], { stdio: 'ignore' });
  await once(tool, 'spawn');
  const readAfter = async (seconds) => {
    await setTimeout(1000 * seconds);
    const { header } = await withControl(connection, (control) => control.status({}));
    return { puts: header.revision, cpuS: processFigures(hostTree(), tool.pid).cpuSeconds, atMs: clock.nowMs() };
  };
  try {
    const [before, after] = [await readAfter(START_S), await readAfter(MEASURED_S)];
    const sent = after.puts - before.puts;
    return { cpuUs: (1e6 * (after.cpuS - before.cpuS)) / sent, perS: (1000 * sent) / (after.atMs - before.atMs) };
  } finally {
    tool.kill();
  }
}

async function generator() {
  for (const ratePerS of [1_000, 5_000]) {
    await withTarget(ETCD, async (target) => {
      const ours = warmGenerator(target.endpoints[0]);
      const send = (seconds) =>
        ours.run(puts({ kind: 'constant', rate: `${ratePerS}/s` }, seconds, { pick: 'uniform' }));
      await send(START_S);
      const ratio = await inTurn(
        `generator / etcd's load tool at ${ratePerS}/s`,
        'µs of CPU for a put',
        async () => (await send(MEASURED_S)).cpuUsPerOp,
        async () => (await loadTool(target, 200, ratePerS)).cpuUs,
      );
      await ours.stop();
      if (ratio > MOST_CPU_RATIO) process.exitCode = 1;
    });
  }
}

function server() {
  const putsPerS = (spec) => () =>
    withTarget(spec, async (target) => {
      await warmUp(target, { clock });
      return (await loadTool(target, 1_000, 0)).perS;
    });
  return inTurn('bundled server / etcd 3.6', 'puts/s', putsPerS({ kind: 'bundled', members: 1 }), putsPerS(ETCD));
}

const sections = { generator, server };
for (const name of process.argv[3]?.split(',') ?? Object.keys(sections)) await sections[name]();
