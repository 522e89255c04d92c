/**
 * Seeds the property tests, so that they try the same cases on every host. `PROPERTY_SEED=N` tries other cases. The global setup
 * replaces `random` with a number.
 */
import * as fc from 'fast-check';

const DEFAULT_SEED = '20261120';

const seed = process.env['PROPERTY_SEED'] || DEFAULT_SEED;
if (!/^-?\d+$/.test(seed)) throw new Error(`PROPERTY_SEED=${seed} must be an integer or "random"`);
fc.configureGlobal({ seed: Number(seed) });

/** For a test that also counts which outcomes its cases reach. The default cases reach them all, so they run with every seed. */
export async function assertWithDefaultCases<T>(property: fc.Property<T>, parameters: fc.Parameters<T>) {
  await fc.assert(property, { ...parameters, seed: Number(DEFAULT_SEED) });
  if (seed !== DEFAULT_SEED) await fc.assert(property, parameters);
}
