/** Prints results and writes report files. */
import { dirname, join, relative } from 'node:path';
import { printable } from '../report/formats/characters.ts';
import { withHeadline } from '../jobs/headline.ts';
import { render, type RenderOptions } from '../jobs/reports.ts';
import { renderCsv } from '../jobs/csv.ts';
import { renderJUnit } from '../jobs/junit.ts';
import type { Result } from '../results/result.ts';
import { runDirectoriesIn } from '../store/read-result.ts';
import { jsonText, type CommandContext } from './command.ts';
import { formatForFile, misnamedFileWarning, type OutputFormat } from './output-format.ts';

/** Selects the summary, or with --details the full report. */
export function detailOptions({ details }: { readonly details: boolean }): RenderOptions {
  return { details, summary: !details };
}

/** Prints the result as text, or as JSON with --json. */
export async function print(
  result: Result,
  { json }: { readonly json: boolean },
  { stdout, textOptions }: CommandContext,
  options: RenderOptions = {},
): Promise<void> {
  stdout.write(json ? jsonText(withHeadline(result)) : await render(result, 'text', { ...textOptions, ...options }));
}

interface ReportPaths {
  readonly junit?: string | undefined;
  readonly markdown?: string | undefined;
  readonly report?: readonly string[];
}

/**
 * Writes the --junit, --markdown and --report files. An assessment's HTML report links to the runs in `directory`.
 */
export async function saveReports(
  result: Result,
  { junit, markdown, report = [] }: ReportPaths,
  context: CommandContext,
  { directory, ...options }: RenderOptions & { readonly directory?: string | undefined } = {},
): Promise<void> {
  const { save, tryOutput, progress } = context;
  if (junit !== undefined) await tryOutput(() => save('--junit', junit, renderJUnit(result)));
  if (markdown !== undefined)
    await tryOutput(async () => save('--markdown', markdown, await render(result, 'markdown', options)));
  for (const path of report) {
    await tryOutput(async () => {
      const links = await linksToRuns(result, directory, path);
      await saveReport(result, { flag: '--report', path }, context, { ...options, links });
      progress.note(`wrote ${path}`);
    });
  }
}

/** Writes one report. Without `format`, the file name selects CSV or HTML. */
export async function saveReport(
  result: Result,
  { flag, path, format = formatForFile(path, 'html') }: { flag: string; path: string; format?: OutputFormat },
  { save, stderr }: CommandContext,
  options: RenderOptions = {},
): Promise<void> {
  const warning = misnamedFileWarning(path, format);
  if (warning !== undefined) stderr.write(`etcdmark: ${warning}\n`);
  await save(flag, path, await renderOutput(result, format, options));
}

async function renderOutput(result: Result, format: OutputFormat, options: RenderOptions): Promise<string> {
  if (format === 'json') return jsonText(withHeadline(result));
  return format === 'csv' ? renderCsv(result) : render(result, format, options);
}

/** Links to the per-run reports in an assessment's directory, relative to the file `page`. */
export async function linksToRuns({ kind }: Result, directory: string | undefined, page: string): Promise<string[]> {
  const runs = kind === 'assessment' && directory !== undefined ? await runDirectoriesIn(directory) : [];
  const paths = runs.map((directory) => relative(dirname(page), join(directory, 'report.html')));
  return paths.map((path) => path.split('/').map(encodeURIComponent).join('/'));
}

/** Renders the result in `format`, and writes it to the --output file or to stdout. */
export async function printOrSave(
  result: Result,
  { json, format: given, output }: { json: boolean; format: OutputFormat; output: string | undefined },
  context: CommandContext,
  options: RenderOptions = {},
): Promise<void> {
  const { stdout, stderr, textOptions, tryOutput } = context;
  const format = json ? 'json' : given;
  if (output === undefined) return stdout.write(await renderOutput(result, format, { ...textOptions, ...options }));
  await tryOutput(async () => {
    await saveReport(result, { flag: '--output', path: output, format }, context, {
      ...textOptions,
      color: false,
      ...options,
    });
    stderr.write(`wrote ${output}\n`);
  });
}

/** Prints the path of an output, unless stdout is reserved for JSON. */
export function printPath(
  label: string,
  path: string,
  { json }: { readonly json: boolean },
  { stdout }: CommandContext,
): void {
  if (!json) stdout.write(`${label}: ${printable(path)}\n`);
}
