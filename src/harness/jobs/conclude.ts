/** Decides what an interrupt does to a task's result: the measurements stay, and the verdict is never a pass. */
import { pollSignals } from '../../common/platform/interrupt.ts';
import { markInterrupted } from '../rules/disk/probe.result.ts';
import { stoppedRun } from '../rules/run/run.result.ts';
import type { ResultOf } from '../results/result.ts';
import type { Run } from '../results/run/index.ts';
import { INTERRUPTED } from '../results/run/faults.ts';
import { bundleAssessment, bundleProbes } from '../store/bundles.ts';
import { describeFault } from './gate/rules/decide.messages.ts';
import type { TaskContext } from '../measure/setup/context.ts';

type Measured = ResultOf<
  | 'probe'
  | 'probes'
  | 'fleet'
  | 'run'
  | 'runs'
  | 'assessment'
  | 'disk-comparison'
  | 'gate'
  | 'gates'
  | 'gate-self-test'
  | 'diagnosis'
>;

/**
 * A command calls this between its task and its first output. A task marks what it cut short, but the signal can also arrive after its
 * last measurement, such as during the cleanup. A result that has no partial form, such as a plan, goes through `wholeOrNothing` instead.
 */
export async function conclude<Of extends Measured>(result: Of, { signal }: Pick<TaskContext, 'signal'>): Promise<Of> {
  await pollSignals();
  return signal.aborted && result.verdict === 'pass' ? (withoutPass(result) as Of) : result;
}

function withoutPass(result: Measured): Measured {
  const verdict = 'inconclusive';
  switch (result.kind) {
    case 'probe':
      return markInterrupted(result, []);
    case 'probes':
      return bundleProbes(mapLast(result.probes, (probe) => markInterrupted(probe, [])));
    case 'run':
      return interruptedRun(result);
    case 'runs':
      return { ...result, verdict, reason: 'partial' };
    case 'assessment':
      return bundleAssessment(mapLast(result.runs, interruptedRun), result.plan);
    case 'disk-comparison':
      return {
        ...result,
        verdict,
        recommended: [],
        disks: mapLast(result.disks, (disk) => ({ ...disk, verdict, run: interruptedRun(disk.run) })),
      };
    case 'gate':
      return interruptedGate(result);
    case 'gates':
      return { ...result, verdict, documents: mapLast(result.documents, interruptedGate) };
    case 'diagnosis':
      return { ...result, verdict, partial: true };
    case 'fleet':
    case 'gate-self-test':
      return { ...result, verdict };
  }
}

function mapLast<T>(items: readonly T[], change: (item: T) => NoInfer<T>): T[] {
  return items.with(-1, change(items.at(-1)!));
}

function interruptedRun(run: Run): Run {
  return stoppedRun(run, INTERRUPTED);
}

function interruptedGate<Gate extends ResultOf<'gate'>>(gate: Gate): Gate {
  const ruling = describeFault({ id: 'cut-short', verdict: 'inconclusive' });
  return {
    ...gate,
    verdict: ruling.verdict,
    partial: true,
    results: [...gate.results, { metric: 'candidate', action: 'fail', pairs: 0, ...ruling }],
  };
}
