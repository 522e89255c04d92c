import { betainc } from '../../../base/vendor/stdlib.ts';

/** P(T ≥ t) for Student's t-distribution. */
export function studentTail(t: number, degrees: number): number {
  const half = betainc(degrees / (degrees + t * t), degrees / 2, 0.5) / 2;
  return t > 0 ? half : 1 - half;
}
