import { loadCommands } from '../../src/harness/cli/load-command.ts';

export const COMMANDS = await loadCommands();
