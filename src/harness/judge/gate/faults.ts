/** What goes wrong on a side of a gate only now and then. The test of the metrics takes such pairs for noise, so they are counted here. */
import { countOf, formatMs, type Latency } from '../../results/run/index.ts';
import { pShiftAbove } from '../../results/stats/index.ts';
import { judgeDisk } from '../disk/checks.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import type { Reason, Side } from '../../results/gate.ts';

export interface Fault {
  /** `broken` ends the gate. After `unserved`, which a busy machine can cause, the pair is repeated. The others leave it usable. */
  readonly kind: 'broken' | 'unserved' | 'errors' | 'stall' | 'election';
  /** Follows "The candidate". */
  readonly text: string;
}

export interface SideFault extends Fault {
  readonly side: Side;
}

interface Answers {
  readonly total: { scheduled: number; completed: number; errorCodes: readonly string[] };
  readonly operations: Readonly<Record<string, { readonly completed: number }>>;
  readonly violations: readonly string[];
}

/** Of one slice. */
export function faultOfAnswers({ total, operations, violations }: Answers): Fault | undefined {
  if (violations.length > 0) return { kind: 'broken', text: `gave a wrong answer: ${violations[0]}` };
  const failed = total.scheduled - total.completed;
  const text = `failed ${failed} of ${total.scheduled} requests: ${total.errorCodes.join(', ') || 'not sent'}`;
  // A rare kind of request that always fails would otherwise only be missing from the result.
  const lacksKind = Object.values(operations).some(({ completed }) => completed === 0);
  if (lacksKind || failed > DEFAULT_THRESHOLDS.mostErrorShare.value * total.scheduled)
    return { kind: 'unserved', text };
  return total.errorCodes.length > 0 ? { kind: 'errors', text } : undefined;
}

export function faultsOfMember(name: string, walFsyncMs: Latency | undefined, leaderChanges = 0): Fault[] {
  const stall = judgeDisk([{ walFsyncMs }]).find(({ id }) => id === 'stall');
  const faults: Fault[] = leaderChanges > 0 ? [{ kind: 'election', text: 'lost its leader under load' }] : [];
  if (stall?.verdict !== 'fail') return faults;
  return [...faults, { kind: 'stall', text: `stalled: a WAL fsync of ${name} took over ${formatMs(stall.measured!)}` }];
}

/**
 * A machine that is too busy is as likely to disturb either side. Nine faults of one side and none of the other are less likely than
 * this. It is below one in a hundred, because the faults are judged again and again.
 */
const CHANCE_OF_ONE_SIDE = 0.002;
/** Assumed: up to this many times the faults of the baseline, both sides suffer from the same cause. */
export const SAME_CAUSE_FACTOR = 2;

/** Whether `faults` show that this one is the side's own, and not the machine's. */
export function isToBlame({ side, kind }: SideFault, faults: readonly SideFault[]): boolean {
  const votes = faults.filter((fault) => fault.kind === kind).map((fault) => (fault.side === side ? 1 : -1));
  return kind === 'broken' || pShiftAbove(votes, 0) < CHANCE_OF_ONE_SIDE;
}

/** One verdict on the candidate for each kind of fault that occurred. */
export function judgeFaults(faults: readonly SideFault[], isCutShort = false): Reason[] {
  const reasons = [...new Set(faults.map(({ kind }) => kind))].map((kind): Reason => {
    const of = (side: Side): SideFault[] => faults.filter((fault) => fault.kind === kind && fault.side === side);
    const [own, others] = [of('candidate'), of('baseline')];
    const last = own.at(-1) ?? others.at(-1)!;
    const counts = ` (candidate: ${countOf(own.length, 'time')}, baseline: ${others.length})`;
    const text = `The ${last.side} ${last.text}${kind === 'broken' ? '' : counts}`;
    if (own.length > 0 && isToBlame(last, faults)) return { verdict: 'fail', text };
    return { verdict: own.length > SAME_CAUSE_FACTOR * others.length ? 'inconclusive' : 'pass', text };
  });
  return isCutShort ? [...reasons, { verdict: 'inconclusive', text: 'The gate was cut short.' }] : reasons;
}
