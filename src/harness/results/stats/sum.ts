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
