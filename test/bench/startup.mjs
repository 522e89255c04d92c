// Times commands as whole processes, in turn with those of another built checkout.
//
//   npm run bench -- startup CHECKOUT [rounds, 7]
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import process from 'node:process';
import { median } from '../../dist/harness/stats/index.js';

const COMMANDS = ['-h', 'probe -h', 'run -h', 'gate -h', 'plan -h', 'disks', 'plan --nodes 400'];
const [other, rounds = 7] = process.argv.slice(2);
if (other === undefined) throw new Error('pass the directory of a built checkout to compare with');

function timeMs(checkout, command) {
  const startMs = performance.now();
  execFileSync(process.execPath, [join(checkout, 'dist/main.js'), ...command.split(' ')]);
  return performance.now() - startMs;
}

for (const command of COMMANDS) {
  const pairs = Array.from({ length: Number(rounds) }, () => ({
    otherMs: timeMs(other, command),
    ownMs: timeMs(join(import.meta.dirname, '../..'), command),
  }));
  const [otherMs, ownMs] = ['otherMs', 'ownMs'].map((key) => Math.round(median(pairs.map((pair) => pair[key]))));
  const ratio = median(pairs.map((pair) => pair.ownMs / pair.otherMs));
  console.log(`${command}: ${ownMs} ms against ${otherMs} ms, ${ratio.toFixed(2)} of the time`);
}
