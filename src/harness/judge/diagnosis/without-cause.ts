/** The answer if no rule finds a cause. It is `none` only if the data could have shown trouble, and shows none. */
import { countOf, formatMs } from '../../results/run/index.ts';
import { sum } from '../../results/stats/index.ts';
import { earlierChanges, isWatched, median, type Case } from './case.ts';
import type { Answer } from '../../results/diagnosis/schema.ts';
import { isHeard, PAUSE_MS, silentS } from './causes/absence.ts';
import { LEAST_READS } from './causes/network.ts';
import { atText, namesText, quoteText, spanText, syncText, timesText } from './causes/phrases.ts';
import { quantileUnderMs } from '../../results/run/buckets.ts';
import { longestOf, ofKind, totalOf, TROUBLES, type TroubleKind } from '../../results/diagnosis/events.ts';
import { commitWarning } from './member-disk.ts';
import { slowCallsOf } from './slow-calls.ts';
import { lastStop } from './stops.ts';
import type { MemberSample } from '../../results/diagnosis/timeline.ts';

type Doubt = Pick<Answer, 'text' | 'steps'> & Partial<Pick<Answer, 'evidence'>>;

const NO_REASON = 'and the data does not show why.';

const DOUBTS: readonly ((context: Case) => Doubt | undefined)[] = [
  nothingRead,
  silentAtTheEnd,
  unexplainedChanges,
  unexplainedEvents,
  unexplainedCounts,
  tooFewReads,
  missingData,
  hiddenMembers,
];

export function withoutCause(context: Case): Answer {
  const { members, timeline, events, limits } = context;
  const doubt = DOUBTS.map((find) => find(context)).find(Boolean);
  if (doubt !== undefined) {
    const steps = [...new Set([...(missingData(context)?.steps ?? []), ...doubt.steps])];
    return { cause: 'unknown', evidence: [], ...doubt, steps };
  }
  const underMs = Math.max(0, ...members.map(({ syncs }) => quantileUnderMs(syncs, 0.99) ?? 0));
  // A hiccup among few syncs passes, but is their p99.
  const isQuick = underMs > 0 && underMs <= limits.walFsyncHealthyP99.value;
  const unseen = unseenPeers(context.timeline);
  const leader =
    ofKind(events, 'planned-election').length > 0
      ? 'Leaders were elected only at a start or as planned'
      : 'The leader did not change';
  const good = [
    ...(timeline.isUndated === true ? [] : [leader]),
    ...(isQuick ? [`99% of the WAL syncs took under ${formatMs(underMs)}`] : []),
  ];
  const where = unseen.length === 0 ? '' : ` on ${namesText(members.map(({ info }) => info.name))}`;
  const commits = commitWarning(context);
  const more = [endingText(context) ?? good.join(', and '), commits && `But commits were slow. ${commits.text}`];
  return {
    cause: 'none',
    text: `Nothing was wrong${where} in ${spanText(timeline)}.${more.map((one) => (one ? ` ${one}.` : '')).join('')}`,
    evidence: [
      ...(unseen.length === 0
        ? []
        : [`Not seen: member ${namesText(unseen)}. The answer does not cover other members.`]),
      ...(timeline.samples.length > 0
        ? []
        : ['A log shows only WAL syncs of over a second, and not how full the database is. Metrics show both.']),
    ],
    steps: [
      ...(commits ? [commits.next!.replace(/\.$/, '')] : []),
      'If the trouble comes and goes, let it watch until it returns: etcdmark diagnose --watch',
    ],
  };
}

/** A log cannot show whether its member came back. A sample can. */
function endingText({ members, timeline }: Case): string | undefined {
  const stops = members.flatMap(({ events, answered }) => {
    const stop = lastStop(events);
    return stop === undefined || answered.some(({ t }) => t > stop.t) ? [] : [stop];
  });
  if (stops[0] === undefined) return undefined;
  const names = namesText(stops.map(({ member }) => member));
  return stops.length === 1
    ? `The log of ${names} ends with a stop${atText(timeline, stops[0].t)}: check that it runs again`
    : `The logs of ${names} end with a stop: check that they run again`;
}

