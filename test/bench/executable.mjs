// Compares the throughput of `run` in the standalone executable and in the npm installation.
//
//   npm run build:executable && npm run bench -- executable [pairs of runs, 8]
//
// The two take turns at going first. Needs `npm run peers -- 3.6.18`.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import process from 'node:process';
import { ETCD, scratch } from './support/etcdmark.mjs';
import { median } from './support/load.mjs';

const DIST = join(import.meta.dirname, '../../dist');
const PROGRAMS = { npm: [process.execPath, join(DIST, 'main.js')], executable: [join(DIST, 'etcdmark')] };
const RUN = 'run mixed-read-write --members=1 --duration=4s --json --quiet'.split(' ');
const runPairs = Number(process.argv[2] ?? 8);

function call([file, ...leading], args) {
  const { stdout, stderr, error } = spawnSync(file, [...leading, ...args], { cwd: scratch, encoding: 'utf8' });
  if (!stdout) throw error ?? new Error(stderr);
  return stdout;
}

function compare(title, count, measure) {
  const pairs = Array.from({ length: count }, (_, i) => {
    const order = i % 2 === 0 ? Object.entries(PROGRAMS) : Object.entries(PROGRAMS).reverse();
    return Object.fromEntries(order.map(([name, program]) => [name, measure(program)]));
  });
  const medianOf = (name) => Math.round(median(pairs.map((pair) => pair[name])));
  const ratios = pairs.map(({ executable, npm }) => executable / npm);
  const [middle, lowest, highest] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) =>
    ratio.toFixed(2),
  );
  console.log(
    `${title}: executable ${medianOf('executable')}, npm ${medianOf('npm')}, ratio ${middle} (${lowest} to ${highest})`,
  );
}

for (const [server, flags] of [
  ['etcd', [`--etcd=${ETCD}`]],
  ['the bundled server', []],
]) {
  compare(
    `requests/s with ${server}`,
    runPairs,
    (program) => JSON.parse(call(program, [...RUN, ...flags])).total.ratePerS,
  );
}
