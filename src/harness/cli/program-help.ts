/** The help of the program. */
import type { Option } from '../measure/setup/options/options.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';
import { type CommandName, SUMMARIES } from './summaries.ts';

const PURPOSE = 'etcdmark is a benchmark and disk-qualification harness for etcd.';

/** `-h` prints the short help, which fits on one screen. `--help` prints the full one. */
export type HelpSize = 'short' | 'full';

export const SHORT_HELP_EXAMPLES = 2;

interface Section {
  readonly heading: string;
  readonly commands: readonly CommandName[];
}

/** The main jobs. Each `example` is for the first command of its job. */
const JOBS: readonly (Section & { readonly example: string })[] = [
  { heading: 'Qualify disks', commands: ['probe', 'assess', 'fleet'], example: '/var/lib/etcd' },
  { heading: 'Gate regressions', commands: ['gate', 'compare'], example: '--baseline 3.6.18 --candidate ./bin/etcd' },
  { heading: 'Plan capacity', commands: ['plan', 'learn', 'disks'], example: '--nodes 500 --provider aws' },
  { heading: 'Benchmark a cluster', commands: ['run'], example: 'mixed-read-write --sweep clients=1,10,100,1000' },
];

const OTHER_SECTIONS: readonly Section[] = [
  { heading: 'Operations', commands: ['diagnose', 'advise', 'backup', 'runbook', 'alerts'] },
  { heading: 'Utilities', commands: ['report', 'profiles', 'cluster', 'serve', 'completion'] },
];

/** The column at which the descriptions in the program's help start. */
const SUMMARY_COLUMN = 16;

/** Fits in 80 columns. */
export function programHelp(size: HelpSize): string {
  const row = (label: string, description: string): string => label.padEnd(SUMMARY_COLUMN) + description;
  const section = ({ heading, commands }: Section, indent: string): string[] => [
    `${indent}${heading}:`,
    ...commands.map((name) => row(`${indent}  ${name}`, SUMMARIES[name])),
  ];
  const examples = JOBS.map(({ commands, example }) => `  etcdmark ${commands[0]} ${example}`);
  const nameList = ({ heading, commands }: Section): string => row(`${heading}:`, commands.join(', '));
  const globals = Object.values(GLOBAL_OPTIONS).map((option) => row(`  ${displayFlag(option)}`, option.help));
  const paragraphs = [
    [PURPOSE],
    ['Usage: etcdmark <command> [options]'],
    ['Main jobs:', ...JOBS.flatMap((job) => section(job, '  '))],
    ...(size === 'short'
      ? [OTHER_SECTIONS.map(nameList)]
      : [...OTHER_SECTIONS.map((other) => section(other, '')), ['Global options:', ...globals]]),
    ['Examples:', ...(size === 'short' ? examples.slice(0, SHORT_HELP_EXAMPLES) : examples)],
    [moreHelp('etcdmark')],
  ];
  return paragraphs.map((lines) => lines.join('\n')).join('\n\n');
}

export function moreHelp(parent: string): string {
  return `Use "${parent} <command> -h" for the usual options, or --help for all.`;
}

/** The form of the flag that overrides the default: `--no-color` instead of `--color`. */
export function displayFlag({ flag, isOnByDefault }: Option): string {
  return isOnByDefault === true ? flag.replace('--', '--no-') : flag;
}
