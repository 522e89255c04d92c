/** The text of the causes of high latency, other than the disk. */
import type { DiagnosisContext } from './context.ts';
import type { ClientCause } from './causes/clients.ts';
import type { CpuCause } from './causes/cpu.ts';
import type { MemoryCause } from './causes/memory.ts';
import type { NetworkCause, RoundTrip } from './causes/network.ts';
import type { PauseCause } from './causes/pause.ts';
import type { TimeoutCause } from './causes/timeouts.ts';
import { pluralize, formatBytes, formatMs, formatRate, formatPercent } from '../../base/format/figures.ts';
import type { CpuShortage } from '../cpu-waits.ts';
import { remedyText, describeCpuShortage } from '../disk/checks.messages.ts';
import type { Wording } from '../look-up.messages.ts';
import { clusterRunbook, distributionText } from './commands.messages.ts';
import {
  atText,
  beforeChangesText,
  type CauseText,
  namesText,
  quoteText,
  slowCallsText,
  spanText,
  syncTexts,
  timesText,
  toSentence,
} from './phrases.messages.ts';
import type { DiagnosedTimeouts } from './timeouts.ts';
import { failoverCostText } from '../settings.messages.ts';

export const CPU: Wording<CpuCause, CauseText, DiagnosisContext> = {
  'cpu-limit': shortOfCpu,
  stopped: shortOfCpu,
  'steal-time': shortOfCpu,
  'other-programs': shortOfCpu,
  crowded: shortOfCpu,
  saturated: shortOfCpu,
  paused: shortOfCpu,
  'waiting-member': ({ member, measured }, context) =>
    starved(member, context, `On average, its threads wait ${formatMs(measured)} for CPU before they run.`),
  'slow-answers': ({ member, measured }, context) =>
    starved(
      member,
      context,
      `Half of its /metrics responses took over ${formatMs(measured)}, although they need no disk I/O.`,
    ),
  'crawling-member': ({ member, lateHeartbeats }) => ({
    summary: `${member} was starved of CPU.`,
    because: `${member} was starved of CPU`,
    detail: `The member sent ${pluralize(lateHeartbeats, 'late heartbeat')} that disk latency does not explain.`,
    evidence: [`${member} kept running, but was slow to serve /metrics, which needs no disk I/O.`],
    steps: [`Check the CPU limit of ${member}, and whether its host was overloaded or swapping.`],
  }),
  'busy-machine': ({ member, measured, readMs }, context) => ({
    summary: 'This host is overloaded.',
    because: 'this host is overloaded',
    detail: `Processes were waiting for CPU ${formatPercent(measured)} of the time. Median read latency on ${member} was ${formatMs(readMs)}.`,
    evidence: syncTexts(context),
    steps: [`Move other processes off the host of ${member}, or add CPUs.`],
  }),
};

function shortOfCpu(
  { member, shortage }: { member: string; shortage: CpuShortage },
  context: DiagnosisContext,
): CauseText {
  const { because, detail, next } = describeCpuShortage(shortage);
  const target = context.miss?.run.target;
  const isCrowded =
    shortage.id === 'crowded' && target !== undefined && target.kind !== 'endpoints' && target.members > 1;
  return {
    summary: toSentence(because, member),
    because,
    detail: toSentence(detail, member),
    evidence: target ? [] : syncTexts(context, member),
    steps: [next, isCrowded && remedyText('shared', { hasLinks: target.links !== undefined })],
  };
}

function starved(member: string, context: DiagnosisContext, detail: string): CauseText {
  const steps = [`Give ${member} dedicated CPUs, or move other processes off its host.`];
  return {
    summary: `${member} is starved of CPU.`,
    because: `${member} is starved of CPU`,
    detail,
    evidence: syncTexts(context, member),
    steps,
  };
}

