/** The sentences of a diagnosis. The tests of its rules know only codes and figures. */
import { expect, it } from 'vitest';
import { addBuckets } from '../../../../src/harness/results/run/buckets.ts';
import { buildDiagnosisContext } from '../../../../src/harness/rules/diagnosis/context.ts';
import { DEFAULT_THRESHOLDS } from '../../../../src/harness/rules/thresholds.ts';
import { causeWords } from '../../../../src/harness/rules/diagnosis/answer.messages.ts';
import { wordCheck } from '../../../../src/harness/jobs/operations/rules/checks.messages.ts';
import { diagnose, findCause } from '../../../../src/harness/jobs/operations/rules/diagnosis.result.ts';
import { isNoCause } from '../../../../src/harness/rules/diagnosis/without-cause.messages.ts';
import type { Obstacle, Wait } from '../../../../src/harness/results/diagnosis/events.ts';
import type { ClusterFacts, EndpointFacts } from '../../../../src/harness/results/diagnosis/facts.ts';
import type { Timeline } from '../../../../src/harness/results/diagnosis/timeline.ts';
import { expectGolden } from '../../../support/golden.ts';
import { A, B, fromFiles, histogram } from '../../jobs/operations/diagnose/support.ts';
import { event, type Figures, logs, MEMBERS, watch } from '../diagnosis/short-watch.ts';
import { checksOf, durations, findCause as judge, MIB, recordings, UNDECIDED_SYNCS } from '../diagnosis/support.ts';

const LOCAL = MEMBERS.map((one) => ({ ...one, local: { pid: 7, disks: ['sda'], electionMs: 500 } }));
const SLOW = { syncs: durations(100, 64) };
const GONE = { answerMs: null, error: 'refused' };
const always = (figures: Figures, others: Figures = {}): Timeline => watch(() => figures, { others: () => others });
const once = (figures: Figures): Timeline => watch((t) => (t === 6 ? figures : {}));
const process = (figures: object): Figures => ({ answerMs: 200, process: { isStopped: false, ...figures } });
const shared = (bytesPerS: number): Timeline =>
  watch(() => SLOW, {
    members: LOCAL,
    machine: () => ({
      disks: [{ name: 'sda', readBytes: 0, writtenBytes: 180 * MIB, busyMs: 900 }],
      writers: [{ command: 'containerd', pid: 12, bytesPerS }],
    }),
  });

const WAITS: Pick<Wait, 'awaited' | 'obstacle'>[] = [
  { awaited: 'kubernetes' },
  { awaited: 'etcd' },
  ...(['other-address', 'not-member', 'defragment', 'learner', 'join', 'no-container'] as const).map(forEtcd),
  ...(['bootstrap', 'given-up', 'exits', 'unhealthy'] as const).map(forEtcd),
];

function forEtcd(obstacle: Obstacle): Pick<Wait, 'awaited' | 'obstacle'> {
  return { awaited: 'etcd', obstacle };
}

function waited(wait: Pick<Wait, 'awaited' | 'obstacle'>, figures: object = {}): Timeline {
  return logs(
    event('start-wait', 0, { endT: 600, text: 'its line', wait: { ...wait, host: 'm1', line: 1 }, ...figures }),
  );
}

