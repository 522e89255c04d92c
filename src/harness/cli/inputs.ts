/** Tracks the files that a command reads, so that no output overwrites them. */
import { readdirSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { UsageError } from '../../common/base/errors.ts';
import type { CliContext } from '../../common/platform/process.ts';
import { attempt } from '../measure/host/tree.ts';
import type { Option } from '../measure/setup/options/options.ts';

export interface Input {
  readonly path: string;
  /** If `path` is a directory, matches the files in it that are read. */
  readonly names?: RegExp;
}

const PATH_VARIABLES = ['ETCDCTL_CACERT', 'ETCDCTL_CERT', 'ETCDCTL_KEY', 'KUBECONFIG'];

export function collectInputs(typed: ReadonlyMap<Option, readonly string[]>, env: CliContext['env']): Input[] {
  const optionInputs = [...typed].flatMap(([{ reads, writes }, texts]): Input[] => {
    if (writes === 'directory' || reads === 'result') return texts.map((path) => ({ path, names: /\.json$/ }));
    if (reads === undefined) return [];
    return texts.flatMap((text) => [
      { path: text === '-' ? '/dev/stdin' : text, ...(reads === 'tree' && { names: /./ }) },
      ...(reads === 'embedded' ? text.split(/[\s,='"]/).map((path) => ({ path })) : []),
    ]);
  });
  return [
    ...optionInputs,
    ...PATH_VARIABLES.flatMap((name) => env[name]?.split(delimiter) ?? []).map((path) => ({ path })),
  ];
}

/**
 * Throws UsageError if `output` is one of the inputs. Compares inodes, to see through links and different spellings of
 * a path.
 */
export function assertNotAnInput(flag: string, output: string, inputs: readonly Input[]): void {
  const target = attempt(() => statSync(output, { bigint: true }));
  if (target?.isFile() !== true) return;
  const visit = (path: string, names: RegExp | undefined, above: readonly string[]): void => {
    const facts = attempt(() => statSync(path, { bigint: true }));
    if (facts?.dev === target.dev && facts.ino === target.ino && (above.length === 0 || names?.test(path) === true)) {
      throw new UsageError(`${flag} ${output} would overwrite the input ${path}: choose another file`);
    }
    const id = `${facts?.dev}:${facts?.ino}`;
    if (names === undefined || facts?.isDirectory() !== true || above.includes(id)) return;
    for (const name of attempt(() => readdirSync(path)) ?? []) visit(join(path, name), names, [...above, id]);
  };
  for (const { path, names } of inputs) visit(path, names, []);
}
