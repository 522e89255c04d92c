/** The words for what slows a member down, other than its disk. */
import type { Case } from '../../judge/diagnosis/case.ts';
import type { ClientCause } from '../../judge/diagnosis/causes/clients.ts';
import type { CpuCause } from '../../judge/diagnosis/causes/cpu.ts';
import type { MemoryCause } from '../../judge/diagnosis/causes/memory.ts';
import type { NetworkCause, RoundTrip } from '../../judge/diagnosis/causes/network.ts';
import type { PauseCause } from '../../judge/diagnosis/causes/pause.ts';
import type { TimeoutCause } from '../../judge/diagnosis/causes/timeouts.ts';
import { countOf, formatBytes, formatCount, formatMs, formatRate, formatShare } from '../../results/run/index.ts';
import type { Shortage } from '../../judge/cpu-waits.ts';
import { capitalized } from '../../results/run/index.ts';
import { remedyText, shortageWords } from '../disk-checks.ts';
import type { Wording } from '../wording.ts';
import { clusterRunbook, localText } from './commands.ts';
import { atText, beforeChangesText, namesText, type Parts, quoteText, slowCallsText } from './phrases.ts';
import { spanText, syncText, syncTexts, timesText } from './phrases.ts';

export const CPU: Wording<CpuCause, Parts, Case> = {
  'cpu-limit': shortOfCpu,
  stopped: shortOfCpu,
  'steal-time': shortOfCpu,
  'other-programs': shortOfCpu,
  crowded: shortOfCpu,
  saturated: shortOfCpu,
  'waiting-member': ({ member, measured }, context) =>
    starved(member, context, `Whenever it has work, it waits ${formatMs(measured)} for a CPU`),
  'slow-answers': ({ member, measured }, context) =>
    starved(member, context, `Half of its answers take over ${formatMs(measured)}, although they need no disk`),
  'crawling-member': ({ member, lateHeartbeats }) => ({
    because: `${member} got too little CPU time`,
    detail: `It sent ${countOf(lateHeartbeats, 'heartbeat')} late without waiting for its disk`,
    evidence: ['It kept running, but was slow to answer for its metrics, which need no disk.'],
    steps: [`Check the CPU limit of ${member}, and whether its machine was overloaded or swapped`],
  }),
  'busy-machine': ({ member, measured, readMs }, { members }) => ({
    because: 'this machine is overloaded',
    detail:
      `Processes waited for a CPU ${formatShare(measured)} of the time, ` +
      `and half of the reads at ${member} took over ${formatMs(readMs)}`,
    evidence: members.map(syncText),
    steps: [`Move other work away from the machine of ${member}, or give it more CPUs`],
  }),
};

function shortOfCpu({ member, shortage }: { member: string; shortage: Shortage }, context: Case): Parts {
  const [{ because, detail, next }, target] = [shortageWords(shortage), context.miss?.run.target];
  const isCrowded =
    shortage.id === 'crowded' && target !== undefined && target.kind !== 'endpoints' && target.members > 1;
  return {
    because,
    detail: capitalized(detail),
    evidence: target ? [] : syncTexts(context, member),
    steps: [next.slice(0, -1), isCrowded && remedyText('shared', { hasLinks: target.links !== undefined })],
  };
}

function starved(member: string, context: Case, detail: string): Parts {
  const steps = [`Give ${member} CPUs of its own, or move other work away from its machine`];
  return { because: `${member} gets too little CPU time`, detail, evidence: syncTexts(context, member), steps };
}

export const MEMORY: Wording<MemoryCause, Parts, Case> = {
  'cold-database': ({ member, measured, needed, slowRequests, coldness }) => ({
    because: `the database of ${member} fell out of memory`,
    detail:
      ('majorFaults' in coldness
        ? `etcd waited for the disk to read ${countOf(coldness.majorFaults, 'page')}`
        : `etcd held only ${formatBytes(coldness.residentBytes)} in memory for ${formatBytes(coldness.inUseBytes)} of data`) +
      `, and ${measured === undefined ? countOf(slowRequests, 'request') : 'a read'} took over ${formatMs(measured ?? needed)}`,
    steps: [
      'Give the machine or the container of etcd more memory than the size of the database, or move other programs away',
    ],
  }),
};

const FIND_READER = [
  'Find the client in the audit log of kube-apiserver, which has the user and user agent of each list',
  'Let it use a watch, or read in pages',
];

