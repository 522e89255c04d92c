// Measures what live output costs the load generator, and how long a short run takes.
//
//   npm run bench -- live-overhead [rounds, 3]
//
// Sends 5 s of 5,000 puts/s to a running etcd 3.6, in turn with --quiet and with --metrics-listen scraped every second.
// Exits with 99 if live output adds 2% or more to the generator's CPU time per request. Use an idle host.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { clearInterval, setInterval } from 'node:timers';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { etcdOf } from '../peers/peers.mjs';
import { clock, median } from './support/load.mjs';

const ROUNDS = Number(process.argv[2] ?? 3);
const MAX_CPU_RATIO = 1.02;
const WORKLOAD = ['mixed-read-write', '--set=rate=5000', '--set=reads=0', '--set=keys=1000', '--duration=5s'];

const output = mkdtempSync(join(tmpdir(), 'etcdmark-bench-'));
const target = await startTarget({ kind: 'etcd', binary: etcdOf('3.6.18'), members: 1 }, { clock });

async function run(flag) {
  const args = ['run', ...WORKLOAD, `--endpoints=${target.endpoints[0]}`, `--output=${output}`, '--json', flag];
  const startMs = clock.nowMs();
  let url;
  const scraper = setInterval(() => url && globalThis.fetch(url).catch(() => undefined), 1_000);
  const stdout = await new Promise((resolve) => {
    const main = join(import.meta.dirname, '../../dist/main.js');
    const child = execFile(process.execPath, [main, ...args], { maxBuffer: 2 ** 26 }, (_, text) => resolve(text));
    child.stderr.on('data', (text) => (url ??= /http:\S+/.exec(text)?.[0]));
  });
  clearInterval(scraper);
  return { cpuUs: JSON.parse(stdout).generator.cpuUsPerOp, tookS: (clock.nowMs() - startMs) / 1_000 };
}

try {
  const pairs = [];
  for (let i = 0; i < ROUNDS; i++) pairs.push([await run('--quiet'), await run('--metrics-listen=127.0.0.1:0')]);
  const ratios = pairs.map(([quiet, live]) => live.cpuUs / quiet.cpuUs);
  const each = ratios.map((ratio) => ratio.toFixed(3)).join(', ');
  console.log(`Generator CPU time per request, live / quiet: ${median(ratios).toFixed(3)} (rounds ${each})`);
  console.log(`A quiet run of 5 s takes ${median(pairs.map(([quiet]) => quiet.tookS)).toFixed(1)} s`);
  if (median(ratios) >= MAX_CPU_RATIO) process.exitCode = 99;
} finally {
  await target.stop();
  rmSync(output, { recursive: true });
}
