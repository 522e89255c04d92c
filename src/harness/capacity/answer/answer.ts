/** Builds a plan's answer from its rows: their actions, their limits and their assumptions. */
import { definedOf } from '../../../common/base/defined.ts';
import { answerState, type DecidedAnswer } from '../../judge/plan/answer.ts';
import { type MemoryUse, readState } from '../../judge/plan/gauges.ts';
import { cpuNeed, memoryNeed, untunedMemoryNeed } from '../../judge/plan/host.ts';
import { memoryToReserve } from '../../judge/plan/instance.ts';
import { MAX_BURST_BUCKET_S, speedNeed } from '../../judge/plan/need.ts';
import type { Answer, AnswerRow } from '../../results/plan-answer.ts';
import { sum } from '../../stats/index.ts';
import type { WorkloadUse } from '../limits/reach.ts';
import type { PlanParts } from '../parts.ts';
import { listActions } from './actions.ts';
import { listAssumptions } from './assumptions.ts';
import { findGuess } from './guess.ts';
import { unshrunkMemoryNeed } from './host-rows.ts';
import { findJobLimit } from './job-limit.ts';
import { readAmounts, type Row } from './row.ts';
import { type Rows, shownRows } from './rows.ts';
import { listUnscaled } from './unscaled.ts';
import { unseenMemoryBytes } from './unseen-objects.ts';

export function buildAnswer(parts: PlanParts, rows: Rows): DecidedAnswer {
  const shown = shownRows(parts, rows).map((row) => toAnswerRow(row, parts));
  const actions = listActions(parts, rows);
  const guess = findGuess(parts, rows, actions);
  return {
    state: answerState(shown),
    question: parts.question,
    rows: shown,
    actions,
    assumptions: listAssumptions(parts, rows, actions, guess),
    ...definedOf({
      guess,
      unscaledShare: sum(listUnscaled(parts), ({ share }) => share) || undefined,
      notChecked: listUnchecked(parts, rows),
      optionalQuota: findOptionalQuota(parts, rows),
      sharedHost: rows.host?.shared,
      jobLimit: findJobLimit(parts, rows),
      unseenMemoryBytes: (rows.host && unseenMemoryBytes(parts)) || undefined,
      observedMemoryBytes: findObservedMemory(parts, rows),
    }),
  };
}

/** The rows of a plan with --what-if are for the resized cluster. The quota's row covers a database that is full today by itself. */
function findUnmetNeed(
  { resource, basis, gauge, tunedGauge = gauge }: Row,
  { options, hardwareNow }: PlanParts,
): number | undefined {
  const isOwned = basis !== 'recommended' && resource !== 'quotaBytes';
  if (options.target === undefined || !isOwned || tunedGauge?.need === undefined) return undefined;
  const uses = hardwareNow.axes.growth(1);
  return readState([tunedGauge], uses) === 'short' ? Math.max(...uses.map(tunedGauge.need)) : undefined;
}

function toAnswerRow(row: Row, parts: PlanParts): AnswerRow {
  const { resource, state, has, basis, today, atHorizon, worstCase, day, needsOnlySetting, todayAfterSteps } = row;
  const dueDay = day !== null && row.dueDay < day ? row.dueDay : undefined;
  const unmetNeedBeforeChange = findUnmetNeed(row, parts);
  return {
    resource,
    state,
    has,
    basis,
    today,
    atHorizon,
    day,
    ...definedOf({ todayAfterSteps, worstCase, dueDay, needsOnlySetting, unmetNeedBeforeChange }),
  };
}

/** The needs that have no row, because the user did not describe the disk or the host. */
function listUnchecked(parts: PlanParts, { volume, host }: Rows): Answer['notChecked'] {
  if (host === undefined) return undefined;
  const sharing = host.shared && parts.host.controlPlane;
  const atHorizon = (need: (use: WorkloadUse) => number): number => readAmounts(need, parts).atHorizon;
  const unchecked: NonNullable<Answer['notChecked']>[number][] = [];
  if (volume === undefined)
    unchecked.push({ resource: 'iops', need: atHorizon((use) => speedNeed(use.disk(), MAX_BURST_BUCKET_S).iops) });
  if (host.size.length === 0) {
    const unshrunkBytes = unshrunkMemoryNeed(parts, sharing, Infinity);
    const need = Math.max(
      unshrunkBytes,
      atHorizon((use) => untunedMemoryNeed(use, sharing, Infinity)),
    );
    const tunedNeed = Math.max(
      unshrunkBytes,
      atHorizon((use) => memoryNeed(use, sharing)),
    );
    unchecked.push(
      { resource: 'cpus', need: atHorizon((use) => cpuNeed(use, sharing)) },
      { resource: 'memoryBytes', need, ...(tunedNeed < need && { tunedNeed }) },
    );
  }
  return unchecked.length > 0 ? unchecked : undefined;
}

function findOptionalQuota({ advisedSizing }: PlanParts, { quota }: Rows): Answer['optionalQuota'] {
  const { quotaBytes, volumeBytes, largestQuotaBytes = quota.has } = advisedSizing;
  return quota.state === 'fits' && quotaBytes > largestQuotaBytes ? { quotaBytes, volumeBytes } : undefined;
}

function findObservedMemory({ cluster, hardware: { axes } }: PlanParts, { host }: Rows): number | undefined {
  if (host === undefined || cluster.heap === undefined) return undefined;
  const raisesNeed = (memory: MemoryUse): boolean =>
    memoryToReserve(memory) > memoryToReserve({ ...memory, excess: undefined });
  const isDeciding = axes.ends().some((use) => raisesNeed(use.memory()));
  return isDeciding ? cluster.heap.peakBytes + (cluster.fileBytes ?? 0) : undefined;
}
