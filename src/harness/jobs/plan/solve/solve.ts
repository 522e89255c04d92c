/** A plan is the difference between the setup that a cluster has and one that fits. */
import type { Action } from '../rules/answer.ts';
import type { Setup } from '../rules/check.ts';
import type { AnswerRow } from '../../../results/plan-answer.ts';
import { type Choice, chooseSetup } from './choose-setup.ts';
import { currentSetup } from './current-setup.ts';
import { Timeline } from './demand.ts';
import { judgeSetup } from './rows.ts';
import { listSteps } from './steps.ts';
import type { Subject } from './subject.ts';

export interface Setups extends Choice {
  readonly subject: Subject;
  readonly timeline: Timeline;
  readonly current: Setup;
}

export interface Solution extends Setups {
  readonly rows: readonly AnswerRow[];
  readonly actions: readonly Action[];
}

export function findSetups(subject: Subject): Setups {
  const timeline = new Timeline(subject);
  const given = currentSetup(subject);
  const choice = chooseSetup(timeline, given);
  const current = {
    ...given,
    quota: { ...given.quota, nextBytes: choice.target.quota.bytes },
    volume: choice.disks.current,
  };
  return { ...choice, subject, timeline, current };
}

export function solve(subject: Subject): Solution {
  const setups = findSetups(subject);
  const { timeline, current } = setups;
  const rows = judgeSetup(timeline, current, setups);
  return { ...setups, rows, actions: listSteps(timeline, current, setups, rows) };
}
