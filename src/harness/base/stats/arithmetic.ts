export function sum(values: readonly number[]): number;
export function sum<Item>(items: readonly Item[], of: (item: Item, index: number) => number): number;
export function sum<Item>(items: readonly Item[], of: (item: Item, index: number) => number = Number): number {
  let total = 0;
  for (let index = 0; index < items.length; index++) total += of(items[index]!, index);
  return total;
}

/** Returns undefined if any value is unknown or the list is empty. */
export function sumIfKnown(values: readonly (number | undefined)[]): number | undefined {
  return values.length > 0 && values.every((value) => value !== undefined) ? sum(values) : undefined;
}

/** Needs at least one value, and only positive ones. Dividing by the first keeps the mean of equal values exact. */
export function geometricMean(values: readonly number[]): number {
  const first = values[0]!;
  return first * Math.exp(sum(values, (value) => Math.log(value / first)) / values.length);
}

/** Math.max and Math.min for arrays of any length. Spreading more than about 120,000 arguments overflows the stack. */
export function largest(values: readonly number[], minimum = -Infinity): number {
  return values.reduce((a, b) => Math.max(a, b), minimum);
}

export function smallest(values: readonly number[]): number {
  return values.reduce((a, b) => Math.min(a, b), Infinity);
}

/**
 * Returns `spent / elapsed`, clamped to [0, 1]. A time counter can run ahead of the clock if it is summed over threads, records a
 * long operation only when it ends, or is read slightly after the clock.
 */
export function shareOfTime(spent: number, elapsed: number): number {
  return elapsed > 0 ? Math.min(1, Math.max(0, spent / elapsed)) : 0;
}

/** The whole numbers with two significant digits in a range. */
export function roundNumbers(from: number, to: number): number[] {
  const numbers: number[] = [];
  for (let value = 1; value <= to; value += 10 ** Math.max(0, Math.floor(Math.log10(value)) - 1))
    if (value >= from) numbers.push(value);
  return numbers;
}

/** Binary search for the smallest integer in [low, high] that meets a monotonic condition. `high` must meet it. */
export function firstTrue(low: number, high: number, condition: (value: number) => boolean): number {
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (condition(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
