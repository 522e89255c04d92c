/** The usual reasons why etcd 3.4 to 3.7 refuse a file. They explain etcd's message, and replace it for the bundled server. */
import { parseGoDurationMs } from '../../../../common/base/duration.ts';
import { parseFlags } from './command.ts';
import type { EtcdConfig } from './config.ts';
import { flagName } from './etcd-yaml.ts';
import { isDuration, isTuning, variableSetting } from './setting-names.ts';

export function findCommonRefusal({
  literals = {},
  args = [],
  variables = [],
  uncertain = [],
}: EtcdConfig): string | undefined {
  const flags = new Map(parseFlags(args));
  const conflicts = variables.filter(([name]) => flags.has(variableSetting(name)) && !uncertain.includes(name));
  return [
    ...Object.entries(literals).flatMap(([key, literal]) => findWrongType(key, String(literal)) ?? []),
    ...conflicts.map(([name]) => `${name} and --${variableSetting(name)} must not both be set`),
    ...args.flatMap((word, i) =>
      /^(true|false)$/.test(word) ? `a boolean flag needs an equals sign: ${args[i - 1]}=${word}` : [],
    ),
    ...args.flatMap((word) =>
      /^[\w-]+-(bytes|count|limit|interval|timeout)=$/.test(word) ? `${word} needs a value` : [],
    ),
  ][0];
}

function findWrongType(key: string, literal: string): string | undefined {
  if (key === 'auto-compaction-retention')
    return /^\d+$/.test(literal) ? `${key} must be a quoted string, not a number` : undefined;
  if (isDuration(key) && /[smh]"?$/.test(literal)) {
    const ms = parseGoDurationMs(literal.replaceAll('"', ''));
    return `${key} must be a number of nanoseconds${ms === undefined ? '' : `: write ${Math.round(ms * 1e6)}`}`;
  }
  return isTuning(flagName(key)) && /^"(\d+|true|false)"$/.test(literal) ? `${key} must not be quoted` : undefined;
}
