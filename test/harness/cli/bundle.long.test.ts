/** The bundled program contains Vega, whereas most tests load it from its package. */
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { runCli } from '../../support/cli.ts';

const ROOT = join(import.meta.dirname, '../../..');

it('draws the same charts from the bundle as from the source code', async () => {
  const argv = ['report', join(ROOT, 'test/golden/released/9c4d3be/run'), '--format=html'];
  const charts = ({ stdout }: { stdout: string }): string[] => stdout.match(/<svg xmlns.*?<\/svg>/gs) ?? [];
  const bundled = charts(await execa(process.execPath, [join(ROOT, 'dist/main.js'), ...argv]));
  expect(bundled.length).toBeGreaterThan(2);
  expect(bundled).toEqual(charts(await runCli(argv)));
});
