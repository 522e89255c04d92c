/** Applies the rules that options declare. A task rejects conflicts, and the command line warns about unused options. */
import { UsageError } from '../../../../common/base/errors.ts';
import { splitList } from '../../../../common/base/units.ts';
import type { TaskContext } from '../context.ts';
import { givenFlags, isPositional, type Option, type OptionTable, type Rule } from './options.ts';

/** The values of the options that are set, by flag. */
type Given = ReadonlyMap<string, unknown>;
type RawValues = ReadonlyMap<Option, readonly string[]>;

export interface Presets extends Pick<TaskContext, 'presetFlags'> {
  /** The source of each setting that cannot be meant for another command, by flag. */
  readonly ownSettings?: ReadonlyMap<string, string>;
}

const OUTPUT_FLAGS = ['--quiet', '--verbose', '--color', '--debug', '--force'];

function declaredRules(options: readonly Option[]): (Rule & { readonly owner: string })[] {
  return options.flatMap(({ flag, rules = [] }) => rules.map((rule) => ({ ...rule, owner: flag })));
}

const exemptions = (rule: Rule): readonly string[] => rule.usedWith ?? rule.requires ?? rule.without ?? [];

/** The given flags that a rule of the option `owner` objects to. */
function offendingFlags(owner: string, rule: Rule, given: Given): string[] {
  const isMet = (condition: string): boolean => {
    const [flag = '', value] = condition.split(' ');
    return given.has(flag) && (value === undefined || String(given.get(flag)).toLowerCase() === value);
  };
  if (!isMet(rule.with ?? owner) || exemptions(rule).some(isMet)) return [];
  if (rule.withSeveral && splitList(String(given.get(owner))).length < 2) return [];
  const { ignoresAllBut } = rule;
  if (ignoresAllBut) return [...given.keys()].filter((flag) => flag !== owner && !ignoresAllBut.includes(flag));
  return (rule.ignores ?? rule.overrides ?? rule.excludes ?? [owner]).filter((flag) => given.has(flag));
}

/** Returns the arguments without overridden settings. Throws UsageError for the first conflict. */
export function resolveConflicts<Arguments extends object>(
  table: OptionTable,
  original: Arguments,
  { presetFlags = [], onOverridden }: Pick<TaskContext, 'presetFlags' | 'onOverridden'>,
): Arguments {
  const rules = declaredRules(Object.values(table));
  const names = new Map(Object.entries(table).map(([name, { flag }]) => [flag, name]));
  const resolved = { ...original } as Record<string, unknown>;
  const overriding = rules.filter((rule) => rule.overrides);
  for (const { owner, ...rule } of [...overriding, ...rules.filter(({ excludes, requires }) => excludes ?? requires)]) {
    const args = rule.overrides ? resolved : (original as typeof resolved);
    if (rule.when?.(args, presetFlags) === false) continue;
    const given = new Map(givenFlags(table, args, ...names.values()).map((flag) => [flag, args[names.get(flag)!]]));
    for (const flag of offendingFlags(owner, rule, given)) {
      const name = names.get(flag)!;
      if (rule.overrides && presetFlags.includes(flag)) {
        resolved[name] = table[name]!.read([]);
        onOverridden?.(flag, owner);
      } else if (rule.error) throw new UsageError(rule.error(flag, args));
      else if (rule.requires) throw new UsageError(`${flag} requires ${formatConditions(rule.requires)}`);
      else throw new UsageError(`${owner} and ${flag} cannot be combined: remove one of them`);
    }
  }
  return resolved as Arguments;
}

/** One warning for each reason why options have no effect, except for settings that other commands share. */
export function unusedOptionWarnings(texts: RawValues, { presetFlags = [], ownSettings }: Presets = {}): string[] {
  const enabled = [...texts].filter(
    ([{ placeholder, read }, typed]) => typed.length > 0 && (placeholder !== undefined || read(typed) !== false),
  );
  const given = new Map(enabled.map(([{ flag }, typed]) => [flag, typed[0]]));
  const rules = declaredRules([...texts.keys()]);
  const findReason = (option: Option): string | undefined => {
    const broken = rules.filter((rule) =>
      offendingFlags(rule.owner, rule, given).includes(option.shortFor ?? option.flag),
    );
    const ignoring = broken.find((rule) => rule.ignores ?? rule.ignoresAllBut);
    const usedWith = broken.find((rule) => rule.usedWith)?.usedWith;
    if (ignoring === undefined) return usedWith && `without ${formatConditions(usedWith)}`;
    const reason = `with ${ignoring.withSeveral ? 'more than one ' : ''}${formatConditions([ignoring.with ?? ignoring.owner])}`;
    return ignoring.without ? `${reason} and without ${formatConditions(ignoring.without)}` : reason;
  };
  const unused = new Map<string, string[]>();
  for (const [option, typed] of enabled) {
    const isOnlyShorthand = enabled.filter(([{ shortFor }]) => shortFor === option.flag).length === typed.length;
    const reason = isOnlyShorthand ? undefined : findReason(option);
    const isPreset = presetFlags.includes(option.flag);
    const source = isPreset ? ownSettings?.get(option.flag) : undefined;
    if (reason === undefined || (isPreset && source === undefined) || OUTPUT_FLAGS.includes(option.flag)) continue;
    const name = isPositional(option) ? typed.join(' ') : option.flag;
    unused.getOrInsert(reason, []).push(source === undefined ? name : `${name} (set in ${source})`);
  }
  return [...unused].map(([why, names]) => `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} not used ${why}`);
}

/** The NAME=VALUE options in which a later value replaces an earlier one of the same name. */
const LAST_VALUE_WINS = ['--label', '--rule-label', '--limit', '--what-if'];

export function repeatedNameWarnings(texts: RawValues): string[] {
  return [...texts]
    .filter(([{ flag }]) => LAST_VALUE_WINS.includes(flag))
    .flatMap(([{ flag, isCommaSeparated }, typed]) => {
      const pairs = new Set(isCommaSeparated ? typed.flatMap((text) => splitList(text)) : typed);
      const seen = new Set<string>();
      const repeated = [...pairs]
        .flatMap((pair) => /^[^=]+(?==)/.exec(pair)?.[0] ?? [])
        .filter((name) => seen.has(name) || !seen.add(name));
      return [...new Set(repeated)].map((name) => `${flag} sets ${name} more than once: only the last value is used`);
    });
}

function formatConditions(conditions: readonly string[]): string {
  return conditions.map((text) => (text.startsWith('--') ? text : (text.split(' ')[1] ?? `a ${text}`))).join(' or ');
}