/** The ids of members that the given ones speak of. A member without an id can be one of them. */
export function unseenPeers({
  members,
  samples,
  events = [],
}: Pick<Case['timeline'], 'samples' | 'events'> & { members: readonly { id?: string | undefined }[] }): string[] {
  const ids = new Set([
    ...samples.flatMap(({ roundTrips, heardBytes }) => Object.keys({ ...roundTrips, ...heardBytes })),
    ...events.flatMap(({ peer }) => peer ?? []),
  ]);
  // etcd counts the bytes of a member that it has not identified yet under the id 0.
  const unseen = [...ids].filter((peer) => peer !== '0' && members.every(({ id }) => id !== peer));
  return unseen.length > members.filter(({ id }) => id === undefined).length ? unseen : [];
}

function hiddenMembers(context: Case): Doubt | undefined {
  const hidden = context.members.filter((member) => silentS(member, context.timeline) > 0);
  if (hidden.length === 0) return undefined;
  return {
    text: `Inconclusive: the other members hear ${namesText(hidden.map(({ info }) => info.name))}, but it cannot be read from here. Nothing else was wrong.`,
    evidence: lastErrors(context),
    steps: ['Run it where all members can be reached, or add their metrics: --prometheus URL'],
  };
}

function lastErrors({ members, timeline }: Case): string[] {
  const gone = members.filter((member) => silentS(member, timeline) > 0);
  return gone.map(({ info, samples }) => `${info.endpoint}: ${samples.at(-1)?.error}`);
}

/** What would decide: the sources that are missing. */
function moreData({ events, timeline: { logLines = 0, samples, members } }: Case): string[] {
  // etcd answers for its metrics only after its start.
  if (ofKind(events, 'unfinished-start').length > 0)
    return ['Give its log to the end, and those of the other members: a start waits for a majority'];
  const hasAllLogs =
    logLines > 0 && members.length > 1 && members.every(({ loggedFromT }) => loggedFromT !== undefined);
  const needsMetrics = logLines > 0 && samples.every(({ source }) => source === undefined);
  return [
    ...(needsMetrics
      ? ['Add the metrics of that time, which show all WAL syncs and round trips: --prometheus URL or --metrics FILE']
      : []),
    ...(hasAllLogs
      ? []
      : ['Add the logs of all members, which show pauses, stops and moves of the leader: --log FOLDER']),
    "Watch on a member's machine until it returns, which shows CPU and disk use: etcdmark diagnose --watch",
  ];
}

function nothingRead({ members, timeline: { logLines = 0, gaps = [] } }: Case): Doubt | undefined {
  if (logLines > 0 || gaps.length > 0 || members.some(({ answered }) => answered.length > 0)) return undefined;
  return {
    text: 'Inconclusive: no member could be read for long enough.',
    evidence: members.flatMap(({ info, samples }) => samples.slice(-1).map(({ error }) => `${info.name}: ${error}`)),
    steps: ['Watch for longer: --for 10m'],
  };
}

function silentAtTheEnd(context: Case): Doubt | undefined {
  const { members, timeline } = context;
  const silent = members.filter((member) => silentS(member, timeline) > 0 && !isHeard(member, members));
  if (silent.length === 0) return undefined;
  return {
    text: `Inconclusive: ${silent.map(({ info }) => info.name).join(' and ')} did not answer at the end.`,
    evidence: lastErrors(context),
    steps: ['Watch again, to see whether it comes back: etcdmark diagnose'],
  };
}

