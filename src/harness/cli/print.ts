/** How commands hand a result to the user. */
import { dirname, join, relative } from 'node:path';
import { printable } from '../report/formats/characters.ts';
import { answered, render, renderJUnit, type Format, type RenderOptions, type Result } from '../report/index.ts';
import { runDirectoriesIn } from '../store/read-result.ts';
import { toggle } from '../tasks/options.ts';
import { jsonText, type CommandContext } from './command.ts';
import { outputFile } from './outputs.ts';

export const DETAILS_OPTION = toggle('--details', 'Print the full report instead of the summary');

export const REPORT_OPTION = outputFile('--report', 'Write an HTML report to a file');

/** For commands that had no --report in a release. They must not take the file that a shared setting names for the others. */
export const OWN_REPORT_OPTION = { ...REPORT_OPTION, isUnshared: true };

/** For every command that has a verdict. */
export const CI_OPTIONS = {
  junit: outputFile('--junit', 'Write JUnit XML to a file'),
  markdown: outputFile('--markdown', 'Write a Markdown summary to a file, for a pull request or CI job'),
};

/** Releases had them only for `gate`, so a shared setting names the files of the gate. */
export const OWN_CI_OPTIONS = {
  junit: { ...CI_OPTIONS.junit, isUnshared: true },
  markdown: { ...CI_OPTIONS.markdown, isUnshared: true },
};

/** Without --details, a terminal gets the summary. */
export function extentOf({ details }: { readonly details: boolean }): RenderOptions {
  return { details, summary: !details };
}

/** As text, or with --json as it is. */
export async function print(
  result: Result,
  { json }: { readonly json: boolean },
  { stdout, textOptions }: CommandContext,
  options: RenderOptions = {},
): Promise<void> {
  stdout.write(json ? jsonText(answered(result)) : await render(result, 'text', { ...textOptions, ...options }));
}

/** Writes the files of --junit, --markdown and --report. `directory` holds the runs of an assessment, to which the page links. */
export async function saveReports(
  result: Result,
  { junit, markdown, report }: Readonly<Partial<Record<'junit' | 'markdown' | 'report', string | undefined>>>,
  { save, tryOutput, progress }: CommandContext,
  directory?: string,
): Promise<void> {
  if (junit !== undefined) await tryOutput(() => save('--junit', junit, renderJUnit(result)));
  if (markdown !== undefined)
    await tryOutput(async () => save('--markdown', markdown, await render(result, 'markdown')));
  if (report === undefined) return;
  await tryOutput(async () => {
    const links = await linksToRuns(result, directory, report);
    await save('--report', report, await render(result, 'html', { links }));
    progress.note(`wrote ${report}`);
  });
}

/** The addresses of the pages in the directory of an assessment, as seen from the file `page`. */
export async function linksToRuns({ kind }: Result, directory: string | undefined, page: string): Promise<string[]> {
  const runs = kind === 'assessment' && directory !== undefined ? await runDirectoriesIn(directory) : [];
  const paths = runs.map((one) => relative(dirname(page), join(one, 'report.html')));
  return paths.map((path) => path.split('/').map(encodeURIComponent).join('/'));
}

/** In this format, to stdout or to the new file of --output. */
export async function printOrSave(
  result: Result,
  { json, format, output }: { json: boolean; format: Format; output: string | undefined },
  { stdout, stderr, textOptions, save, tryOutput }: CommandContext,
  options: RenderOptions = {},
): Promise<void> {
  const color = textOptions.color && output === undefined;
  const text = json ? jsonText(answered(result)) : await render(result, format, { ...textOptions, color, ...options });
  if (output === undefined) return void stdout.write(text);
  await tryOutput(async () => {
    await save('--output', output, text);
    stderr.write(`wrote ${output}\n`);
  });
}

/** Tells where an output is, unless stdout is JSON. */
export function printPath(
  label: string,
  path: string,
  { json }: { readonly json: boolean },
  { stdout }: CommandContext,
): void {
  if (!json) stdout.write(`${label}: ${printable(path)}\n`);
}