export const MEMORY: Wording<MemoryCause, CauseText, DiagnosisContext> = {
  'cold-database': ({ member, measured, needed, slowRequests, coldness }) => {
    const memory =
      'majorFaults' in coldness
        ? `etcd had ${pluralize(coldness.majorFaults, 'major page fault')}.`
        : `Resident memory was only ${formatBytes(coldness.residentBytes)} for ${formatBytes(coldness.inUseBytes)} of data.`;
    const latency =
      measured === undefined
        ? `${pluralize(slowRequests, 'request')} took over ${formatMs(needed)}.`
        : `A read took over ${formatMs(measured)}.`;
    return {
      summary: `The database on ${member} was evicted from the page cache.`,
      because: `the database on ${member} was evicted from the page cache`,
      detail: `${memory} ${latency}`,
      steps: [
        "Give etcd's host or container more memory than the database size, or move other processes off the host.",
      ],
    };
  },
};

const FIND_CLIENT_STEPS = [
  'Find the client in the kube-apiserver audit log, which records the user and user agent of each list request.',
  'Change that client to use a watch or paginated lists.',
];

export const CLIENTS: Wording<ClientCause, CauseText, DiagnosisContext> = {
  'flooding-client': ({ member, measured, isWatchTraffic, reads: { perS, slow, longestMs } }, { limits, miss }) => {
    if (isWatchTraffic) {
      return {
        summary: 'etcd was busy sending watch events.',
        because: 'etcd was busy sending watch events',
        detail: `${member} sent ${formatBytes(measured)}/s to clients, mostly as watch events.`,
        steps: ['Reduce the number of watches, or the rate and size of the watched writes.'],
      };
    }
    const traffic = `${member} sent ${formatBytes(measured)}/s to clients.`;
    return {
      summary: 'Client read traffic is too high.',
      because: 'client read traffic is too high',
      detail:
        slow === 0 ? traffic : `${traffic} ${pluralize(slow, 'read')} took over ${formatMs(limits.slowRange.value)}.`,
      evidence: [
        perS > 0 &&
          (miss
            ? `The read rate over the whole run was ${formatRate(perS)}.`
            : `The read rate was ${formatRate(perS)}, with ${formatBytes(measured / perS)} per read.`),
        longestMs !== undefined && `The slowest read took over ${formatMs(longestMs)}.`,
      ],
      steps: miss
        ? ['Reduce read traffic: paginate lists or serve them from a cache, and use fewer watches.']
        : FIND_CLIENT_STEPS,
    };
  },
  'apiserver-lists': ({ member, measured }) => ({
    summary: "etcd was busy serving kube-apiserver's own large lists.",
    because: "etcd was busy serving kube-apiserver's own large lists",
    detail: `${member} sent ${formatBytes(measured)}/s, but no more than its database size per 5 min.`,
    steps: [
      'These lists are normal for a cluster of this size. Give etcd more CPUs, or store fewer or smaller objects.',
    ],
  }),
  'large-reads': ({ member, count, bytes, longest, caller, isCacheCheck }, { timeline }) => {
    const resource = longest.resource ?? 'objects of this resource type';
    const shrink = `Store fewer or smaller ${resource}: delete old ones, or have their operator keep its data elsewhere.`;
    const lists = `${member} served ${pluralize(count, 'list')} of up to ${formatBytes(bytes)}.`;
    return {
      summary: isCacheCheck
        ? `kube-apiserver's periodic cache checks of ${resource} are slow.`
        : longest.resource === undefined
          ? 'Clients are requesting large lists.'
          : `Clients are requesting large lists of ${resource}.`,
      because: isCacheCheck
        ? `kube-apiserver's periodic cache checks of ${resource} are slow`
        : longest.resource === undefined
          ? 'clients are requesting large lists'
          : `clients are requesting large lists of ${resource}`,
      detail: longest.ms === undefined ? lists : `${lists} The slowest took ${formatMs(longest.ms)}.`,
      evidence: [
        isCacheCheck &&
          'Each kube-apiserver reads every cached resource every 5 to 7.5 minutes. No other client is involved.',
        ...[longest, caller].map((event) => event?.text && quoteText(timeline, event)),
      ],
      steps: isCacheCheck ? [shrink] : [...FIND_CLIENT_STEPS, shrink],
    };
  },
  'slow-logins': ({ logins, others }) => ({
    summary: 'Authentication is slow.',
    because: 'authentication is slow',
    detail: slowCallsText(logins),
    evidence: ['Each login hashes a password, which is CPU-intensive.', ...others.map(slowCallsText)],
    steps: [
      'Have clients reuse their connection and token, or use client certificates.',
      "Check etcd's --bcrypt-cost.",
    ],
  }),
  'slow-watcher': ({ member, measured, watchers }) => ({
    summary: 'A client is not keeping up with its watch.',
    because: 'a client is not keeping up with its watch',
    detail: `${member} has ${pluralize(measured, 'pending event')} for ${pluralize(watchers, 'slow watcher')}.`,
    omitsChanges: true,
    steps: ['Find the client with the slow watch, and restart it.'],
  }),
};

