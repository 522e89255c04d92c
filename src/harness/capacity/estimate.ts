/** Figures that are known only roughly, and estimates that are computed from them. */
import type { Estimate, Plan } from '../results/plan.ts';

export type Input = Plan['inputs'][number];
export type Origin = Input['origin'];

/** One input: how large it probably is, and where it comes from. */
export interface Figure {
  /** What it is, for the reasons of an estimate: `size of a pod`. */
  readonly name: string;
  readonly value: number;
  /** The true figure lies between `low` and `high` nine times out of ten. */
  readonly low: number;
  readonly high: number;
  readonly source: string;
  readonly origin: Origin;
}

/** Reads the number of a figure. A model reads every input through it, so that inputs can be varied one at a time. */
export type Read = (figure: Figure) => number;

export const readValue: Read = ({ value }) => value;

/** `spread` 1.2: the true figure may be 1.2 times larger or smaller. */
export function measured(name: string, value: number, source: string, spread = 1): Figure {
  return { name, value, low: value / spread, high: value * spread, source, origin: 'measured' };
}

export function assumed(name: string, [low, value, high]: readonly [number, number, number], source: string): Figure {
  return { name, value, low, high, source, origin: 'assumed' };
}

/** Reasons that change an estimate by less than this are not named. */
const LEAST_EFFECT = 0.02;
const MOST_REASONS = 3;

/**
 * Evaluates `model` with the value of every input, then with the low and the high end of each one alone. The deviations are
 * independent, so their squares are added; they are relative ones, because inputs multiply. `onInput` gets those that move it, the strongest first.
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
      const changed = model((one) => (one === figure ? end : one.value));
      return Math.log(Math.max(changed, value / 1e6) / value);
    });
    const least = Math.min(0, ...ends);
    const most = Math.max(0, ...ends);
    below += least ** 2;
    above += most ** 2;
    effects.push({ figure, effect: most - least });
  }
  const strongest = effects.filter(({ effect }) => effect >= LEAST_EFFECT).sort((a, b) => b.effect - a.effect);
  for (const { figure } of strongest) onInput?.(figure);
  const because = strongest
    .slice(0, MOST_REASONS)
    .map(({ figure }) => `${figure.name} (${figure.origin}: ${figure.source})`);
  return { value, low: value * Math.exp(-Math.sqrt(below)), high: value * Math.exp(Math.sqrt(above)), because };
}

export function times({ value, low, high, because }: Estimate, factor: number): Estimate {
  return { value: value * factor, low: low * factor, high: high * factor, because };
}
