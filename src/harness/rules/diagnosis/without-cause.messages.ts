/** The text of a diagnosis that found no cause: the cluster is healthy, or the result is inconclusive. */
import type { DiagnosisContext } from './context.ts';
import type { UnresponsiveMember } from './causes/absence.ts';
import type { SlowOperation } from './slow-operations.ts';
import type { SlowStep } from './slow-steps.ts';
import type { Counter, Healthy, NoCause, Remedy, UnexplainedEvents } from './without-cause.ts';
import { type MemberEvent, filterByKind, PROBLEM_LABELS } from '../../results/diagnosis/events.ts';
import type { Answer } from '../../results/diagnosis/schema.ts';
import { pluralize, formatMs, formatSeconds } from '../../base/format/figures.ts';
import { checkText } from '../disk/checks.messages.ts';
import { lookUpWording, type Wording } from '../look-up.messages.ts';
import { clusterRunbook, distributionText } from './commands.messages.ts';
import { COMMIT_STEP } from './disk.messages.ts';
import {
  atText,
  namesText,
  observedText,
  nonEmptyTexts,
  quoteText,
  slowCallsText,
  spanText,
  syncTexts,
  timesText,
} from './phrases.messages.ts';
import { slowOperationWords } from './slow-operations.messages.ts';
import { slowStepWords } from './slow-steps.messages.ts';

/** The first sentence is the headline. */
type Words = Pick<Answer, 'evidence' | 'steps'> & { readonly sentences: readonly string[] };

const REMEDIES: Readonly<Record<Exclude<Remedy, 'watch-there' | 'renew-certificates'>, string>> = {
  'compare-clocks':
    "Compare the members' clocks, and set up NTP. A slow member can also trigger etcd's clock drift warning.",
  'client-tls': 'Check that clients use TLS, with a certificate from a CA that etcd trusts.',
  'open-files': "Find the client that opens too many connections, or raise etcd's LimitNOFILE.",
  'whole-log': "Add the rest of this log and the other members' logs. A starting member waits for quorum.",
  'add-metrics':
    'Add metrics for that period to see WAL fsync latency and peer RTT: --prometheus URL or --metrics FILE',
  'add-logs': 'Add the logs of all members to see stalls, shutdowns and leader transfers: --log DIRECTORY',
};

function remedyText(remedy: Remedy, { timeline }: DiagnosisContext): string {
  if (remedy === 'watch-there') return distributionText('watchThere', timeline);
  if (remedy !== 'renew-certificates') return REMEDIES[remedy];
  return `Check the clocks and the certificate expiry dates: ${clusterRunbook('renew-certificates', timeline)}`;
}

const COUNTERS: Readonly<Record<Counter, string>> = {
  leaderless: 'leaderless sample',
  lateHeartbeats: 'late heartbeat',
  failedProposals: 'failed proposal',
  lateAnswers: 'very slow response',
  slowRequests: 'slow request',
};

