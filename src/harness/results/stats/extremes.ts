/** Math.max and Math.min for arrays of any length. Spreading more than about 120,000 arguments overflows the stack. */

export function largest(values: readonly number[], minimum = -Infinity): number {
  return values.reduce((a, b) => Math.max(a, b), minimum);
}

export function smallest(values: readonly number[]): number {
  return values.reduce((a, b) => Math.min(a, b), Infinity);
}
