/** Finds what was done to a running cluster during a run. The requests and elections that this costs are not the cluster's fault. */
import type { MeasuredRun } from '../../results/run/index.ts';
import { findDepartures } from '../restarts.ts';
import { runSamples } from './timeline.ts';

export interface Intervention {
  /** A `shutdown` is that of a leader that handed over first. A follower's `restart` cannot be told from a crash. */
  readonly kind: 'shutdown' | 'transfer' | 'restart';
  readonly member: string;
}

export function findInterventions(run: MeasuredRun): Intervention[] {
  const { target, server } = run;
  if (target.kind !== 'endpoints') return [];
  const samples = runSamples(run);
  const departures = findDepartures(samples);
  const hasNewLeader = Boolean(server.leaderChanges);
  // A follower counts the call too, although it refuses it.
  const leaders = samples.filter(({ member, t, handovers }) => {
    if (!handovers) return false;
    const before = samples.filter((sample) => sample.member === member && sample.t < t).slice(-2);
    return before.length === 0 || before.some(({ isLeader }) => isLeader);
  });
  const of = (kind: Intervention['kind'], found: readonly { readonly member: string }[]): Intervention[] =>
    found.map(({ member }) => ({
      kind,
      member: target.memberList?.find(({ sampledAs }) => sampledAs === member)?.name ?? member,
    }));
  return [
    ...of('shutdown', hasNewLeader ? departures.filter(({ hasHandedOver }) => hasHandedOver) : []),
    ...of('transfer', hasNewLeader ? leaders : []),
    ...of(
      'restart',
      departures.filter(({ backT, hasHandedOver }) => backT !== undefined && hasHandedOver === undefined),
    ),
  ];
}
