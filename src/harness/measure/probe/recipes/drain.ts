/** Uses up a volume's burst credits, so that a later measurement sees the limits that last. */
import { MIB } from '../../../../common/base/byte-units.ts';
import type { SlowStep } from '../../../results/run/knee.ts';
import { measure } from '../load/measurement.ts';
import { PAGES_PER_SCATTERED_STEP } from '../load/database-load.ts';
import { fixedSize } from '../load/record-sizes.ts';
import { slowStepLog } from '../load/slow-steps.ts';
import { loadSpec, measureOptions, type RecipeContext } from './recipe.ts';

const LARGE_WRITE_MIB = 4;
/** Caps the wear on a fast drive. Source: above the burst limits of AWS gp2 and Azure Premium SSD. */
const [MAX_IOPS, MAX_MIB_PER_S] = [5_000, 260];

export const DRAIN_BYTES = LARGE_WRITE_MIB * MIB;

/** IOPS and throughput have separate credits, so small and large writes run together. `database` holds a filled file. */
export async function drainCredits(context: RecipeContext, database: string, durationS: number): Promise<SlowStep[]> {
  const scattered = { kind: 'database', directory: database, work: 'scattered writes', steps: Infinity } as const;
  const file = { directory: context.nextDirectory(), fileBytes: DRAIN_BYTES, recordSizes: fixedSize(DRAIN_BYTES) };
  const small = loadSpec(context, scattered, MAX_IOPS / PAGES_PER_SCATTERED_STEP);
  const large = loadSpec(context, { kind: 'append', ...file, atEnd: 'again' }, MAX_MIB_PER_S / LARGE_WRITE_MIB);
  const own = { maxDurationS: durationS, judged: 'write-and-sync', neighbour: { ...large, isBulk: true } } as const;
  const { valuesMs } = await measure(measureOptions(context, { ...small, isBulk: true }, own), context.measureContext);
  const slow = slowStepLog();
  // All steps have the same size.
  for (const durationMs of valuesMs) slow.add({ durationMs, bytes: 1, writes: 1 });
  return slow.list();
}
