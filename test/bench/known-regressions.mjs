// Runs gates between builds of etcd that are known to differ, and prints whether each difference was found.
//
//   npm run peers -- 3.5.15 3.5.16 3.5.19 3.5.35 3.6.5 3.6.16 3.7.2 3.7.3
//   npm run peers -- 3.6.18 late-send no-pipelining second-read-index
//   npm run bench -- known-regressions [CASE...] [--gates N] [--keep FOLDER] [--narrow]
//
// A gate has no option but its sides, and takes up to eight minutes. With --narrow it runs only the profile of the difference.
// An improvement is gated backwards, from the release that has it. --keep stores each result with its slices.
// Exits with 99 if a gate misses a difference, or finds one that was fixed.
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { PEERS_FOLDER } from '../peers/peers.mjs';
import { REGRESSED_VERSION } from '../peers/regressed.mjs';

const COMPACTION = { metrics: ['compactionMeanMs', 'compactionP99Ms'], profile: 'gate/compaction', source: 19406 };
const LAGGING = { metrics: ['peakMemoryBytes'], profile: 'gate/lagging-watches', source: 21355 };
const regressed = (name, ...metrics) => ({
  [name]: { sides: [REGRESSED_VERSION, name], metrics, profile: 'gate/production' },
});
/** `source`: an issue or pull request of etcd-io/etcd. */
const CASES = {
  compaction: { sides: ['3.5.15', '3.5.16'], ...COMPACTION },
  'compaction-fixed': { sides: ['3.5.15', '3.5.19'], ...COMPACTION, isFixed: true },
  'keys-only': {
    sides: ['3.7.3', '3.6.16'],
    metrics: ['keysOnlyP50Ms', 'allocationsPerPage'],
    profile: 'gate/reads',
    source: 21791,
  },
  replication: {
    sides: ['3.7.3', '3.7.2'],
    metrics: ['clusterPeerBytesPerWrite'],
    profile: 'gate/replication',
    source: 22483,
  },
  memory: { sides: ['3.6.16', '3.5.35'], metrics: ['memoryBytes'], profile: 'gate/reads', source: 15408 },
  lagging: { sides: ['3.5.35', '3.6.5'], ...LAGGING },
  'lagging-fixed': { sides: ['3.5.35', '3.6.16'], ...LAGGING, isFixed: true },
  ...regressed('late-send', 'leaderWriteP50Ms', 'followerWriteP50Ms'),
  ...regressed('no-pipelining', 'concurrentWriteP50Ms', 'followerWriteP50Ms', 'leaderWriteP50Ms'),
  ...regressed('second-read-index', 'followerReadP50Ms', 'concurrentReadP50Ms'),
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { gates: { type: 'string', default: '1' }, keep: { type: 'string' }, narrow: { type: 'boolean' } },
});
const names = positionals.length > 0 ? positionals : Object.keys(CASES);
if (!names.every((name) => name in CASES)) stop(`The cases are: ${Object.keys(CASES).join(', ')}`);
if (values.keep !== undefined) mkdirSync(values.keep, { recursive: true });

function stop(message) {
  console.error(message);
  process.exit(2);
}

function gate({ sides, profile }) {
  const [baseline, candidate] = sides.map((version) => join(PEERS_FOLDER, version, 'etcd'));
  const args = [
    'gate',
    '--baseline',
    baseline,
    '--candidate',
    candidate,
    '--json',
    '--no-explain',
    ...(values.narrow ? ['--profile', profile] : []),
  ];
  const { stdout, stderr } = spawnSync(process.execPath, [join(import.meta.dirname, '../../dist/main.js'), ...args], {
    encoding: 'utf8',
  });
  const result = JSON.parse(stdout || '{}');
  return result.kind === 'gate' ? result : stop(stderr);
}

const row = (...cells) =>
  console.log(`| ${cells.map((cell, i) => cell.padEnd([17, 27, 6, 24, 40, 11][i])).join(' | ')} |`);
row('case', 'releases', 'etcd', 'gate', 'metric', 'as expected');
for (const name of names) {
  const { sides, metrics, source, isFixed = false } = CASES[name];
  for (let i = 0; i < Number(values.gates); i++) {
    const result = gate(CASES[name]);
    if (values.keep !== undefined)
      writeFileSync(join(values.keep, `${name}-${Date.now()}.json`), JSON.stringify(result));
    const own = result.results.filter(({ metric }) => metrics.includes(metric));
    const shown = own.find(({ verdict }) => verdict === 'fail') ?? own[0];
    const isExpected = shown !== undefined && (shown.verdict === 'fail') !== isFixed;
    const figure =
      shown === undefined ? 'not measured' : `${shown.metric} × ${shown.ratio.toFixed(2)}: ${shown.verdict}`;
    row(
      name,
      sides.join(' to '),
      source === undefined ? '' : `#${source}`,
      `${result.verdict} after ${Math.round(result.durationS)} s`,
      figure,
      isExpected ? 'yes' : 'NO',
    );
    if (!isExpected) process.exitCode = 99;
  }
}
