/** Heartbeat interval and election timeout, from the measured round trip between the members and the longest sync. */
import { countOf, formatMs, isMeasured } from '../results/run/index.ts';
import type { Evidence, Need, PeerRtt, Probe, Recommendation, Settings } from '../results/run/index.ts';
import { diskFigure, longestProbedSync, longestSync, peerRtt, probedFigure } from './evidence.ts';
import type { Case, DiskFigure, Timed } from './evidence.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const { heartbeatDefault, heartbeatPerRttMin, electionDefault, electionMax } = DEFAULT_THRESHOLDS;
const { electionPerRtt, electionPerHeartbeat, electionPerStall, keptElectionPerStall } = DEFAULT_THRESHOLDS;

const HEARTBEAT = { setting: 'heartbeat-interval', flag: '--heartbeat-interval', unit: 'ms' } as const;
const ELECTION = { setting: 'election-timeout', flag: '--election-timeout', unit: 'ms' } as const;

const MEASURE_RTT = 'To measure the round trip, run on one member: etcdmark probe --peer OTHER-MEMBER:2380';

/** What the timeouts depend on, from a Run or from a probe. */
interface TimeoutCase {
  readonly settings: Settings;
  readonly measured: Timed | undefined;
  /** Why the round trip is not known. */
  readonly unknown: string;
  /** How to find it out. */
  readonly settle?: string;
  readonly disk: DiskFigure | undefined;
  readonly longest: Timed;
}

export function timeouts(context: Case): Recommendation[] {
  return timeoutsFor({
    settings: context.run.target.settings ?? {},
    measured: peerRtt(context),
    unknown: noRttReason(context),
    disk: diskFigure(context),
    longest: longestSync(context.run),
  });
}

type ProbedPeer = NonNullable<Probe['peers']>[number];

/** The probe with the round trips to its peers, and the timeouts that follow from both. */
export function withPeers(probe: Probe, peers: readonly ProbedPeer[]): Probe {
  return peers.length === 0 ? probe : { ...probe, peers: [...peers], timeouts: peerTimeouts([probe], peers) };
}

/** The timeouts that a probe stores, or else those for its peers. */
export function probeTimeouts(probe: Probe): Recommendation[] {
  return probe.timeouts ?? peerTimeouts([probe], probe.peers ?? []);
}

/** The slowest disk and the longest round trip decide, because every member may become the leader. The present settings are unknown. */
export function peerTimeouts(probes: readonly Probe[], peers: readonly ProbedPeer[]): Recommendation[] {
  const [slowest] = probes.toSorted((a, b) => (b.walFsyncMs.p999 ?? 0) - (a.walFsyncMs.p999 ?? 0));
  if (slowest === undefined || peers.length === 0) return [];
  const disk = probedFigure(slowest);
  const longest = probes.map(longestProbedSync).reduce((a, b) => (b.value > a.value ? b : a));
  const farthest = farthestPeer(peers);
  const measured = farthest && probedRtt(farthest, peers);
  const unknown = 'All peers are on this machine, so their round trip does not show the network between the members';
  const port = peers[0]!.address.split(':').at(-1)!;
  const settle = `The measured round trips were not used, because all peers are on this machine. Name a member on another one: etcdmark probe --peer OTHER-MEMBER:${port}`;
  return timeoutsFor({ settings: {}, measured, unknown, settle, disk, longest });
}

/** The timeouts for a disk and a network that are only planned. */
export function plannedTimeouts(rttMs: number, longestSyncMs: number, settings: Settings): Omit<NetworkCase, 'when'> {
  const context = { settings, longest: { value: longestSyncMs } };
  const heartbeatMs = recommendHeartbeat(rttMs, context);
  return { heartbeatMs, electionMs: recommendElection(heartbeatMs, rttMs, context) };
}

type Bounds = Pick<TimeoutCase, 'settings'> & { readonly longest: Pick<Timed, 'value'> };

interface FarthestPeer {
  readonly address: string;
  readonly rtt: PeerRtt;
}

/**
 * The peer with the longest mean round trip, on which etcd's tuning guide bases the timeouts; undefined if all peers are on this
 * machine. For a peer that answered no request, the time to connect counts: that is one round trip.
 */
export function farthestPeer(peers: readonly ProbedPeer[]): FarthestPeer | undefined {
  return peers
    .flatMap(({ address, requestMs, connectMs }) => {
      const latency = isMeasured(requestMs) ? requestMs : connectMs;
      if (isLoopback(address) || !isMeasured(latency)) return [];
      const rtt: PeerRtt = { meanMs: latency.mean, p99Ms: latency.p99, samples: latency.count, source: 'probe' };
      return [{ address, rtt }];
    })
    .sort((a, b) => b.rtt.meanMs - a.rtt.meanMs)[0];
}

