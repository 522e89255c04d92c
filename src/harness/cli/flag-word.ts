/** Reads the name of a flag. */
import { nearest } from '../../common/base/errors.ts';

/** Splits an argument such as `--no-dry-run=1`. */
export function splitFlag(word: string): { flag: string; isNegated: boolean; value: string | undefined } {
  const [typed = '', value] = word.split(/=(.*)/s);
  const flag = typed.replace(/^--no-/, '--');
  return { flag, isNegated: flag !== typed, value };
}

/** The new name of each renamed option. The old name is an error. */
const RENAMED_OPTIONS = new Map([['workers', 'generators']]);

/** The name in `known` that was probably meant. The names are all flags, keys of `etcdmark.yaml`, or variables without their prefix. */
export function suggestOption(typed: string, known: readonly string[]): string | undefined {
  const toKey = (name: string): string => name.replace(/^--/, '').toLowerCase().replaceAll('_', '-');
  const renamed = RENAMED_OPTIONS.get(toKey(typed));
  return known.find((name) => toKey(name) === renamed) ?? nearest(typed, known);
}
