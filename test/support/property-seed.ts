/**
 * Seeds the property tests, so that they try the same cases on every host. `PROPERTY_SEED=random` tries new cases. If one fails,
 * fast-check prints its seed, and `PROPERTY_SEED=<seed>` repeats it.
 */
import * as fc from 'fast-check';

const DEFAULT_SEED = '20261120';

const seed = process.env['PROPERTY_SEED'] || DEFAULT_SEED;
if (!/^(random|-?\d+)$/.test(seed)) throw new Error(`PROPERTY_SEED=${seed} must be an integer or "random"`);
if (seed !== 'random') fc.configureGlobal({ seed: Number(seed) });

/** For a test that also counts which outcomes its cases reach. The default cases reach them all, so they run with every seed. */
export async function assertWithDefaultCases<T>(property: fc.Property<T>, parameters: fc.Parameters<T>) {
  await fc.assert(property, { ...parameters, seed: Number(DEFAULT_SEED) });
  if (seed !== DEFAULT_SEED) await fc.assert(property, parameters);
}
