// record-probe.mjs OPTIONS_JSON DIRECTORY: prints all that the judge gets from a probe, so that a test can judge it again.
import process from 'node:process';
import { seededRandom } from '../../../dist/common/base/random.js';
import { realClock } from '../../../dist/common/platform/clock.js';
import { measureProbe } from '../../../dist/harness/measure/probe/index.js';
import { parseBudget } from '../../../dist/harness/measure/probe/recipes/budgets.js';
import { probedLoad } from '../../../dist/harness/jobs/plan/probed-load.js';

const { durationS, nodes, budgetMs } = JSON.parse(process.argv[2]);
const budget = budgetMs && parseBudget(`${budgetMs}ms`);
const options = { path: process.argv[3], durationS, budget, ...probedLoad({ nodes, profile: [], set: [] }, []) };
const measured = await measureProbe(options, { clock: realClock(), random: seededRandom(1) });
const UNUSED = [
  'result',
  'options',
  'thresholds',
  'writers',
  'otherWriters',
  'mountPoint',
  'note',
  'classNote',
  'label',
];
const withoutPaths = (key, value) => (key === 'path' ? '/data' : key === 'stack' ? [] : value);
console.log(JSON.stringify(measured, (key, value) => (UNUSED.includes(key) ? undefined : withoutPaths(key, value))));
