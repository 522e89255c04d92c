/** Recommends the heartbeat interval and election timeout from the peer RTT and the times for which the leader was silent. */
import { isMeasured, type PeerRtt, type Probe, type Settings } from '../results/run/index.ts';
import {
  currentSettings,
  decidingStall,
  diskLatency,
  isOnOneHost,
  longestProbedFsync,
  longestFsync,
  peerRtt,
  probedDiskLatency,
  type AdviceInput,
  type DiskLatency,
  type TimedEvidence,
} from './evidence.ts';
import type { Ruling } from './ruling.ts';
import { compareValues, type SettingAdvice, type Timeouts, timeoutsOf } from './settings.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';
import { isOutage, runSilences, type Silence } from './silences.ts';
import { MAX_SILENCE_MS } from '../results/diagnosis/timeline.ts';
import { largest } from '../base/stats/index.ts';

const { heartbeatDefault, heartbeatPerRttMin, electionDefault, electionMax } = DEFAULT_THRESHOLDS;
const { electionPerRtt, electionPerHeartbeat, electionPerStall, keptElectionPerStall } = DEFAULT_THRESHOLDS;

/** Above this heartbeat interval, etcd accepts no election timeout. */
const MAX_HEARTBEAT_MS = electionMax.value / electionPerHeartbeat.value;

/** A silence of any length between one and two timeouts may or may not cause an election. Source: etcd's Raft, randomizedElectionTimeout. */
const TIMEOUTS_AFTER_ELECTION = 2;

/** Typical topologies, identified by the threshold that holds their assumed RTT. */
const TOPOLOGIES = ['rttInOneZone', 'rttAcrossZones', 'rttAcrossRegions'] as const;
export type Topology = (typeof TOPOLOGIES)[number];

type UnknownRtt = Ruling<'one-member' | 'one-machine' | 'no-rtt'> | Ruling<'local-peers', { port: string }>;
export type TimeoutEvidence =
  TimedEvidence | UnknownRtt | Ruling<'fix-disk'> | Ruling<'heartbeat' | 'election', { measured: number }>;

/**
 * The value that the measurements require, regardless of the current setting. `measured` is the duration it derives from.
 * If that is a histogram's upper bound, `minMs` is the lower one, or 0 if unknown.
 */
export type TimeoutNeed = Ruling<
  | 'assumed-rtt'
  | 'rtt'
  | 'no-rtt'
  | 'default'
  | 'round-trips'
  | 'heartbeats'
  | 'stall'
  | 'pause'
  | 'election'
  | 'outage',
  { needed: number; measured: number; minMs?: number | undefined }
>;

export type TimeoutAdvice = SettingAdvice<'heartbeat-interval' | 'election-timeout', TimeoutEvidence> & {
  readonly need: TimeoutNeed;
  /** Timeouts for typical topologies. Set only if the peer RTT is unknown. */
  readonly cases?: readonly { readonly distance: Topology; readonly recommended: number }[];
};

/** The input of the rule, whichever command measured it. */
export interface TimeoutFacts {
  /** The settings that the user chose. These are kept if they are long enough. */
  readonly settings: Settings;
  readonly rttMs: number | undefined;
  /** The longest fsync, during which a leader sends no heartbeats. */
  readonly syncMs: number;
  /** One for each election that the leader survived. */
  readonly silences: readonly Silence[];
}

/** The facts of a run or of probes, with their origins. */
interface TimeoutInput extends Pick<TimeoutFacts, 'settings' | 'silences'> {
  /** The settings that the members ran with. */
  readonly current: Settings;
  readonly rtt: TimedEvidence | undefined;
  readonly unknown: UnknownRtt;
  readonly disk: DiskLatency | undefined;
  readonly longest: TimedEvidence;
}

export function timeouts(context: AdviceInput): TimeoutAdvice[] {
  const { run } = context;
  const { kind } = run.target;
  const current = currentSettings(context);
  // Default values on members started for the run are not a user's choice.
  const hasDefaults =
    current.heartbeatIntervalMs === heartbeatDefault.value && current.electionTimeoutMs === electionDefault.value;
  return adviseTimeouts({
    current,
    settings: kind !== 'endpoints' && hasDefaults ? {} : current,
    rtt: peerRtt(context),
    unknown: { id: run.target.members === 1 ? 'one-member' : isOnOneHost(run) ? 'one-machine' : 'no-rtt' },
    disk: diskLatency(context),
    longest: longestFsync(run),
    silences: runSilences(run),
  });
}

