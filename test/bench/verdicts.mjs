// Runs each headline profile many times, and checks that every verdict follows from the figures printed beside it.
//
//   npm run bench -- verdicts [--runs 20] [--duration 10s] [--profile NAME]... [--target bundled|etcd|slow]... [--etcd etcd]
//                             [--data-root DIRECTORY] [--output reports/verdicts]
//   npm run bench -- verdicts --runs 0      checks only the runs that are already in --output
//
// The targets are the bundled cluster, a real etcd, and the bundled cluster on a modelled disk whose fsync p99 is about 30 ms. The
// printed limits are parsed and compared again here:
//
//   - all limits met: the verdict must be pass, however late the load generator was
//   - a limit missed: the verdict must be fail, or inconclusive with a reason
//   - the slow disk never passes
//
// Exits with 99 if a verdict contradicts its figures. New runs are added to those in --output, so that long series can be interrupted.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath, URL } from 'node:url';
import { parseArgs } from 'node:util';
import { judgeRun } from '../../dist/harness/judge/run/reasons.js';
import { latencyOf } from '../../dist/harness/results/histogram.js';
import { loadRun } from '../../dist/harness/store/read-result.js';
import { toText } from '../../dist/harness/report/formats/text.js';
import { renderText } from '../../dist/harness/report/index.js';

const { values: options } = parseArgs({
  options: {
    runs: { type: 'string', default: '20' },
    duration: { type: 'string', default: '10s' },
    profile: { type: 'string', multiple: true, default: ['kubectl-apply-storm', 'event-flood', 'ci-200-jobs'] },
    target: { type: 'string', multiple: true, default: ['bundled', 'etcd', 'slow'] },
    etcd: { type: 'string', default: 'etcd' },
    'data-root': { type: 'string' },
    output: { type: 'string', default: 'reports/verdicts' },
  },
});
const MAIN = fileURLToPath(new URL('../../dist/main.js', import.meta.url));
const TARGET_FLAGS = { bundled: [], etcd: ['--etcd', options.etcd], slow: ['--disk-model', 'azure-standard-ssd'] };
const EXIT_CODES = { pass: 0, fail: 99, inconclusive: 3 };
const SIGNS = { '✓': 'pass', '✗': 'fail', '?': 'inconclusive' };
const UNITS = { µs: 0.001, ms: 1, s: 1_000, '%': 0.01 };
const problems = [];

for (let round = 1; round <= Number(options.runs); round++) {
  for (const target of options.target) for (const profile of options.profile) runOnce(round, target, profile);
}

/** The results are stored in one folder for each target. */
function runOnce(round, target, profile) {
  const output = join(options.output, target);
  const place = options['data-root'] === undefined ? [] : ['--data-root', options['data-root']];
  const args = ['run', profile, ...TARGET_FLAGS[target], '--duration', options.duration, ...place];
  const before = existsSync(output) ? readdirSync(output) : [];
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...args, '--quiet', '--output', output], {
    encoding: 'utf8',
  });
  const [headline = ''] = stdout.split('\n');
  console.log(`${String(round).padStart(3)}  ${target.padEnd(8)} ${profile.padEnd(20)} exit ${status}  ${headline}`);
  const stored = readdirSync(output).filter((name) => !before.includes(name));
  const verdict = SIGNS[headline[0]];
  if (stored.length !== 1) problems.push(`${target} ${profile}: ${stored.length} runs were stored. ${stderr.trim()}`);
  else if (EXIT_CODES[verdict] !== status)
    problems.push(`${join(output, stored[0])}: '${headline}' ended with ${status}`);
}

const results = new Map();
for (const target of options.target) {
  const folder = join(options.output, target);
  for (const name of existsSync(folder) ? readdirSync(folder).sort() : []) {
    // An interrupted series can leave an empty folder.
    if (!existsSync(join(folder, name, 'run.json'))) continue;
    const run = await loadRun(join(folder, name));
    const key = `${run.profile.name} on ${target}`;
    results.set(key, [...(results.get(key) ?? []), run]);
    for (const problem of problemsOf(run, target)) problems.push(`${join(folder, name)}: ${problem}`);
  }
}

