/** The cluster health checks, each with a verdict and a source. */
import type { Ruling } from '../../../rules/ruling.ts';
import type { DiagnosisContext } from '../../../rules/diagnosis/context.ts';
import type { CheckRule, Outcome } from './checks/check.ts';
import { compaction, equalQuotas, fragmentation, growth, objects, quota } from './checks/database.ts';
import { clocks, diskSpeed, hugePages, schedulers, swap } from './checks/hosts.ts';
import { electionTimeout, followerLag, leaderChanges, memberCount, versions } from './checks/members.ts';
import { certificates, encryption, openPort, plainHttp } from './checks/security.ts';
import type { ClusterFacts } from '../../../results/diagnosis/facts.ts';

const RULES = [
  memberCount,
  versions,
  followerLag,
  leaderChanges,
  electionTimeout,
  diskSpeed,
  quota,
  equalQuotas,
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

type RuleResult<Rule> = Rule extends CheckRule<infer Id, infer Figures> ? Ruling<Id, Outcome & Figures> : never;
export type CheckRuling = RuleResult<(typeof RULES)[number]> & { readonly source: string };

export function checkCluster(context: DiagnosisContext, facts: ClusterFacts): CheckRuling[] {
  const last = context.members.flatMap(({ answered }) => answered.slice(-1));
  return RULES.flatMap((rule: CheckRule<string>) => {
    const limit = rule.limit && context.limits[rule.limit];
    const found = rule.check({ ...context, facts, last }, limit?.value ?? NaN);
    return found ? ({ id: rule.id, source: rule.source ?? limit!.source, ...found } as CheckRuling) : [];
  });
}
