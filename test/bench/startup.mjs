// Times commands as whole processes, in turn with those of another built checkout.
//
//   npm run bench -- startup CHECKOUT [rounds, 7]
//
// Both checkouts send the same load in a `run`, so its difference is the time around the load. Needs `npm run peers -- 3.6.16`.
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import process from 'node:process';
import { startTarget } from '../../dist/harness/cluster/index.js';
import { ETCD, scratch } from './support/etcdmark.mjs';
import { clock, median } from './support/load.mjs';

const COMMANDS = ['-h', 'probe -h', 'run -h', 'gate -h', 'plan -h', 'disks', 'plan --nodes 400'];
const RUN = 'run mixed-read-write --set rate=500/s --duration 2s';
/** Pass, inconclusive and fail. */
const VERDICT_EXIT_CODES = [0, 3, 99];
const [other, rounds = 7] = process.argv.slice(2);
if (other === undefined) throw new Error('pass the directory of a built checkout to compare with');

function timeMs(checkout, command) {
  const args = [resolve(checkout, 'dist/main.js'), ...command.split(' ')];
  const startMs = performance.now();
  const { status, stderr } = spawnSync(process.execPath, args, { cwd: scratch, encoding: 'utf8' });
  if (!VERDICT_EXIT_CODES.includes(status)) throw new Error(stderr);
  return performance.now() - startMs;
}

function compare(command) {
  const pairs = Array.from({ length: Number(rounds) }, () => ({
    otherMs: timeMs(other, command),
    ownMs: timeMs(resolve(import.meta.dirname, '../..'), command),
  }));
  const [otherMs, ownMs] = ['otherMs', 'ownMs'].map((key) => Math.round(median(pairs.map((pair) => pair[key]))));
  const ratio = median(pairs.map((pair) => pair.ownMs / pair.otherMs));
  const savedMs = Math.round(median(pairs.map((pair) => pair.otherMs - pair.ownMs)));
  console.log(`${command}: ${ownMs} ms against ${otherMs} ms, ${ratio.toFixed(2)} of the time, ${savedMs} ms less`);
}

for (const command of [...COMMANDS, RUN]) compare(command);
const target = await startTarget({ kind: 'etcd', binary: ETCD, members: 1 }, { clock });
try {
  compare(`${RUN} --endpoints ${target.endpoints[0]}`);
} finally {
  await target.stop();
}
