/** Builds a plan's answer from its rows: their actions, their limits and their assumptions. */
import { definedOf } from '../../../common/base/defined.ts';
import { type Action, answerState, type DecidedAnswer } from '../../judge/plan/answer.ts';
import type { AnswerRow } from '../../results/plan-answer.ts';
import type { Host } from '../../results/plan-limits.ts';
import type { PlanParts } from '../parts.ts';
import { listAssumptions } from './assumptions.ts';
import { listHostActions } from './host-actions.ts';
import { findJobLimit } from './job-limit.ts';
import { listOtherActions } from './other-rows.ts';
import { listQuotaActions } from './quota-actions.ts';
import type { Row } from './row.ts';
import { type Rows, shownRows } from './rows.ts';
import { listVolumeActions } from './volume-actions.ts';

export function buildAnswer(parts: PlanParts, rows: Rows, host: Host | undefined): DecidedAnswer {
  const shown = shownRows(parts, rows).map(toAnswerRow);
  const actions = listActions(parts, rows);
  return {
    state: answerState(shown),
    question: parts.question,
    rows: shown,
    actions,
    assumptions: listAssumptions(parts, rows, actions),
    ...definedOf({
      sharedHost: rows.host?.shared,
      jobLimit: findJobLimit(parts, rows),
      memoryLimitDatabaseBytes: memoryLimitBytes(parts, host),
    }),
  };
}

function toAnswerRow({
  resource,
  state,
  has,
  basis,
  today,
  atHorizon,
  worstCase,
  day,
  needsOnlySetting,
}: Row): AnswerRow {
  return {
    resource,
    state,
    has,
    basis,
    today,
    atHorizon,
    ...definedOf({ worstCase }),
    day,
    ...definedOf({ needsOnlySetting }),
  };
}

/** In order of date. */
function listActions(parts: PlanParts, { quota, volume, host, others }: Rows): Action[] {
  const actions = [
    ...listQuotaActions(parts, quota),
    ...(volume ? listVolumeActions(parts, volume) : []),
    ...(host ? listHostActions(parts, host) : []),
    ...listOtherActions(others),
  ];
  return actions.sort((a, b) => a.day.localeCompare(b.day) || Number(addsSpace(b)) - Number(addsSpace(a)));
}

/** A defragmentation and a larger quota need the space, so it comes first. */
function addsSpace({ id, resource }: Action): boolean {
  return resource === 'sizeBytes' && (id === 'upgrade-volume' || id === 'faster-volume');
}

/** Undefined unless the user's host runs out of memory before the database fills the quota. */
function memoryLimitBytes({ hardware }: PlanParts, host: Host | undefined): number | undefined {
  const limitBytes = host?.isGiven ? host.hostCoversBytes : 0;
  return limitBytes > 0 && limitBytes < hardware.needs.order.sizing.quotaBytes ? limitBytes : undefined;
}