export const CLIENTS: Wording<ClientCause, Parts, Case> = {
  'flooding-client': ({ member, measured, isOfWatches, reads: { perS, slow, longestMs } }, { limits, miss }) => {
    if (isOfWatches) {
      return {
        because: 'etcd was busy sending watch events',
        detail: `${member} sent clients ${formatBytes(measured)} a second, mostly as watch events`,
        steps: ['Reduce the number of watches, or the rate and size of the writes that they watch'],
      };
    }
    return {
      because: 'clients read too much',
      detail:
        `${member} sent them ${formatBytes(measured)} a second` +
        (slow === 0 ? '' : `, and ${countOf(slow, 'read')} took over ${formatMs(limits.slowRange.value)}`),
      evidence: [
        perS > 0 &&
          (miss
            ? `The read rate over the whole run was ${formatRate(perS)}.`
            : `${formatRate(perS)} reads with ${formatBytes(measured / perS)} each.`),
        longestMs !== undefined && `The longest read took over ${formatMs(longestMs)}.`,
      ],
      steps: miss ? ['Let clients read less: lists in small pages or from a cache, and fewer watches'] : FIND_READER,
    };
  },
  'apiserver-lists': ({ member, measured }) => ({
    because: 'etcd was busy with large lists, as kube-apiserver itself sends them',
    detail: `${member} sent ${formatBytes(measured)} a second, but no more than its database in five minutes`,
    steps: ['Every cluster of this size has these lists. Give etcd more CPUs, or store fewer or smaller objects'],
  }),
  'large-reads': ({ member, count, bytes, longest, caller, isOfApiserver }, { timeline }) => {
    const kind = longest.resource ?? 'objects of that kind';
    const shrink = `Store fewer or smaller ${kind}: delete old ones, or let their operator keep its data elsewhere`;
    return {
      because: isOfApiserver
        ? `kube-apiserver's periodic cache checks of ${kind} are slow`
        : longest.resource === undefined
          ? 'clients read too much'
          : `clients read too much: the lists of ${kind} are large`,
      detail:
        `${member} answered ${countOf(count, 'list')} of up to ${formatBytes(bytes)}` +
        (longest.ms === undefined ? '' : `, which took up to ${formatMs(longest.ms)}`),
      evidence: [
        isOfApiserver &&
          'Each kube-apiserver reads every cached resource every 5 to 7.5 minutes. No other client is involved.',
        ...[longest, caller].map((event) => event?.text && quoteText(timeline, event)),
      ],
      steps: isOfApiserver ? [shrink] : [...FIND_READER, shrink],
    };
  },
  'slow-logins': ({ logins, others }) => ({
    because: 'logins are slow',
    detail: slowCallsText(logins),
    evidence: ['Each login hashes a password on the CPU.', ...others.map((calls) => `${slowCallsText(calls)}.`)],
    steps: ['Let clients keep their connection and token, or use client certificates', 'Check --bcrypt-cost of etcd'],
  }),
  'slow-watcher': ({ member, measured, watchers }) => ({
    because: 'a client does not keep up with its watch',
    detail: `${member} holds ${countOf(measured, 'event')} for ${watchers === 1 ? 'one watch' : `${formatCount(watchers)} watches`}`,
    omitsChanges: true,
    steps: ['Find the client that reads its watch too slowly, and restart it'],
  }),
};

export const PAUSES: Wording<PauseCause, Parts, Case> = {
  'paused-member': ({ paused, isTogether, count, measured, signs, changesAfterPauses }, context) => {
    const names = isTogether ? `all ${paused.length} members` : namesText(paused.map(({ member }) => member));
    const what = isTogether ? 'the host that the members share' : `the process or the machine of ${names}`;
    const howLong = (times: number, ms: number): string =>
      times === 1 ? ` for ${formatMs(ms)}` : ` ${timesText(times)}, for up to ${formatMs(ms)}`;
    return {
      because: `${names} stood still`,
      extent: howLong(count, measured),
      evidence: [
        ...paused.map(
          (one) =>
            `${one.member} stood still${howLong(one.count, one.longestMs)}${atText(context.timeline, one.fromS, 'from')}.`,
        ),
        signs.signal && 'A signal or a debugger had stopped its process.',
        signs.log &&
          'etcd suspects the disk at every late heartbeat. But it logs each WAL sync of over a second, and the log has none at that time.',
        signs.scrape && 'Prometheus sees only the part of a pause that falls on a scrape.',
        beforeChangesText(context, changesAfterPauses, `${paused.length > 1 ? 'a member' : names} stood still`),
      ],
      steps: [`Find out what stops ${what}: snapshots or live migration of the virtual machine, swapping, a debugger`],
    };
  },
  defragmentation: ({ member, measured, toS }, { timeline }) => ({
    because: `a defragmentation blocked ${member}`,
    opening: 'capital',
    extent: ` for ${formatMs(measured)}${atText(timeline, toS, 'until')}`,
    steps: [`Defragment one member at a time, when the load is low: ${clusterRunbook('defragment', timeline)}`],
  }),
};

