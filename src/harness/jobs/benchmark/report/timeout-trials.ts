/** The result of `advise --verify`: what each timeout prevents, and what it costs. */
import { MAX_SILENCE_MS } from '../../../results/diagnosis/timeline.ts';
import type { TriedTimeouts } from '../../../results/documents.ts';
import type { ResultOf } from '../../../results/result.ts';
import { formatCount, formatMs, pluralize } from '../../../base/format/figures.ts';
import {
  answer,
  type Blocks,
  type Headline,
  chart,
  type DataTable,
  list,
  paragraph,
  section,
  table,
} from '../../../report/blocks.ts';
import { timeoutsChart } from './charts/timeouts.ts';
import { ifKnown, joined } from '../../../report/parts/phrases.ts';

type Advice = ResultOf<'advice'>;
type Replay = NonNullable<Advice['replay']>;

export function describeTrials(tried: readonly TriedTimeouts[], { alternatives = [], replay }: Advice): Blocks {
  const all = [...tried, ...alternatives].sort((a, b) => a.electionMs - b.electionMs);
  const [current, recommended] = tried;
  const substitute =
    tried.at(-1)!.falseElections > 0 ? all.find(({ electionMs }) => electionMs === replay?.shortestHeldMs) : undefined;
  return [
    answer({
      subject: 'Timeout test',
      ...headline(tried, substitute),
      second: { text: costText(current!, substitute ?? recommended) },
    }),
    table(trialTable(all, tried, replay)),
    replay && [
      chart('timeouts-chart', () => timeoutsChart(all, replay.shortestHeldMs), []),
      paragraph(marginText(tried, replay)),
      section('Method', paragraph(methodText(replay))),
      section('Limitations', list(limitTexts(replay))),
    ],
  ];
}

function headline([current, recommended]: readonly TriedTimeouts[], substitute: TriedTimeouts | undefined): Headline {
  const detail = substitute && `Use ${formatMs(substitute.electionMs)} instead.`;
  const outcome = (name: string, { electionMs, falseElections }: TriedTimeouts): string =>
    `${name} ${formatMs(electionMs)} election timeout allowed ${falseElections === 0 ? 'no unnecessary elections' : pluralize(falseElections, 'unnecessary election')}`;
  if (recommended === undefined) return { text: `${outcome('The current', current!)}.`, detail };
  return {
    text: `${outcome('The recommended', recommended)}; the current ${formatMs(current!.electionMs)} allowed ${current!.falseElections || 'none'}.`,
    detail,
  };
}

function costText(current: TriedTimeouts, chosen: TriedTimeouts | undefined): string {
  const nowMs = formatMs(current.failoverMs);
  return chosen
    ? `When a leader fails, writes stop for ${formatMs(chosen.failoverMs)} instead of ${nowMs}.`
    : `When a leader fails, writes stop for ${nowMs}.`;
}

function marginText(
  [current, recommended]: readonly TriedTimeouts[],
  { shortestHeldMs = Infinity }: Replay,
): string | undefined {
  if (recommended === undefined || shortestHeldMs >= recommended.electionMs) return undefined;
  return shortestHeldMs === current!.electionMs
    ? 'The current timeout held too, so raising it is only a precaution.'
    : `${formatMs(shortestHeldMs)} held too, but the recommended timeout leaves a margin for longer stalls.`;
}

function trialTable(
  all: readonly TriedTimeouts[],
  [current, recommended]: readonly TriedTimeouts[],
  replay: Replay | undefined,
): DataTable {
  const hasOneHeartbeat = all.every(({ heartbeatMs }) => heartbeatMs === current!.heartbeatMs);
  const rows = all.map((trial) => {
    const { heartbeatMs, electionMs, falseElections, failedWrites, writes = 0, failoverMs, maxFailoverMs } = trial;
    const roles = joined(
      [
        trial === current && 'current',
        trial === recommended && 'recommended',
        electionMs === replay?.shortestHeldMs && 'shortest that held',
      ],
      ', ',
    );
    const timeout = joined([formatMs(electionMs), !hasOneHeartbeat && formatMs(heartbeatMs)], ' / ');
    return [
      { mark: falseElections === 0 ? 'pass' : 'fail', text: timeout } as const,
      joined([String(falseElections), replay && String(replay.rounds)], ' of '),
      ifKnown(failedWrites, (count) => `${formatCount(count)} of ${formatCount(writes)}`) ?? '–',
      joined([formatMs(failoverMs), ifKnown(maxFailoverMs, (ms) => `(${formatMs(ms)})`)], ' '),
      roles,
    ];
  });
  return {
    columns: [
      hasOneHeartbeat ? 'Timeout' : 'Timeout / heartbeat',
      'Elections',
      'Failed writes',
      'Failover (max)',
      'Note',
    ],
    rows,
    words: true,
  };
}

function methodText({ server, rounds, silencesMs, peerRttMs, isSilenceAssumed }: Replay): string {
  const [longest, shortest] = [silencesMs[0], silencesMs.at(-1)].map((ms) => ifKnown(ms, formatMs));
  const pause = longest === shortest ? longest : `${shortest} to ${longest}`;
  return joined(
    [
      `Each timeout ran on three local ${server === 'etcd' ? 'etcd' : 'bundled'} members${peerRttMs ? ` with a peer RTT of ${formatMs(peerRttMs)}` : ''}.`,
      pause
        ? `In each of ${rounds} rounds, the leader was paused for ${pause} (${isSilenceAssumed ? 'assumed' : 'based on the stalls in your cluster'}), and later killed.`
        : `There was no silent leader to replay, so each of ${rounds} rounds only wrote and then killed the leader.`,
      'Elections and failed writes are counted before the kill. The failover time is the median from the kill to the next successful write.',
    ],
    ' ',
  );
}

function limitTexts({
  server,
  silencesMs,
  peerRttMs,
  isSilenceAssumed,
  isCurrentAssumed,
  hasDiskModel,
  hadOutage = false,
}: Replay): string[] {
  return [
    isSilenceAssumed &&
      'The leader lost an election, but the length of its silence was not seen, so the pause is assumed.',
    hadOutage &&
      `A stall lasted over ${formatMs(MAX_SILENCE_MS)}. Such an outage needs an election, so it is not replayed.`,
    isCurrentAssumed &&
      'Your current timeouts are unknown, so the defaults stand in for them. To state them, add --heartbeat-interval and --election-timeout.',
    silencesMs.length > 0 &&
      'Slow fsyncs and frozen links are replayed as pauses of the leader, and more often than they occurred.',
    peerRttMs === undefined
      ? 'The peer RTT is unknown. To simulate it, add --peer-rtt-ms.'
      : 'The peer RTT is constant, without jitter or packet loss.',
    hasDiskModel
      ? 'Your workload and database size are not simulated.'
      : 'Your workload, database size and normal disk latency are not simulated.',
    server === 'bundled' && 'To test a real etcd instead of the bundled server, add --etcd VERSION.',
  ].filter((text) => text !== false);
}
