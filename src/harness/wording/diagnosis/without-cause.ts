/** The words if no cause was found. */
import type { Case } from '../../judge/diagnosis/case.ts';
import type { Silent } from '../../judge/diagnosis/causes/absence.ts';
import type { Counter, Healthy, NoCause, Remedy } from '../../judge/diagnosis/without-cause.ts';
import { type MemberEvent, ofKind, TROUBLES } from '../../results/diagnosis/events.ts';
import type { Answer } from '../../results/diagnosis/schema.ts';
import { countOf, formatMs, formatSeconds } from '../../results/run/index.ts';
import { checkText } from '../disk-checks.ts';
import { worded, type Wording } from '../wording.ts';
import { clusterRunbook, localText } from './commands.ts';
import { COMMIT_STEP } from './disk.ts';
import {
  atText,
  namesText,
  observedText,
  present,
  quoteText,
  slowCallsText,
  spanText,
  syncTexts,
  timesText,
} from './phrases.ts';

type Words = Pick<Answer, 'text' | 'evidence' | 'steps'>;

const REMEDIES: Readonly<Record<Exclude<Remedy, 'watch-there' | 'renew-certificates'>, string>> = {
  'compare-clocks':
    'Compare the clocks of the members, and set up NTP. A member that answers late causes this warning too',
  'client-tls': 'Check that the clients use TLS, with a certificate of the CA that etcd trusts',
  'open-files': 'Find the client that opens so many connections, or raise LimitNOFILE of etcd',
  'whole-log': 'Give its log to the end, and those of the other members: a start waits for a majority',
  'add-metrics':
    'Add the metrics of that time, which show all WAL syncs and round trips: --prometheus URL or --metrics FILE',
  'add-logs': 'Add the logs of all members, which show pauses, stops and moves of the leader: --log FOLDER',
};

function remedyText(remedy: Remedy, { timeline }: Case): string {
  if (remedy === 'watch-there') return localText('watchThere', timeline);
  if (remedy !== 'renew-certificates') return REMEDIES[remedy];
  return `Check the clocks and when the certificates expire: ${clusterRunbook('renew-certificates', timeline)}`;
}

const COUNTERS: Readonly<Record<Counter, string>> = {
  leaderless: 'leaderless moment',
  lateHeartbeats: 'late heartbeat',
  failedProposals: 'failed proposal',
  lateAnswers: 'very late answer',
  slowRequests: 'slow request',
};

const NO_CAUSE: Wording<NoCause, Words, Case> = {
  healthy,
  'nothing-read': ({ silent }) => ({
    text: 'Inconclusive: no member could be read for long enough.',
    evidence: silent.map(({ member, error }) => `${member}: ${error}`),
    steps: ['Watch for longer: --for 10m'],
  }),
  'silent-at-the-end': ({ on, silent }) => ({
    text: `Inconclusive: ${on.join(' and ')} did not answer at the end.`,
    evidence: silent.map(errorText),
    steps: ['Watch again, to see whether it comes back: etcdmark diagnose'],
  }),
  'hidden-members': ({ silent }) => ({
    text: `Inconclusive: the other members hear ${namesText(silent.map(({ member }) => member))}, but it cannot be read from here. Nothing else was wrong.`,
    evidence: silent.map(errorText),
    steps: ['Run it where all members can be reached, or add their metrics: --prometheus URL'],
  }),
  'too-few-reads': ({ on, silent }, { timeline }) => ({
    text: `Inconclusive after ${spanText(timeline)}: reads at ${on} are slow because of the network or a busy machine.`,
    evidence: silent.map(errorText),
    steps: ['Watch for longer: --for 1m'],
  }),
  gap: ({ gap, starts }, { timeline: { gaps = [] } }) => ({
    text: `Inconclusive: ${present([startsText(starts), gap.text]).join(', but ')}`,
    evidence: [],
    steps: gaps.map(({ next }) => next),
  }),
  'no-disk-metrics': ({ on, failed, remedy }) => ({
    text: `Inconclusive: the metrics of the disk are missing for ${namesText(on)}. Nothing else was wrong.`,
    evidence: failed.map(({ member, metricsError }) => `${member}: ${metricsError}`),
    steps: [
      {
        'metrics-endpoints':
          "Name the addresses of etcd's --listen-metrics-urls: --metrics-endpoints HOST:2381, or HOST:2383 since Talos 1.14",
        'wal-metric': 'Give metrics that include etcd_disk_wal_fsync_duration_seconds_bucket',
      }[remedy],
    ],
  }),
  'slow-handshakes': ({ tail: { member, peer, p99OverMs, quickUnderMs } }, { timeline }) => ({
    text: `Inconclusive: the peer round trip p99 from ${member} to ${peer} is over ${formatMs(p99OverMs)}, although the quicker half is under ${formatMs(quickUnderMs)}. This points to slow new connections: DNS or TLS.`,
    evidence: ['A link that is slow for a part of the time gives the same figures.'],
    steps: [
      `On ${member}, check how long DNS takes to resolve the peer URLs, and how long a TLS handshake with ${peer} takes`,
      `Measure the link from ${member}: ${localText('roundTrips', timeline)}`,
    ],
  }),
  'unexplained-changes': ({ count, isSinceStart, remedies }, context) =>
    unexplained(`the leader changed ${timesText(count)}`, remedies, context, isSinceStart),
  'unexplained-events': ({ on, kind, count, worst, remedies }, context) => {
    const what = `${namesText(on)} had ${countOf(count, TROUBLES[kind])}${worst.ms ? ` of up to ${formatMs(worst.ms)}` : ''}`;
    const evidence = present([worst.text !== undefined && quoteText(context.timeline, worst)]);
    return { ...unexplained(what, remedies, context), evidence };
  },
  'no-leader': ({ on, remedies }, context) => unexplained(`${on} was left without a leader`, remedies, context),
  'long-write': ({ on, measured, remedies }, context) =>
    unexplained(`a write to the disk of ${on} took over ${formatMs(measured)}`, remedies, context),
  'held-up-together': ({ on, remedies }, context) =>
    unexplained(`${on} and this program were held up together`, remedies, context),
  'high-count': ({ on, counter, measured, remedies }, context) =>
    unexplained(`${on} had ${countOf(measured, COUNTERS[counter])}`, remedies, context),
  'slow-calls': ({ calls, remedies }, context) => unexplained(slowCallsText(calls), remedies, context),
};

