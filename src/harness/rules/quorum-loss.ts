/** Finds a period in which a cluster had no quorum, in samples that were taken every second. */
import type { MemberSample } from '../results/diagnosis/timeline.ts';
import type { MeasuredRun } from '../results/run/index.ts';
import { quorumOf } from './cluster.ts';
import { runSamples } from './run/timeline.ts';

export interface QuorumLoss {
  /** The first sample without a leader. */
  readonly fromS: number;
  /** The voters that did not respond then. */
  readonly silent: readonly string[];
  /** A member had a leader again afterward. */
  readonly isOver: boolean;
}

/** Assumed: an election takes less time than this. */
const MAX_ELECTION_S = 5;
/** Without a leader, each sample waits up to 2 s for its read, so a member that responds has gaps of up to 3 s. */
const MIN_SILENCE_S = 4;

/** A majority must be silent, and another member must confirm that it has no leader. Otherwise only this host may be cut off. */
export function findQuorumLoss(samples: readonly MemberSample[], voters: readonly string[]): QuorumLoss | undefined {
  const answered = samples.filter(({ member, answerMs }) => answerMs !== null && voters.includes(member));
  const byMember = Map.groupBy(answered, ({ member }) => member);
  const endS = samples.at(-1)?.t ?? 0;
  const isSilentAt = (voter: string, atS: number): boolean => {
    const own = byMember.get(voter)!;
    const nextS = own.find(({ t }) => t >= atS)?.t ?? endS;
    return nextS - (own.findLast(({ t }) => t <= atS)?.t ?? 0) >= MIN_SILENCE_S;
  };
  const losses = listLeaderlessPeriods(answered).flatMap(({ fromS, toS, isOver }) => {
    // A voter that never responded may only be hidden from this host, unless no election succeeds.
    const isLasting = toS - fromS >= MAX_ELECTION_S || !answered.some(({ hasLeader }) => hasLeader);
    const silent = voters.filter((voter) => (byMember.has(voter) ? isSilentAt(voter, fromS) : isLasting));
    return voters.length - silent.length < quorumOf(voters.length) ? { fromS, silent, isOver } : [];
  });
  return losses.at(-1);
}

export function runQuorumLoss(run: MeasuredRun): QuorumLoss | undefined {
  return findQuorumLoss(runSamples(run), runVoters(run));
}

/** The voters, by the names of their samples. Includes those that were never sampled. */
export function runVoters({ target, samples = [] }: MeasuredRun): string[] {
  const voters = target.memberList?.filter(({ role }) => role !== 'learner');
  return voters?.map(({ sampledAs, name }) => sampledAs ?? name) ?? [...new Set(samples.map(({ member }) => member))];
}

interface Period {
  readonly fromS: number;
  toS: number;
  isOver: boolean;
}

function listLeaderlessPeriods(answered: readonly MemberSample[]): Period[] {
  const periods: Period[] = [];
  for (const { t, hasLeader } of answered) {
    const last = periods.at(-1);
    if (hasLeader && last) last.isOver = true;
    if (hasLeader !== false) continue;
    if (last === undefined || last.isOver) periods.push({ fromS: t, toS: t, isOver: false });
    else last.toS = t;
  }
  return periods;
}
