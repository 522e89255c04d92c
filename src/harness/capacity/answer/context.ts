/** What the parts of an answer are computed from, and what each returns. */
import type { Action } from '../../judge/plan/answer.ts';
import type { ComputedPlan } from '../../judge/plan/computed.ts';
import type { Answer } from '../../results/plan-answer.ts';
import type { Forecast } from '../limits/forecast.ts';
import type { Hardware } from '../limits/hardware.ts';
import type { PlannedHost } from '../limits/host.ts';
import type { SizedWorkload } from '../order/sized-workload.ts';
import type { Finding } from './meter.ts';

export interface AnswerContext {
  readonly plan: Omit<ComputedPlan, 'answer'>;
  readonly question: Answer['question'];
  /** After --what-if, largest database first. */
  readonly workloads: readonly SizedWorkload[];
  readonly hardware: Hardware;
  readonly host: PlannedHost;
  readonly forecast: Forecast;
  /** The names of the profile parameters that the user gave. */
  readonly givenParameters: readonly string[];
  readonly arePodsGiven: boolean;
}

export interface Part {
  readonly findings: readonly Finding[];
  readonly actions: readonly Action[];
}
