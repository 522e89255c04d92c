/** Clients that read too much, or too slowly. */
import { sum } from '../../../results/stats/index.ts';
import { countOf, formatBytes, formatCount, formatMs, formatRate } from '../../../results/run/index.ts';
import type { CauseRule, Observed } from '../case.ts';
import { addBuckets, countOver, longestMs } from '../../../results/run/buckets.ts';
import { longestOf, ofKind, totalOf, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { slowCallsOf } from '../slow-calls.ts';
import { changedText, quoteText } from './phrases.ts';

const FIND_READER = [
  'Find the client: apiserver_request_total of kube-apiserver shows who lists; etcd itself does not know',
  'Let it use a watch, or read in pages',
];

export const floodingClient: CauseRule = {
  id: 'flooding-client',
  limit: 'clientBytesPerS',
  check({ members, timeline, changes, limits }, limit) {
    const flooded = members
      .map((member) => {
        const seconds = sum(member.answered.map((sample) => sample.seconds));
        const bytesPerS = sum(member.answered.map((one) => (one.seconds > 0 ? (one.sentBytes ?? 0) : 0))) / seconds;
        const ranges = addBuckets(member.answered.map(({ rangeTimes }) => rangeTimes));
        const slow = countOver(ranges, limits.slowRange.value);
        return { member, bytesPerS, ranges, slow, seconds };
      })
      .filter(({ bytesPerS, seconds }) => seconds > 0 && bytesPerS > limit)
      .sort((a, b) => b.bytesPerS - a.bytesPerS)[0];
    if (flooded === undefined) return undefined;
    const { member, bytesPerS, ranges, slow, seconds } = flooded;
    const { name } = member.info;
    const count = sum(member.answered.map((sample) => sample.ranges ?? 0));
    return {
      cause: 'clients',
      member: name,
      isClause: true,
      text:
        `clients read too much. ${name} sent them ${formatBytes(bytesPerS)} a second` +
        `${slow === 0 ? '' : `, and ${countOf(slow, 'read')} took over ${formatMs(limits.slowRange.value)}`}` +
        `${changedText(timeline, changes)}.`,
      evidence: [
        `${formatRate(count / seconds)} reads with ${formatBytes((bytesPerS * seconds) / Math.max(1, count))} each.`,
        ...(ranges.count === 0 ? [] : [`The longest read took over ${formatMs(longestMs(ranges))}.`]),
      ],
      steps: FIND_READER,
    };
  },
};

/** Empty if they explain nothing: kube-apiserver lists everything when it starts, and a stalled disk makes all reads slow. */
export function largeReadsOf({ events }: Observed): MemberEvent[] {
  const reads = ofKind(events, 'large-read');
  const isHeavy = totalOf(reads) >= 3 || (longestOf(reads)?.ms ?? 0) >= 1_000;
  return isHeavy && totalOf(reads) > totalOf(ofKind(events, 'slow-sync')) ? reads : [];
}

export const largeReads: CauseRule = {
  id: 'large-reads',
  source: 'etcd logs every request of over 100 ms with the size of its answer',
  check({ members, events, timeline, changes }) {
    const [reads = []] = members.map(largeReadsOf).sort((a, b) => totalOf(b) - totalOf(a));
    const longest = longestOf(reads);
    if (longest === undefined) return undefined;
    const mostBytes = Math.max(...reads.map(({ bytes = 0 }) => bytes));
    const caller = ofKind(events, 'slow-answer').find(({ bytes = 0 }) => bytes > mostBytes / 2);
    return {
      cause: 'clients',
      member: longest.member,
      isClause: true,
      text:
        `clients read too much. ${longest.member} answered ${countOf(totalOf(reads), 'list')} of up to ` +
        `${formatBytes(mostBytes)}${longest.ms === undefined ? '' : `, which took up to ${formatMs(longest.ms)}`}${changedText(timeline, changes)}.`,
      evidence: [longest, caller].flatMap((event) => (event?.text ? quoteText(timeline, event) : [])),
      steps: FIND_READER,
    };
  },
};

export const slowLogins: CauseRule = {
  id: 'slow-logins',
  source: 'etcd documentation, "Authentication design": each login checks a bcrypt hash',
  check({ members, timeline, changes }) {
    return members.flatMap((member) => {
      // If another method has more slow calls, the logins are only among the victims.
      const [worst, ...others] = slowCallsOf(member);
      if (worst?.method !== 'Authenticate') return [];
      return {
        cause: 'clients' as const,
        member: member.info.name,
        isClause: true,
        text: `logins are slow. ${worst.text}${changedText(timeline, changes)}.`,
        evidence: ['Each login hashes a password on the CPU.', ...others.map(({ text }) => `${text}.`)],
        steps: [
          'Let clients keep their connection and token, or use client certificates',
          'Check --bcrypt-cost of etcd',
        ],
      };
    })[0];
  },
};

export const slowWatcher: CauseRule = {
  id: 'slow-watcher',
  limit: 'pendingEvents',
  next: 'Find the client that reads its watch too slowly, and restart it',
  check({ members }, limit) {
    const behind = members.find(({ answered }) => {
      const waiting = answered.filter(({ slowWatchers = 0 }) => slowWatchers > 0);
      return waiting.length > answered.length / 2 && (waiting.at(-1)?.pendingEvents ?? 0) > limit;
    });
    if (behind === undefined) return undefined;
    const { name } = behind.info;
    const { slowWatchers = 0, pendingEvents = 0 } = behind.answered.at(-1)!;
    return {
      cause: 'clients',
      member: name,
      isClause: true,
      text: `a client does not keep up with its watch. ${name} holds ${countOf(pendingEvents, 'event')} for ${slowWatchers === 1 ? 'one watch' : `${formatCount(slowWatchers)} watches`}.`,
      evidence: [],
    };
  },
};
