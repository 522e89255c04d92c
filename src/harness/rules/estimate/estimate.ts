/** Uncertain inputs, and the estimates computed from them. */
import type { Estimate, Plan } from '../../results/plan.ts';

export type Input = Plan['inputs'][number];
export type Origin = Input['origin'];

/** An input with its likely value, range and source. */
export interface Figure {
  /** The name shown in an estimate's reasons, such as `pod size`. */
  readonly name: string;
  readonly value: number;
  /** `low` and `high` are a 90% interval. */
  readonly low: number;
  readonly high: number;
  readonly source: string;
  readonly origin: Origin;
}

/** Returns a figure's value. Models read all inputs through this function, so that inputs can be varied one at a time. */
export type Read = (figure: Figure) => number;

export const readValue: Read = ({ value }) => value;

/** A `spread` of 1.2 means that the true value may be 1.2 times larger or smaller. */
export function measured(name: string, value: number, source: string, spread = 1): Figure {
  return { name, value, low: value / spread, high: value * spread, source, origin: 'measured' };
}

export function assumed(name: string, [low, value, high]: readonly [number, number, number], source: string): Figure {
  return { name, value, low, high, source, origin: 'assumed' };
}

/** Inputs that change an estimate by less than this are not listed as reasons. */
const MIN_EFFECT = 0.02;
const MAX_REASONS = 3;

/**
 * Evaluates `model` at the likely value of every input, then at the low and high end of each input in turn. The deviations are independent
 * and multiplicative, so their logarithms are added in quadrature. `onInput` receives the significant inputs, largest effect first.
 */
export function estimate(model: (read: Read) => number, onInput?: (figure: Figure) => void): Estimate {
  const inputs = new Set<Figure>();
  const value = model((figure) => {
    inputs.add(figure);
    return figure.value;
  });
  if (!(value > 0)) return { value, low: value, high: value, because: [] };
  let below = 0;
  let above = 0;
  const effects: { readonly figure: Figure; readonly effect: number }[] = [];
  for (const figure of inputs) {
    if (figure.low === figure.high) continue;
    const ends = [figure.low, figure.high].map((end) => {
      const changed = model((input) => (input === figure ? end : input.value));
      return Math.log(Math.max(changed, value / 1e6) / value);
    });
    const minChange = Math.min(0, ...ends);
    const maxChange = Math.max(0, ...ends);
    below += minChange ** 2;
    above += maxChange ** 2;
    effects.push({ figure, effect: maxChange - minChange });
  }
  const strongest = effects.filter(({ effect }) => effect >= MIN_EFFECT).sort((a, b) => b.effect - a.effect);
  for (const { figure } of strongest) onInput?.(figure);
  const because = strongest
    .slice(0, MAX_REASONS)
    .map(({ figure }) => `${figure.name} (${figure.origin}: ${figure.source})`);
  return { value, low: value * Math.exp(-Math.sqrt(below)), high: value * Math.exp(Math.sqrt(above)), because };
}

/** Skips the range, which takes two more evaluations per input. */
export function pointEstimate(model: (read: Read) => number): Estimate {
  const value = model(readValue);
  return { value, low: value, high: value, because: [] };
}