export const PAUSES: Wording<PauseCause, CauseText, DiagnosisContext> = {
  'paused-member': ({ paused, isTogether, count, measured, signs, changesAfterPauses }, context) => {
    const names = namesText(paused.map(({ member }) => member));
    return {
      summary: stallText(isTogether ? `All ${paused.length} members` : names, count, measured),
      because: isTogether ? `all ${paused.length} members stalled` : `${names} stalled`,
      evidence: [
        ...paused.map((pause) =>
          stallText(pause.member, pause.count, pause.longestMs, atText(context.timeline, pause.fromS, 'starting at')),
        ),
        signs.signal && 'The process was stopped by a signal or a debugger.',
        signs.log &&
          "etcd's late-heartbeat warning always suggests a slow disk. However, etcd logs every WAL fsync over 1 s, and logged none at that time.",
        signs.scrape && 'Prometheus sees only the part of a stall that overlaps a scrape.',
        beforeChangesText(context, changesAfterPauses, 'a stall'),
      ],
      steps: [
        isTogether
          ? "Find out what pauses the members' shared host: VM snapshots, live migration, swapping or a debugger."
          : `Find out what pauses the process or host of ${names}: VM snapshots, live migration, swapping or a debugger.`,
      ],
    };
  },
  defragmentation: ({ member, measured, toS }, { timeline }) => ({
    summary: `Defragmentation blocked ${member} for ${formatMs(measured)}${atText(timeline, toS, 'until')}.`,
    because: `defragmentation blocked ${member}`,
    steps: [`Defragment one member at a time, when the load is low: ${clusterRunbook('defragment', timeline)}`],
  }),
};

function stallText(subject: string, count: number, longestMs: number, start = ''): string {
  return count === 1
    ? `${subject} stalled for ${formatMs(longestMs)}${start}.`
    : `${subject} stalled ${timesText(count)} (max ${formatMs(longestMs)})${start}.`;
}

const MAX_SHOWN_PEERS = 5;

export const NETWORK: Wording<NetworkCause, CauseText, DiagnosisContext> = {
  'slow-network': (found, context) => ({
    summary: `The network between ${found.member} and the other members is slow.`,
    because: `the network between ${found.member} and the other members is slow`,
    detail: `Peer RTT is about ${formatMs(found.measured)}.`,
    ...slowLinks(found, context),
  }),
  'cut-off': (found, context) => ({
    summary: `${found.member} is running, but cannot reach the other members.`,
    because: `${found.member} is running, but cannot reach the other members`,
    ...slowLinks(found, context),
  }),
  'frozen-links': ({ member, measured }) => ({
    summary: 'The network between the members was interrupted.',
    because: 'the network between the members was interrupted',
    detail: `The leader, ${member}, could not reach a majority for at least ${formatMs(measured)}.`,
    evidence: ['Meanwhile, every member kept responding to etcdmark, and no disk stalled.'],
    steps: ['Check the peer links for packet loss, and any VPN, proxy or firewall between the members for restarts.'],
  }),
  'slow-round-trips': ({ member, measured, slow, doubt }, { timeline }) => ({
    summary: {
      'slow-member': `Either ${member} or its network was slow.`,
      none: `The network between ${member} and the other members was slow.`,
    }[doubt ?? 'none'],
    because: {
      'slow-member': `either ${member} or its network was slow`,
      none: `the network between ${member} and the other members was slow`,
    }[doubt ?? 'none'],
    detail: `Median peer RTT was over ${formatMs(measured)}.`,
    evidence: slow.map(roundTripText),
    steps: [measureStep(member, timeline)],
  }),
  'unreachable-peer': ({ reporter, peers, count, events }, { timeline }) => ({
    summary: `${reporter} failed to reach ${peersText(peers)} ${timesText(count)}.`,
    because: `${reporter} could not reach ${peersText(peers)}`,
    remark: 'Either the network failed or a host was down.',
    evidence: events.slice(0, MAX_SHOWN_PEERS).map((event) => quoteText(timeline, event)),
    steps: [
      `Check that the host of ${peersText(peers)} was up. Then check DNS, routes and firewalls for the peer port.`,
    ],
  }),
  'rejected-peer': ({ reporter, peers, count, events, remedy }, { timeline }) => ({
    summary: `Connections between ${reporter} and ${peersText(peers)} were rejected ${timesText(count)}.`,
    because: `connections between ${reporter} and ${peersText(peers)} were rejected`,
    evidence: events.slice(0, MAX_SHOWN_PEERS).map((event) => quoteText(timeline, event)),
    steps: [
      {
        'cluster-id':
          'The members have different cluster IDs. Find the one that was started with an empty or old data directory.',
        certificates: 'Check the expiry dates, names and CA of the peer certificates.',
      }[remedy],
    ],
  }),
};