function probedRtt({ address, rtt }: FarthestPeer, peers: readonly ProbedPeer[]): Timed {
  const { size } = new Set(peers.map((peer) => peer.address));
  const among = size === 1 ? '' : `, the farthest of ${size} peers`;
  const text = `Mean round trip ${formatMs(rtt.meanMs)}, p99 ${formatMs(rtt.p99Ms ?? rtt.meanMs)} over ${countOf(rtt.samples ?? 0, 'sample')} to ${address}${among}`;
  return { text, metric: 'peers.requestMs.mean', value: rtt.meanMs, unit: 'ms' };
}

function isLoopback(address: string): boolean {
  return /^(127\.|localhost:|\[::1\]|\[::ffff:127\.)/i.test(address);
}

function timeoutsFor(context: TimeoutCase): Recommendation[] {
  const { settings, measured } = context;
  const currentHeartbeat = settings.heartbeatIntervalMs ?? null;
  const currentElection = settings.electionTimeoutMs ?? null;
  const source = heartbeatPerRttMin.source;
  const heartbeat = { ...HEARTBEAT, current: currentHeartbeat, need: heartbeatNeed(context), source };
  const election = { ...ELECTION, current: currentElection, need: electionNeed(heartbeat.need.value, context), source };
  const disk = diskFirst(context);
  if (measured === undefined) {
    const because: Evidence[] = [{ text: context.unknown }, ...disk];
    const unknown = {
      answer: 'cannot tell',
      recommended: null,
      settle: context.settle ?? MEASURE_RTT,
      because,
    } as const;
    const cases = networkCases(context);
    // What the disk demands is known without the round trip.
    const leastMs = cases[0]!.electionMs;
    const meanwhile = isRaisedByDisk(context) && {
      ...answer(currentElection, leastMs),
      because: disk,
      cost: electionCost(leastMs),
    };
    return [
      { ...heartbeat, ...unknown, cases: cases.map(({ when, heartbeatMs }) => ({ when, recommended: heartbeatMs })) },
      {
        ...election,
        ...(meanwhile || unknown),
        cases: cases.map(({ when, electionMs }) => ({ when, recommended: electionMs, cost: failoverCost(electionMs) })),
      },
    ];
  }
  const heartbeatMs = recommendHeartbeat(measured.value, context);
  const because = [...disk, measured];
  const electionMs = recommendElection(heartbeatMs, measured.value, context);
  return [
    { ...heartbeat, ...answer(currentHeartbeat, heartbeatMs), because },
    {
      ...election,
      ...answer(currentElection, electionMs),
      because: [...because, { text: `Heartbeat interval of ${formatMs(heartbeatMs)}` }],
      cost: electionCost(electionMs),
    },
  ];
}

function electionCost(electionMs: number): string {
  return `After a leader fails, writes fail for ${failoverCost(electionMs)}, until a new leader is elected`;
}

/** Followers wait for a random time between one and two election timeouts before they elect a new leader. */
function failoverCost(electionMs: number): string {
  return `${formatMs(electionMs)} to ${formatMs(2 * electionMs)}`;
}

interface NetworkCase {
  /** Where the members are, with their round trip. */
  readonly when: string;
  readonly heartbeatMs: number;
  readonly electionMs: number;
}

/** The timeouts for the usual distances between members. */
function networkCases(context: TimeoutCase): NetworkCase[] {
  const { rttInOneZone, rttAcrossZones, rttAcrossRegions } = DEFAULT_THRESHOLDS;
  const cases: readonly (readonly [string, number])[] = [
    [`one zone (under ${formatMs(rttInOneZone.value)})`, rttInOneZone.value],
    [`several zones (to ${formatMs(rttAcrossZones.value)})`, rttAcrossZones.value],
    [`several regions (${formatMs(rttAcrossRegions.value)})`, rttAcrossRegions.value],
  ];
  return cases.map(([when, rttMs]) => {
    const fittingMs = recommendHeartbeat(rttMs, { ...context, settings: {} });
    const heartbeatMs = Math.max(fittingMs, context.settings.heartbeatIntervalMs ?? 0);
    return { when, heartbeatMs, electionMs: recommendElection(heartbeatMs, rttMs, context) };
  });
}

/** The round trip, but at least etcd's default. A present value that is long enough is kept: distributions choose longer ones on purpose. */
function recommendHeartbeat(rttMs: number, { settings }: Bounds): number {
  const current = settings.heartbeatIntervalMs;
  if (current !== undefined && current >= rttMs * heartbeatPerRttMin.value) return current;
  return Math.max(heartbeatDefault.value, roundUp(rttMs, 10));
}

function heartbeatNeed(context: TimeoutCase): Need {
  const rttMs = context.measured?.value;
  const value = recommendHeartbeat(rttMs ?? 0, { ...context, settings: {} });
  if (rttMs === undefined)
    return { value, because: `enough for a round trip of ${formatMs(value)}; yours was not measured` };
  const because = `the round trip is ${formatMs(rttMs)}`;
  if (value <= recommendHeartbeat(rttMs, context)) return { value, because };
  return { value: Math.ceil(rttMs * heartbeatPerRttMin.value), because };
}

/** A longer present value is kept, because it may be deliberate. */
function recommendElection(heartbeatMs: number, rttMs: number, context: Bounds): number {
  const { electionTimeoutMs } = context.settings;
  const silenceMs = heartbeatMs + context.longest.value;
  const holds = (electionTimeoutMs ?? electionDefault.value) >= silenceMs * keptElectionPerStall.value;
  const { value } = leastElection(heartbeatMs, rttMs, holds ? 0 : electionPerStall.value, context);
  return Math.max(electionTimeoutMs ?? 0, value);
}

/** A timeout that must be raised gets more reserve than one that is kept. */
function electionNeed(neededHeartbeatMs: number, context: TimeoutCase): Need {
  const { settings, measured } = context;
  const rttMs = measured?.value ?? 0;
  const heartbeatMs = recommendHeartbeat(rttMs, context);
  const value = recommendElection(heartbeatMs, rttMs, context);
  const isKept = value === settings.electionTimeoutMs;
  const countedMs = isKept ? Math.min(neededHeartbeatMs, heartbeatMs) : heartbeatMs;
  const least = leastElection(countedMs, rttMs, keptElectionPerStall.value, context);
  const because = isKept && measured === undefined ? 'the round trip was not measured' : least.because;
  return { value: isKept ? Math.min(value, least.value) : value, because };
}

/**
 * The smallest timeout that round trip, heartbeat and disk allow. A leader sends no heartbeat while it waits for its own sync, so a slow
 * sync delays the next heartbeat.
 */
function leastElection(heartbeatMs: number, rttMs: number, perStall: number, { longest }: Bounds): Need {
  const { value, because } = [
    {
      value: electionDefault.value,
      because: `etcd’s default ${longest.value > 0 ? 'outlasts the longest sync' : 'is enough'}`,
    },
    { value: rttMs * electionPerRtt.value, because: `${electionPerRtt.value} round trips of ${formatMs(rttMs)}` },
    {
      value: heartbeatMs * electionPerHeartbeat.value,
      because: `${electionPerHeartbeat.value} heartbeats of ${formatMs(heartbeatMs)}`,
    },
    {
      value: (heartbeatMs + longest.value) * perStall,
      because: `to outlast a sync of ${formatMs(longest.value)}; fix the disk first`,
    },
  ].reduce((most, one) => (one.value > most.value ? one : most));
  return { value: Math.min(roundUp(value, 100), electionMax.value), because };
}

function answer(current: number | null, recommended: number): Pick<Recommendation, 'answer' | 'recommended'> {
  if (current === null) return { answer: 'set', recommended };
  return { answer: current === recommended ? 'keep' : 'change', recommended };
}

function noRttReason({ run }: Case): string {
  if (run.target.members === 1) return 'A cluster of one member has no peer round trip';
  if (run.target.kind !== 'endpoints' || run.target.colocated === true) {
    return 'All members run on this machine, so their round trip does not show the network between the members';
  }
  return 'The peer round trip was not measured';
}

/** Longer timeouts hide a slow disk, so this comes before any advice to raise them. */
function diskFirst(context: TimeoutCase): Evidence[] {
  const { disk, longest } = context;
  const faults = [
    ...(isRaisedByDisk(context) ? [longest] : []),
    ...(disk === undefined || disk.band === 'healthy' || disk.isUndecided ? [] : [disk.evidence]),
  ];
  if (faults.length === 0) return [];
  return [...faults, { text: 'Fix the slow disk first: longer timeouts hide the problem and delay every failover' }];
}

function isRaisedByDisk(context: TimeoutCase): boolean {
  const heartbeatMs = recommendHeartbeat(0, context);
  const withoutStall = { ...context, longest: { ...context.longest, value: 0 } };
  return recommendElection(heartbeatMs, 0, context) > recommendElection(heartbeatMs, 0, withoutStall);
}

function roundUp(value: number, step: number): number {
  return Math.ceil(value / step - 1e-9) * step;
}
