/** Describes what differs between the sides of a gate, and labels candidates by that. */
import type { Difference, GateDocument } from '../../results/gate.ts';
import type { ResultOf } from '../../results/result.ts';
import type { Item } from '../blocks.ts';
import { gateSummary } from './gate-summary.ts';

/** Half a terminal line. If several settings need more, the candidate is labeled by its file. */
const MAX_LABEL_CHARS = 40;

export const UNTESTED_STEP =
  'Test the remaining differences on two running clusters, with --baseline HOST:PORT --candidate HOST:PORT';

export function summaryWithDifferences(gate: ResultOf<'gate'>): ReturnType<typeof gateSummary> {
  const { verdict } = gate;
  const notes = differenceNotes(gate);
  if (gate.isSkipped)
    return { verdict, text: gate.results.at(-1)?.text ?? '', notes, next: needsOtherTest(gate) ? [UNTESTED_STEP] : [] };
  const summary = gateSummary(gate);
  return { ...summary, notes: [...notes, ...(summary.notes ?? [])] };
}

export function needsOtherTest({ differences = [] }: Pick<GateDocument, 'differences'>): boolean {
  return differences.some(({ isTested, affectsPerformance }) => !isTested && affectsPerformance);
}

export function differenceNotes({ differences = [] }: Pick<GateDocument, 'differences'>): Item[] {
  const untested = (isRelevant: boolean): Difference[] =>
    differences.filter(({ isTested, affectsPerformance }) => !isTested && affectsPerformance === isRelevant);
  const tested = differences.filter(({ isTested }) => isTested);
  return [
    ...listText('Changed', tested).map((text) => ({ text })),
    ...listText('Not tested, but can affect performance', untested(true)).map((text): Item => ({
      mark: 'warning',
      text,
    })),
    ...listText('Not tested', untested(false)).map((text) => ({ text })),
  ];
}

function listText(title: string, differences: readonly Difference[]): string[] {
  const texts = differences.map(({ name, baseline, candidate }) =>
    (baseline ?? candidate) === undefined ? name : `${name} ${baseline ?? 'unset'} → ${candidate ?? 'unset'}`,
  );
  return texts.length === 0 ? [] : [`${title}: ${texts.join('; ')}.`];
}

/** Returns a distinct label for each candidate, including those that were not measured. */
export function candidateLabels({ documents, notMeasured }: ResultOf<'gates'>): string[] {
  const shared = documents[0]!.baseline.target.split(/\s+/);
  const labels = [...documents.map(({ candidate }) => candidate.target), ...notMeasured].map((target, i) => {
    const settings = (documents[i]?.differences ?? [])
      .filter(({ isTested }) => isTested)
      .map(({ name, baseline, candidate }) =>
        (baseline ?? candidate) === undefined ? name : `${name}=${candidate ?? 'unset'}`,
      );
    const label = settings.join(' ');
    if (settings.length === 1 || (label !== '' && label.length <= MAX_LABEL_CHARS)) return label;
    const own = target.split(/\s+/).filter((word) => !shared.includes(word));
    return own.map((word) => word.replace(/^--?/, '')).join(' ') || target;
  });
  return labels.map((label, i) =>
    labels.indexOf(label) === labels.lastIndexOf(label) ? label : `${label} (${i + 1})`,
  );
}
