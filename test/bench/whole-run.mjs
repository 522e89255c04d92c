// Compares the CPU time of a whole `etcdmark run`, from start to exit, with that of etcd's `benchmark put`.
//
//   npm run bench -- whole-run [rounds, 7] [another build's dist/main.js]
//
// Both send 256 B puts at 10,000/s for 15 s to a running etcd 3.6 without fsync. `benchmark` runs before etcdmark with its 100 clients on
// 8 connections, and after it with 200 on 10. All processes and threads count, including etcdmark's preload, warm-up, consistency
// check and reports. A round takes a minute.
//
// Needs `npm run peers -- 3.6.18 load-tool`, and an idle host.
import { resolve } from 'node:path';
import process from 'node:process';
import { execa } from 'execa';
import { withControl } from '../../dist/harness/measure/cluster/control/index.js';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { CONNECT_DEFAULTS } from '../../dist/harness/measure/runner/index.js';
import { LOAD_TOOL } from '../peers/peers.mjs';
import { ETCD, scratch } from './support/etcdmark.mjs';
import { clock } from './support/load.mjs';
import { childrenCpuS, printMedian } from './support/timed.mjs';

const ROUNDS = Number(process.argv[2] ?? 7);
const MAIN = resolve(process.argv[3] ?? `${import.meta.dirname}/../../dist/main.js`);
const RATE_PER_S = 10_000;
const DURATION_S = 15;

async function etcdmark(endpoint) {
  const workload = ['mixed-read-write', `--set=rate=${RATE_PER_S}/s`, '--set=reads=0%', `--duration=${DURATION_S}s`];
  const args = [MAIN, 'run', ...workload, `--endpoints=${endpoint}`];
  // Without fsyncs the verdict is inconclusive, so the report shows that the run was completed.
  const { stdout, stderr } = await execa(process.execPath, args, { cwd: scratch, reject: false });
  if (!stdout.includes('report.html')) throw new Error(stderr);
}

async function benchmark(endpoint, connections, clients) {
  const target = [`--endpoints=${endpoint}`, `--conns=${connections}`, `--clients=${clients}`];
  const puts = [
    `--total=${RATE_PER_S * DURATION_S}`,
    `--rate=${RATE_PER_S}`,
    '--val-size=256',
    '--key-space-size=10000',
  ];
  await execa(LOAD_TOOL, [...target, 'put', ...puts]);
}

/** Runs a tool against a new etcd, whose revision counts the puts. */
async function measure(tool, ...settings) {
  const target = await startTarget({ kind: 'etcd', binary: ETCD, members: 1, flags: ['--unsafe-no-fsync'] }, { clock });
  try {
    const [startCpuS, startMs] = [childrenCpuS(), clock.nowMs()];
    await tool(target.endpoints[0], ...settings);
    const [cpuS, wallS] = [childrenCpuS() - startCpuS, (clock.nowMs() - startMs) / 1_000];
    const puts = (await withControl(target.connection, (control) => control.status({}))).header.revision - 1;
    console.log(`${tool.name}: ${puts} writes, ${cpuS.toFixed(2)} s of CPU in ${wallS.toFixed(1)} s`);
    if (puts < RATE_PER_S * DURATION_S) throw new Error(`${tool.name} did not send all puts`);
    return cpuS;
  } finally {
    await target.stop();
  }
}

const sameClients = [];
const moreClients = [];
for (let round = 0; round < ROUNDS; round++) {
  const beforeS = await measure(benchmark, CONNECT_DEFAULTS.connections, 100);
  const ownS = await measure(etcdmark);
  sameClients.push(ownS / beforeS);
  moreClients.push(ownS / (await measure(benchmark, 10, 200)));
}
printMedian('CPU time with 100 clients, etcdmark / benchmark', sameClients);
printMedian('CPU time with 200 clients, etcdmark / benchmark', moreClients);
