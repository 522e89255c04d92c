/** How commands hand a result to the user. */
import { answered, render, type Format, type RenderOptions, type Result } from '../report/index.ts';
import { toggle } from '../tasks/options.ts';
import { jsonText, type CommandContext } from './command.ts';

export const DETAILS_OPTION = toggle('--details', 'Show everything, not only the answer and its checks');

/** Without --details, a terminal gets the summary. */
export function extentOf({ details }: { readonly details: boolean }): RenderOptions {
  return { details, summary: !details };
}

/** As text, or with --json as it is. */
export async function print(
  result: Result,
  { json }: { readonly json: boolean },
  { stdout, progress, textOptions }: CommandContext,
  options: RenderOptions = {},
): Promise<void> {
  progress.done();
  stdout.write(json ? jsonText(answered(result)) : await render(result, 'text', { ...textOptions, ...options }));
}

/** In this format, to stdout or to the new file of --output. */
export async function printOrSave(
  result: Result,
  { json, format, output }: { json: boolean; format: Format; output: string | undefined },
  { stdout, stderr, textOptions, save }: CommandContext,
  options: RenderOptions = {},
): Promise<void> {
  const color = textOptions.color && output === undefined;
  const text = json ? jsonText(answered(result)) : await render(result, format, { ...textOptions, color, ...options });
  if (output === undefined) return void stdout.write(text);
  await save('--output', output, text);
  stderr.write(`wrote ${output}\n`);
}
