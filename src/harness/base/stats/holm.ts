/**
 * P-values with Holm's correction, in the given order. If each is compared with alpha, the probability of any false alarm over
 * all metrics is at most alpha.
 *
 * Source: Holm, "A simple sequentially rejective multiple test procedure", Scandinavian Journal of Statistics 6 (1979).
 */
export function holmAdjusted(pValues: readonly number[]): number[] {
  const order = pValues.map((_, index) => index).sort((a, b) => pValues[a]! - pValues[b]!);
  const adjusted = new Array<number>(pValues.length).fill(1);
  let running = 0;
  order.forEach((index, step) => {
    running = Math.max(running, Math.min(1, pValues[index]! * (pValues.length - step)));
    adjusted[index] = running;
  });
  return adjusted;
}