const TIMELINES: Record<string, Timeline> = {
  ...Object.fromEntries(recordings().map(([planted, recorded]) => [`recorded: ${planted}`, recorded])),
  healthy: always({}),
  'slow commits': always({ commits: durations(100, 64) }),
  'healthy logs': logs(event('stop', 590)),
  'slow disks': always(SLOW, SLOW),
  'a stall before an election': once({ syncs: durations(20, 1_024), leaderChanges: 1 }),
  'logged syncs in a long log': { ...logs(event('slow-sync', 5_000, { ms: 1_500 })), durationS: 9_000 },
  'a named neighbour': shared(170 * MIB),
  'an unknown neighbour': shared(0),
  'a doubtful disk': always({ syncs: UNDECIDED_SYNCS }),
  'a throttled member with slow syncs': always({ ...SLOW, ...process({ waitedS: 0, throttledS: 0.8 }) }),
  'a waiting member': always(process({ waitedS: 0.5, waits: 10 })),
  'a slow member elsewhere': always({ answerMs: 300, syncs: UNDECIDED_SYNCS }),
  'late heartbeats of a slow member': always({ answerMs: 200, lateHeartbeats: 1 }),
  'a busy machine': watch(() => ({ readMs: 100, answerMs: 100 }), {
    members: LOCAL,
    machine: () => ({ pressure: { cpu: 0.9 } }),
  }),
  'a busy machine with an idle member': watch(() => ({ readMs: 100, answerMs: 100, syncs: undefined }), {
    members: LOCAL.slice(0, 1),
    machine: () => ({ pressure: { cpu: 0.9 } }),
  }),
  'page faults': once({ process: { isStopped: false, majorFaults: 5_000 }, slowRequests: 2 }),
  'slow syncs of a member that waits for CPU': watch(() => ({
    syncs: addBuckets([durations(97, 2), durations(3, 16)]),
    process: { isStopped: false, ranS: 0.2, waitedS: 0.78, waits: 1_000, idleS: 0, otherProgramsS: 1.8 },
  })),
  'large reads': logs(event('large-read', 1, { count: 3, ms: 200, bytes: 9 * MIB, text: 'range' })),
  'slow logins': once({ callTimes: { Authenticate: durations(20, 2_048) } }),
  'a slow watcher': always({ slowWatchers: 1, pendingEvents: 50_000 }),
  'a pause before an election': once({ answerMs: 1_900, leaderChanges: 1 }),
  'pauses of two members': watch((t) => (t === 3 ? { answerMs: 3_000 } : {}), {
    others: (name, t) => (name === 'm2' && t === 9 ? { answerMs: 3_000 } : {}),
  }),
  'pauses of all members': watch((t) => (t % 2 ? {} : { answerMs: 1_300, lateHeartbeats: 2 }), {
    others: (_, t) => (t % 2 ? {} : { answerMs: 1_300 }),
  }),
  'a defragmentation': logs(event('defragment', 10, { ms: 2_000 }), event('slow-request', 10, { ms: 2_000 })),
  'a member that is cut off': always({ readMs: 2_000 }),
  'stored round trips': always({ source: 'prometheus', roundTrips: { a1: durations(1, 256) } }),
  'an unreachable peer': logs(event('peer-unreachable', 1, { peer: 'a1', count: 2, text: 'timeout' })),
  'a rejected peer': logs(event('peer-rejected', 1, { peer: 'a1', text: 'cluster ID mismatch' })),
  'a short timeout': watch((t) => ({ leaderChanges: Number(t === 6) }), { members: LOCAL }),
  'an absent member': always(GONE),
  'a lost majority': always({}, GONE),
  'a majority that was lost': watch((t) => ({ hasLeader: t < 4 || t > 8 }), {
    others: (_, t) => (t > 2 && t <= 8 ? GONE : { hasLeader: true }),
  }),
  'a restart': once({ isRestarted: true }),
  'a crash': logs(event('crash', 1, { text: 'panic: boom' }), event('unit-restart', 2, { text: 'counter is at 7' })),
  'a stop': logs(event('stopped', 1, { endT: 700 })),
  'an outage': logs(event('down', 10, { endT: 400 })),
  'a failed start': logs(event('failed-start', 1, { refusal: 'no-data', text: 'already bootstrapped' })),
  ...Object.fromEntries(WAITS.map((one) => [`a wait for ${one.awaited}: ${one.obstacle ?? 'no reason'}`, waited(one)])),
  'a short wait': waited({ awaited: 'etcd' }, { endT: 20 }),
  'a long wait that is over': waited({ awaited: 'etcd' }, { isOver: true }),
  'an alarm about space': always({ alarms: ['NOSPACE'] }),
  'a database that was full': logs(event('no-space', 1, { text: 'no space' }), event('alarm-cleared', 9)),
  'an alarm about corruption': always({ alarms: ['CORRUPT'], alarmedIds: { CORRUPT: 'a2' } }),
  'a corrupt WAL': logs(event('corrupt', 1, { text: 'wal: crc mismatch' })),
  'a full disk': logs(event('disk-error', 1, { text: 'no space left on device' })),
  'silence at the end': watch((t) => (t > 10 ? GONE : {})),
  'a hidden member': always(GONE, { heardBytes: { a0: 900 } }),
  'an election without a trace': once({ leaderChanges: 1 }),
  'a warning': logs(event('warning', 1, { text: 'too many open files' })),
  'failed proposals': once({ failedProposals: 7 }),
  'no metrics': always({ metricsError: '/metrics answers 404' }),
  'a gap': { ...logs(), gaps: [{ text: 'the logs were only partly read', next: 'Run the command again.' }] },
};

