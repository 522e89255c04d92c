/** The options and examples of `etcdmark completion`. */
import { defineUsage } from '../usage.ts';
import { option, required } from '../../measure/setup/options/options.ts';
import { oneOf } from '../../measure/setup/options/value-kinds.ts';
import { SUMMARIES } from '../summaries.ts';

export const COMPLETION_USAGE = defineUsage({
  name: 'completion',
  summary: SUMMARIES.completion,
  examples: [
    ['completion bash >> ~/.bash_completion', 'Install completion for bash'],
    ['completion zsh > ~/.zfunc/_etcdmark', 'Install completion for zsh (~/.zfunc must be in $fpath)'],
  ],
  options: {
    shell: { ...required(option('shell', oneOf(['bash', 'zsh']), 'bash or zsh')), rules: [{ ignores: ['--json'] }] },
  },
});
