/** Tracks the files that a command reads, so that no output overwrites them. */
import { readdirSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { UsageError } from '../../common/base/errors.ts';
import type { CliContext } from '../../common/platform/process.ts';
import { attempt } from '../host/tree.ts';
import type { Option } from '../tasks/options.ts';

export interface Input {
  readonly path: string;
  /** If `path` is a directory, matches the files in it that are read. */
  readonly names?: RegExp;
}

/** Placeholders that mark an option as an input file. */
const FILE_PLACEHOLDERS = /\b(FILE|PROFILE|MODEL|BINARY|KUBECONFIG|SIDE)\b/;
/** Placeholders that mark a stored result. Only its JSON files are inputs, so its reports can be regenerated. */
const RESULT_PLACEHOLDERS = /\b(RUN|RUNS_DIR)\b/;
const PATH_VARIABLES = ['ETCDCTL_CACERT', 'ETCDCTL_CERT', 'ETCDCTL_KEY', 'KUBECONFIG'];

export function collectInputs(typed: ReadonlyMap<Option, readonly string[]>, env: CliContext['env']): Input[] {
  const optionInputs = [...typed].flatMap(([{ placeholder = '', writes }, texts]): Input[] => {
    if (writes === 'directory' || RESULT_PLACEHOLDERS.test(placeholder))
      return texts.map((path) => ({ path, names: /\.json$/ }));
    if (writes !== undefined || !FILE_PLACEHOLDERS.test(placeholder)) return [];
    return texts.flatMap((text) => [
      { path: text === '-' ? '/dev/stdin' : text, ...(placeholder === 'FILE' && { names: /./ }) },
      // Paths can be embedded in a value, as in `gp3,disk.json` or `./etcd cacert=ca.crt`.
      ...(/,|SIDE/.test(placeholder) ? text.split(/[\s,=]/).map((path) => ({ path })) : []),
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
