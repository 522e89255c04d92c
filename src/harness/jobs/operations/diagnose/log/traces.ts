/** Finds the step in which a slow trace spent its time. */
import { parseGoDurationMs } from '../../../../../common/base/duration.ts';
import { DEFAULT_THRESHOLDS } from '../../../../rules/thresholds.ts';
import { TRACE_STEPS, type TraceStep } from '../../../../results/diagnosis/trace-steps.ts';

const STEP = /'([a-z][\w .'-]{1,60})' +(?:\{.{0,1000}?\} +)?\(duration: ([^)]{1,20})\)/g;

/** `steps` is a list, or its text in a log store's export. A transaction repeats its steps for each key. */
export function findDominantStep(steps: unknown, traceMs: number | undefined): TraceStep | undefined {
  if (traceMs === undefined) return undefined;
  const totalsMs = new Map<string, number>();
  for (const text of Array.isArray(steps) ? (steps as unknown[]) : [steps]) {
    if (typeof text !== 'string') continue;
    for (const [, name, duration] of text.matchAll(STEP)) {
      const ms = (totalsMs.get(name!) ?? 0) + (parseGoDurationMs(duration!) ?? 0);
      if (ms >= DEFAULT_THRESHOLDS.dominantShare.value * traceMs)
        return Object.hasOwn(TRACE_STEPS, name!) ? (name as TraceStep) : undefined;
      totalsMs.set(name!, ms);
    }
  }
  return undefined;
}