export type ProbedPeer = NonNullable<Probe['peers']>[number];

/** Uses the slowest disk and the highest RTT, because any member can become the leader. The current settings are unknown. */
export function timeoutsForPeers(probes: readonly Probe[], peers: readonly ProbedPeer[]): TimeoutAdvice[] {
  const [slowest] = probes.toSorted((a, b) => (b.walFsyncMs.p999 ?? 0) - (a.walFsyncMs.p999 ?? 0));
  if (slowest === undefined) return [];
  const farthest = farthestPeer(peers);
  const { size } = new Set(peers.map((peer) => peer.address));
  const statedMs = slowest.cluster?.peerRttMs;
  const stated = statedMs === undefined ? undefined : ({ id: 'rtt', measured: statedMs, origin: 'flag' } as const);
  return adviseTimeouts({
    current: {},
    settings: {},
    silences: [],
    rtt: farthest ? { id: 'probed-rtt', measured: farthest.rtt.meanMs, ...farthest, peers: size } : stated,
    unknown: peers[0] ? { id: 'local-peers', port: peers[0].address.split(':').at(-1)! } : { id: 'no-rtt' },
    disk: probedDiskLatency(slowest),
    longest: decidingStall(probes.map(longestProbedFsync)),
  });
}

/**
 * Returns the peer with the highest mean RTT, which etcd's tuning guide uses for the timeouts, or undefined if all peers are local. If
 * a peer answered no request, its connect time (one round trip) is used.
 */
export function farthestPeer(peers: readonly ProbedPeer[]): { address: string; rtt: PeerRtt } | undefined {
  return peers
    .flatMap(({ address, requestMs, connectMs }) => {
      const latency = isMeasured(requestMs) ? requestMs : connectMs;
      if (isLoopback(address) || !isMeasured(latency)) return [];
      const rtt: PeerRtt = { meanMs: latency.mean, p99Ms: latency.p99, samples: latency.count, source: 'probe' };
      return [{ address, rtt }];
    })
    .sort((a, b) => b.rtt.meanMs - a.rtt.meanMs)[0];
}

