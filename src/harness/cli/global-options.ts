/** Options that every command accepts. */
import { grouped, toggle } from '../measure/setup/options/options.ts';

export const GLOBAL_OPTIONS = grouped('Global options', {
  json: { ...toggle('--json', 'Print the result as JSON'), rules: [{ ignores: ['--details', '--format'] }] },
  quiet: toggle('--quiet', 'Hide progress (probe prints a single line)'),
  verbose: toggle('--verbose', 'Log each step to stderr as JSON lines'),
  color: toggle('--color', 'Disable colored output (or set NO_COLOR)', true),
  debug: toggle('--debug', 'Print stack traces for errors'),
});
