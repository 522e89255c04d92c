/** The headroom of a target, and the evidence that the load generator was saturated. */
import type { Saturation } from '../judge/saturation.ts';
import type { Miss } from '../judge/trial.ts';
import { clauseOf, formatNumber, type Evidence, type Headroom, type Run } from '../results/run/index.ts';
import { rowText } from './disk-checks.ts';

export function missText({ reason, limit }: Miss): string {
  if (limit === 'generator') return 'the load generator was at its limit';
  return reason.row ? rowText(reason.row) : clauseOf(reason.text).replace(/\.$/, '');
}

const LIMITS: Readonly<Partial<Record<string, string>>> = {
  none: 'No higher rate was tried.',
  generator: 'The load generator could not send more.',
  machine: 'This host could not test a higher rate.',
  inconclusive: 'The next higher rate was inconclusive.',
  disk: 'The disk limits it.',
  cpu: 'The CPU limits it.',
  network: 'The network limits it.',
  etcd: 'etcd itself limits it.',
};

/** Rounded down to two digits, so that the target still carries it. */
function roundedDown(value: number): number {
  const step = 10 ** (Math.floor(Math.log10(value)) - 1);
  return step * Math.floor(value / step + 1e-9);
}

/** `at least 6× the request rate`. The search scales no objects, so the factor is not one of nodes or jobs. */
export function headroomText({ factor, isLowerBound }: Pick<Headroom, 'factor' | 'isLowerBound'>): string {
  if (factor === 0) return 'none of the rates that were tried';
  const bound = isLowerBound ? 'at least ' : factor < 1 ? 'only ' : '';
  return `${bound}${formatNumber(roundedDown(factor))}× the request rate`;
}

/** Undefined unless the run searched for its highest rate. */
export function headroomSentence({ knee, target }: Run): string | undefined {
  if (knee?.headroom === undefined) return undefined;
  const { factor, limit, isLowerBound } = knee.headroom;
  if (factor === 0) {
    return isLowerBound
      ? 'The headroom is unknown, because no trial was conclusive.'
      : `No rate that was tried met ${knee.slo}.`;
  }
  const condition = (target.fill ?? target.snapshot) ? ' between compactions' : '';
  return `The target sustains ${headroomText(knee.headroom)}${condition}. ${LIMITS[limit] ?? 'A higher rate misses a threshold.'}`;
}

const DELAYS = {
  lag: { what: 'requests were sent late', metric: 'generator.scheduleLagMs.p99' },
  'event-loop': { what: 'the event loop of the generator was delayed', metric: 'generator.eventLoopDelayP99Ms' },
};

export function saturationEvidence({ id, measured: value }: Saturation): Evidence {
  if (id === 'cpu') return { text: `a generator process used ${value}% of a CPU`, value, unit: '%' };
  return { text: `${DELAYS[id].what}: p99 ${value.toFixed(1)} ms`, metric: DELAYS[id].metric, value, unit: 'ms' };
}
