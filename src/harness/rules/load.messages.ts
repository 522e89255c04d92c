/** Messages for the headroom search and for load generator saturation. */
import type { Saturation } from './saturation.ts';
import type { Miss } from './headroom-trial.ts';
import { formatNumber, formatSeconds, pluralize } from '../base/format/figures.ts';
import type { Evidence, Headroom, JobLoad, Knee, Run } from '../results/run/index.ts';
import { rowText } from './disk/checks.messages.ts';

/** Describes the checks that have no row. */
const MISSES: Readonly<Partial<Record<string, string>>> = {
  audit: 'the consistency check failed',
  partial: 'the trial was cut short',
  'total.errors': 'the volume is full',
  'total.scheduled': 'nothing was measured',
  'server.leaderChanges': 'the cluster had an unplanned leader election',
  'target.diskModelFault': 'the real volume would not sustain this load',
  'server.unseenMembers': 'the metrics of a member are missing',
};

export function missText({ reason, limit }: Miss): string {
  if (limit === 'generator') return 'the load generator was saturated';
  if (reason.row === undefined) return MISSES[reason.metric] ?? 'the trial did not pass';
  return limit === 'inconclusive' ? `${rowText(reason.row)}, which is inconclusive` : rowText(reason.row);
}

/** By `knee.bottleneck`, or else by `knee.headroom.limit`. */
const BOTTLENECKS: Readonly<Partial<Record<string, string>>> = {
  disk: 'the disk',
  'disk-throughput': 'the disk’s throughput',
  'disk-latency': 'the disk’s fsync latency',
  cpu: 'CPU',
  'cpu-limit': 'etcd’s CPU limit',
  network: 'the network',
  'peer-rtt': 'the peer RTT',
  'client-rtt': 'the RTT between the clients and etcd',
  clients: 'large or frequent reads',
  etcd: 'etcd itself',
  generator: 'the load generator',
  machine: 'this host’s CPUs',
};

const OPEN_ENDS: Readonly<Partial<Record<string, string>>> = {
  none: 'No higher rate was tested.',
  inconclusive: 'The next higher rate was inconclusive.',
  unconfirmed: 'A higher rate missed the SLO in one trial, which no second trial confirmed. Repeat the search.',
};

const UNCONFIRMED = {
  duration: 'A full compaction can lower this a lot. To confirm the capacity with one, omit --duration.',
  'no-compaction': 'A full compaction can lower this a lot. To confirm the capacity with one, add --allow-compaction.',
  unpaced: 'A compaction can lower this.',
  space:
    'The capacity is not confirmed with a full compaction, because five minutes of history may not fit the quota or the volume.',
  time: 'No trial with a full compaction confirmed this, so the capacity can be much lower.',
};

export function jobLoadText({ jobs, jobDurationS, burstFactor }: JobLoad): string {
  const duration = jobDurationS === undefined ? '' : `${formatSeconds(jobDurationS)} each, `;
  return `${pluralize(jobs, 'CI job')} (${duration}${formatNumber(burstFactor)}× bursts)`;
}

/** Rounds down to two significant digits, so that the headroom is never overstated. */
export function roundDown(value: number): number {
  const step = 10 ** (Math.floor(Math.log10(value)) - 1);
  return step * Math.floor(value / step + 1e-9);
}

/** Formats `at least 6× the request rate`. The search does not scale objects, so the factor does not apply to nodes. */
export function headroomText({ factor, isLowerBound }: Pick<Headroom, 'factor' | 'isLowerBound'>): string {
  if (factor === 0) return 'none of the tested rates';
  const bound = isLowerBound ? 'at least ' : factor < 1 ? 'only ' : '';
  return `${bound}${formatNumber(roundDown(factor))}× the request rate`;
}

/** Returns no sentence unless the run included a headroom search. */
export function headroomSentences({ knee, target }: Run): string[] {
  if (knee?.headroom === undefined) return [];
  const { factor, limit, isLowerBound } = knee.headroom;
  if (factor === 0) {
    return [
      isLowerBound
        ? 'The capacity is unknown, because the trial at the lowest rate was inconclusive.'
        : knee.miss
          ? `No tested rate passed: ${knee.miss}.`
          : 'No tested rate passed.',
    ];
  }
  const { unconfirmed, isUnfinished, miss, clients } = knee;
  if (isUnfinished && unconfirmed === 'time')
    return ['The search stopped early.', `The highest passing trial had ${capacityText(knee)}.`, UNCONFIRMED.time];
  const condition = unconfirmed !== null && (target.fill ?? target.snapshot) ? ' between compactions' : '';
  const bottleneck = BOTTLENECKS[knee.bottleneck ?? limit];
  const isAtLeast =
    isUnfinished === true ||
    (isLowerBound && (bottleneck === undefined || limit === 'machine' || limit === 'generator'));
  const capacity = `${isAtLeast ? 'At least' : 'About'} ${capacityText(knee)} at ${sloText(knee.slo)}${condition}`;
  const waiting = clients === undefined ? '' : ` with ${pluralize(clients, 'client')}`;
  return [
    bottleneck ? `${capacity}, limited by ${bottleneck}${waiting}.` : `${capacity}.`,
    isUnfinished
      ? 'The search stopped early, so a higher rate may pass.'
      : (OPEN_ENDS[limit] ?? (miss && !isAtLeast ? `A higher rate did not pass: ${miss}.` : [])),
    isLowerBound && !isAtLeast ? 'Members on separate hosts may sustain more.' : [],
    unconfirmed === null
      ? 'A trial with a five-minute compaction confirmed this.'
      : unconfirmed
        ? UNCONFIRMED[unconfirmed]
        : [],
  ].flat();
}

function sloText(slo: string): string {
  return slo.replace(/\s*<\s*([\d.]+)\s*/, ' < $1 ');
}

/** Formats `3,200 writes/s`, or the number of jobs for a workload of jobs. */
function capacityText({ jobLoad, headroom, maxRatePerS, unit = 'requests' }: Knee): string {
  if (jobLoad) return jobLoadText({ ...jobLoad, jobs: Math.floor(roundDown(headroom!.factor * jobLoad.jobs)) });
  return `${formatNumber(roundDown(maxRatePerS!))} ${unit}/s`;
}

const DELAYS = {
  lag: { what: 'requests were sent late', metric: 'generator.scheduleLagMs.p99' },
  'event-loop': { what: 'the generator’s event loop was delayed', metric: 'generator.eventLoopDelayP99Ms' },
};

export function saturationEvidence({ id, measured: value }: Saturation): Evidence {
  if (id === 'cpu') return { text: `a generator process used ${value}% of a CPU`, value, unit: '%' };
  return { text: `${DELAYS[id].what}: p99 ${value.toFixed(1)} ms`, metric: DELAYS[id].metric, value, unit: 'ms' };
}
