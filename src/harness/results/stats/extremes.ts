/** Math.max and Math.min for lists of any length: a call overflows the stack at about 120,000 arguments. */

export function largest(values: readonly number[], least = -Infinity): number {
  return values.reduce((a, b) => Math.max(a, b), least);
}

export function smallest(values: readonly number[]): number {
  return values.reduce((a, b) => Math.min(a, b), Infinity);
}
