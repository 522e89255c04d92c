// Replays gates from recorded slices, and counts false alarms and regressions that were found.
//
//   npm run bench -- gate-replay [gates, 1000] [pairs per gate, 50] [FILE...]
//
// The files are results of `etcdmark gate --self-test N --json`; by default test/golden/gate/all-metrics.json. A default gate
// has 11 to 20 pairs of its last undecided profile on two CPUs, and a gate of only that profile about 50.
// test/golden/gate/equal-sides.json has more slices, but only the metrics of writes.
// Each replayed gate draws runs of successive pairs from them, swaps the sides at random, multiplies one figure of the candidate,
// and judges as often as a real gate. It also counts how often a recorded round of equal sides exceeds a limit. Exits with 99 if more than 1 % of gates with equal sides fail.
import { readFileSync } from 'node:fs';
import process from 'node:process';
import { seededRandom } from '../../dist/common/base/random.js';
import { decide, dueLook } from '../../dist/harness/judge/gate/decide.js';
import { defaultRules, STAGE_METRICS } from '../../dist/harness/judge/gate/metrics.js';
import { CHANCE_PER_ROUND, decideRounds } from '../../dist/harness/judge/gate/rounds.js';

const [gates = '1000', pairsPerGate = '50', ...given] = process.argv.slice(2);
const files = given.length > 0 ? given : [new URL('../golden/gate/all-metrics.json', import.meta.url)];
const recordings = files.flatMap((file) => {
  const recorded = JSON.parse(readFileSync(file, 'utf8'));
  return recorded.documents ?? recorded;
});
/** Successive pairs that are drawn together, so that bad times of the machine stay together. */
const BLOCK = 5;
const MOST_FALSE_ALARMS = 0.01;

const SCENARIOS = [
  { name: 'equal sides' },
  { name: 'CPU time +5 %', metric: 'cpuMsPerWrite', factor: 1.05 },
  { name: 'syncs +5 %', metric: 'syncsPerWrite', factor: 1.05 },
  { name: 'p50 +10 %', metric: 'writeP50Ms', factor: 1.1 },
  { name: 'p50 -10 %', metric: 'writeP50Ms', factor: 0.9 },
];

/** A gate stops measuring what has passed, so only its first pairs have every metric. */
const METRICS = new Set(recordings.flatMap(({ pairs }) => Object.keys(pairs[0].baseline)));
const RULES = defaultRules([...METRICS]);
const complete = recordings.map(({ pairs }) =>
  pairs.filter(({ baseline }) => Object.keys(baseline).length >= Object.keys(pairs[0].baseline).length),
);

function drawPairs(random, { metric, factor }) {
  const pairs = [];
  while (pairs.length < Number(pairsPerGate)) {
    const recorded = complete[random.below(complete.length)];
    const from = random.below(Math.max(1, recorded.length - BLOCK + 1));
    for (const pair of recorded.slice(from, from + BLOCK)) {
      const isSwapped = random.below(2) === 0;
      const [baseline, candidate] = isSwapped ? [pair.candidate, pair.baseline] : [pair.baseline, pair.candidate];
      const changed = metric === undefined ? candidate : { ...candidate, [metric]: candidate[metric] * factor };
      pairs.push({ ...pair, baseline, candidate: changed });
    }
  }
  return pairs.slice(0, Number(pairsPerGate));
}

function replay(random, scenario) {
  const pairs = drawPairs(random, scenario);
  const taken = [];
  for (let count = 1, next = 0; count <= pairs.length; count++) {
    const look = dueLook(next, count, count / pairs.length);
    if (look === undefined) continue;
    const { verdict } = decide(pairs.slice(0, count), RULES, look, taken);
    taken.push(look);
    if (verdict !== 'inconclusive') return verdict;
    next = look + 1;
  }
  return 'inconclusive';
}

const slices = complete.reduce((sum, pairs) => sum + 2 * pairs.length, 0);
console.log(`${slices} recorded slices, ${gates} gates of ${pairsPerGate} pairs each`);
for (const scenario of SCENARIOS) {
  const random = seededRandom(1);
  const counts = { fail: 0, pass: 0, inconclusive: 0 };
  for (let i = 0; i < Number(gates); i++) counts[replay(random, scenario)]++;
  const percent = (count) => `${((100 * count) / Number(gates)).toFixed(2)} %`.padStart(9);
  const { fail, pass, inconclusive } = counts;
  console.log(
    `${scenario.name.padEnd(14)} fail ${percent(fail)}  pass ${percent(pass)}  cannot tell ${percent(inconclusive)}`,
  );
  if (scenario.metric === undefined && fail / Number(gates) > MOST_FALSE_ALARMS) process.exitCode = 99;
}

const rounds = JSON.parse(readFileSync(new URL('../golden/gate/rounds.json', import.meta.url), 'utf8')).equal.flat();
const bothWays = rounds.flatMap((one) => [one, { baseline: one.candidate, candidate: one.baseline }]);
console.log(`${rounds.length} recorded rounds of equal sides, each in both directions`);
for (const { metric, worseIn, pairs } of decideRounds(bothWays, defaultRules(Object.keys(STAGE_METRICS)))) {
  console.log(`${metric.padEnd(22)} over its limit in ${worseIn} of ${pairs}`);
  if (worseIn > CHANCE_PER_ROUND * pairs) process.exitCode = 99;
}
