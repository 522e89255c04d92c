/** Builds the result document of `fleet probe`. */
import { definedOf } from '../../../../common/base/defined.ts';
import { isHostCheck } from '../../../rules/disk/host.ts';
import { diskFsyncMs, judgedLatency } from '../../../rules/disk/stored.ts';
import { hostVerdict, judgeFleet, storageClassVerdict } from './fleet.ts';
import type { MemberRtt, FleetHost, Fleet, RoundTrip, FleetMeasurement, MeasuredHost } from '../../../results/fleet.ts';
import { formatMs } from '../../../base/format/figures.ts';
import { isMeasured, type Probe, VERDICTS } from '../../../results/run/index.ts';
import { writeWaits } from './fleet-write-latency.ts';
import { sum } from '../../../base/stats/index.ts';
import { peerTimeouts } from '../../../rules/advice.result.ts';

export interface FleetLimits {
  /** A passing disk gets a warning if its WAL fsync p99 exceeds this value. */
  readonly warnAboveMs: number;
  readonly accepted: boolean;
}

export function buildFleetResult(measurement: FleetMeasurement, limits: FleetLimits): Fleet {
  const { hosts, roundTrips, failedLinks = [], sharedStorage } = measurement;
  const rttMs = roundTrips.flatMap(memberRtt);
  return {
    ...rankHosts(hosts, limits, hostVerdict),
    sharedStorage: sharedStorage ?? [],
    sharedStorageChecked: sharedStorage !== undefined,
    rttMs,
    ...(failedLinks.length > 0 && { failedLinks }),
    writeWaits: writeWaits(
      hosts.flatMap(({ host, probe }) => (probe === undefined ? [] : [{ host, syncMs: judgedLatency(probe) }])),
      hosts.length,
      (a, b) => (failedLinks.some(isBetween(a, b)) ? Infinity : rttBetween(rttMs, a, b)),
    ),
    timeouts: peerTimeouts(
      hosts.flatMap(({ probe }) => probe ?? []),
      roundTrips.map(({ peer }) => peer),
    ),
  };
}

/** StorageClasses are alternatives, not members of one cluster, so the cluster-wide fields stay empty. */
export function buildStorageClassResult(
  classes: readonly MeasuredHost[],
  requestedBytes: number,
  limits: FleetLimits,
): Fleet {
  const ranked = rankHosts(classes, limits, storageClassVerdict);
  const recommended = ranked.hosts.find(({ verdict }) => verdict === 'pass')?.host;
  return {
    ...ranked,
    sharedStorage: [],
    sharedStorageChecked: false,
    rttMs: [],
    writeWaits: [],
    timeouts: [],
    storageClasses: { requestedBytes, ...definedOf({ recommended }) },
  };
}

function rankHosts(
  hosts: readonly MeasuredHost[],
  { warnAboveMs, accepted }: FleetLimits,
  judge: typeof hostVerdict,
): Pick<Fleet, 'schemaVersion' | 'kind' | 'verdict' | 'accepted' | 'hosts'> {
  const judgedHosts = hosts.map((host): FleetHost => ({
    ...host,
    verdict: judge(host.probe),
    ...definedOf({
      warning: host.probe && judge(host.probe) === 'pass' ? latencyWarning(host.probe, warnAboveMs) : undefined,
    }),
  }));
  // An interrupted probe may have missed a worse failure than the one that the user accepts.
  const mayAccept = accepted && !hosts.some(({ probe }) => probe?.partial);
  return {
    schemaVersion: 1,
    kind: 'fleet',
    ...judgeFleet(
      judgedHosts.map(({ verdict }) => verdict),
      mayAccept,
    ),
    hosts: judgedHosts.sort(compareHosts),
  };
}

function latencyWarning(probe: Probe, warnAboveMs: number): string | undefined {
  const latency = judgedLatency(probe);
  if (!isMeasured(latency)) return undefined;
  const host = probe.checks.find((check) => isHostCheck(check) && (check.isWarning ?? check.verdict !== 'pass'));
  if (host) return `the disk passes, but the host delays etcd. ${host.text}`;
  return latency.p99 > warnAboveMs
    ? `WAL fsync p99 is ${formatMs(latency.p99)} (warning limit ${formatMs(warnAboveMs)})`
    : undefined;
}

function compareHosts(a: FleetHost, b: FleetHost): number {
  const missing = Number(a.probe === undefined) - Number(b.probe === undefined);
  const p99 = ({ probe }: FleetHost): number => (probe && diskFsyncMs(probe, judgedLatency(probe)).p99) ?? Infinity;
  return (
    missing ||
    VERDICTS.indexOf(b.verdict) - VERDICTS.indexOf(a.verdict) ||
    p99(a) - p99(b) ||
    a.host.localeCompare(b.host)
  );
}

function isBetween(a: string, b: string): (link: Pick<RoundTrip, 'from' | 'to'>) => boolean {
  return ({ from, to }) => (from === a && to === b) || (from === b && to === a);
}

/** Mean RTT between two members over the measured directions, or 0 if neither was measured. */
function rttBetween(rtts: readonly MemberRtt[], a: string, b: string): number {
  const found = rtts.filter(isBetween(a, b));
  return found.length === 0 ? 0 : sum(found, ({ meanMs }) => meanMs) / found.length;
}

/** Uses the request latency, or the connect time if no request was answered. Both take one round trip. */
function memberRtt({ from, to, peer: { requestMs, connectMs } }: RoundTrip): MemberRtt[] {
  const latency = isMeasured(requestMs) ? requestMs : connectMs;
  if (!isMeasured(latency)) return [];
  return [{ from, to, meanMs: latency.mean, p99Ms: latency.p99, samples: latency.count }];
}
