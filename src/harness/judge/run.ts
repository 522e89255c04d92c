/** Judges a measured run, and reads the judgement of a stored one. */
import { definedOf } from '../../common/base/defined.ts';
import { fullVolumeText } from '../results/run/index.ts';
import type { Facts, Finding, MeasuredRun, Phase, Recommendation, Run, RunCause } from '../results/run/index.ts';
import { runRecommendations } from '../report/wording/settings.ts';
import { causeOfRun, isMiss } from './diagnosis/run/cause.ts';
import type { Case } from './evidence.ts';
import { findings } from './findings/index.ts';
import { bottleneckOf } from './findings/load.ts';
import { headline, judge, type Judgement } from './run-reasons.ts';
import { RAISED_ONLY } from './settings.ts';

export function judgeRun(measured: MeasuredRun): Run {
  const { verdict, reasons } = judge(measured);
  const advice = advise(measured);
  const phases = measured.phases?.map((phase) => withBottleneck(phase, measured, advice.cause));
  return { ...measured, ...definedOf({ phases }), verdict, reasons: [...reasons], ...advice };
}

/** A phase has the cause of its run, unless its requests met every limit. */
function withBottleneck(phase: Phase, run: MeasuredRun, cause: RunCause | undefined): Phase {
  const { total, operations = {} } = phase;
  if (total === undefined) return phase;
  const isMissed = judge({ ...run, total, operations }).reasons.some(isMiss);
  return { ...phase, bottleneck: bottleneckOf(isMissed ? cause : undefined) };
}

/** The Run with new advice, for facts that were unknown when it was measured. Its verdict stays. */
export function reAdvise(run: Run, facts: Facts): Run {
  return { ...run, ...advise(run, facts), facts: { ...run.facts, ...facts } };
}

/** What was decided about a Run. One without stored reasons gets today's, but keeps its verdict. */
export function judgementOf(run: Run): Judgement & Advice {
  const { verdict, reasons = judge(run).reasons } = run;
  const text =
    reasons[0]?.verdict === verdict
      ? headline(verdict, reasons, run)
      : `The verdict was ${verdict} when the run was measured.`;
  const { cause = causeOfRun({ run, facts: run.facts ?? {} }, reasons) } = run;
  return { verdict, headline: text, reasons, ...adviceOf(run), ...definedOf({ cause }) };
}

export interface Advice {
  readonly cause?: RunCause;
  readonly findings: Finding[];
  readonly recommendations: Recommendation[];
}

/**
 * The findings and recommendations for a Run. `facts` (a measured peer round trip, an expected database size) replace those stored
 * in the Run. The findings and recommendations stored in the Run are ignored. A run whose volume ran full shows nothing about the
 * settings.
 */
export function advise(run: MeasuredRun, facts: Facts = {}): Advice {
  const context: Case = { run, facts: { ...run.facts, ...facts } };
  const isFull = fullVolumeText(run) !== undefined;
  const cause = causeOfRun(context, judge(run).reasons);
  const recommendations = isFull ? [] : runRecommendations(context);
  return { ...definedOf({ cause }), findings: findings({ ...context, cause }), recommendations };
}

/** The advice that is stored in a Run. It is given anew if there is none, or if an earlier release stored a harmful value. */
function adviceOf(run: Run): Advice {
  const { findings, recommendations } = run;
  if (findings.length + recommendations.length === 0) return advise(run);
  const isHarmful = recommendations.some(({ setting, unit, current, recommended }) => {
    const least = Math.max(Number(current), unit === 'bytes' ? (run.server.dbSizeBytes ?? 0) : 0);
    return setting in RAISED_ONLY && recommended !== null && Number(recommended) < least;
  });
  return { findings, recommendations: isHarmful ? advise(run).recommendations : recommendations };
}
