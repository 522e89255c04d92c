/** Selects a plan's growth: the given one, a measured one, that of a saved plan, or the default. */
import { DEFAULT_HORIZON } from '../../rules/estimate/defaults.ts';
import type { Input } from '../../rules/estimate/estimate.ts';
import type { PlanOptions } from './solve/subject.ts';
import type { Plan } from '../../results/plan.ts';
import { growthText } from '../../rules/sizing.messages.ts';
import type { PlanArguments } from './options.ts';

export interface Growth
  extends Pick<PlanOptions, 'growthPerMonth' | 'growthBytesPerMonth'>, Pick<Plan, 'growthPerYear'> {
  readonly origin: Input['origin'];
}

export function selectGrowth(
  given: PlanArguments['growth'],
  measuredBytesPerMonth: number | undefined,
  saved?: Growth,
): Growth {
  if (given !== undefined) return { ...given, origin: 'given' };
  if (measuredBytesPerMonth !== undefined)
    return { growthPerMonth: 0, growthBytesPerMonth: measuredBytesPerMonth, origin: 'measured' };
  return saved ?? { growthPerMonth: DEFAULT_HORIZON.growthPerMonth, origin: 'assumed' };
}

export function growthInput(growth: Growth): Input {
  return { name: `growth of ${growthText(growth)}`, origin: growth.origin };
}
