/** The --label option. */
import { UsageError } from '../../../../common/base/errors.ts';
import { listOption, type ValueKind } from './options.ts';

export function pairs(example: string): ValueKind<readonly [string, string]> {
  return {
    placeholder: 'NAME=VALUE',
    pairsOf: 'text',
    parse: (value, flag) => {
      const [, name, pairValue] = /^([^=]+)=(.+)$/s.exec(value) ?? [];
      if (name !== undefined && pairValue !== undefined) return [name, pairValue];
      throw new UsageError(`${flag}: '${value}' is not NAME=VALUE, such as ${example}`);
    },
  };
}

export const label = pairs('rack=3');

export const LABEL_OPTION = listOption('--label', label, 'Add a label to the result and its reports, such as rack=3');
