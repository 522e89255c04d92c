/** For tests of types. The lint does not type-check the tests, so these run the compiler themselves. */
import { join } from 'node:path';
import { execa } from 'execa';

const ROOT = join(import.meta.dirname, '../..');
const COMPILER = join(ROOT, 'node_modules/@typescript/native/bin/tsc');
const FLAGS =
  '--ignoreConfig --noEmit --strict --checkJs --skipLibCheck --module nodenext --allowImportingTsExtensions';

/** Compiles the files as a strict project would, and returns the compiler's messages. */
export async function typeErrors(files: readonly string[], ...flags: string[]): Promise<string> {
  const args = [COMPILER, ...FLAGS.split(' '), ...flags, ...files];
  return (await execa(process.execPath, args, { cwd: ROOT, reject: false, all: true })).all;
}
