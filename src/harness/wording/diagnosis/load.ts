/** The words for the causes that only a run can show. */
import type { Case, Place } from '../../judge/diagnosis/case.ts';
import type { LoadCause } from '../../judge/diagnosis/causes/load.ts';
import type { SloCause } from '../../judge/diagnosis/causes/slo.ts';
import { formatMs, formatShare } from '../../results/run/index.ts';
import { nextStep } from '../run/next-steps.ts';
import type { Wording } from '../wording.ts';
import type { Parts } from './phrases.ts';

export const CLOSER = 'Move the members closer together, or accept slower answers';
export const PROFILE_ETCD =
  'Start etcd with --enable-pprof, and profile it under this load: go tool pprof http://HOST:2379/debug/pprof/profile';

const PLACES: Partial<Record<Place, string>> = {
  wal: 'disk',
  network: 'network',
  cpu: 'waits for a CPU',
  generator: 'load generator',
};

export const LOAD: Wording<LoadCause | SloCause, Parts, Case> = {
  'slo-below-fsync': ({ needed, usualMs, slowShare }) => ({
    because: `the SLO of ${formatMs(needed)} is below the time of one WAL fsync`,
    evidence: [
      usualMs === undefined
        ? `Every write waits for an fsync, and at least ${formatShare(slowShare)} of the fsyncs took longer than the SLO.`
        : `Every write waits for an fsync, which typically took ${formatMs(usualMs)}.`,
    ],
    steps: ['Raise the SLO above the WAL fsync latency, or use a faster disk'],
  }),
  'late-generator': ({ measured }, { miss }) => ({
    because: 'the load generator did not keep up',
    evidence: [
      measured === undefined ? 'It did not send all requests on time.' : `Requests waited ${formatMs(measured)} in it.`,
    ],
    steps: [
      'Give the load generator more CPU time: stop other work on its machine',
      nextStep('strongerGenerator', miss!.run),
    ],
  }),
  'planned-fault': ({ fault }) => ({
    because: `${fault.member} was out of service, as the profile had planned`,
    evidence: [`At second ${Math.round(fault.t)}, the run ${fault.text}.`],
    steps: ['If clients cannot wait so long, do such maintenance when the load is low'],
  }),
  'added-links': ({ measured }) => ({
    because: 'the network between the members is slow',
    evidence: [`A request at a follower needs two to four round trips of ${formatMs(measured)}.`],
    steps: [CLOSER],
  }),
  'distant-generator': ({ measured }) => ({
    because: 'the network between the load generator and etcd is slow',
    evidence: [`No call took less than ${formatMs(measured)}, although some need no disk and no other member.`],
    steps: ['Send the load from where the clients of etcd are'],
  }),
  'inside-etcd': ({ measured, ruledOut }, { miss }) => {
    const isBundled = miss!.run.target.kind === 'bundled';
    return {
      because: `the time went inside ${isBundled ? 'the bundled server' : 'etcd'}`,
      evidence: [
        `At least ${formatMs(measured)} of ${formatMs(miss!.slowMs)} went there.`,
        `Ruled out: ${ruledOut.map(([place, ms]) => `${PLACES[place]} (${formatMs(ms)})`).join(', ')}.`,
      ],
      steps: [
        isBundled ? nextStep('realEtcd', miss!.run) : PROFILE_ETCD,
        !isBundled &&
          'A pause uses no CPU, so it shows only in a trace: go tool trace, with the file from /debug/pprof/trace?seconds=30',
        'If the load is simply too much, etcdmark run with --find-knee finds the highest rate that the target can take',
      ],
    };
  },
};
