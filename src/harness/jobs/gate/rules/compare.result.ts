/** Builds the stored comparison document from the judge's result. */
import { changedSettings } from './changed-settings.ts';
import type { ComparedRuns, PairNote, PairReason } from './compare.ts';
import type { NightNote, NightReason } from './newest.ts';
import { comparedFigures } from './run-figures.ts';
import type { Comparison, Reason } from '../../../results/gate.ts';
import { combineLatencies } from '../../../results/histogram.ts';
import { pluralize } from '../../../base/format/figures.ts';
import { formatInstant, type Latency, type Run } from '../../../results/run/index.ts';
import { median } from '../../../base/stats/index.ts';
import { type AnyReason, type AnyNote, runText, COMPARISON_MESSAGES } from './compare.messages.ts';
import { lookUpWording } from '../../../rules/look-up.messages.ts';

export function pairComparison(compared: ComparedRuns<PairReason, PairNote>): Comparison {
  const { notes, ...document } = comparison(compared, runText(compared.baselines[0]!));
  const rates = compared.reasons.find((reason) => reason.id === 'error-rates');
  const errorRates = rates && { errorRates: { falseAlarms: rates.falseAlarms, missed: rates.missed } };
  return { ...document, ...(compared.notes.length > 0 && { notes }), ...errorRates };
}

export function historyComparison(compared: ComparedRuns<NightReason, NightNote>): Comparison {
  const { baselines } = compared;
  const since = baselines[0] === undefined ? '' : ` since ${formatInstant(baselines[0].startedAt)}`;
  return comparison(compared, `${pluralize(baselines.length, 'earlier run')}${since}`);
}

function comparison(compared: ComparedRuns<AnyReason, AnyNote>, baseline: string): Comparison {
  const { verdict, baselines, candidates, reasons, notes } = compared;
  const describe = (ruling: AnyReason | AnyNote): string => lookUpWording(COMPARISON_MESSAGES, ruling, undefined);
  const warnings = notes.filter(({ id }) => id === 'noisy').map(describe);
  const settings = changedSettings(baselines, candidates);
  return {
    schemaVersion: 1,
    kind: 'comparison',
    verdict,
    baseline,
    candidate: runText(candidates[0]!),
    figures: comparedFigures(baselines, candidates),
    responseMs: { baseline: combinedLatency(baselines), candidate: combinedLatency(candidates) },
    reasons: reasons.map((reason) => ({
      verdict: reason.verdict,
      text: describe(reason),
      ...testedChange(reason),
    })),
    notes: notes.map(describe),
    ...(warnings.length > 0 && { warnings }),
    ...(settings.length > 0 && { settings }),
    runCounts: { baseline: baselines.length, candidate: candidates.length },
  };
}

function combinedLatency(runs: readonly Run[]): Latency {
  return combineLatencies(runs.map(({ total }) => total.responseMs).filter(({ hdr }) => hdr !== null));
}

function testedChange(reason: AnyReason): Pick<Reason, 'change'> {
  if (reason.id !== 'ratio' && reason.id !== 'spread') return {};
  const { name } = reason.metric;
  if (reason.id === 'ratio') return { change: { name, ratio: reason.ratio } };
  return reason.doubt === undefined ? { change: { name, ratio: reason.measured / median(reason.metric.earlier) } } : {};
}
