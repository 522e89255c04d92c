/** Joins and shortens the words of a description. */
import { type Blocks, list, type Mark } from '../blocks.ts';

/** Joins the non-empty parts. */
export function joined(parts: readonly (string | false | null | undefined)[], separator = ' · '): string {
  return parts.filter(Boolean).join(separator);
}

export function ifKnown<Value>(value: Value | null | undefined, format: (value: Value) => string): string | undefined {
  return value === null || value === undefined ? undefined : format(value);
}

/** Returns the fraction for a check's bar, or undefined if a value is unknown or `whole` is zero. */
export function fractionOf(part: number | null | undefined, whole: number | undefined): number | undefined {
  return typeof part === 'number' && whole ? part / whole : undefined;
}

/** Rounds an estimate to two significant digits. */
export function roughly(value: number): number {
  return Number(value.toPrecision(2));
}

export function reasonList(reasons: readonly { readonly verdict: Mark; readonly text: string }[]): Blocks {
  return list(reasons.map(({ verdict, text }) => ({ mark: verdict, text })));
}

/** Lowercases the start of a metric's name, unless it is an acronym such as WAL. */
export function midSentence(name: string): string {
  return name.replace(/^([A-Z](?=[a-z])|A(?= ))/, (letter) => letter.toLowerCase());
}

/** `2 to 4 GiB`. A unit that both ends share is written once. */
export function rangeText(low: string, high: string): string {
  const unit = /\s\S+$/.exec(high)?.[0] ?? '';
  return low === high ? low : `${unit && low.endsWith(unit) ? low.slice(0, -unit.length) : low} to ${high}`;
}