function slowLinks(
  found: Extract<NetworkCause, { quick: unknown }>,
  { limits, timeline }: DiagnosisContext,
): Omit<CauseText, 'summary' | 'because'> {
  return {
    limit: `The peer RTT limit is ${formatMs(found.needed)} (${limits.peerRttP99.source}).`,
    evidence: [
      ...found.quick.map(({ member, ms }) => `${member} reaches the leader within ${formatMs(Math.max(0.1, ms))}.`),
      ...found.slow.map(roundTripText),
    ],
    steps: [
      measureStep(found.member, timeline),
      'If the members are meant to be this far apart, raise the heartbeat interval and the election timeout.',
    ],
  };
}

function roundTripText({ member, peer, ms }: RoundTrip): string {
  return `Peer RTT from ${member} to ${peer} is about ${formatMs(ms)}.`;
}

function measureStep(member: string, timeline: DiagnosisContext['timeline']): string {
  return `Measure the peer RTT from ${member}: ${distributionText('roundTrips', timeline)}`;
}

function peersText(peers: readonly string[]): string {
  return peers.join(' and ') || 'another member';
}

export const TIMEOUTS: Wording<TimeoutCause, CauseText, DiagnosisContext> = {
  'short-timeouts': ({ measured, needed, stallMs }, { timeline, changes, limits: { electionDefault } }) => ({
    summary: 'The election timeout is too short.',
    because: 'the election timeout is too short',
    detail:
      stallMs > 0
        ? `The leader changed ${timesText(changes.length)} in ${spanText(timeline)}, although no delay exceeded ${formatMs(stallMs)}.`
        : `The leader changed ${timesText(changes.length)} in ${spanText(timeline)}, although the log shows no stall.`,
    omitsChanges: true,
    evidence: [
      measured === undefined
        ? `With etcd's default timeout of ${formatMs(electionDefault.value)}, such delays do not trigger a leader election.`
        : `The election timeout is ${formatMs(measured)} (etcd's default is ${formatMs(electionDefault.value)}).`,
    ],
    steps: [
      `Raise --election-timeout to at least ${needed} on all members, one at a time. Keep a longer value where one is set.`,
    ],
  }),
};

export function raiseTimeoutStep({ current, assumed, recommended }: DiagnosedTimeouts): string {
  const { heartbeatMs, electionMs } = assumed;
  const heartbeat =
    recommended.heartbeatMs > heartbeatMs ? `--heartbeat-interval to ${recommended.heartbeatMs} and ` : '';
  const unknown = current
    ? ''
    : ` This assumes a current timeout of ${formatMs(electionMs)}: if yours differs, run diagnose with --election-timeout.`;
  return `Until the cause is fixed, raise ${heartbeat}--election-timeout to at least ${recommended.electionMs} on all members, as a multiple of the heartbeat interval.${unknown} ${failoverCostText(recommended.electionMs, electionMs)}`;
}
