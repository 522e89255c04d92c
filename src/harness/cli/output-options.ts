/** Options that name an output. */
import { type Option, option, listOption, toggle } from '../measure/setup/options/options.ts';
import { text } from '../measure/setup/options/value-kinds.ts';

/**
 * Marks an option as an output. A `file` is written once with `context.save`, `lines` are appended, and a `directory`
 * receives new files.
 */
export function writes<T extends string | readonly string[] | undefined>(
  what: NonNullable<Option['writes']>,
  option: Option<T>,
): Option<T> {
  return { ...option, writes: what };
}

export function outputFile(flag: string, help: string): Option<string | undefined> {
  return writes('file', option(flag, text('FILE'), help));
}

export const DETAILS_OPTION = toggle('--details', 'Print the full report instead of the summary');

export const REPORT_OPTION = writes(
  'file',
  listOption('--report', text('FILE'), 'Write an HTML report, or the main table to FILE.csv (repeatable)'),
);

/** A --report that ignores a shared setting, so that it does not write to a file meant for another command. */
export const UNSHARED_REPORT_OPTION = { ...REPORT_OPTION, isUnshared: true };

/** Report options for commands that have a verdict. */
export const CI_OPTIONS = {
  junit: outputFile('--junit', 'Write JUnit XML to a file'),
  markdown: outputFile('--markdown', 'Write a Markdown summary to a file, for a pull request or CI job'),
};

/** `CI_OPTIONS` for commands other than `gate`, which is the only one that a shared setting applies to. */
export const UNSHARED_CI_OPTIONS = {
  junit: { ...CI_OPTIONS.junit, isUnshared: true },
  markdown: { ...CI_OPTIONS.markdown, isUnshared: true },
};
