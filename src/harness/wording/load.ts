/** How much more load a target carries, and how the load generator was at its limit. */
import type { Saturation } from '../judge/saturation.ts';
import type { Miss } from '../judge/trial.ts';
import { clauseOf, countOf, formatNumber, type Evidence, type Headroom, type Run } from '../results/run/index.ts';
import { rowText } from './disk-checks.ts';

export function missText({ reason, limit }: Miss): string {
  if (limit === 'generator') return 'the load generator was at its limit';
  return reason.row ? rowText(reason.row) : clauseOf(reason.text).replace(/\.$/, '');
}

const LIMITS: Readonly<Partial<Record<string, string>>> = {
  none: 'no higher rate was tried',
  generator: 'the load generator could not send more',
  machine: 'this machine could not test more',
  disk: 'then the disk is the limit',
  cpu: 'then the CPU is the limit',
  network: 'then the network is the limit',
  etcd: 'then etcd itself is the limit',
};

/** Rounded down to two digits, so that the target still carries it. */
function roundedDown(value: number): number {
  const step = 10 ** (Math.floor(Math.log10(value)) - 1);
  return step * Math.floor(value / step + 1e-9);
}

/** `at least 6 times this load` */
export function headroomText({ factor, isLowerBound }: Pick<Headroom, 'factor' | 'isLowerBound'>): string {
  if (factor === 0) return 'none of the rates that were tried';
  const bound = isLowerBound ? 'at least ' : factor < 1 ? 'only ' : '';
  const times = roundedDown(factor);
  return times === 1 ? `${bound || 'just '}this load` : `${bound}${formatNumber(times)} times this load`;
}

/** Undefined unless the run searched for its highest rate. */
export function headroomSentence({ knee, facts, cluster, profile }: Run): string | undefined {
  if (knee?.headroom === undefined) return undefined;
  const { factor, limit } = knee.headroom;
  const carries = `It carries ${headroomText(knee.headroom)}`;
  if (factor === 0) return knee.headroom.isLowerBound ? 'This machine could not test any rate.' : `${carries}.`;
  const jobs = facts?.objects?.jobs?.atOnce;
  const nodes = profile.name === 'steady-state' ? cluster?.nodes : undefined;
  const count = Math.floor(roundedDown(roundedDown(factor) * (jobs ?? nodes ?? 0)));
  const size = count > 0 ? `, about ${countOf(count, jobs ? 'job' : 'node')}` : '';
  return `${carries}${size}; ${LIMITS[limit] ?? 'then it misses a limit'}.`;
}

const DELAYS = {
  lag: { what: 'requests were sent late', metric: 'generator.scheduleLagMs.p99' },
  'event-loop': { what: 'the event loop of the generator was delayed', metric: 'generator.eventLoopDelayP99Ms' },
};

export function saturationEvidence({ id, measured: value }: Saturation): Evidence {
  if (id === 'cpu') return { text: `a generator process used ${value}% of a CPU`, value, unit: '%' };
  return { text: `${DELAYS[id].what}: p99 ${value.toFixed(1)} ms`, metric: DELAYS[id].metric, value, unit: 'ms' };
}
