/** Options that name an output path. `defineCommand` checks them before the command runs, and adds --force. */
import { realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UsageError } from '../../common/base/errors.ts';
import { prepareAppending, prepareDirectory, prepareNewFile } from '../store/new-file.ts';
import { toggle, type Option, type OptionTable, option } from '../tasks/options/options.ts';
import { text } from '../tasks/options/value-kinds.ts';
import { assertNotAnInput, type Input } from './inputs.ts';

/**
 * Marks an option as an output. A `file` is written once with `context.save`, `lines` are appended, and a `directory`
 * receives new files.
 */
export function writes<T extends string | readonly string[] | undefined>(
  what: NonNullable<Option['writes']>,
  option: Option<T>,
): Option<T> {
  return { ...option, writes: what };
}

export function outputFile(flag: string, help: string): Option<string | undefined> {
  return writes('file', option(flag, text('FILE'), help));
}

export function withForce<Table extends OptionTable>(table: Table): Table {
  const writesFile = Object.values(table).some((declared) => declared.writes === 'file');
  return writesFile ? { ...table, force: toggle('--force', 'Overwrite existing output files') } : table;
}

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