export function isNoCause(found: { readonly id: string }): found is NoCause {
  return found.id in NO_CAUSE;
}

export function noCauseWords(found: NoCause, context: Case): Words {
  const words = worded(NO_CAUSE, found, context);
  return { ...words, steps: [...(found.missing ? noCauseWords(found.missing, context).steps : []), ...words.steps] };
}

function startsText(starts: readonly MemberEvent[]): string | undefined {
  if (starts.length === 0) return undefined;
  const longestS = Math.round(Math.max(...starts.map(({ t, endT }) => endT - t)));
  const after = longestS === 0 ? '' : ` after ${starts.length > 1 ? 'at most ' : ''}${formatSeconds(longestS)}`;
  return `etcd on ${namesText(starts.map(({ member }) => member))} was ready${after}`;
}

function errorText({ endpoint, error }: Silent): string {
  return `${endpoint}: ${error}`;
}

function unexplained(what: string, remedies: readonly Remedy[], context: Case, isSinceStart = false): Words {
  const when = isSinceStart ? 'since the members started' : `in ${spanText(context.timeline)}`;
  const text = `Inconclusive: ${what} ${when}, and the data does not show why.`;
  return { text, evidence: syncTexts(context), steps: remedies.map((remedy) => remedyText(remedy, context)) };
}

function healthy(found: Healthy, context: Case): Words {
  const { members, timeline } = context;
  const { unseenPeers, commitWarning, coverage } = found;
  const seen = members.map(({ info }) => info.name).filter((name) => !coverage.unseen.includes(name));
  const where = unseenPeers.length + coverage.unseen.length === 0 ? '' : ` on ${namesText(seen)}`;
  const sentences = present([
    `Nothing was wrong${where} in ${observedText(coverage.eachS)}`,
    endingText(found, context) ?? calmText(found, context),
    commitWarning && `But commits were slow. ${checkText(commitWarning)}`,
  ]);
  return {
    text: `${sentences.join('. ')}.`,
    evidence: present([
      unseenPeers.length > 0 && `Not seen: member ${namesText(unseenPeers)}. The answer does not cover other members.`,
      coverage.unseen.length > 0 && `Not seen: etcd on ${namesText(coverage.unseen)}. Add its log.`,
      ...coverage.partlySeen.map(
        ({ member, t, endT, seenS }) =>
          `${member} was seen for ${formatSeconds(Math.round(seenS))} of ${formatSeconds(Math.round(timeline.durationS))}${atText(timeline, t, 'from')}${atText(timeline, endT, 'to')}. The other time was not seen.`,
      ),
      ...found.withHiccups.map((name) => `${syncTexts(context, name).join('')} So few slow syncs do no harm.`),
      found.withoutCommits.length > 0 &&
        `Not seen: the commits of ${namesText(found.withoutCommits)}. To judge them, add etcd_disk_backend_commit_duration_seconds_bucket.`,
      timeline.samples.length === 0 &&
        'A log shows only WAL syncs of over a second, and not how full the database is. Metrics show both.',
    ]),
    steps: present([commitWarning && COMMIT_STEP, `If the trouble comes and goes, ${localText('watch', timeline)}`]),
  };
}

function endingText({ stops }: Healthy, { timeline }: Case): string | undefined {
  if (stops[0] === undefined) return undefined;
  const members = namesText(stops.map(({ member }) => member));
  return stops.length === 1
    ? `The log of ${members} ends with a stop${atText(timeline, stops[0].t)}: check that it runs again`
    : `The logs of ${members} end with a stop: check that they run again`;
}

function calmText({ syncUnderMs, coverage }: Healthy, { events }: Case): string {
  const wasElected = ofKind(events, 'planned-election').length > 0;
  const leader = wasElected ? 'Leaders were elected only at a start or as planned' : 'The leader did not change';
  const syncs = syncUnderMs !== undefined && `99% of the WAL syncs took under ${formatMs(syncUnderMs)}`;
  return present([coverage.eachS !== undefined && leader, syncs]).join(', and ');
}
