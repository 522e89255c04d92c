// Compares the bundled server's CPU time per request and request p99 with etcd's, under the three workloads of `assess`.
//
//   npm run bench -- server-workloads [--pairs 7] [--node PATH]...
//
// The sides take turns, and each turn takes 50 s. Each --node adds a bundled server on that Node.js.
// Needs `npm run peers -- 3.6.18` (or ETCD=path), and an idle host.
//
// Each figure is the bundled server's divided by etcd's. The members are new, so their CPU time includes V8's optimizing compiler.
import { execFileSync } from 'node:child_process';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { ETCD, etcdmarkOn } from './support/etcdmark.mjs';
import { median } from './support/load.mjs';

const { values: args } = parseArgs({
  options: { pairs: { type: 'string', default: '7' }, node: { type: 'string', multiple: true, default: [] } },
});
const FIGURES = {
  'CPU time per request (µs)': ({ server }) => server.cpuUsPerOp,
  'request p99 (ms)': ({ total }) => total.responseMs.p99,
};

const etcd = { node: process.execPath, flags: [`--etcd=${ETCD}`], rounds: [] };
const bundled = [process.execPath, ...args.node].map((node) => ({ node, flags: [], rounds: [] }));
// etcd runs between the first two bundled servers, so that it is next to both.
const sides = bundled.toSpliced(1, 0, etcd);
for (let i = 0; i < Number(args.pairs); i++) {
  for (const { node, flags, rounds } of i % 2 === 0 ? sides : sides.toReversed())
    rounds.push((await etcdmarkOn(node, 'assess', '--probe-duration=1s', ...flags)).runs);
}

for (const { node, rounds } of bundled) {
  const version = execFileSync(node, ['--version'], { encoding: 'utf8' }).trim();
  console.log(`\nMedians of ${rounds.length} pairs on Node.js ${version}\n`);
  console.log('| Workload | Figure | Bundled | etcd | Ratio | Range |\n|-|-|-|-|-|-|');
  for (const [i, { profile }] of rounds[0].entries()) {
    for (const [title, read] of Object.entries(FIGURES)) {
      const [own, real] = [rounds, etcd.rounds].map((side) => side.map((runs) => read(runs[i])));
      const ratios = own.map((value, n) => value / real[n]);
      const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
      const cells = [median(own).toFixed(1), median(real).toFixed(1), median(ratios).toFixed(2), range];
      console.log(`| ${profile.name} | ${title} | ${cells.join(' | ')} |`);
    }
  }
}
