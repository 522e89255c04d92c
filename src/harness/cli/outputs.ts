/** Checks the output paths before a command runs. */
import { realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UsageError } from '../../common/base/errors.ts';
import { prepareAppending, prepareDirectory, prepareNewFile } from '../store/new-file.ts';
import type { OptionTable } from '../measure/setup/options/options.ts';
import { assertNotAnInput, type Input } from './inputs.ts';

export async function prepareOutputs(
  table: OptionTable,
  args: Readonly<Record<string, unknown>>,
  inputs: readonly Input[],
): Promise<void> {
  const flags = new Map<string, string>();
  const values = Object.entries(table).flatMap(([name, { flag, writes: what }]) =>
    [args[name]].flat().map((path) => ({ flag, what, path })),
  );
  for (const { flag, what, path } of values) {
    if (what === undefined || typeof path !== 'string') continue;
    assertNotAnInput(flag, path, inputs);
    if (what === 'file') await prepareNewFile(flag, path, args['force'] === true);
    else if (what === 'lines') await prepareAppending(flag, path);
    else await prepareDirectory(flag, path);
    const real = statSync(path, { throwIfNoEntry: false })?.isFile()
      ? realpathSync.native(path)
      : join(realpathSync.native(dirname(path)), basename(path));
    const other = flags.get(real);
    if (other === flag) throw new UsageError(`${flag} ${path} is given twice: use different files`);
    if (other !== undefined) throw new UsageError(`${other} and ${flag} both write to ${path}: use different files`);
    flags.set(real, flag);
  }
}