function unexplainedChanges(context: Case): Doubt | undefined {
  const { members, timeline, changes } = context;
  const earlier = earlierChanges(context);
  if (changes.length === 0 && earlier?.isTooOften !== true) return undefined;
  const when =
    changes.length > 0
      ? `${timesText(changes.length)} in ${spanText(timeline)}`
      : `${timesText(earlier!.count)} since the members started`;
  return {
    text: `Inconclusive: the leader changed ${when}, ${NO_REASON}`,
    evidence: members.filter(({ syncs }) => syncs.count > 0).map(syncText),
    steps: unexplainedEvents(context)?.steps ?? moreData(context),
  };
}

/** The first step for trouble that is none of the causes. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /^clock-drift/,
    'Compare the clocks of the members, and set up NTP. A member that answers late causes this warning too',
  ],
  [/certificate has expired/, 'Check the clocks and when the certificates expire: etcdmark runbook renew-certificates'],
  [/x509|tls: /, 'Check that the clients use TLS, with a certificate of the CA that etcd trusts'],
  [
    /too many open files|file descriptors/,
    'Find the client that opens so many connections, or raise LimitNOFILE of etcd',
  ],
];

function unexplainedEvents(context: Case): Doubt | undefined {
  const { events, timeline } = context;
  const rare = [
    ...rareOf(context, ['slow-request', 'slow-answer'], 1),
    ...rareOf(context, ['slow-trace'], TRACES_PER_REQUEST),
  ];
  const kinds = (Object.keys(TROUBLES) as TroubleKind[]).filter(
    (one) => !rare.includes(one) && ofKind(events, one).length > 0,
  );
  if (kinds[0] === undefined) return undefined;
  // One slow request can be logged in three ways, and only one of them may show how slow it was.
  const slow = kinds.filter((one) => ['slow-request', 'slow-answer', 'slow-trace'].includes(one));
  const isShort = slow.includes(kinds[0]) && (longestOf(ofKind(events, kinds[0]))?.ms ?? 0) < RARE.longestMs;
  const slowest = longestOf(ofKind(events, ...slow));
  const kind = isShort && (slowest?.ms ?? 0) >= RARE.longestMs ? (slowest!.kind as TroubleKind) : kinds[0];
  const found = ofKind(events, kind);
  const worst = longestOf(found)!;
  const names = namesText(found.map(({ member }) => member));
  const hint = HINTS.find(([pattern]) => events.some((one) => pattern.test(`${one.kind} ${one.text}`)));
  return {
    text: `Inconclusive: ${names} had ${countOf(totalOf(found), TROUBLES[kind])}${worst.ms ? ` of up to ${formatMs(worst.ms)}` : ''} in ${spanText(timeline)}, ${NO_REASON}`,
    evidence: worst.text === undefined ? [] : [quoteText(timeline, worst)],
    steps: [...(hint?.slice(1) ?? []).map(String), ...moreData(context)],
  };
}

/** Assumed: healthy members log a few slow requests, but none that etcd would repeat (after 500 ms), and mostly other lines. */
const RARE = { inAMinute: 5, longestMs: 500, shareOfLines: 0.25 };

/** Each step of a slow request can log a trace. A write of 100 to 300 ms logs nothing else. */
const TRACES_PER_REQUEST = 4;

/** The kinds if they are rare together, and otherwise none. */
function rareOf({ events, timeline: { logLines = 0 } }: Case, kinds: TroubleKind[], linesEach: number): TroubleKind[] {
  const slow = ofKind(events, ...kinds);
  const most = RARE.inAMinute * linesEach;
  const minuteFrom = (i: number): number => totalOf(slow.slice(i, i + most + 1).filter(({ t }) => t < slow[i]!.t + 60));
  const areFew = totalOf(slow) <= RARE.shareOfLines * Math.min(2, linesEach) * logLines;
  return areFew && slow.every(({ ms = Infinity }, i) => ms < RARE.longestMs && minuteFrom(i) <= most) ? kinds : [];
}

