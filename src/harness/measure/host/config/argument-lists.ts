/** Splits the argument lists of other programs, so that each flag is compared and accepted on its own. */
import { asList, type Entry } from './config.ts';

/** The suffix of the entry that holds a whole list whose order can matter. */
export const ORDER = '[order]';

const RANCHER_LIST = /^[a-z-]+-(arg|extra-env)\+?$|^control-plane-resource-(requests|limits)\+?$/;
const FEATURE_GATES = /feature-gates[+-]?(\]|\]\.value)?$/;
/** k3s also has `+=` and `-=`. A word without dashes or a value can be a secret. */
const FLAG = /^(?:--|(?=[\w.+-]+=[^=]))([\w.-]{1,100}\+?)(?:[= ](.*))?$/s;
const KERNEL_FLAG = /^([\w.-]{1,100})(?:=(.*))?$/s;
/** In a container's command, any other word can be a secret value. */
const DASHED_FLAG = /^--([\w.-]{1,100})=(.*)$/s;

/** Names each flag as in `kubelet-arg[max-pods]`. Returns undefined if the value is no argument list. */
export function splitArguments(value: unknown, name: string): Entry[] | undefined {
  const items = asList(value);
  if (items.length === 0 || !items.every((item) => typeof item === 'string')) return undefined;
  const split = (words: readonly string[], pattern: RegExp): Entry[] =>
    words.map((word) => {
      const [, flag, text = 'true'] = pattern.exec(word.trim()) ?? [];
      return flag === undefined ? [`${name}[other arguments]`, word] : [`${name}[${flag}]`, text];
    });
  if (FEATURE_GATES.test(name)) return split(items.join().split(','), /^(\w{1,100})\s*=\s*(.*)$/s);
  if (RANCHER_LIST.test(name)) return split(items, FLAG);
  if (!/\.(command|args|extraKernelArgs)$/.test(name)) return undefined;
  return [
    ...split(items, name.endsWith('KernelArgs') ? KERNEL_FLAG : DASHED_FLAG),
    [name + ORDER, JSON.stringify(value)],
  ];
}
