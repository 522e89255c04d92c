// Compares what `run --endpoints --duration 5s` takes beyond its 5 s with another build, and the generator's CPU time per put.
//
//   npm run bench -- short-run OTHER/dist/main.js [rounds, 5]
//
// The builds take turns. Each sends 256 B puts from 100 clients to a new etcd 3.6 without fsync. A round takes half a minute.
// Needs `npm run peers -- 3.6.18`, and an idle host.
import { resolve } from 'node:path';
import process from 'node:process';
import { execa } from 'execa';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { ETCD, scratch } from './support/etcdmark.mjs';
import { clock } from './support/load.mjs';
import { printMedian, timed } from './support/timed.mjs';

const [OTHER, ROUNDS = 5] = process.argv.slice(2);
const DURATION_S = 5;
const WORKLOAD = ['mixed-read-write', '--set=reads=0%', `--duration=${DURATION_S}s`];

async function measure(main) {
  const target = await startTarget({ kind: 'etcd', binary: ETCD, members: 1, flags: ['--unsafe-no-fsync'] }, { clock });
  let run;
  const { wallS, cpuS } = await timed(main, async () => {
    const args = [main, 'run', ...WORKLOAD, `--endpoints=${target.endpoints[0]}`, '--json', '--quiet'];
    // Without fsyncs the verdict is inconclusive. etcd's CPU time counts once it has exited.
    const { stdout, stderr } = await execa(process.execPath, args, { cwd: scratch, reject: false }).finally(
      target.stop,
    );
    if (stdout === '') throw new Error(stderr);
    run = JSON.parse(stdout);
  });
  return {
    'Time beyond the duration': wallS - DURATION_S,
    'CPU time, with etcd': cpuS,
    "The generator's CPU time per put": run.generator.cpuUsPerOp,
    Throughput: run.total.ratePerS,
    'Latency p99': run.total.responseMs.p99,
  };
}

if (OTHER === undefined) throw new Error("missing argument: the other build's dist/main.js");
const rounds = [];
for (let round = 0; round < ROUNDS; round++)
  rounds.push([await measure(resolve(OTHER)), await measure(resolve(import.meta.dirname, '../../dist/main.js'))]);
for (const figure of Object.keys(rounds[0][0])) {
  const ratios = rounds.map(([other, own]) => own[figure] / other[figure]);
  printMedian(`${figure}, this build / the other`, ratios);
}
