/** The checks that people otherwise do by hand, each with its verdict and source. */
import { applyRules } from '../rule.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from '../thresholds.ts';
import { caseOf } from './case.ts';
import type { CheckRule } from './checks/check.ts';
import type { Check } from '../../results/diagnosis/schema.ts';
import { compaction, fragmentation, growth, objects, quota } from './checks/database.ts';
import { clocks, diskSpeed, hugePages, schedulers, swap } from './checks/machines.ts';
import { electionTimeout, followerLag, leaderChanges, memberCount, versions } from './checks/members.ts';
import { certificates, encryption, openPort, plainHttp } from './checks/security.ts';
import type { ClusterFacts } from '../../results/diagnosis/facts.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';

const RULES: readonly CheckRule[] = [
  memberCount,
  versions,
  followerLag,
  leaderChanges,
  electionTimeout,
  diskSpeed,
  quota,
  growth,
  fragmentation,
  compaction,
  certificates,
  plainHttp,
  openPort,
  clocks,
  encryption,
  objects,
  swap,
  hugePages,
  schedulers,
];

export function checksOf(timeline: Timeline, facts: ClusterFacts, limits: Thresholds = DEFAULT_THRESHOLDS): Check[] {
  const context = caseOf(timeline, limits);
  const last = context.members.flatMap(({ answered }) => answered.slice(-1));
  const found = applyRules(RULES, { ...context, facts, last }, limits);
  return found.map(({ id, verdict, text, source, isLimited }) => ({
    name: id,
    verdict,
    text,
    source,
    ...(isLimited === true && { isLimited }),
  }));
}
