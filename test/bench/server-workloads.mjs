// Compares the bundled server's CPU time per request and request p99 with etcd's, under the three workloads of `assess`.
//
//   npm run bench -- server-workloads [pairs, 7]
//
// The two sides alternate, and a pair takes 100 s. The bundled server runs on the Node.js that runs this benchmark.
// Needs `npm run peers -- 3.6.16` (or ETCD=path), and an idle host.
import process from 'node:process';
import { ETCD, etcdmark } from './support/etcdmark.mjs';
import { median } from './support/load.mjs';

const PAIRS = Number(process.argv[2] ?? 7);
const SIDES = { bundled: [], etcd: [`--etcd=${ETCD}`] };
const FIGURES = {
  'CPU time per request (µs)': ({ server }) => server.cpuUsPerOp,
  'request p99 (ms)': ({ total }) => total.responseMs.p99,
};

const pairs = [];
for (let i = 0; i < PAIRS; i++) {
  const pair = {};
  for (const side of i % 2 === 0 ? ['bundled', 'etcd'] : ['etcd', 'bundled'])
    pair[side] = (await etcdmark('assess', '--probe-duration=1s', '--members=1', ...SIDES[side])).runs;
  pairs.push(pair);
}

console.log(`Medians of ${PAIRS} pairs on Node.js ${process.versions.node}\n`);
console.log('| Workload | Figure | Bundled | etcd | Ratio | Range |\n|-|-|-|-|-|-|');
for (const [i, { profile }] of pairs[0].etcd.entries()) {
  for (const [title, read] of Object.entries(FIGURES)) {
    const [own, real] = ['bundled', 'etcd'].map((side) => pairs.map((pair) => read(pair[side][i])));
    const ratios = own.map((value, n) => value / real[n]);
    const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
    const cells = [median(own).toFixed(1), median(real).toFixed(1), median(ratios).toFixed(2), range];
    console.log(`| ${profile.name} | ${title} | ${cells.join(' | ')} |`);
  }
}