it('matches the golden text for every diagnosis', () => {
  const answers = Object.entries(TIMELINES).map(([name, timeline]) => {
    const { text, evidence, steps } = findCause(timeline);
    return [`# ${name}`, text, ...evidence.map((one) => `- ${one}`), ...steps.map((one) => `> ${one}`), ''].join('\n');
  });
  expectGolden('wording/diagnosis-answers.txt', answers.join('\n'));
});

it('phrases each cause as a clause without measurements or a full stop', () => {
  for (const timeline of Object.values(TIMELINES)) {
    const found = judge(timeline);
    if (isNoCause(found)) continue;
    expect(causeWords(found, buildDiagnosisContext(timeline, DEFAULT_THRESHOLDS)).because).not.toMatch(
      /\.|\d (m?s|times)\b|%|^[A-Z]/,
    );
  }
});

it('names the members that a healthy diagnosis did not observe', async () => {
  const ids = `etcd_server_id{server_id="${A}"} 1\netcd_network_peer_received_bytes_total{From="${B}"} 9\n`;
  const { text, evidence } = await fromFiles('metrics', ids + histogram({ 1: 1_000 }));
  expect(text).toMatch(/^No problems found on m1.log in/);
  expect(evidence.join()).toContain(`does not cover member ${B}`);
});

function facts(isGood: boolean, ...endpoints: Partial<EndpointFacts>[]): ClusterFacts {
  return {
    atMs: 7_200_000,
    endpoints: endpoints.map((one, i) => ({ member: `m${i + 1}`, usesTls: true, isLoopback: false, ...one })),
    kinds: [{ name: 'pods', count: 1_204, meanBytes: 9_626 }],
    secretsAreEncrypted: isGood,
    host: {
      swapBytes: isGood ? 0 : MIB,
      hugePages: isGood ? 'madvise' : 'always',
      schedulers: [{ disk: 'sda', scheduler: isGood ? 'none' : 'bfq', isRotational: false }],
    },
  };
}

it('matches the golden text for every check', () => {
  const file = { appliedIndex: 9, databaseBytes: 100 * MIB, inUseBytes: 90 * MIB, quotaBytes: 2_048 * MIB };
  const good = { ...file, compactedAtS: 7_100, leadersSeen: 1, startedAtS: -86_388 };
  const bad = { ...file, ...SLOW, databaseBytes: 1_900 * MIB, compactedAtS: 0, leadersSeen: 5, startedAtS: -288 };
  const secure = { acceptsAnybody: false, clockAheadS: 0, certificateEndsAtMs: 300 * 86_400_000 };
  const open = { usesTls: false, acceptsAnybody: true, clockAheadS: 9 };
  const mixed = LOCAL.slice(0, 2).map((member, i) => ({ ...member, version: `3.6.${i}` }));
  const clusters: [Timeline, ClusterFacts][] = [
    [always(good, good), facts(true, secure)],
    [always(good, GONE), facts(true, secure, {})],
    [logs(), facts(true, { ...open, isLoopback: true }, { certificateEndsAtMs: 12.5 * 86_400_000 })],
    [
      watch(() => bad, { members: mixed, others: () => ({ appliedIndex: 90_000 }) }),
      facts(false, { ...secure, certificateEndsAtMs: 0 }, open),
    ],
  ];
  const lines = clusters.flatMap(([timeline, known]) =>
    checksOf(timeline, known).map((check) => {
      const { name, verdict, text } = wordCheck(check, buildDiagnosisContext(timeline, DEFAULT_THRESHOLDS));
      return `${name} (${verdict}): ${text}\n`;
    }),
  );
  expectGolden('wording/diagnosis-checks.txt', [...new Set(lines)].sort().join(''));
});

it.each([
  [300, 'No problems found in 12 s.'],
  [1, 'No problems found in 12 s, apart from 1 failed check.'],
])('does not deny a failed check if a certificate is valid for %i days', (days, headline) => {
  const known = facts(true, { acceptsAnybody: false, clockAheadS: 0, certificateEndsAtMs: days * 86_400_000 });
  const found = diagnose([always({})], known, {}, DEFAULT_THRESHOLDS);
  expect(found).toMatchObject({ verdict: 'pass', headline, text: `${headline} ${found.detail}` });
});
