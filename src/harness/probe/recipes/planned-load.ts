/** Generates a plan's writes: the steady rate at the end of the planning period, plus one burst per cycle. */
import { UsageError } from '../../../common/base/errors.ts';
import type { Random } from '../../../common/base/random.ts';
import { BURST } from '../../judge/disk/writes.ts';
import type { PlannedNeeds } from '../../results/run/index.ts';
import { MAX_CHAINS, type WriteChain } from '../../workload/index.ts';
import { KUBERNETES_RECORD_SIZES, meanBytes, sizeSampler } from '../load/record-sizes.ts';

/** The start and end of the burst, as fractions of the cycle. */
const [FROM, TO] = [BURST.fromS / BURST.everyS, (BURST.fromS + BURST.lengthS) / BURST.everyS];

export function plannedChains(needs: Omit<PlannedNeeds, 'minimum'>, cycleMs: number, random: Random): WriteChain[] {
  const nextSize = sizeSampler(KUBERNETES_RECORD_SIZES, random);
  const usual = [needs.writesPerS, needs.walBytesPerS] as const;
  const parts = [
    [0, FROM, ...usual],
    [FROM, TO, needs.burstWritesPerS, needs.burstWalBytesPerS],
    [TO, 1, ...usual],
  ] as const;
  const chains: WriteChain[] = [];
  for (const [from, to, writesPerS, bytesPerS] of parts) {
    const scale = bytesPerS / writesPerS / meanBytes(KUBERNETES_RECORD_SIZES);
    const gapMs = (): number => (-1000 * Math.log(1 - random.float())) / writesPerS;
    for (let atMs = from * cycleMs + gapMs(); atMs < to * cycleMs; atMs += gapMs()) {
      if (chains.push({ atMs, bytes: [Math.ceil(scale * nextSize())] }) > MAX_CHAINS) {
        throw new UsageError('the plan’s write rate is too high for a probe: plan for a smaller cluster');
      }
    }
  }
  return chains;
}