function* problemsOf(run, target) {
  const text = renderText(run, { color: false, width: 1_000 }).replaceAll(/\n {4}(?=\S)/g, ' ');
  const verdict = SIGNS[text[0]];
  if (verdict !== run.verdict) yield `the first line says ${verdict}, the document ${run.verdict}`;
  const reasons = [...text.matchAll(/^ {2}([✓✗?]) (.*)$/gm)].map(([, sign, reason]) => ({ sign, reason }));
  const limits = reasons.filter(({ reason }) => reason.includes('(must be '));
  if (limits.length < 5) yield `only ${limits.length} limits are printed`;
  for (const { sign, reason } of limits) {
    const isMet = compares(reason);
    if (isMet === undefined) yield `cannot read the limit in '${reason}'`;
    // A figure from etcd's buckets can lie on either side of a limit that is undecided.
    else if (sign !== '?' && isMet !== (sign === '✓')) yield `'${sign} ${reason}' contradicts itself`;
    else if (sign === '?' && reason.endsWith(').')) yield `'${sign} ${reason}' does not say why it is undecided`;
  }
  const worst = ['✗', '?', '✓'].find((sign) => reasons.some((one) => one.sign === sign));
  if (SIGNS[worst] !== verdict) yield `the verdict is ${verdict}, but its worst reason is '${worst}'`;
  if (target === 'slow' && verdict === 'pass') yield 'a disk with an fsync p99 of 30 ms passed';
  if (verdict === 'pass' && judgeRun(withLateGenerator(run))[0].verdict !== 'pass')
    yield 'a late generator changes the pass';
}

/** Whether the printed figure meets the printed limit. */
function compares(reason) {
  const match =
    /: (?:up to |over )?(?:just (over|under) )?([\d.,]+) ?(\S*) \(must be (below|at most|above|at least|exactly) ([\d.,]+) ?(\S*?)\)/.exec(
      reason,
    );
  if (match === null) return undefined;
  const [, side, figure, figureUnit, comparison, limit, limitUnit] = match;
  const allowed = valueOf(limit, limitUnit);
  const measured = valueOf(figure, figureUnit) * ({ over: 1.001, under: 0.999 }[side] ?? 1);
  if (comparison === 'exactly') return measured === allowed;
  if (comparison === 'below') return measured < allowed;
  if (comparison === 'above') return measured > allowed;
  return comparison === 'at most' ? measured <= allowed : measured >= allowed;
}

function valueOf(text, unit) {
  return Number(text.replaceAll(',', '')) * (UNITS[unit] ?? 1);
}

function withLateGenerator(run) {
  const generator = { ...run.generator, saturated: true, eventLoopDelayP99Ms: 500, scheduleLagMs: latencyOf([500]) };
  return { ...run, generator };
}

const range = (runs, figureOf) => {
  const values = runs.map(figureOf).sort((a, b) => a - b);
  return `${values[0].toFixed(1)} – ${values.at(-1).toFixed(1)}`;
};
const rows = [...results].map(([name, runs]) => [
  name,
  ...['pass', 'inconclusive', 'fail'].map((verdict) => String(runs.filter((run) => run.verdict === verdict).length)),
  range(runs, (run) => run.total.responseMs.p99),
  range(runs, (run) => run.server.walFsyncMs.p99),
  range(runs, (run) => run.server.backendCommitMs.p99),
]);
const columns = ['Runs', 'Pass', 'Undecided', 'Fail', 'Response p99 ms', 'WAL fsync p99 ms', 'Commit p99 ms'];
console.log(`\n${toText([{ type: 'table', columns, rows: rows.map((row) => row.map(String)) }])}`);
for (const problem of problems) console.log(problem);
console.log(problems.length === 0 ? 'Every verdict follows from its figures.' : `${problems.length} problems`);
process.exitCode = problems.length === 0 ? 0 : 99;
