/** The two well-known fio tests for etcd disks, measured without fio, so that results can be compared with published ones. */
import { MIB } from '../../../../common/base/byte-units.ts';
import type { AppendSpec } from '../load/load.ts';
import { fixedSize } from '../load/record-sizes.ts';
import { RECIPE_CATALOG } from './catalog.ts';
import { appendResult, loadSpec, type Recipe } from './recipe.ts';

/** One pass over a file of 22 MiB, where fio's --size ends the test. A very slow disk does not finish it in time. */
export const fio2300: Recipe = {
  ...RECIPE_CATALOG.fio2300,
  neededBytes: 32 * MIB,
  durationS: 120,
  run: runLikeFio('fio-2300', { recordSizes: fixedSize(2300), fileBytes: 22 * MIB, atEnd: 'stop' }),
};

/** 60 s over a file of 100 MiB, which is overwritten from its start like with fio's --time_based. */
export const fio8000: Recipe = {
  ...RECIPE_CATALOG.fio8000,
  neededBytes: 112 * MIB,
  durationS: 60,
  run: runLikeFio('fio-8000', { recordSizes: fixedSize(8000), fileBytes: 100 * MIB, atEnd: 'again' }),
};

function runLikeFio(name: string, file: Omit<AppendSpec, 'kind' | 'directory'>): Recipe['run'] {
  return async (context) => {
    const shape: AppendSpec = { kind: 'append', directory: context.nextDirectory(), ...file };
    const { ratePerS } = context.options;
    const spec = { ...loadSpec(context, shape, ratePerS), pausesForBatches: ratePerS === undefined };
    // Results are comparable with those of fio only without an early stop.
    const main = await context.measure(name, spec);
    return appendResult(main, shape);
  };
}
