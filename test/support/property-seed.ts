/**
 * Seeds the property tests, so that they try the same cases on every host. `PROPERTY_SEED=random` tries new cases. If one fails,
 * fast-check prints its seed, and `PROPERTY_SEED=<seed>` repeats it.
 */
import fc from 'fast-check';

const DEFAULT_SEED = '20261120';

const seed = process.env['PROPERTY_SEED'] || DEFAULT_SEED;
if (!/^(random|-?\d+)$/.test(seed)) throw new Error(`PROPERTY_SEED=${seed} must be an integer or "random"`);
if (seed !== 'random') fc.configureGlobal({ seed: Number(seed) });