function isLoopback(address: string): boolean {
  return /^(127\.|localhost:|\[::1\]|\[::ffff:127\.)/i.test(address);
}

function adviseTimeouts(input: TimeoutInput): TimeoutAdvice[] {
  const { settings, rtt, longest, silences } = input;
  const heartbeat = heartbeatNeed(rtt?.measured, settings);
  const election = electionNeed(heartbeat.needed, {
    settings,
    rttMs: rtt?.measured,
    syncMs: longest.measured,
    silences,
  });
  const id = election.id === 'stall' && longest.id === 'probed-pause' ? 'pause' : election.id;
  const bound = id === 'stall' && longest.id === 'members-longest' && { minMs: 0 };
  const values = rtt === undefined ? valuesByTopology(input) : valuesForRtt(input, rtt);
  return [
    { id: 'heartbeat-interval', need: heartbeat, ...values.heartbeat },
    { id: 'election-timeout', need: { ...election, id, ...bound }, ...values.election },
  ];
}

type AdvisedValues = Record<'heartbeat' | 'election', Omit<TimeoutAdvice, 'id' | 'need'>>;

function valuesForRtt(input: TimeoutInput, rtt: NonNullable<TimeoutInput['rtt']>): AdvisedValues {
  const { current, settings, longest, silences } = input;
  const { heartbeatMs, electionMs } = plannedTimeouts(rtt.measured, longest.measured, settings, silences);
  const because = [...listFaults(input), rtt];
  return {
    heartbeat: { ...compareValues(current.heartbeatIntervalMs ?? null, heartbeatMs), because },
    election: {
      ...compareValues(current.electionTimeoutMs ?? null, electionMs),
      because: [...because, { id: 'heartbeat', measured: heartbeatMs }],
    },
  };
}

/** Without the RTT, only the minimum that stalls and silences require is known. */
function valuesByTopology(input: TimeoutInput): AdvisedValues {
  const { current, settings, unknown, longest, silences } = input;
  const byTopology = TOPOLOGIES.map((distance) => {
    const facts = { settings, rttMs: DEFAULT_THRESHOLDS[distance].value, syncMs: longest.measured, silences };
    const heartbeatMs = Math.max(recommendHeartbeat(facts.rttMs, {}), current.heartbeatIntervalMs ?? 0);
    return { distance, heartbeatMs, electionMs: recommendElection(heartbeatMs, facts) };
  });
  const cases = (key: keyof Timeouts): NonNullable<TimeoutAdvice['cases']> =>
    byTopology.map((topology) => ({ distance: topology.distance, recommended: topology[key] }));
  const faults = listFaults(input);
  const isRaised = isRaisedByDisk(input) || longestSilenceMs(silences) !== undefined;
  return {
    heartbeat: {
      ...compareValues(current.heartbeatIntervalMs ?? null, null),
      because: [unknown, ...faults],
      cases: cases('heartbeatMs'),
    },
    election: {
      ...compareValues(current.electionTimeoutMs ?? null, isRaised ? byTopology[0]!.electionMs : null),
      because: isRaised ? faults : [unknown, ...faults],
      cases: cases('electionMs'),
    },
  };
}

function listFaults(input: TimeoutInput): TimeoutEvidence[] {
  const { disk, longest, silences } = input;
  const faults: TimeoutEvidence[] = isRaisedByDisk(input) || longest.measured > MAX_SILENCE_MS ? [longest] : [];
  if (disk !== undefined && disk.band !== 'healthy' && !disk.isUndecided) faults.push(disk.evidence);
  // Longer timeouts hide a slow disk, so this comes before any advice to raise them.
  if (faults.some((fault) => fault.id !== 'probed-pause')) faults.push({ id: 'fix-disk' });
  const silentMs = longestSilenceMs(silences);
  return silentMs === undefined ? faults : [...faults, { id: 'election', measured: silentMs }];
}

function isRaisedByDisk({ longest, settings }: TimeoutInput): boolean {
  return plannedTimeouts(0, longest.measured, settings).electionMs > plannedTimeouts(0, 0, settings).electionMs;
}

/** Computes the timeouts for a measured or planned RTT, the longest fsync, and the silences that caused elections. */
export function plannedTimeouts(
  rttMs: number,
  syncMs: number,
  settings: Settings,
  silences: readonly Silence[] = [],
): Timeouts {
  const heartbeatMs = recommendHeartbeat(rttMs, settings);
  return { heartbeatMs, electionMs: recommendElection(heartbeatMs, { settings, rttMs, syncMs, silences }) };
}

/** The longest silence that a timeout should cover. Undefined if none caused an election. */
function longestSilenceMs(silences: readonly Silence[]): number | undefined {
  const short = silences.flatMap((silence) => (isOutage(silence) ? [] : silence.ms));
  return short.length === 0 ? undefined : largest(short);
}

/**
 * Recommends the RTT, but at least etcd's default. A sufficient current value is kept, because distributions choose longer ones on
 * purpose.
 */
function recommendHeartbeat(rttMs: number, { heartbeatIntervalMs: current }: Settings): number {
  if (current !== undefined && current >= rttMs * heartbeatPerRttMin.value) return current;
  return Math.min(Math.max(heartbeatDefault.value, roundUp(rttMs, 10)), MAX_HEARTBEAT_MS);
}

function heartbeatNeed(rttMs: number | undefined, settings: Settings): TimeoutNeed {
  const needed = recommendHeartbeat(rttMs ?? 0, {});
  if (rttMs === undefined) return { id: 'assumed-rtt', needed, measured: needed };
  const keepsLowerValue = recommendHeartbeat(rttMs, settings) < needed;
  return { id: 'rtt', needed: keepsLowerValue ? Math.ceil(rttMs * heartbeatPerRttMin.value) : needed, measured: rttMs };
}

/** Keeps a longer current value, because it may be deliberate. */
function recommendElection(heartbeatMs: number, facts: TimeoutFacts): number {
  const { settings } = facts;
  const isSufficient = silenceNeeds(heartbeatMs, facts, keptElectionPerStall.value).every(
    ({ needed }) => needed <= timeoutsOf(settings).electionMs,
  );
  const { needed } = minElectionTimeout(heartbeatMs, facts, isSufficient ? 0 : electionPerStall.value);
  return Math.max(settings.electionTimeoutMs ?? 0, needed);
}

/** A timeout that must be raised gets a larger margin than one that is kept. */
export function electionNeed(neededHeartbeatMs: number, facts: TimeoutFacts): TimeoutNeed {
  const { settings, rttMs, syncMs, silences } = facts;
  const { heartbeatMs, electionMs } = plannedTimeouts(rttMs ?? 0, syncMs, settings, silences);
  const isKept = electionMs === settings.electionTimeoutMs;
  const countedMs = isKept ? Math.min(neededHeartbeatMs, heartbeatMs) : heartbeatMs;
  const minimum = minElectionTimeout(countedMs, facts, keptElectionPerStall.value);
  const needed = isKept ? Math.min(electionMs, minimum.needed) : electionMs;
  if (minimum.id === 'default' && (syncMs > MAX_SILENCE_MS || silences.some(isOutage)))
    return { id: 'outage', measured: MAX_SILENCE_MS, needed };
  return { ...minimum, id: isKept && rttMs === undefined ? 'no-rtt' : minimum.id, needed };
}

/** A follower waits for a silence plus the heartbeat interval in which it began. No timeout should cover an outage. */
function silenceNeeds(heartbeatMs: number, { syncMs, silences }: TimeoutFacts, perStall: number): TimeoutNeed[] {
  const coverMs = (ms: number): number => (heartbeatMs + ms) * perStall;
  const elections = silences
    .filter((silence) => !isOutage(silence))
    .sort((a, b) => b.ms - a.ms)
    .map(({ ms, electionMs }): TimeoutNeed => {
      const doubledMs = Math.min(TIMEOUTS_AFTER_ELECTION * electionMs, coverMs(MAX_SILENCE_MS));
      return { id: 'election', measured: ms, needed: Math.max(coverMs(ms), doubledMs) };
    });
  return syncMs > MAX_SILENCE_MS
    ? elections
    : [...elections, { id: 'stall', measured: syncMs, needed: coverMs(syncMs) }];
}

function minElectionTimeout(heartbeatMs: number, facts: TimeoutFacts, perStall: number): TimeoutNeed {
  const { rttMs = 0, syncMs } = facts;
  const needs: TimeoutNeed[] = [
    { id: 'default', measured: syncMs, needed: electionDefault.value },
    { id: 'round-trips', measured: rttMs, needed: rttMs * electionPerRtt.value },
    { id: 'heartbeats', measured: heartbeatMs, needed: heartbeatMs * electionPerHeartbeat.value },
    ...silenceNeeds(heartbeatMs, facts, perStall),
  ];
  const need = needs.reduce((largestSoFar, need) => (need.needed > largestSoFar.needed ? need : largestSoFar));
  return { ...need, needed: roundToHeartbeats(need.needed, heartbeatMs) };
}

/** The timeout that a stall needs, with the smaller margin if that is why `electionMs` was kept. */
export function timeoutForStall(stallMs: number, { heartbeatMs, electionMs }: Timeouts): number {
  const neededMs = electionPerStall.value * (heartbeatMs + stallMs);
  return neededMs <= electionMs ? neededMs : keptElectionPerStall.value * (heartbeatMs + stallMs);
}

/** etcd rounds its election timeout down to whole heartbeats. Source: ElectionTicks in server/embed/config.go. */
export function roundToHeartbeats(electionMs: number, heartbeatMs: number): number {
  return Math.min(roundUp(electionMs, heartbeatMs), heartbeatMs * Math.floor(electionMax.value / heartbeatMs));
}

/** Adapts the recommended timeouts to a distribution, without lowering its defaults. */
export function withDefaults(advised: Timeouts, defaults: Timeouts): Timeouts {
  const heartbeatMs = Math.min(Math.max(advised.heartbeatMs, defaults.heartbeatMs), MAX_HEARTBEAT_MS);
  // With a heartbeat below the default, only a stall requires more than the default timeout. A longer heartbeat adds to that stall.
  const addedMs = electionPerStall.value * Math.max(0, heartbeatMs - advised.heartbeatMs);
  const neededMs = advised.electionMs > defaults.electionMs ? advised.electionMs + addedMs : defaults.electionMs;
  return {
    heartbeatMs,
    electionMs: roundToHeartbeats(Math.max(neededMs, electionPerHeartbeat.value * heartbeatMs), heartbeatMs),
  };
}

function roundUp(value: number, step: number): number {
  return Math.ceil(value / step - 1e-9) * step;
}
