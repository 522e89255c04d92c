/** What is known of the disks of all members of a cluster, and the verdict that follows from it. */
import { z } from 'zod';
import { definedOf } from '../../common/base/defined.ts';
import { judgedLatency, type PeerRtt } from '../probe/index.ts';
import { hostVerdict, judgeFleet } from '../judge/index.ts';
import { peerTimeouts } from '../report/wording/settings.ts';
import { formatMs, isMeasured, type Probe, VERDICTS } from '../results/run/index.ts';
import { writeWaits } from './write-wait.ts';
import { documentOf, fields, flag, listOf, number, object, text, texts, verdict } from '../results/run/fields.ts';
import { ProbeSchema } from '../results/run/probe.ts';
import { RecommendationSchema } from '../results/run/advice.ts';
import { sum } from '../results/stats/index.ts';

/** The round trip from one member to another. */
const MemberRttSchema = object({ from: text, to: text, ...fields(number, 'meanMs', 'p99Ms', 'samples') });
export type MemberRtt = z.infer<typeof MemberRttSchema>;

const FailedLinkSchema = object(fields(text, 'from', 'to', 'error'));
export type FailedLink = z.infer<typeof FailedLinkSchema>;

/** Something that is still in the cluster, or may be, and the command that deals with it. */
const LeftoverSchema = object(fields(text, 'text', 'command'));
export type Leftover = z.infer<typeof LeftoverSchema>;

const HostSchema = object({
  /** As the user named it. In a result with `storageClasses`, it is the name of a class. */
  host: text,
  verdict,
  probe: ProbeSchema.optional(),
  /** Why the disk was not measured, and what to do. */
  error: text.optional(),
  /** The disk is within the budget, but slower than the limit for a warning. */
  warning: text.optional(),
  /** What a class gave for the claim, as far as it could be read. `capacity` is as Kubernetes writes it, such as `8Gi`. */
  claim: object(fields(text.optional(), 'node', 'volume', 'capacity')).optional(),
  leftover: LeftoverSchema.optional(),
});
export type FleetHost = z.infer<typeof HostSchema>;

export const FleetSchema = documentOf('fleet', {
  verdict,
  /** The user accepts a failed disk with --accept. */
  accepted: z.literal(true).optional(),
  /** The best disk first. Hosts that were not measured are last. */
  hosts: listOf(HostSchema, 1),
  /** Pairs of hosts that slow each other down, and whether they were looked for. */
  sharedStorage: listOf(texts),
  sharedStorageChecked: flag,
  rttMs: listOf(MemberRttSchema),
  /** Hosts that cannot reach another on the port for peers. Absent if there are none. */
  failedLinks: listOf(FailedLinkSchema).optional(),
  /** What a write waits for, for each member as leader. The slowest leader is first. */
  writeWaits: listOf(object({ leader: text, p50Ms: number, p99Ms: number })),
  /** Heartbeat interval and election timeout for the slowest disk and the longest round trip. */
  timeouts: listOf(RecommendationSchema),
  /** StorageClasses were measured instead of hosts. `recommended` is the best one that passed. */
  storageClasses: object({ requestedBytes: number, recommended: text.optional() }).optional(),
  ...fields(text.optional(), 'startedAt', 'command'),
});
export type Fleet = z.infer<typeof FleetSchema>;

export interface RoundTrip {
  readonly from: string;
  readonly to: string;
  readonly peer: PeerRtt;
}

export interface FleetMeasurement {
  readonly hosts: readonly MeasuredHost[];
  readonly roundTrips: readonly RoundTrip[];
  readonly failedLinks?: readonly FailedLink[];
  /** Undefined if it was not looked for. */
  readonly sharedStorage: readonly (readonly [string, string])[] | undefined;
}

export type MeasuredHost = Pick<FleetHost, 'host' | 'probe' | 'error' | 'claim' | 'leftover'>;

export interface FleetLimits {
  /** A disk within its budget gets a warning if its p99 is above this. */
  readonly warnAboveMs: number;
  readonly accepted: boolean;
}

export function fleetDocument(measurement: FleetMeasurement, limits: FleetLimits): Fleet {
  const { hosts, roundTrips, failedLinks = [], sharedStorage } = measurement;
  const rttMs = roundTrips.flatMap(memberRtt);
  return {
    ...ranking(hosts, limits),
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

/** Classes are alternatives, not members of one cluster: nothing is said about them together. */
export function classesDocument(classes: readonly MeasuredHost[], requestedBytes: number, limits: FleetLimits): Fleet {
  const ranked = ranking(classes, limits);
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

function ranking(
  hosts: readonly MeasuredHost[],
  { warnAboveMs, accepted }: FleetLimits,
): Pick<Fleet, 'schemaVersion' | 'kind' | 'verdict' | 'accepted' | 'hosts'> {
  const judged = hosts.map((host): FleetHost => ({
    ...host,
    verdict: hostVerdict(host),
    ...definedOf({ warning: host.probe && warningOf(host.probe, warnAboveMs) }),
  }));
  return { schemaVersion: 1, kind: 'fleet', ...judgeFleet(hosts, accepted), hosts: judged.sort(bestFirst) };
}

function warningOf(probe: Probe, warnAboveMs: number): string | undefined {
  const latency = judgedLatency(probe);
  if (probe.verdict !== 'pass' || !isMeasured(latency)) return undefined;
  return latency.p99 > warnAboveMs ? `fsync p99 ${formatMs(latency.p99)} is above ${formatMs(warnAboveMs)}` : undefined;
}

function bestFirst(a: FleetHost, b: FleetHost): number {
  const missing = Number(a.probe === undefined) - Number(b.probe === undefined);
  const p99 = ({ probe }: FleetHost): number => (probe && judgedLatency(probe).p99) ?? Infinity;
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

/** The mean round trip between two members, in whichever direction it was measured; 0 if it was not. */
function rttBetween(rtts: readonly MemberRtt[], a: string, b: string): number {
  const found = rtts.filter(isBetween(a, b));
  return found.length === 0 ? 0 : sum(found, ({ meanMs }) => meanMs) / found.length;
}

/** A request counts, or the time to connect if there was no answer: each takes one round trip. */
function memberRtt({ from, to, peer: { requestMs, connectMs } }: RoundTrip): MemberRtt[] {
  const latency = isMeasured(requestMs) ? requestMs : connectMs;
  if (!isMeasured(latency)) return [];
  return [{ from, to, meanMs: latency.mean, p99Ms: latency.p99, samples: latency.count }];
}
