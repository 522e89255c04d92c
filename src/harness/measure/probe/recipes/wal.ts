import { RECIPE_CATALOG } from './catalog.ts';
import { appendResult, loadSpec, WAL_BYTES, walShape, type Recipe } from './recipe.ts';

/** Measures back-to-back WAL fsyncs until the verdict is certain. */
export const wal: Recipe = {
  ...RECIPE_CATALOG.wal,
  neededBytes: WAL_BYTES,
  durationS: 60,
  run: async (context) => {
    const shape = walShape(context);
    const spec = loadSpec(context, shape, context.options.ratePerS);
    const main = await context.measure('wal', spec, { minDurationS: 5 });
    return appendResult(main, shape);
  },
};
