/** A slow network between the members. */
import type { Thresholds } from '../../thresholds.ts';
import { formatMs } from '../../../results/run/index.ts';
import { isWatched, median, nameOfId, quantile, QUICKEST_SHARE, type CauseRule, type Observed } from '../case.ts';
import { addBuckets, longestMs, quantileOverMs } from '../../../results/run/buckets.ts';
import { groupedBy, ofKind, totalOf } from '../../../results/diagnosis/events.ts';
import { READ_TIMEOUT_MS } from '../../../results/diagnosis/timeline.ts';
import { isStarved } from './cpu.ts';
import { syncsQuickly } from './disk.ts';
import { changedText, quoteText, timesText } from './phrases.ts';

/** With fewer reads of a member, not even the quickest tells. */
export const LEAST_READS = 10;

export const slowNetwork: CauseRule = {
  id: 'slow-network',
  limit: 'peerRttP99',
  check({ members, timeline, changes, limits }, limitMs) {
    if (timeline.members.filter(isWatched).length < 2 || !members.every((member) => isSound(member, limits)))
      return undefined;
    // etcd measures the round trips itself, but seldom. What it measured counts more than our reads.
    const measured = addBuckets(
      members.flatMap(({ answered }) =>
        answered.flatMap(({ source, roundTrips = {} }) => (source ? [] : Object.values(roundTrips))),
      ),
    );
    if (measured.count > 0 && longestMs(measured) < limitMs / 10) return undefined;
    const links = members.map((member) => {
      const reads = member.answered.flatMap(({ readMs }) => readMs ?? []);
      const answers = member.answered.map(({ answerMs, statusMs = Infinity }) => Math.min(answerMs!, statusMs));
      const isSteady = reads.length >= LEAST_READS && member.quickestReadMs > median(reads) / 2;
      return { member, isSteady, delayMs: member.quickestReadMs - quantile(answers, QUICKEST_SHARE) };
    });
    const slow = links
      .filter(({ delayMs, isSteady }) => delayMs > limitMs && isSteady)
      .sort((a, b) => b.delayMs - a.delayMs);
    if (slow.length === 0) return undefined;
    // If reads are slow everywhere, the leader is the one that all others reach late.
    const leader = members.find(({ answered }) => answered.at(-1)?.isLeader);
    const far = slow.length > 1 && leader !== undefined ? leader : slow[0]!.member;
    const delayMs = Math.min(...slow.map((link) => link.delayMs));
    const { name } = far.info;
    const quick = links.filter((link) => !slow.includes(link));
    return {
      cause: 'network',
      member: name,
      isClause: true,
      text:
        (delayMs > READ_TIMEOUT_MS / 2
          ? `${name} cannot reach the other members, although it runs`
          : `the network between ${name} and the other members is slow. A round trip takes about ${formatMs(delayMs)}`) +
        `${changedText(timeline, changes)}.`,
      evidence: [
        `The limit is ${formatMs(limitMs)} (${limits.peerRttP99.source}).`,
        ...quick.map(
          ({ member, delayMs: ms }) => `${member.info.name} reaches the leader within ${formatMs(Math.max(0.1, ms))}.`,
        ),
        ...measuredRoundTrips(members, limitMs),
      ],
      steps: [
        `Measure from ${name}: etcdmark probe --peer OTHER-MEMBER:2379`,
        'If the members are that far apart on purpose, raise the heartbeat interval and the election timeout',
      ],
    };
  },
};

