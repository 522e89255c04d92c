// Times plans in turn with `etcdmark --version`, each as a whole process.
//
//   npm run bench -- plan-speed [rounds, 7]
//
// Exits with 99 if the first plan takes over 0.2 s more than --version.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import process from 'node:process';
import { median } from '../../dist/harness/stats/index.js';

const MAX_ADDED_MS = 200;
const PLANS = ['--nodes 400 --disk gp3', '--nodes 400', '--nodes 400 --set jobs=200 --disk nvme,ssd,gp3,io2'];
const rounds = Number(process.argv[2] ?? 7);

function timeMs(words) {
  const startMs = performance.now();
  execFileSync(process.execPath, [join(import.meta.dirname, '../../dist/main.js'), ...words.split(' ')]);
  return performance.now() - startMs;
}

for (const flags of PLANS) {
  const pairs = Array.from({ length: rounds }, () => ({
    versionMs: timeMs('--version'),
    planMs: timeMs(`plan ${flags}`),
  }));
  const addedMs = median(pairs.map(({ versionMs, planMs }) => planMs - versionMs));
  const ratio = median(pairs.map(({ versionMs, planMs }) => planMs / versionMs));
  console.log(`plan ${flags}: ${Math.round(addedMs)} ms more than --version, ${ratio.toFixed(2)} times as long`);
  if (flags === PLANS[0] && addedMs > MAX_ADDED_MS) process.exitCode = 99;
}
