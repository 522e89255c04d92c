/** Judges the newest run against the earlier runs of the same load. */
import { countOf, figureAt, formatInstant, formatShare, worstVerdict, type Run } from '../../results/run/index.ts';
import { median, sum } from '../../results/stats/index.ts';
import { comparedFigures, FIGURES, runText, undecided, wrongAnswer, type Comparison, type Reason } from './compare.ts';
import { differences, MACHINE, MACHINE_HINT, SETUP, type Conditions } from './conditions.ts';
import { cpuUsAtSpeedOf } from './machine-speed.ts';
import { LEAST_EARLIER, presentLevel, spreadVerdicts } from './spread.ts';

/** The steps are assumed. They are larger than the smallest effects of a gate, because nothing cancels the noise between nights. */
export const NIGHTLY = [
  { path: 'server.cpuUsPerOp', better: 'lower', step: 0.2 },
  { path: 'total.responseMs.p50', better: 'lower', step: 0.5 },
  { path: 'total.responseMs.p99', better: 'lower', step: 2 },
  { path: 'total.ratePerS', better: 'higher', step: 0.2 },
  { path: 'server.rssBytes', better: 'lower', step: 0.5 },
] as const;

/** One hiccup of the machine multiplies it. Such a night neither widens the spread nor fails by itself. */
const TAIL = 'total.responseMs.p99';
/** Assumed: a month of nights; older runs add more drift than knowledge. */
const MOST_EARLIER = 30;
/** Assumed: random arrivals change the rate of one profile by less. */
const SAME_LOAD_SHARE = 0.1;

const LOAD: Conditions = {
  ...SETUP,
  target: (run) => run.target.kind,
  scale: (run) => JSON.stringify(run.profile.scale),
  'number of clients': (run) => run.profile.clients,
};

/** `history` may contain `newest` and later runs. `isMachineChanged`: judge against the machine that was used before this one. */
export function compareWithHistory(history: readonly Run[], newest: Run, isMachineChanged = false): Comparison {
  const before = history
    .filter(({ startedAt }) => startedAt < newest.startedAt)
    .sort((a, b) => a.startedAt.localeCompare(b.startedAt));
  const ofProfile = before.filter(({ profile }) => profile.name === newest.profile.name);
  const ofLoad = ofProfile.filter((run) => !run.partial && isSameLoad(run, newest));
  const elsewhere = ofLoad.findLast((run) => differences([run, newest], MACHINE).length > 0);
  const machine = isMachineChanged ? (elsewhere ?? newest) : newest;
  const earlier = ofLoad.filter((run) => differences([run, machine], MACHINE).length === 0).slice(-MOST_EARLIER);
  const isEnough = earlier.length >= LEAST_EARLIER;
  const notes = elsewhere === undefined ? [] : differences([elsewhere, newest], MACHINE);
  if (elsewhere !== undefined && !isMachineChanged) notes.push(`Runs of other machines are left out. ${MACHINE_HINT}`);
  if (ofLoad.length < ofProfile.length) {
    notes.push(
      `Left out: ${countOf(ofProfile.length - ofLoad.length, 'run')} cut short, or with another rate, duration or target.`,
    );
  }
  const reasons = wrongAnswer([newest]);
  if (newest.partial) reasons.push(undecided('The newest run was cut short.'));
  else if (isEnough) reasons.push(...failedRequests(earlier, newest), ...judgeFigures(earlier, newest));
  else
    reasons.push(
      undecided(
        `The history has ${countOf(earlier.length, 'earlier run')} of this load and machine; at least ${LEAST_EARLIER} are needed.`,
      ),
    );
  const since = earlier[0] === undefined ? '' : ` since ${formatInstant(earlier[0].startedAt)}`;
  return {
    schemaVersion: 1,
    kind: 'comparison',
    verdict: worstVerdict(reasons.map(({ verdict }) => verdict)),
    baseline: `${countOf(earlier.length, 'earlier run')}${since}`,
    candidate: runText(newest),
    figures: comparedFigures(earlier, [newest]),
    reasons,
    notes,
  };
}

function isSameLoad(a: Run, b: Run): boolean {
  const plannedS = (run: Run): number => sum((run.phases ?? []).map(({ durationS }) => durationS)) || run.durationS;
  const isNear = (of: (run: Run) => number): boolean => Math.abs(of(a) - of(b)) <= SAME_LOAD_SHARE * of(b);
  // The rate of a closed loop is a result.
  const isSameRate = b.profile.loop === 'closed' || isNear((run) => run.total.scheduled);
  return differences([a, b], LOAD).length === 0 && isNear(plannedS) && isSameRate;
}

/** A request that fails is fast and cheap, so the figures alone would pass. */
function failedRequests(earlier: readonly Run[], newest: Run): Reason[] {
  const shareOf = (run: Run): number => figureAt(run, 'total.errorShare') ?? 0;
  const most = Math.max(...earlier.map(shareOf));
  if (shareOf(newest) <= most) return [];
  const text = `${formatShare(shareOf(newest))} of the requests failed; earlier at most ${formatShare(most)}.`;
  return [{ verdict: most === 0 ? 'fail' : 'inconclusive', text }];
}

function judgeFigures(runs: readonly Run[], newest: Run): Reason[] {
  const metrics = NIGHTLY.filter(({ path }) => [...runs, newest].some((run) => figureAt(run, path))).map((metric) => {
    // An overloaded generator distorts what it measures itself, but not what the members report.
    const isDelayed = (run: Run): boolean => run.generator.saturated && metric.path.startsWith('total.');
    // If an open loop passed all the same, its figures are only somewhat too bad.
    const isDistorted = (run: Run): boolean =>
      isDelayed(run) && (run.verdict !== 'pass' || run.profile.loop === 'closed');
    const valueOf = (run: Run): number | undefined =>
      isDistorted(run) ? undefined : figureAt(run, metric.path) || undefined;
    const corrected = metric.path === 'server.cpuUsPerOp' ? cpuUsAtSpeedOf(newest, runs) : undefined;
    const level = presentLevel(corrected ?? runs.flatMap((run) => valueOf(run) ?? []), metric.step);
    const earlier = metric.path === TAIL ? level.filter((ms) => ms <= (1 + metric.step) * median(level)) : level;
    return {
      ...metric,
      earlier,
      newest: valueOf(newest),
      isDelayed: isDelayed(newest),
      isCorrected: corrected !== undefined,
    };
  });
  return spreadVerdicts(metrics).map((verdict, i) => {
    const { path, step, earlier, newest: value, isDelayed, isCorrected } = metrics[i]!;
    const { name, format } = FIGURES.find((figure) => figure.path === path)!;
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
    if (verdict === 'fail' && path === TAIL && newest.verdict !== 'fail')
      return undecided(`${seen}. One hiccup can cause that: run it again, or set a limit with --slo.`);
    return { verdict, text: `${seen}. ${meaning}.`, change: { name, ratio: value / median(earlier) } };
  });
}