/** Without reads of our own, etcd's round trips decide. They include the time that the other member needs to answer. */
export const slowRoundTrips: CauseRule = {
  id: 'slow-round-trips',
  limit: 'peerRttP99',
  check({ members, events, timeline, changes, limits }, limitMs) {
    const links = members.flatMap(({ info, answered }) => {
      const stored = answered.flatMap(({ source, roundTrips = {} }) => (source === undefined ? [] : [roundTrips]));
      return [...new Set(stored.flatMap((trips) => Object.keys(trips)))].map((peer) => ({
        ends: [nameOfId(timeline, peer), info.name],
        ms: quantileOverMs(addBuckets(stored.map((trips) => trips[peer])), 0.5),
      }));
    });
    // Busy members answer each other as late as they answer a scrape.
    const scrapeMs = Math.min(
      ...members.flatMap(({ answered, answerMedianMs }) => (answered.length > 0 ? answerMedianMs : [])),
    );
    const slow = links.filter(({ ms }) => ms > limitMs).sort((a, b) => b.ms - a.ms);
    const linksOf = (name: string): number => slow.filter(({ ends }) => ends.includes(name)).length;
    const [name] = slow.flatMap(({ ends }) => ends).sort((a, b) => linksOf(b) - linksOf(a));
    if (name === undefined) return undefined;
    const far = members.find(({ info }) => info.name === name);
    const isItself =
      slow[0]!.ms < scrapeMs || ofKind(events, 'no-answer').length > 0 || (far !== undefined && !isSound(far, limits));
    const took = `Half of the round trips took over ${formatMs(slow[0]!.ms)}${changedText(timeline, changes)}.`;
    return {
      cause: isItself ? 'unknown' : 'network',
      member: name,
      isClause: !isItself,
      text: isItself
        ? `Inconclusive: either ${name} or its network was slow. ${took}`
        : `the network between ${name} and the other members was slow. ${took}`,
      evidence: measuredRoundTrips(members, limitMs),
      steps: [`Measure from ${name}: etcdmark probe --peer OTHER-MEMBER:2379`],
    };
  },
};

export const unreachablePeer: CauseRule = {
  id: 'unreachable-peer',
  source: 'reported by the member',
  check({ events, timeline, changes }) {
    const failures = ofKind(events, 'peer-unreachable', 'peer-rejected');
    const byPeer = groupedBy(failures, ({ peer }) => peer);
    const first = byPeer[0]?.[0];
    if (first === undefined || (first.kind === 'peer-unreachable' && totalOf(failures) < 2)) return undefined;
    const own = groupedBy(
      failures.filter(({ member, peer }) => member === first.member && peer),
      ({ peer }) => peer,
    );
    const peers = own.map(([one]) => nameOfId(timeline, one!.peer!));
    const names = peers.join(' and ') || 'another member';
    const isRejected = first.kind === 'peer-rejected';
    const what = isRejected
      ? `${first.member} and ${names} rejected each other`
      : `${first.member} could not reach ${names}`;
    const fix = /cluster ID/.test(first.text ?? '')
      ? 'They belong to different clusters: find the member that was started with an empty or an old data directory'
      : 'Check the peer certificates: their expiry, their names and their CA';
    return {
      cause: 'network',
      // One that reaches nobody is cut off itself.
      member: peers.length === 1 ? peers[0]! : first.member,
      isClause: true,
      text: `${what} ${timesText(totalOf(own.flat()) || totalOf(failures))}${changedText(timeline, changes)}.${isRejected ? '' : ' The network failed, or a machine was down.'}`,
      evidence: byPeer.slice(0, 5).map(([one]) => quoteText(timeline, one!)),
      steps: [
        isRejected
          ? fix
          : `Check that the machine of ${names} ran, and then DNS, routes and firewalls for the peer port`,
      ],
    };
  },
};

/** Whether the member itself does its work quickly. Otherwise it answers others late on every network. */
function isSound(member: Observed, limits: Thresholds): boolean {
  return !isStarved(member, limits) && syncsQuickly(member, limits);
}

/** The slow links as the members measured them. etcd does that every 30 seconds and reports a moving average. */
function measuredRoundTrips(members: readonly Observed[], limitMs: number): string[] {
  const nameOf = (id: string): string => members.find(({ info }) => info.id === id)?.info.name ?? id;
  return members.flatMap(({ info, answered }) => {
    const peers = new Set(answered.flatMap(({ roundTrips = {} }) => Object.keys(roundTrips)));
    return [...peers].flatMap((peer) => {
      const times = addBuckets(answered.map(({ roundTrips }) => roundTrips?.[peer]));
      const meanMs = (1_000 * times.sumS) / times.count;
      return meanMs > limitMs ? [`${info.name} measured a round trip of ${formatMs(meanMs)} to ${nameOf(peer)}.`] : [];
    });
  });
}
