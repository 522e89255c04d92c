/** The rows that appear only if they do not fit: Kubernetes' limits, the load that a run sustained, and the network. */
import type { Action, Step } from '../../judge/plan/answer.ts';
import { wholeCount } from '../../judge/plan/limits.ts';
import type { AnswerContext, Part } from './context.ts';
import { constantFinding, type Finding } from './meter.ts';

export function answerOtherLimits({ plan, hardware: { axes, needs }, forecast }: AnswerContext): Part {
  const { beyond, network } = plan;
  const { headroom } = needs.order;
  const found: (readonly [Finding, Step])[] = [];
  if (beyond && beyond.figure !== 'databaseBytes') {
    const { figure: resource, most: has, day } = beyond;
    const [today, atHorizon] = [wholeCount(needs[resource]), wholeCount(axes.horizon * needs[resource])];
    const row = { resource, state: 'tight', has, basis: 'limit', today, atHorizon, day } as const;
    found.push([{ row, dueDay: day }, { id: 'split-cluster' }]);
  }
  if (headroom?.isShort) {
    const day = forecast.dueDay(headroom.factor);
    const amounts = { has: headroom.factor, today: 1, atHorizon: axes.horizon };
    const row = { resource: 'runLoad', state: 'unknown', basis: 'probed', ...amounts, day } as const;
    found.push([{ row, dueDay: day }, { id: 'test-load' }]);
  }
  if (network && network.verdict !== 'pass') {
    const { verdict, peerRttMs: measured, followerWriteMs, slowestReadMs, limitMs } = network;
    const [state, id, has] =
      verdict === 'fail'
        ? (['short', 'closer-members', followerWriteMs] as const)
        : (['unknown', 'test-network', slowestReadMs] as const);
    found.push([
      constantFinding({ resource: 'networkMs', state, has, basis: 'current' }, limitMs, forecast),
      { id, measured },
    ]);
  }
  return {
    findings: found.map(([finding]) => finding),
    actions: found.map(([{ row, dueDay }, step]): Action => ({ ...step, resource: row.resource, day: dueDay })),
  };
}
