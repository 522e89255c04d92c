// Judges the plan's forecast on seeded histories whose future is known, beside a least-squares line.
//   npm run bench -- plan-backtest [SEED] [COUNT]
//
// Fourteen shapes, of 4 to 30 days, with quotas of 512 MiB to 8 GiB and a daily noise of 0.2 to 3 %. Any verdict but a pass is an alarm.
// A cluster is full if it reaches its quota within 30 days, and safe if it stays below 80 % of it for the plan's 24 months. A history
// hides its future if the growth is under two days old, or has added less than eight standard deviations of the noise.
// The line alarms if it reaches the quota within those 24 months. The thresholds were set on seeds 1 and 2; the default is seed 3.
// Fails if a full cluster passes, or if the plan has over half of the line's false alarms.
import process from 'node:process';
import { Writable } from 'node:stream';
import { realClock } from '../../dist/common/platform/clock.js';
import { runProgram } from '../../dist/harness/cli/program.js';
import { backtest, listCases, listErrors, NOW_MS } from '../harness/jobs/plan/backtest/histories.ts';

async function verdictOf(history) {
  const argv = ['plan', '--prometheus', 'http://127.0.0.1:9090', '--json', '--quiet'];
  let json = '';
  const stdout = new Writable({ write: (chunk, _, done) => done(void (json += chunk)) });
  const substitutes = { clock: { ...realClock(), wallMs: () => NOW_MS }, measurers: { history: () => history } };
  const { signal } = new AbortController();
  await runProgram(argv, { stdout, stderr: process.stderr, argv, version: '0.0.0', env: {}, signal, ...substitutes });
  return JSON.parse(json).verdict;
}

const [seed = 3, count = 500] = process.argv.slice(2).map(Number);
const outcomes = await backtest(listCases(seed, count), verdictOf);
const COLUMNS = { full: 'passed, but full', hidden: 'passed, future hidden', safe: 'false alarms' };
const rates = (who) =>
  Object.entries(COLUMNS).map(([future, title]) => [
    title,
    `${listErrors(outcomes, who, future).length} of ${outcomes.filter((each) => each.future === future).length}`,
  ]);
for (const [future, title] of Object.entries(COLUMNS))
  for (const name of listErrors(outcomes, 'plan', future)) console.log(`${title}: ${name}`);
console.table(
  Object.fromEntries(['plan', 'line', 'line for 30 days'].map((who) => [who, Object.fromEntries(rates(who))])),
);
const falseAlarms = (who) => listErrors(outcomes, who, 'safe').length;
if (listErrors(outcomes, 'plan', 'full').length > 0 || 2 * falseAlarms('plan') > falseAlarms('line'))
  process.exitCode = 1;
