/**
 * Entry point of the single executable, which has only the commands that work without the bundled server. Built by
 * deploy/build/executable.mjs.
 */
import { LOAD_PROCESS } from '../runner/index.ts';
import { COMMAND_LOADERS } from './load-command.ts';
import { runAsProcess } from './own-process.ts';

const STANDALONE_COMMANDS = [
  'probe',
  'fleet',
  'disks',
  'backup',
  'compare',
  'report',
  'advise',
  'diagnose',
  'runbook',
  'alerts',
  'plan',
];

if (process.argv[2] === LOAD_PROCESS) {
  void import('../runner/worker/load-process.ts');
} else {
  void runAsProcess(
    Object.fromEntries(Object.entries(COMMAND_LOADERS).filter(([name]) => STANDALONE_COMMANDS.includes(name))),
  );
}
