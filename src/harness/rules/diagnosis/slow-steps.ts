/** Finds the step in which a log's slow traces spent their time. */
import { countOccurrences, filterByKind, groupEvents, type MemberEvent } from '../../results/diagnosis/events.ts';
import { type StepWork, TRACE_STEPS, type TraceStep } from '../../results/diagnosis/trace-steps.ts';
import { sum } from '../../base/stats/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

/** `count` of `total` traces spent most of their time in `step`, on the members in `on`. */
export interface SlowStep {
  readonly step: TraceStep;
  readonly work: StepWork;
  readonly count: number;
  readonly total: number;
  readonly on: readonly string[];
}

/** Steps that do the same work must together account for most of the traced time. */
export function findSlowStep(events: readonly MemberEvent[]): SlowStep | undefined {
  const traces = filterByKind(events, 'slow-trace');
  const stepMs = (name: TraceStep): number => totalMs(traces.filter(({ step }) => step === name));
  // A read's wait for agreement has these two parts, which etcd traces separately.
  const isBehind = stepMs('applied index is now lower than readState.Index') > stepMs('read index received');
  const workOf = ({ step }: MemberEvent): StepWork | undefined =>
    isBehind && step === 'agreement among raft nodes before linearized reading' ? 'apply' : step && TRACE_STEPS[step];
  const named = traces.filter(({ step }) => step !== undefined);
  const alike = longestGroup(groupEvents(named, workOf));
  if (alike.length === 0 || totalMs(alike) < DEFAULT_THRESHOLDS.dominantShare.value * totalMs(traces)) return undefined;
  const own = longestGroup(groupEvents(alike, ({ step }) => step));
  return {
    step: own[0]!.step!,
    work: workOf(own[0]!)!,
    count: countOccurrences(own),
    total: countOccurrences(traces),
    on: own.map(({ member }) => member),
  };
}

function longestGroup(groups: MemberEvent[][]): MemberEvent[] {
  return groups.sort((a, b) => totalMs(b) - totalMs(a))[0] ?? [];
}

function totalMs(traces: readonly MemberEvent[]): number {
  return sum(traces.map(({ ms = 0, count }) => ms * count));
}
