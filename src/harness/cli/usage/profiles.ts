/** The options and examples of `etcdmark profiles`. */
import { option } from '../../measure/setup/options/options.ts';
import { oneOf, profileName } from '../../measure/setup/options/value-kinds.ts';
import { defineUsage } from '../usage.ts';
import { SUMMARIES } from '../summaries.ts';

export const PROFILES_USAGE = defineUsage({
  name: 'profiles',
  summary: SUMMARIES.profiles,
  examples: [
    ['profiles', 'List the built-in profiles'],
    ['profiles show kubectl-apply-storm', 'Print a profile, with its parameters and a source for each number'],
    ['profiles check my-load.yaml', 'Validate a profile file and list its errors'],
    ['profiles schema', 'Print the JSON Schema for editor completion and validation'],
  ],
  options: {
    action: option('action', oneOf(['list', 'show', 'check', 'schema']), 'list, show, check or schema', 'list'),
    name: {
      ...option('profile', profileName, 'Profile name or file (for show and check)'),
      rules: [{ usedWith: ['action show', 'action check'] }],
    },
  },
});
