/** The options and examples of `etcdmark report`. */
import { SCHEMA_KINDS } from '../../results/kinds.ts';
import { listOption, option } from '../../measure/setup/options/options.ts';
import { oneOf, storedResult } from '../../measure/setup/options/value-kinds.ts';
import { defineUsage } from '../usage.ts';
import { outputFile, DETAILS_OPTION, UNSHARED_REPORT_OPTION, UNSHARED_CI_OPTIONS } from '../output-options.ts';
import { SUMMARIES } from '../summaries.ts';

export const REPORT_USAGE = defineUsage({
  name: 'report',
  summary: SUMMARIES.report,
  examples: [
    ['report reports/runs/2026-11-20T10-00-00Z-assess', 'Show a stored result (text on a terminal, otherwise HTML)'],
    ['report RUN-A RUN-B --report both.html', 'Show two runs side by side, or runs on several disks as a grid'],
    ['report sweeps --report sweeps.html', 'Chart the sweeps in a directory, with one line for each'],
    ['report nights --report trend.html', 'Chart trends from a directory of runs or a gate --history file'],
    ['report history/probe-*.json --report disk.html', 'Chart one disk over time, or rank several disks'],
    ['report RUN --format markdown', 'Print a summary for a CI job'],
    ['report RUN --format csv', 'Print the main table for a spreadsheet'],
    ['report --schema probe', 'Print the JSON Schema of probe --json'],
  ],
  options: {
    run: listOption(
      'run',
      storedResult,
      'Result directories from run, assess or probe --history, or saved --json output',
    ),
    details: DETAILS_OPTION,
    report: UNSHARED_REPORT_OPTION,
    ...UNSHARED_CI_OPTIONS,
    format: option(
      '--format',
      oneOf(['html', 'markdown', 'text', 'csv']),
      'Output format (default: csv for --output FILE.csv, text on a terminal or with --details or --report, otherwise html)',
    ),
    output: {
      ...outputFile('--output', 'Write to a file instead of stdout'),
      rules: [{ with: '--json', without: ['--schema'], ignores: ['--output'] }],
    },
    schema: {
      ...option(
        '--schema',
        oneOf(SCHEMA_KINDS, 'KIND'),
        'Print the JSON Schema for a result kind, such as probe or plan',
      ),
      rules: [{ ignores: ['--format', '--details', '--report', '--junit', '--markdown'] }],
    },
  },
});
