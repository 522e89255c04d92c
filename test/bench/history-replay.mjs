// Replays histories of 20 nights from measured runs, and counts false alarms and steps in CPU per request that were found.
//
//   npm run bench -- history-replay
//   npm run bench -- history-replay record NAME [runs, 25]
//
// Each history draws 21 different runs of one recording in test/golden/gate/nights.json, and judges the last as compare --history does.
// `record` first measures such a recording, with $ETCD or the etcd 3.6.18 of npm run peers. Exits with 99 above 1 % of false alarms.
//
// The recordings are runs of event-flood, minutes apart, and each gives 1,000 histories. The rules are tuned on the 25 development runs,
// and the other 22 are held out. A step is 20% more CPU time.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { seededRandom } from '../../dist/common/base/random.js';
import { compareWithHistory } from '../../dist/harness/jobs/gate/rules/newest.js';

const FILE = join(import.meta.dirname, '../golden/gate/nights.json');
const DIST = join(import.meta.dirname, '../../dist');
const LOAD = 'event-flood --members 1 --duration 5s';
// Gives the recorded figures the other fields of a run.
const FRAME = JSON.parse(readFileSync(join(import.meta.dirname, '../golden/released/087bb78/run/run.json'), 'utf8'));
const NIGHTS = 20;
const HISTORIES = 1000;

function measure() {
  const output = mkdtempSync(join(tmpdir(), 'etcdmark-nights-'));
  const etcd = process.env.ETCD ?? join(DIST, 'peers/3.6.18/etcd');
  const argv = [
    join(DIST, 'main.js'),
    'run',
    ...LOAD.split(' '),
    '--etcd',
    etcd,
    '--output',
    output,
    '--json',
    '--quiet',
  ];
  const { stdout, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8', maxBuffer: 2 ** 28 });
  rmSync(output, { recursive: true });
  if (stdout === '') throw new Error(stderr);
  const { verdict, generator, server, total, cpuSuite } = JSON.parse(stdout);
  const { cpuUsPerOp, rssBytes } = server;
  const { p50, p99 } = total.responseMs;
  return {
    verdict,
    saturated: generator.saturated,
    generatorUs: generator.cpuUsPerOp,
    cpuUsPerOp,
    rssBytes,
    p50,
    p99,
    ratePerS: total.ratePerS,
    cpuSuite,
  };
}

function replay(runs, cpuFactor, random) {
  const left = [...runs];
  const nights = Array.from({ length: NIGHTS + 1 }, (_, night) => {
    const [{ verdict, saturated, generatorUs, cpuUsPerOp, rssBytes, p50, p99, ratePerS, cpuSuite }] = left.splice(
      random.below(left.length),
      1,
    );
    return {
      ...FRAME,
      verdict,
      cpuSuite,
      startedAt: new Date(Date.UTC(2026, 0, 1 + night)).toISOString(),
      generator: { saturated, cpuUsPerOp: generatorUs },
      server: { ...FRAME.server, cpuUsPerOp: cpuUsPerOp * (night === NIGHTS ? cpuFactor : 1), rssBytes },
      total: { ...FRAME.total, ratePerS, responseMs: { ...FRAME.total.responseMs, p50, p99 } },
    };
  });
  return compareWithHistory(nights, nights.at(-1)).verdict;
}

const recordings = JSON.parse(readFileSync(FILE, 'utf8'));
const [action, newName, count = '25'] = process.argv.slice(2);
if (action === 'record') {
  if (newName === undefined || !(Number(count) > NIGHTS))
    throw new Error(`record needs a name, and over ${NIGHTS} runs`);
  recordings[newName] = { load: LOAD, runs: Array.from({ length: Number(count) }, measure) };
  writeFileSync(FILE, `${JSON.stringify(recordings)}\n`);
}
for (const [name, { load, runs }] of Object.entries(recordings)) {
  const mean = (of) => runs.reduce((sum, run) => sum + of(Math.log(run.cpuUsPerOp)), 0) / runs.length;
  const deviation = Math.sqrt(mean((log) => log ** 2) - mean((log) => log) ** 2);
  console.log(`${name}: ${runs.length} runs of ${load}; CPU per request varies by ${(100 * deviation).toFixed(1)} %`);
  for (const cpuFactor of [1, 1.2, 1.5]) {
    const random = seededRandom(1);
    const counts = { fail: 0, pass: 0, inconclusive: 0 };
    for (let i = 0; i < HISTORIES; i++) counts[replay(runs, cpuFactor, random)]++;
    const shares = Object.entries(counts).map(([verdict, n]) => `${verdict} ${((100 * n) / HISTORIES).toFixed(1)} %`);
    console.log(`  CPU × ${cpuFactor.toFixed(1)}: ${shares.join(', ')}`);
    if (cpuFactor === 1 && counts.fail > 0.01 * HISTORIES) process.exitCode = 99;
  }
}
