/** The options and examples of `etcdmark compare`. */
import { listOption, option, required, toggle } from '../../measure/setup/options/options.ts';
import { oneOf, text, storedResult } from '../../measure/setup/options/value-kinds.ts';
import { defineUsage } from '../usage.ts';
import { outputFile, UNSHARED_REPORT_OPTION, UNSHARED_CI_OPTIONS } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const COMPARE_USAGE = defineUsage({
  name: 'compare',
  summary: SUMMARIES.compare,
  examples: [
    ['compare BASELINE CANDIDATE', 'Show two stored runs side by side'],
    ['compare B1 C1 B2 C2 B3 C3 B4 C4 B5 C5', 'Compare five interleaved pairs, enough for a verdict'],
    ['compare --history nights RUN', 'Compare one run with the earlier runs in a directory'],
    ['compare BASELINE CANDIDATE --report compare.html', 'Write an HTML report'],
  ],
  options: {
    run: required(
      listOption('run', storedResult, 'Run directories or run.json files, alternating between baseline and candidate'),
    ),
    history: option(
      '--history',
      text('RUNS_DIR', { reads: 'result' }),
      'Compare one run with the earlier runs in this directory',
    ),
    machineChanged: toggle('--machine-changed', 'Allow different hosts, when the host is the change under test'),
    report: UNSHARED_REPORT_OPTION,
    ...UNSHARED_CI_OPTIONS,
    format: option(
      '--format',
      oneOf(['text', 'markdown', 'html', 'csv']),
      'Output format (default: text, or csv for --output FILE.csv)',
    ),
    output: outputFile('--output', 'Write to this new file instead of stdout'),
  },
});