const NO_CAUSE: Wording<NoCause, Words, DiagnosisContext> = {
  healthy,
  'nothing-read': ({ silent }) => ({
    sentences: ['Inconclusive: no member responded for long enough.'],
    evidence: silent.map(({ member, error }) => `${member}: ${error}`),
    steps: ['Watch for longer: --for 10m'],
  }),
  'no-fsyncs': ({ on }) => ({
    sentences: [
      `Inconclusive: etcd (${namesText(on)}) ran without WAL fsyncs, so the disk was not tested.`,
      'Without fsyncs, a power failure can lose acknowledged writes and corrupt the data.',
    ],
    evidence: [],
    steps: [
      'Check whether etcd runs with --unsafe-no-fsync, as a flag, a variable or in its configuration file.',
      'The flag can hide a slow disk, so test the disk before you remove it: etcdmark probe /var/lib/etcd',
    ],
  }),
  'silent-at-the-end': ({ on, silent }, { timeline }) => ({
    sentences: [`Inconclusive: ${namesText(on)} had stopped responding when the watch ended.`],
    evidence: silent.map(errorText),
    steps: [`Diagnose again to see whether the cluster recovers: ${distributionText('status', timeline)}`],
  }),
  'hidden-members': ({ silent }) => ({
    sentences: [
      `Inconclusive: ${namesText(silent.map(({ member }) => member))} can reach the other members, but cannot be reached from this host.`,
      'No other problems were found.',
    ],
    evidence: silent.map(errorText),
    steps: ['Diagnose from a host that can reach all members, or add their metrics: --prometheus URL'],
  }),
  'too-few-reads': ({ on, silent }, { timeline }) => ({
    sentences: [
      `Inconclusive after ${spanText(timeline)}: reads on ${on} are slow, because of either the network or a busy host.`,
    ],
    evidence: silent.map(errorText),
    steps: ['Watch for longer: --for 1m'],
  }),
  gap: ({ gap, starts }, { timeline: { gaps = [] } }) => ({
    sentences: starts.length === 0 ? [`Inconclusive: ${gap.text}`] : [`Inconclusive: ${gap.text}.`, startsText(starts)],
    evidence: [],
    steps: gaps.map(({ next }) => next),
  }),
  'no-disk-metrics': ({ on, failed, remedy }) => ({
    sentences: [`Inconclusive: disk metrics are missing for ${namesText(on)}.`, 'No other problems were found.'],
    evidence: failed.map(({ member, metricsError }) => `${member}: ${metricsError}`),
    steps: [
      {
        'metrics-endpoints':
          "Pass the addresses in etcd's --listen-metrics-urls (port 2383 since Talos 1.14): --metrics-endpoints HOST:2381",
        'wal-metric': 'Provide metrics that include etcd_disk_wal_fsync_duration_seconds_bucket.',
      }[remedy],
    ],
  }),
  'slow-handshakes': ({ tail: { member, peer, p99OverMs, quickUnderMs } }, { timeline }) => ({
    sentences: [
      `Inconclusive: peer RTT p99 from ${member} to ${peer} is over ${formatMs(p99OverMs)}, but the faster half of the probes took under ${formatMs(quickUnderMs)}.`,
      'This suggests slow DNS or TLS on new connections.',
    ],
    evidence: ['An intermittently slow link would produce the same numbers.'],
    steps: [
      `On ${member}, time the DNS lookup of the peer URLs and a TLS handshake with ${peer}.`,
      `Measure the peer RTT from ${member}: ${distributionText('roundTrips', timeline)}`,
    ],
  }),
  'unexplained-changes': ({ count, isSinceStart, remedies, operation }, context) =>
    unexplained(
      isSinceStart
        ? `Inconclusive: the leader has changed ${timesText(count)} since the members started.`
        : `Inconclusive: the leader changed ${timesText(count)} in ${spanText(context.timeline)}.`,
      remedies,
      context,
      operation,
    ),
  'unexplained-events': ({ on, kind, count, worst, remedies, operation, step }, context) => {
    const max = worst.ms ? ` (max ${formatMs(worst.ms)})` : '';
    const text = `Inconclusive: ${namesText(on)} had ${pluralize(count, PROBLEM_LABELS[kind])}${max} in ${spanText(context.timeline)}.`;
    const evidence = nonEmptyTexts([worst.text !== undefined && quoteText(context.timeline, worst)]);
    return { ...unexplained(text, remedies, context, operation, step), evidence };
  },
  'no-leader': ({ on, remedies }, context) =>
    unexplained(`Inconclusive: ${on} had no leader in its last sample.`, remedies, context),
  'long-write': ({ on, measured, remedies }, context) =>
    unexplained(`Inconclusive: a disk write on ${on} took over ${formatMs(measured)}.`, remedies, context),
  'held-up-together': ({ on, remedies }, context) =>
    unexplained(`Inconclusive: ${on} and etcdmark stalled at the same time.`, remedies, context),
  'high-count': ({ on, counter, measured, remedies }, context) =>
    unexplained(
      `Inconclusive: ${on} had ${pluralize(measured, COUNTERS[counter])} in ${spanText(context.timeline)}.`,
      remedies,
      context,
    ),
  'slow-calls': ({ calls, remedies }, context) =>
    unexplained(`Inconclusive: ${slowCallsText(calls)}`, remedies, context),
};

export function isNoCause(found: { readonly id: string }): found is NoCause {
  return found.id in NO_CAUSE;
}

export function noCauseWords(found: NoCause, context: DiagnosisContext): Words {
  const words = lookUpWording(NO_CAUSE, found, context);
  return { ...words, steps: [...(found.missing ? noCauseWords(found.missing, context).steps : []), ...words.steps] };
}

/** Describes the symptoms that occurred far from every cause that was found. */
export function remainderWords({ kind, count, worst, remedies }: UnexplainedEvents, context: DiagnosisContext): Words {
  const slowest = worst.ms ? ` (max ${formatMs(worst.ms)}${atText(context.timeline, worst.t)})` : '';
  return {
    sentences: nonEmptyTexts([
      `That does not explain ${pluralize(count, PROBLEM_LABELS[kind])} at other times${slowest}.`,
      remedies.includes('add-metrics') && 'To find their cause, add metrics with --prometheus URL or --metrics FILE.',
    ]),
    evidence: [],
    steps: remedies.slice(0, 1).map((remedy) => remedyText(remedy, context)),
  };
}

