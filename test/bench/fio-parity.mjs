// Compares the fsync latency of the recipe fio-2300 with that of fio, in interleaved pairs.
//
//   npm run bench -- fio-parity [--pairs 20] [DIRECTORY]
//
// Needs fio. Each side runs as a whole command in a new process. The target is a median ratio within 5% at p50 and within 10% at p99.
import process from 'node:process';
import { parseArgs } from 'node:util';
import { runFio } from '../../dist/harness/measure/probe/fio.js';
import { fio2300 } from '../../dist/harness/measure/probe/recipes/fio.js';
import { median } from '../../dist/harness/base/stats/index.js';
import { etcdmark, scratch } from './support/etcdmark.mjs';

const { values: args, positionals } = parseArgs({
  allowPositionals: true,
  options: { pairs: { type: 'string', default: '20' } },
});
const [directory = scratch] = positionals;

const pairs = [];
for (let i = 0; i < Number(args.pairs); i++) {
  const first = i % 2 === 0 ? await runFio(directory, fio2300.fioFlags) : undefined;
  const { walFsyncMs: own } = await etcdmark('probe', directory, '--recipe', fio2300.name);
  pairs.push({ own, fio: first ?? (await runFio(directory, fio2300.fioFlags)) });
}
for (const [level, tolerance] of Object.entries({ p50: 0.05, p99: 0.1 })) {
  const ratios = pairs.map(({ own, fio }) => own[level] / fio[`${level}Ms`]);
  const [middle, low, high] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((ratio) =>
    ratio.toFixed(2),
  );
  const fioMs = median(pairs.map(({ fio }) => fio[`${level}Ms`])).toFixed(3);
  console.log(`${level}: ${middle} of fio’s ${fioMs} ms (pairs from ${low} to ${high})`);
  if (Math.abs(median(ratios) - 1) > tolerance) process.exitCode = 1;
}
