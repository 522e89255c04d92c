import { MIB } from '../../../../common/base/byte-units.ts';
import { emptyLatency } from '../../../results/run/index.ts';
import type { PagesSpec } from '../load/load.ts';
import { BACKEND_COMMITS_PER_S, PAGE_BYTES } from '../../../rules/disk/writes.ts';
import { BACKEND_BUDGET } from './budgets.ts';
import { RECIPE_CATALOG } from './catalog.ts';
import { loadSpec, type Recipe } from './recipe.ts';

export const BACKEND_BYTES = 140 * MIB;

/** Assumes a 128 MiB database and 64 pages per commit, which is 2.5 MB/s of random writes. */
export function backendShape(directory: string): PagesSpec {
  return { kind: 'pages', directory, fileBytes: 128 * MIB, pagesPerCommit: 64 };
}

/** Measures backend commits alone. */
export const backend: Recipe = {
  ...RECIPE_CATALOG.backend,
  neededBytes: BACKEND_BYTES,
  durationS: 120,
  budget: BACKEND_BUDGET,
  run: async (context) => {
    const shape = backendShape(context.nextDirectory());
    const spec = loadSpec(context, shape, BACKEND_COMMITS_PER_S);
    const main = await context.measure('backend', spec, { minDurationS: 5, judged: 'write-and-sync' });
    const writeBytes = PAGE_BYTES * shape.pagesPerCommit;
    return {
      main,
      syncs: main.samples,
      probe: {
        walFsyncMs: emptyLatency(),
        backendCommitMs: main.judgedMs,
        writeMs: main.writeMs,
        method: { writeBytes, fileBytes: shape.fileBytes, samples: main.samples },
      },
    };
  },
};