/** Assumed: up to this many in an hour can be chance. A leader counts a late heartbeat once for each follower. */
const COUNTED: readonly (readonly [noun: string, perHour: number, of: (sample: MemberSample) => number | undefined])[] =
  [
    [
      'leaderless moment',
      0,
      ({ hasLeader, leadersSeen, source }) =>
        Number(hasLeader === false && (leadersSeen !== 0 || source !== 'prometheus')),
    ],
    ['late heartbeat', 6, ({ lateHeartbeats }) => lateHeartbeats],
    ['failed proposal', 6, ({ failedProposals }) => failedProposals],
    ['very late answer', 2, ({ answerMs, readMs = 0 }) => Number(Math.max(answerMs ?? 0, readMs) >= PAUSE_MS)],
    ['slow request', 60, ({ slowRequests }) => slowRequests],
  ];

export function unexplainedCounts(context: Case): Doubt | undefined {
  const { members, timeline } = context;
  const doubt = (text: string): Doubt => ({
    text: `Inconclusive: ${text} in ${spanText(timeline)}, ${NO_REASON}`,
    evidence: members.filter(({ syncs }) => syncs.count > 0).map(syncText),
    steps: moreData(context),
  });
  for (const member of members) {
    const { info, answered, longestDiskMs } = member;
    if (answered.length > 0 && answered.at(-1)!.hasLeader === false)
      return doubt(`${info.name} was left without a leader`);
    if (longestDiskMs >= PAUSE_MS)
      return doubt(`a write to the disk of ${info.name} took over ${formatMs(longestDiskMs)}`);
    const isLate = (t: number): boolean => answered.some((one) => one.lateHeartbeats && Math.abs(one.t - t) < 2);
    if (timeline.machine.some(({ t, lagMs }) => lagMs >= PAUSE_MS && isLate(t)))
      return doubt(`${info.name} and this program were held up together`);
    const hours = Math.max(1, sum(answered.map(({ seconds }) => seconds)) / 3_600);
    for (const [noun, perHour, of] of COUNTED) {
      const count = sum(answered.map((sample) => of(sample) ?? 0));
      if (count > perHour * hours) return doubt(`${info.name} had ${countOf(count, noun)}`);
    }
    const [calls] = slowCallsOf(member);
    if (calls !== undefined) return doubt(calls.text);
  }
  return undefined;
}

function tooFewReads(context: Case): Doubt | undefined {
  const { members, timeline, limits } = context;
  const late = members.find(({ answered }) => {
    const reads = answered.flatMap(({ readMs }) => readMs ?? []);
    return reads.length < LEAST_READS && median(reads) > limits.peerRttP99.value;
  });
  if (late === undefined || timeline.members.filter(isWatched).length < 2) return undefined;
  return {
    text: `Inconclusive after ${spanText(timeline)}: reads at ${late.info.name} are slow because of the network or a busy machine.`,
    evidence: lastErrors(context),
    steps: ['Watch for longer: --for 1m'],
  };
}

function missingData({ members, timeline: { gaps = [] } }: Case): Doubt | undefined {
  if (gaps[0] !== undefined)
    return { text: `Inconclusive: ${gaps[0].text}`, steps: [...new Set(gaps.map(({ next }) => next))] };
  const blind = members.filter(({ answered, syncs }) => {
    if (answered.at(-1)?.metricsError !== undefined) return true;
    // A member syncs when it starts, so only a watched time can be without any.
    return answered.length > 0 && syncs.count === 0 && answered.every((one) => !one.syncs || one.source === 'saved');
  });
  if (blind.length === 0) return undefined;
  const errors = blind.flatMap(({ info, answered }) =>
    answered.slice(-1).flatMap(({ metricsError }) => (metricsError ? `${info.name}: ${metricsError}` : [])),
  );
  return {
    text: `Inconclusive: the metrics of the disk are missing for ${namesText(blind.map(({ info }) => info.name))}. Nothing else was wrong.`,
    evidence: errors,
    steps: [
      errors.length > 0
        ? "Name the addresses of etcd's --listen-metrics-urls: --metrics-endpoints HOST:2381"
        : 'Give metrics that include etcd_disk_wal_fsync_duration_seconds_bucket',
    ],
  };
}
