/** Finds the slow compaction, database open or snapshot transfer during which a log's symptoms occurred. */
import {
  countOccurrences,
  filterByKind,
  groupEvents,
  longestEvent,
  type MemberEvent,
  type ProblemKind,
} from '../../results/diagnosis/events.ts';
import { largest } from '../../base/stats/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { TIMESTAMP_RESOLUTION_S } from './stops.ts';

/** Maps each operation to the event that shows it under way. */
const OPERATIONS = {
  compaction: undefined,
  'database-open': 'database-opening',
  snapshot: 'snapshot-receiving',
} as const;

/** An operation lasts for `ms`, up to `t`. If the log does not show its end, `isOver` is false, and `ms` is a lower bound. */
type Operation = MemberEvent & { readonly kind: keyof typeof OPERATIONS; readonly ms: number };

export interface SlowOperation {
  readonly longest: Operation;
  /** The symptoms during operations of this kind. Undefined for an incomplete startup. */
  readonly covered?: { readonly kind: ProblemKind; readonly count: number };
}

/** Assumed: a healthy member can take this long for any of the operations. */
export const MIN_SLOW_OPERATION_MS = 1000;
const { dominantShare } = DEFAULT_THRESHOLDS;

/** `symptoms` are the events of one `kind`. An operation must account for most of them, or for most of an incomplete startup. */
export function findSlowOperation(
  events: readonly MemberEvent[],
  kind: ProblemKind,
  symptoms: readonly MemberEvent[],
): SlowOperation | undefined {
  const members = groupEvents(events, ({ member }) => member);
  if (kind === 'unfinished-start') return members.map(delayOfStart).find(Boolean);
  for (const operations of groupEvents(members.flatMap(listOperations), (operation) => operation.kind)) {
    const covered = symptoms.filter((symptom) => operations.some((operation) => isDuring(symptom, operation)));
    const count = countOccurrences(covered);
    if (count < dominantShare.value * countOccurrences(symptoms)) continue;
    const involved = operations.filter((operation) => covered.some((symptom) => isDuring(symptom, operation)));
    return { longest: longestEvent(involved) as Operation, covered: { kind, count } };
  }
  return undefined;
}

function delayOfStart(own: readonly MemberEvent[]): SlowOperation | undefined {
  const [start] = filterByKind(own, 'unfinished-start');
  if (start === undefined) return undefined;
  const minMs = 1000 * dominantShare.value * (lastT(own) - start.t);
  const longest = listOperations(own).find(({ t, ms }) => t > start.t && ms >= minMs);
  return longest && { longest };
}

function listOperations(own: readonly MemberEvent[]): Operation[] {
  const operations = (Object.keys(OPERATIONS) as Operation['kind'][]).flatMap((kind): Operation[] => {
    const finished = filterByKind(own, kind).map((event) => ({ ...event, kind, ms: event.ms ?? 0, isOver: true }));
    const begun = own.findLast((event) => event.kind === OPERATIONS[kind]);
    // The format of etcd 3.4 has no line for the end of a database open, so any later progress ends an operation.
    const progress = filterByKind(own, kind, 'start', 'election', 'planned-election', 'no-leader', 'peer-up');
    if (begun === undefined || finished.some(({ endT }) => endT >= begun.t)) return finished;
    const t = progress.some((event) => event.t > begun.t + TIMESTAMP_RESOLUTION_S) ? begun.t : lastT(own);
    return [...finished, { ...begun, kind, t, endT: t, ms: (begun.ms ?? 0) + 1000 * (t - begun.t), isOver: false }];
  });
  return operations.filter(({ ms }) => ms >= MIN_SLOW_OPERATION_MS);
}

function lastT(own: readonly MemberEvent[]): number {
  return largest(own.map(({ endT }) => endT));
}

function isDuring(symptom: MemberEvent, { member, t, ms }: MemberEvent): boolean {
  return symptom.t >= t - ms! / 1000 && symptom.endT <= t + TIMESTAMP_RESOLUTION_S && symptom.member === member;
}