const SHOWN_PEERS = 5;

export const NETWORK: Wording<NetworkCause, Parts, Case> = {
  'slow-network': (found, context) => ({
    because: `the network between ${found.member} and the other members is slow`,
    detail: `A round trip takes about ${formatMs(found.measured)}`,
    ...slowLinks(found, context),
  }),
  'cut-off': (found, context) => ({
    because: `${found.member} cannot reach the other members, although it runs`,
    ...slowLinks(found, context),
  }),
  'slow-round-trips': ({ member, measured, slow, doubt }, { timeline }) => ({
    because: {
      'slow-member': `either ${member} or its network was slow`,
      none: `the network between ${member} and the other members was slow`,
    }[doubt ?? 'none'],
    opening: doubt && 'inconclusive',
    detail: `Half of the round trips took over ${formatMs(measured)}`,
    evidence: slow.map(roundTripText),
    steps: [measureStep(member, timeline)],
  }),
  'unreachable-peer': ({ reporter, peers, count, events }, { timeline }) => ({
    because: `${reporter} could not reach ${peersText(peers)}`,
    extent: ` ${timesText(count)}`,
    remark: 'The network failed, or a machine was down.',
    evidence: events.slice(0, SHOWN_PEERS).map((event) => quoteText(timeline, event)),
    steps: [`Check that the machine of ${peersText(peers)} ran, and then DNS, routes and firewalls for the peer port`],
  }),
  'rejected-peer': ({ reporter, peers, count, events, remedy }, { timeline }) => ({
    because: `${reporter} and ${peersText(peers)} rejected each other`,
    extent: ` ${timesText(count)}`,
    evidence: events.slice(0, SHOWN_PEERS).map((event) => quoteText(timeline, event)),
    steps: [
      {
        'cluster-id':
          'They belong to different clusters: find the member that was started with an empty or an old data directory',
        certificates: 'Check the peer certificates: their expiry, their names and their CA',
      }[remedy],
    ],
  }),
};

function slowLinks(
  found: Extract<NetworkCause, { quick: unknown }>,
  { limits, timeline }: Case,
): Omit<Parts, 'because'> {
  return {
    limit: `The limit is ${formatMs(found.needed)} (${limits.peerRttP99.source}).`,
    evidence: [
      ...found.quick.map(({ member, ms }) => `${member} reaches the leader within ${formatMs(Math.max(0.1, ms))}.`),
      ...found.slow.map(roundTripText),
    ],
    steps: [
      measureStep(found.member, timeline),
      'If the members are that far apart on purpose, raise the heartbeat interval and the election timeout',
    ],
  };
}

function roundTripText({ member, peer, ms }: RoundTrip): string {
  return `${member} measured a round trip of about ${formatMs(ms)} to ${peer}.`;
}

function measureStep(member: string, timeline: Case['timeline']): string {
  return `Measure from ${member}: ${localText('roundTrips', timeline)}`;
}

function peersText(peers: readonly string[]): string {
  return peers.join(' and ') || 'another member';
}

export const TIMEOUTS: Wording<TimeoutCause, Parts, Case> = {
  'short-timeouts': ({ measured, needed, stallMs }, { timeline, changes }) => ({
    because: 'the election timeout is too short',
    detail:
      `The leader changed ${timesText(changes.length)} in ${spanText(timeline)}, although ` +
      (stallMs > 0 ? `nothing took longer than ${formatMs(stallMs)}` : 'the log shows no stall'),
    omitsChanges: true,
    evidence: [
      measured === undefined
        ? `With etcd's default of ${formatMs(needed)}, such a delay does not start an election.`
        : `The election timeout is ${formatMs(measured)}; etcd's default is ${formatMs(needed)}.`,
    ],
    steps: [`Raise --election-timeout to at least ${needed} on all members, one member at a time. Keep a longer value`],
  }),
};
