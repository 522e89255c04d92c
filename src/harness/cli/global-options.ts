/** The options of every command. */
import { grouped, toggle } from '../tasks/options.ts';

export const GLOBAL_OPTIONS = grouped('Options of every command', {
  json: toggle('--json', 'Print one JSON document on stdout instead of text'),
  quiet: toggle('--quiet', 'Show no progress; probe prints one line'),
  verbose: toggle('--verbose', 'Log each step to stderr as JSON lines'),
  color: toggle('--color', 'Print text without colour; the variable NO_COLOR does the same', true),
  debug: toggle('--debug', 'Show a stack trace with an error'),
});
