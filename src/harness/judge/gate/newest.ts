/** Judges the newest run against the earlier runs of the same load. */
import { countOf, figureAt, formatInstant, formatShare, worstVerdict, type Run } from '../../results/run/index.ts';
import { median } from '../../results/stats/index.ts';
import { runText, undecided } from './compare.ts';
import { differences, loadDifferences, MACHINE, MACHINE_HINT } from './conditions.ts';
import type { Comparison, Reason } from '../../results/gate.ts';
import { cpuUsAtSpeedOf, slowdownOf, speedNotes } from './machine-speed.ts';
import { newFaults, wrongAnswer } from './run-faults.ts';
import { comparedFigures, CPU, detailsOf, MEMORY, P50, P99, RATE, standsOut, type RunFigure } from './run-figures.ts';
import { LEAST_EARLIER, presentLevel, spreadVerdicts } from './spread.ts';

/** A pass rules out a step in each of these. */
const NIGHTLY = [CPU, P50, P99, RATE, MEMORY];

/** Assumed: a month of nights; older runs add more drift than knowledge. */
const MOST_EARLIER = 30;

/** `history` may contain `newest` and later runs. `isMachineChanged`: judge against the machine that was used before this one. */
export function compareWithHistory(history: readonly Run[], newest: Run, isMachineChanged = false): Comparison {
  const before = history
    .filter(({ startedAt }) => startedAt < newest.startedAt)
    .sort((a, b) => a.startedAt.localeCompare(b.startedAt));
  const ofProfile = before.filter(({ profile }) => profile.name === newest.profile.name);
  const ofLoad = ofProfile.filter(
    (run) => !run.partial && run.target.kind === newest.target.kind && loadDifferences(run, newest).length === 0,
  );
  const elsewhere = ofLoad.findLast((run) => differences([run, newest], MACHINE).length > 0);
  const machine = isMachineChanged ? (elsewhere ?? newest) : newest;
  const earlier = ofLoad.filter((run) => differences([run, machine], MACHINE).length === 0).slice(-MOST_EARLIER);
  const notes = elsewhere === undefined ? [] : differences([elsewhere, newest], MACHINE);
  if (elsewhere !== undefined && !isMachineChanged) notes.push(`Runs of other machines are left out. ${MACHINE_HINT}`);
  if (ofLoad.length < ofProfile.length) {
    notes.push(
      `Left out: ${countOf(ofProfile.length - ofLoad.length, 'run')} cut short, or with another rate, duration or target.`,
    );
  }
  const reasons = [...wrongAnswer([newest]), ...judgeNewest(earlier, newest)];
  const since = earlier[0] === undefined ? '' : ` since ${formatInstant(earlier[0].startedAt)}`;
  return {
    schemaVersion: 1,
    kind: 'comparison',
    verdict: worstVerdict(reasons.map(({ verdict }) => verdict)),
    baseline: `${countOf(earlier.length, 'earlier run')}${since}`,
    candidate: runText(newest),
    figures: comparedFigures(earlier, [newest]),
    reasons,
    notes: [...notes, ...speedNotes(earlier, [newest])],
  };
}

function judgeNewest(earlier: readonly Run[], newest: Run): Reason[] {
  if (earlier.length < LEAST_EARLIER) {
    const runs = countOf(earlier.length, 'earlier run');
    return [undecided(`The history has ${runs} of this load and machine; at least ${LEAST_EARLIER} are needed.`)];
  }
  const faults = newFaults(earlier, [newest]);
  if (newest.partial) return [...faults, undecided('The newest run was cut short.')];
  const measured = NIGHTLY.filter(({ path }) => [...earlier, newest].some((run) => figureAt(run, path)));
  const details = detailsOf(earlier).filter((one) => standsOut(one, earlier, [newest]));
  return [...faults, ...judgeFigures(measured, earlier, newest), ...judgeFigures(details, earlier, newest)];
}

/** One hiccup of the machine multiplies it. Such a night neither widens the spread nor fails by itself. */
function isTail(path: string): boolean {
  return path.endsWith('.p99');
}

/** The most that a slower machine multiplies a figure by. The rate of an open loop is given. */
function effectOf(slowdown: number, { path, isCorrected }: RunFigure & { isCorrected: boolean }, run: Run): number {
  if (path === RATE.path) return run.profile.loop === 'closed' ? 1 / slowdown : 1;
  return path === MEMORY.path || isCorrected ? 1 : slowdown;
}

function judgeFigures(figures: readonly RunFigure[], runs: readonly Run[], newest: Run): Reason[] {
  const metrics = figures.map((metric) => {
    // An overloaded generator distorts what it measures itself, but not what the members report.
    const isDelayed = (run: Run): boolean => run.generator.saturated && !metric.path.startsWith('server.');
    // If an open loop passed all the same, its figures are only somewhat too bad.
    const isDistorted = (run: Run): boolean =>
      isDelayed(run) && (run.verdict !== 'pass' || run.profile.loop === 'closed');
    const valueOf = (run: Run): number | undefined =>
      isDistorted(run) ? undefined : figureAt(run, metric.path) || undefined;
    const corrected = metric === CPU ? cpuUsAtSpeedOf(newest, runs) : undefined;
    const level = presentLevel(corrected ?? runs.flatMap((run) => valueOf(run) ?? []), metric.step);
    const earlier = isTail(metric.path) ? level.filter((ms) => ms <= (1 + metric.step) * median(level)) : level;
    return {
      ...metric,
      earlier,
      newest: valueOf(newest),
      isDelayed: isDelayed(newest),
      isCorrected: corrected !== undefined,
    };
  });
  // The members of a running cluster are on other machines.
  const slowdown = newest.target.kind === 'endpoints' ? 1 : slowdownOf(runs, [newest]);
  const atUsualSpeed = spreadVerdicts(
    metrics.map((one) => ({ ...one, newest: one.newest && one.newest / effectOf(slowdown, one, newest) })),
  );
  return spreadVerdicts(metrics).map((verdict, i) => {
    const { name, format, path, step, earlier, newest: value, isDelayed, isCorrected } = metrics[i]!;
    if (isDelayed && verdict !== 'pass')
      return undecided(`${name}: the load generator was overloaded in the newest run.`);
    if (value === undefined) return undecided(`${name}: not measured in the newest run.`);
    if (earlier.length < LEAST_EARLIER)
      return undecided(`${name}: usable in only ${countOf(earlier.length, 'earlier run')}.`);
    const meaning = {
      fail: 'That is worse than their spread explains',
      pass: `A regression of ${formatShare(step)} is ruled out`,
      inconclusive: `A regression of ${formatShare(step)} is neither shown nor ruled out`,
    }[verdict];
    const range = `${format(Math.min(...earlier))} to ${format(Math.max(...earlier))}`;
    const seen = `${name}: ${format(value)}; ${earlier.length} earlier runs had ${range}${isCorrected ? ', corrected for the speed of the machine' : ''}`;
    if (verdict !== 'inconclusive' && verdict !== atUsualSpeed[i])
      return undecided(`${seen}. The speed of the machine can explain that: run it again.`);
    if (verdict === 'fail' && isTail(path) && newest.verdict !== 'fail')
      return undecided(`${seen}. One hiccup can cause that: run it again, or set a limit with --slo.`);
    return { verdict, text: `${seen}. ${meaning}.`, change: { name, ratio: value / median(earlier) } };
  });
}
