/** The command line that runs one of etcdmark's own modules in a child process. */
import { isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';
import { bundledEntry } from '../../../common/platform/bundled.ts';
import { EMBEDDED_ENTRY } from '../../../common/platform/embedded-entry.ts';

export interface Program {
  readonly file: string;
  readonly args: readonly string[];
  /** Flags for the variable NODE_OPTIONS. */
  readonly nodeOptions?: readonly string[];
}

/**
 * `entry` is a compiled file, such as `server/serve-process.js`. The standalone executable takes no Node.js flags on its command
 * line, so it gets them through NODE_OPTIONS where that is allowed, and sets the others after it has started.
 */
export function ownProgram(entry: string, nodeFlags: readonly string[]): Program {
  const file = process.execPath;
  if (!isSea()) return { file, args: [...nodeFlags, fileURLToPath(bundledEntry(entry))] };
  const nodeOptions = nodeFlags.filter((flag) => process.allowedNodeEnvironmentFlags.has(flag));
  const v8Flags = nodeFlags.filter((flag) => !nodeOptions.includes(flag));
  return { file, args: [EMBEDDED_ENTRY, entry, v8Flags.join(' ')], nodeOptions };
}

/** Adds the program's flags to `env`. They come last, because a command line also outranks NODE_OPTIONS. */
export function programEnv(
  { nodeOptions = [] }: Program,
  env: Readonly<Record<string, string>> = {},
): Record<string, string> {
  if (nodeOptions.length === 0) return env;
  const given = env['NODE_OPTIONS'] ?? process.env['NODE_OPTIONS'] ?? '';
  return { ...env, NODE_OPTIONS: [given, ...nodeOptions].join(' ').trim() };
}
