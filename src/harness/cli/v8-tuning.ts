/** V8 settings for `etcdmark run`. Its load generators are separate processes, so most of its own code runs only a few times. */
import { setFlagsFromString } from 'node:v8';
import type { CommandLoaders } from './load-command.ts';

/**
 * By default, V8 spends a third of this process's CPU time on optimizing code that is about to finish. These flags optimize later and
 * less, and collect garbage less often. They were measured on Node.js 20, and later versions reject the first.
 */
const FLAGS = [
  '--interrupt-budget=1000000',
  '--no-turbo-inlining',
  '--no-parallel-scavenge',
  '--semi-space-growth-factor=16',
];

/** Sets the flags when the command starts. Any earlier, they would invalidate the code cache of the built-in modules that it loads. */
export function withV8Tuning(commands: CommandLoaders): CommandLoaders {
  const load = commands['run'];
  if (load === undefined || !process.versions.node.startsWith('20.')) return commands;
  return {
    ...commands,
    run: async () => {
      const command = await load();
      return {
        ...command,
        run: (...args) => {
          for (const flag of FLAGS) setFlagsFromString(flag);
          return command.run(...args);
        },
      };
    },
  };
}
