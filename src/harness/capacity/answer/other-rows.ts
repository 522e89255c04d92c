/** The rows that appear only if they do not fit: Kubernetes' limits, the history that lists need, the load that a run sustained, and the network. */
import type { Action, Step } from '../../judge/plan/answer.ts';
import { exceedsLimit, wholeCount } from '../../judge/plan/limits.ts';
import { LIST_GAUGE } from '../../judge/plan/lists.ts';
import { judgeNetwork } from '../../judge/plan/network.ts';
import { canChange } from '../../judge/plan/remedies.ts';
import type { Plan } from '../../results/plan.ts';
import { type Cluster, EVENTS } from '../estimate/cluster.ts';
import { eventTtlForListsS, historyForListsS, maxListS, retentionForListsS, timeLists } from '../estimate/lists.ts';
import type { WorkloadUse } from '../limits/reach.ts';
import { maxBy } from '../order/covering.ts';
import type { PlanParts } from '../parts.ts';
import { untilSizeLimit } from '../workload-plan.ts';
import { constantRow, readAmounts, readRow, type Row } from './row.ts';

/** Each of these rows has exactly one action. */
export interface OtherRow {
  readonly row: Row;
  readonly step: Step;
}

export function readOtherRows(parts: PlanParts): OtherRow[] {
  return [readSizeLimit(parts), readListHistory(parts), readRunLoad(parts), readNetwork(parts)].filter(
    (found) => found !== undefined,
  );
}

export function listOtherActions(others: readonly OtherRow[]): Action[] {
  return others.map(({ row, step }) => ({ ...step, resource: row.resource, day: row.dueDay }));
}

/** The Kubernetes or etcd limit that any workload exceeds first within the horizon. */
export function findExceededLimit({ workloads, hardware: { needs, axes } }: PlanParts): Plan['beyond'] {
  const exceeded = workloads.flatMap((workload) => {
    const { limit, factor } = untilSizeLimit(workload, needs.order.sizing, axes.horizon);
    if (!exceedsLimit(limit, 1)) return [];
    return { figure: limit.id, most: limit.needed, day: workload.forecast.dueDay(factor) };
  });
  return exceeded.sort((a, b) => a.day.localeCompare(b.day))[0];
}

export function readNetworkLatency({ options, cluster }: PlanParts): Plan['network'] {
  return options.managed ? undefined : judgeNetwork(options.peerRttMs, cluster.members);
}

function readSizeLimit(parts: PlanParts): OtherRow | undefined {
  const { axes, needs } = parts.hardware;
  const limit = findExceededLimit(parts);
  // The limit of the database is in the quota's row.
  if (limit === undefined || limit.figure === 'databaseBytes') return undefined;
  const { figure: resource, most: has, day } = limit;
  const today = wholeCount(needs[resource]);
  const atHorizon = wholeCount(axes.horizon * needs[resource]);
  return {
    row: { resource, state: 'tight', has, basis: 'limit', today, atHorizon, day, dueDay: day },
    step: { id: 'split-cluster' },
  };
}

/** A short row's step is due at once, because the vCPUs' row leaves those lists out from today. */
function readListHistory(parts: PlanParts): OtherRow | undefined {
  const { axes } = parts.hardware;
  const { state, day, basis, resource } = readRow(LIST_GAUGE, 'current', parts);
  if (state === 'fits') return undefined;
  const { workload, cluster } = maxBy(axes.growth(axes.horizon), (use) => use.listShare());
  const need = (use: WorkloadUse): number => (use.workload === workload ? historyForListsS(use.cluster) : 0);
  const dueDay = state === 'short' ? parts.forecast.today : day!;
  return {
    row: { resource, has: maxListS(cluster), state, basis, ...readAmounts(need, parts), day, dueDay },
    step: listStep(cluster, parts),
  };
}

function listStep(cluster: Cluster, { options: { managed } }: PlanParts): Step {
  const { kind } = timeLists(cluster)[0]!;
  const canShortenTtl = kind === EVENTS && canChange('shorter-event-ttl', managed);
  const eventTtlS = canShortenTtl ? eventTtlForListsS(cluster) : undefined;
  return { id: 'smaller-lists', kind, retentionS: retentionForListsS(cluster), eventTtlS, managed };
}

function readRunLoad({ hardware: { axes, needs }, forecast }: PlanParts): OtherRow | undefined {
  const { headroom } = needs.order;
  if (!headroom?.isShort) return undefined;
  const day = forecast.dueDay(headroom.factor);
  const amounts = { has: headroom.factor, today: 1, atHorizon: axes.horizon };
  return {
    row: { resource: 'runLoad', state: 'unknown', basis: 'probed', ...amounts, day, dueDay: day },
    step: { id: 'test-load' },
  };
}

function readNetwork(parts: PlanParts): OtherRow | undefined {
  const network = readNetworkLatency(parts);
  if (network === undefined || network.verdict === 'pass') return undefined;
  const isShort = network.verdict === 'fail';
  const state = isShort ? 'short' : 'unknown';
  const has = isShort ? network.followerWriteMs : network.slowestReadMs;
  return {
    row: constantRow({ resource: 'networkMs', state, has, basis: 'current' }, network.limitMs, parts),
    step: { id: isShort ? 'closer-members' : 'test-network', measured: network.peerRttMs },
  };
}