function startsText(starts: readonly MemberEvent[]): string {
  const names = namesText(starts.map(({ member }) => member));
  const longestS = Math.round(Math.max(...starts.map(({ t, endT }) => endT - t)));
  if (longestS === 0) return `etcd on ${names} became ready.`;
  return `etcd on ${names} became ready ${starts.length > 1 ? 'within' : 'after'} ${formatSeconds(longestS)}.`;
}

function errorText({ endpoint, error }: UnresponsiveMember): string {
  return `${endpoint}: ${error}`;
}

function unexplained(
  finding: string,
  remedies: readonly Remedy[],
  context: DiagnosisContext,
  operation?: SlowOperation,
  step?: SlowStep,
): Words {
  const leads = [operation && slowOperationWords(operation), step && slowStepWords(step)].flatMap((lead) => lead ?? []);
  return {
    sentences: [
      finding,
      ...(leads.length > 0 ? leads.flatMap(({ sentences }) => sentences) : ['The data does not show why.']),
    ],
    evidence: syncTexts(context),
    steps: [...(leads[0]?.steps ?? []), ...remedies.map((remedy) => remedyText(remedy, context))],
  };
}

function healthy(found: Healthy, context: DiagnosisContext): Words {
  const { members, timeline } = context;
  const { unseenPeers, commitWarning, coverage, stops } = found;
  const seen = members.map(({ info }) => info.name).filter((name) => !coverage.unseen.includes(name));
  const sentences = nonEmptyTexts([
    unseenPeers.length + coverage.unseen.length === 0
      ? `No problems found in ${observedText(coverage.minCoveredS)}.`
      : `No problems found on ${namesText(seen)} in ${observedText(coverage.minCoveredS)}.`,
    ...(stops.length > 0 ? [endingText(stops, context)] : stabilityTexts(found, context)),
    commitWarning && `However, backend commits were slow. ${checkText(commitWarning)}.`,
  ]);
  return {
    sentences,
    evidence: nonEmptyTexts([
      unseenPeers.length > 0 && `Incomplete data: this result does not cover member ${namesText(unseenPeers)}.`,
      coverage.unseen.length > 0 && `Incomplete data: add the etcd log of ${namesText(coverage.unseen)}.`,
      ...coverage.partlySeen.map(
        ({ member, t, endT, seenS }) =>
          `The data for ${member} covers only ${formatSeconds(Math.round(seenS))} of ${formatSeconds(Math.round(timeline.durationS))}${atText(timeline, t, 'from')}${atText(timeline, endT, 'to')}.`,
      ),
      ...found.withFsyncOutliers.map(
        (name) => `${syncTexts(context, name).join('')} Slow fsyncs this rare are harmless.`,
      ),
      found.withoutCommits.length > 0 &&
        `Incomplete data: to check backend commits on ${namesText(found.withoutCommits)}, add etcd_disk_backend_commit_duration_seconds_bucket.`,
      timeline.samples.length === 0 &&
        'etcd does not log WAL fsyncs under 1 s or quota usage. To check the quota, and that fsyncs are enabled and fast, add --metrics FILE.',
    ]),
    steps: nonEmptyTexts([commitWarning && COMMIT_STEP, distributionText('watch', timeline)]),
  };
}

function endingText(stops: readonly MemberEvent[], { timeline }: DiagnosisContext): string {
  const members = namesText(stops.map(({ member }) => member));
  return stops.length === 1
    ? `The log of ${members} ends with a shutdown${atText(timeline, stops[0]!.t)}. Check that the member is running again.`
    : `The logs of ${members} end with a shutdown. Check that these members are running again.`;
}

function stabilityTexts({ syncUnderMs, coverage }: Healthy, { events, plannedRestarts }: DiagnosisContext): string[] {
  const wasElected = plannedRestarts.length > 0 || filterByKind(events, 'planned-election').length > 0;
  return nonEmptyTexts([
    coverage.minCoveredS !== undefined &&
      (wasElected ? 'All leader elections were planned or followed a startup.' : 'The leader did not change.'),
    syncUnderMs !== undefined && `WAL fsync p99 was under ${formatMs(syncUnderMs)}.`,
  ]);
}
