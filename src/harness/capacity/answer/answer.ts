/** Computes a plan's answer: a row per resource, the actions that the rows need, and the assumptions. */
import { definedOf } from '../../../common/base/defined.ts';
import { type Action, type DecidedAnswer, worstState } from '../../judge/plan/answer.ts';
import type { AnswerRow } from '../../results/plan-answer.ts';
import { listAssumptions } from './assumptions.ts';
import type { AnswerContext } from './context.ts';
import { listDiskActions } from './disk-actions.ts';
import { findDiskRows } from './disk.ts';
import { answerHost, chooseSharedHost } from './host.ts';
import { answerOtherLimits } from './other-limits.ts';
import { answerQuota } from './quota.ts';
import { findJobLimit } from './job-limit.ts';

export function computeAnswer(context: AnswerContext, isGrowthAssumed: boolean): DecidedAnswer {
  const { plan, question, hardware } = context;
  const quota = answerQuota(context);
  // A managed cluster has only its quota.
  const disk = plan.host && findDiskRows(context, quota.findings[0]!.row);
  const sharedHost = chooseSharedHost(context);
  const host = disk && answerHost(context, disk.instance, sharedHost);
  const others = answerOtherLimits(context);
  const rest = [...(host?.findings ?? []), ...others.findings];
  // The owner of a full database has hardware, and needs no order.
  const isShown = ({ basis, state }: AnswerRow): boolean =>
    basis !== 'recommended' || state !== 'fits' || plan.outlook.state !== 'full' || !plan.order.sizing.isMeasured;
  const rows = [...quota.findings, ...(disk?.shown ?? []), ...rest].map(({ row }) => row).filter(isShown);
  const all = [...quota.findings, ...(disk?.volume ?? []), ...(disk?.instance ?? []), ...rest];
  const actions = [quota.actions, disk ? listDiskActions(context, disk) : [], host?.actions ?? [], others.actions]
    .flat()
    .sort((a, b) => a.day.localeCompare(b.day) || Number(addsSpace(b)) - Number(addsSpace(a)));
  const { isGiven, hostCoversBytes = 0 } = plan.host ?? {};
  const hasMemoryLimit = isGiven && hostCoversBytes > 0 && hostCoversBytes < hardware.needs.order.sizing.quotaBytes;
  return {
    state: worstState(rows.slice(quota.isCondition ? 1 : 0).map(({ state }) => state)),
    question,
    rows,
    actions,
    assumptions: listAssumptions(context, { rows, actions }, isGrowthAssumed),
    ...definedOf({
      sharedHost,
      jobLimit: question.jobs ? findJobLimit(question.jobs, all, hardware.axes) : undefined,
      memoryLimitDatabaseBytes: hasMemoryLimit ? hostCoversBytes : undefined,
    }),
  };
}

/** A defragmentation and a larger quota need the space, so it comes first. */
function addsSpace({ id, resource }: Action): boolean {
  return resource === 'sizeBytes' && (id === 'upgrade-volume' || id === 'faster-volume');
}
