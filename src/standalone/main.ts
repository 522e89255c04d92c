/** The entry point of the standalone executable. Like src/main.ts, it loads only the code that the command needs. */
import { EMBEDDED_ENTRY } from '../common/platform/embedded-entry.ts';
import type * as Harness from '../harness/cli/own-process.ts';
import { requireEmbedded } from './modules.ts';

if (process.argv[2] === EMBEDDED_ENTRY) {
  const [, entry, v8Flags] = process.argv.splice(2, 3);
  if (v8Flags) process.getBuiltinModule('node:v8').setFlagsFromString(v8Flags);
  requireEmbedded(entry!);
} else if (process.argv[2] === 'serve') {
  serve();
} else {
  void (requireEmbedded('harness/cli/own-process.js') as typeof Harness).runAsProcess();
}

/** The server loads LMDB's addon with its modules, which is before it can report an error. */
function serve(): void {
  try {
    requireEmbedded('server/serve-process.js');
  } catch (error) {
    process.stderr.write(`etcdmark: ${(error as Error).message}\n`);
    process.exitCode = 1;
  }
}
