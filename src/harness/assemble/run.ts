/** Builds the stored run result from the measurements and the judge's rulings. */
import { definedOf } from '../../common/base/defined.ts';
import { decidingReason } from '../judge/assessment.ts';
import { quotaForLoad } from '../judge/capacity.ts';
import { unsafeVolume } from '../judge/disk/volume.ts';
import { diskFigure } from '../judge/evidence.ts';
import { BOTTLENECKS, judgeFindings } from '../judge/findings.ts';
import { explainMiss } from '../judge/run/cause.ts';
import { byThresholds, isMiss, judgeRun } from '../judge/run/reasons.ts';
import { RAISED_ONLY } from '../judge/settings.ts';
import {
  formatMs,
  fullVolumeText,
  type Bottleneck,
  type Decision,
  type Evidence,
  type Facts,
  type MeasuredRun,
  type Phase,
  type Recommendation,
  type Run,
  type RunCause,
} from '../results/run/index.ts';
import { wordedEvidence } from '../wording/settings.ts';
import { wordedCause } from '../wording/run/cause.ts';
import { wordedFinding } from '../wording/run/findings.ts';
import { NOTHING_MEASURED, wordedReason } from '../wording/run/reasons.ts';
import { runRecommendations } from './advice.ts';

export function runResult(measured: MeasuredRun): Run {
  const { deciding, notes } = measured.facts?.onlyThresholds
    ? byThresholds(measured)
    : { deciding: judgeRun(measured), notes: [] };
  const reasons = deciding.map((ruling) => wordedReason(ruling, measured));
  const remarks = notes.map((ruling) => ({
    code: 'not-judged',
    text: `Ignored (--only-thresholds): ${wordedReason(ruling, measured).text}`,
  }));
  const noted = remarks.length === 0 ? measured : { ...measured, warnings: [...(measured.warnings ?? []), ...remarks] };
  const run = advised({ ...noted, verdict: reasons[0]!.verdict, reasons, findings: [], recommendations: [] });
  return { ...run, ...definedOf({ phases: run.phases?.map((phase) => withBottleneck(phase, run)) }) };
}

/** Recomputes a run's cause, findings and recommendations, optionally with new `facts`. The verdict and reasons do not change. */
export function advised({ cause: _stored, ...stored }: Run, facts?: Facts): Run {
  const run = facts === undefined ? stored : { ...stored, facts: { ...stored.facts, ...facts } };
  const context = { run, facts: run.facts ?? {} };
  const explained = explainMiss(run, run.reasons ?? []);
  const cause = explained && wordedCause(explained, quotaForLoad(context));
  const syncs = diskFigure(context)?.evidence;
  const about = {
    run,
    cause,
    unsafe: unsafeVolume(run),
    because: grounds(run.total, cause),
    syncs: syncs && wordedEvidence(syncs),
  };
  return {
    ...run,
    ...definedOf({ cause }),
    findings: judgeFindings(run, explained).map((found) => wordedFinding(found, about)),
    // A run that filled its volume is no basis for recommendations.
    recommendations: fullVolumeText(run) === undefined ? runRecommendations(context) : [],
  };
}

/** A phase inherits the run's cause, unless the phase met every limit. */
function withBottleneck(phase: Phase, run: Run): Phase {
  const { total, operations = {} } = phase;
  if (total === undefined) return phase;
  const cause = judgeRun({ ...run, total, operations }).some(isMiss) ? run.cause : undefined;
  const known: Readonly<Record<string, Pick<Bottleneck, 'answer'>>> = BOTTLENECKS;
  const answer = cause ? (known[cause.cause]?.answer ?? 'server queue') : 'none';
  return { ...phase, bottleneck: { answer, because: grounds(total, cause) } };
}

function grounds({ responseMs: { p99: value } }: Run['total'], cause: RunCause | undefined): Evidence[] {
  const texts = cause?.evidence ?? ['No limit was exceeded'];
  const p99 =
    value === null
      ? []
      : [{ text: `Latency p99 ${formatMs(value)}`, metric: 'total.responseMs.p99', value, unit: 'ms' }];
  return [...texts.map((text) => ({ text })), ...p99];
}

/** Returns the stored recommendations, or recomputes them if an earlier release stored a harmful value. */
export function harmlessAdvice(run: Run): Recommendation[] {
  const isHarmful = run.recommendations.some(({ setting, unit, current, recommended }) => {
    const least = Math.max(Number(current), unit === 'bytes' ? (run.server.dbSizeBytes ?? 0) : 0);
    return setting in RAISED_ONLY && recommended !== null && Number(recommended) < least;
  });
  return isHarmful ? advised(run).recommendations : run.recommendations;
}

export function assessmentDecision(runs: readonly Run[]): Decision {
  return decidingReason(runs) ?? { metric: 'not-measured', verdict: 'inconclusive', text: NOTHING_MEASURED };
}
