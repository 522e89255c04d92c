import * as fc from 'fast-check';
import { it } from 'vitest';
import { storeProperty } from './store-program.ts';
import { SOURCE } from './subject.ts';

it('Store matches the reference model for random requests', async () => {
  await fc.assert(storeProperty(SOURCE), { numRuns: 300 });
});
