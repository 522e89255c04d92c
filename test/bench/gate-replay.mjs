// Replays the pairs of default gates with recorded noise, and counts their verdicts.
//
//   npm run bench -- gate-replay [gates, 300] [FILE...]
//
// The files are results of `etcdmark gate --json` with equal sides; by default those in test/golden/gate/noise.json.
// For each scenario of each pair, a gate draws a recorded pair and swaps its sides at random. It multiplies one figure of the candidate,
// and chooses its next pair as a real gate does. Gates of three rounds are drawn in the same way.
// Exits with 99 if more than 1 % of the gates with equal sides fail.
import { readFileSync } from 'node:fs';
import process from 'node:process';
import { seededRandom } from '../../dist/common/base/random.js';
import { decide } from '../../dist/harness/judge/gate/decide.js';
import { defaultRules } from '../../dist/harness/judge/gate/metrics.js';
import { nextPair } from '../../dist/harness/judge/gate/next-pair.js';
import { BUDGET_S, LEAST_ROUNDS } from '../../dist/harness/judge/gate/rounds.js';

const [gates = '300', ...files] = process.argv.slice(2);
const read = (file) => JSON.parse(readFileSync(file, 'utf8'));
const machines =
  files.length > 0
    ? { given: files.map(read).flatMap((one) => one.documents ?? one) }
    : read(new URL('../golden/gate/noise.json', import.meta.url));

const MAX_FALSE_ALARMS = 0.01;
/** With its restarts. Source: on two CPUs beside a busy one, a pair of all seven scenarios takes about 25 s. */
const SCENARIO_S = 3.5;
const RULES = defaultRules();
const CANDIDATES = [
  { name: 'equal sides' },
  { name: 'CPU time +5 %', metric: 'cpuMsPerWrite', factor: 1.05 },
  { name: 'CPU time +10 %', metric: 'cpuMsPerWrite', factor: 1.1 },
  { name: 'write p50 +20 %', metric: 'writeP50Ms', factor: 1.2 },
  { name: 'list p50 +50 %', metric: 'listP50Ms', factor: 1.5 },
];

function draw(random, pairs) {
  const { baseline, candidate } = pairs[random.below(pairs.length)];
  return random.below(2) === 0 ? { baseline, candidate } : { baseline: candidate, candidate: baseline };
}

/** The metrics of each scenario, and the recorded pairs that have all of them. Those of the disks go with the single writer. */
function scenariosOf(documents) {
  const pairs = documents.flatMap((one) => one.pairs);
  const byProfile = new Map();
  for (const { metric, profile = 'gate/one-writer' } of documents[0].results) {
    if (metric in pairs[0].baseline) byProfile.set(profile, [...(byProfile.get(profile) ?? []), metric]);
  }
  return [...byProfile.values()].map((metrics) => ({
    metrics,
    pairs: pairs.filter((pair) => metrics.every((metric) => metric in pair.baseline)),
  }));
}

function replayPairs(random, scenarios, changed) {
  const pairs = [];
  let chosen = scenarios;
  let elapsedS = 0;
  while (chosen.length > 0) {
    const pair = { baseline: {}, candidate: {} };
    for (const scenario of chosen) {
      const drawn = draw(random, scenario.pairs);
      for (const metric of scenario.metrics) {
        pair.baseline[metric] = drawn.baseline[metric];
        pair.candidate[metric] = drawn.candidate[metric] * (metric === changed.metric ? changed.factor : 1);
      }
    }
    pairs.push(pair);
    const pairS = SCENARIO_S * chosen.length;
    elapsedS += pairS;
    const next = nextPair(pairs, RULES, (elapsedS + pairS) / BUDGET_S.pairs);
    chosen = scenarios.filter(({ metrics }) => metrics.some((metric) => next?.metrics.includes(metric)));
  }
  return decide({ pairs }, RULES).verdict;
}

function count(name, isEqual, replay) {
  const random = seededRandom(1);
  const shares = { fail: 0, pass: 0, inconclusive: 0 };
  for (let i = 0; i < Number(gates); i++) shares[replay(random)] += 1 / Number(gates);
  const cells = Object.entries(shares).map(
    ([verdict, share]) => `${verdict} ${(100 * share).toFixed(1).padStart(5)} %`,
  );
  console.log(`  ${name.padEnd(20)} ${cells.join('  ')}`);
  if (isEqual && shares.fail > MAX_FALSE_ALARMS) process.exitCode = 99;
}

for (const [machine, documents] of Object.entries(machines)) {
  const scenarios = scenariosOf(documents);
  const rounds = documents.flatMap((one) => one.rounds ?? []);
  const minPairs = Math.min(...scenarios.map(({ pairs }) => pairs.length));
  console.log(`${machine}: at least ${minPairs} recorded pairs of each scenario, and ${rounds.length} rounds`);
  for (const changed of CANDIDATES)
    count(changed.name, changed.metric === undefined, (random) => replayPairs(random, scenarios, changed));
  if (rounds.length === 0) continue;
  count(
    'equal sides, rounds',
    true,
    (random) => decide({ rounds: Array.from({ length: LEAST_ROUNDS }, () => draw(random, rounds)) }, RULES).verdict,
  );
}
