/** The text of the causes that only a run can find. */
import type { DiagnosisContext, Place } from './context.ts';
import type { LoadCause } from './causes/load.ts';
import type { SloCause } from './causes/slo.ts';
import { formatMs, formatPercent } from '../../base/format/figures.ts';
import { nextStep } from '../run/next-steps.messages.ts';
import type { Wording } from '../look-up.messages.ts';
import type { CauseText } from './phrases.messages.ts';

export const REDUCE_DISTANCE_STEP = 'Move the members closer together, or accept higher latency.';

const PLACES: Partial<Record<Place, string>> = {
  wal: 'WAL fsyncs',
  network: 'network',
  cpu: 'CPU contention',
  generator: 'load generator',
};

export const LOAD: Wording<LoadCause | SloCause, CauseText, DiagnosisContext> = {
  'slo-below-fsync': ({ needed, medianMs, slowShare }) => ({
    summary: `The ${formatMs(needed)} SLO is below the latency of one WAL fsync.`,
    because: `the ${formatMs(needed)} SLO is below the latency of one WAL fsync`,
    evidence: [
      medianMs === undefined
        ? `Every write waits for an fsync, and at least ${formatPercent(slowShare)} of the fsyncs took longer than the SLO.`
        : `Every write waits for an fsync, which typically took ${formatMs(medianMs)}.`,
    ],
    steps: ['Use a faster disk, or raise the SLO above the measured latency, which also includes queueing.'],
  }),
  'late-generator': ({ measured }, { miss }) => ({
    summary: 'The load generator did not keep up.',
    because: 'the load generator did not keep up',
    evidence: [
      measured === undefined
        ? 'Some requests were not sent on schedule.'
        : `Requests waited ${formatMs(measured)} in the load generator.`,
    ],
    steps: ['Run the load generator on a host with more idle CPU.', nextStep('strongerGenerator', miss!.run)],
  }),
  'planned-fault': ({ fault }) => ({
    summary: `${fault.member} was unavailable, as scheduled by the profile.`,
    because: `${fault.member} was unavailable, as scheduled by the profile`,
    evidence: [`At ${Math.round(fault.t)} s, the run ${fault.text}.`],
    steps: ['If clients cannot tolerate this delay, schedule such maintenance for periods of low load.'],
  }),
  'added-links': ({ measured }) => ({
    summary: 'The network between the members is slow.',
    because: 'the network between the members is slow',
    evidence: [`Peer RTT is ${formatMs(measured)}, and a request to a follower takes two to four round trips.`],
    steps: [REDUCE_DISTANCE_STEP],
  }),
  'distant-generator': ({ measured }) => ({
    summary: 'The network between the load generator and etcd is slow.',
    because: 'the network between the load generator and etcd is slow',
    evidence: [
      `Every request took at least ${formatMs(measured)}, even those that need no disk I/O and no other member.`,
    ],
    steps: ["Run the load generator where etcd's clients run."],
  }),
  'inside-etcd': ({ measured, ruledOut }, { miss }) => {
    const isBundled = miss!.run.target.kind === 'bundled';
    const server = isBundled ? 'the bundled server' : 'etcd';
    return {
      summary: `Requests spent most of their time inside ${server}.`,
      because: `requests spent most of their time inside ${server}`,
      evidence: [
        `A slow request took ${formatMs(miss!.slowMs)}, of which at least ${formatMs(measured)} was spent in ${server}.`,
        `Ruled out: ${ruledOut.map(([place, ms]) => `${PLACES[place]} (${formatMs(ms)})`).join(', ')}.`,
      ],
      steps: [
        isBundled
          ? nextStep('realEtcd', miss!.run)
          : 'Start etcd with --enable-pprof, and profile it under this workload: go tool pprof http://HOST:2379/debug/pprof/profile',
        !isBundled &&
          'Pauses do not appear in a CPU profile. To see them, save /debug/pprof/trace?seconds=30 and open it with go tool trace.',
        'If the load is too high, use etcdmark run with --find-knee to find the maximum sustainable rate.',
      ],
    };
  },
};
