/**
 * Profile parameters. `$NAME` must be an entire value, and is substituted before the profile is validated. The key that
 * uses it therefore determines the valid values and units, and nothing is evaluated.
 */
import * as z from 'zod';
import { NameSchema } from './schema.ts';
import { isRecord } from '../../common/base/defined.ts';

const DefaultSchema = z.union([z.string(), z.number()], { error: 'must be a number or a string, such as 200 or 20s' });

export const ParametersSchema = z.record(
  NameSchema,
  z.strictObject({
    /** If there is no default, keys that use the parameter are omitted until it is set. */
    default: DefaultSchema.optional(),
    /** Conditional defaults, keyed by another parameter's setting as `NAME=VALUE`. */
    defaultWith: z.record(z.string(), DefaultSchema).optional(),
    description: z.string(),
  }),
);

type Path = readonly PropertyKey[];

/** A validation error. `path` is its location in the YAML document. */
export interface ProfileError {
  readonly path: Path;
  readonly text: string;
}

export const REFERENCE = /^\$(?:([\w-]+)|\{([\w-]+)\})$/;
/** Free-text keys, in which parameters are not substituted. */
const FREE_TEXT_KEYS: readonly unknown[] = ['description', 'leavesOut', 'source'];

interface Substitution {
  readonly data: unknown;
  readonly mistakes: readonly ProfileError[];
  /** The parameter that was substituted at each dot-separated path. */
  readonly names: ReadonlyMap<string, string>;
}

/** Replaces each `$NAME` by its value in `set`, or else by its default. */
export function substituteParameters(written: unknown, set: Readonly<Record<string, string>>): Substitution {
  const names = new Map<string, string>();
  const mistakes: ProfileError[] = [];
  if (!isRecord(written)) return { data: written, mistakes, names };
  const mistake = (path: Path, text: string): void => void mistakes.push({ path, text: `${path.join('.')}: ${text}` });
  const declared = new Map(Object.entries(isRecord(written['parameters']) ? written['parameters'] : {}));
  const used = new Set<string>();
  const fillText = (text: string, path: Path): unknown => {
    const [, bare, name = bare] = REFERENCE.exec(text.trim()) ?? [];
    if (name !== undefined && declared.has(name)) {
      names.set(path.join('.'), name);
      used.add(name);
      const defaultValue = resolveDefault(declared.get(name), set);
      return Object.hasOwn(set, name) ? withImpliedUnit(set[name]!, defaultValue, path) : defaultValue;
    }
    const within = [...declared.keys()].find((known) => text.includes(`$${known}`) || text.includes(`\${${known}}`));
    if (name !== undefined) {
      const others = declared.size === 0 ? '' : `, or use ${[...declared.keys()].join(', ')}`;
      mistake(path, `unknown parameter "${name}": add it under parameters${others}`);
    } else if (within !== undefined) {
      used.add(within);
      mistake(path, `a parameter must be the entire value: use $${within} on its own, and put the unit in its default`);
    }
    return text;
  };
  const fill = (value: unknown, path: Path): unknown => {
    if (path[0] === 'parameters') return value;
    if (typeof value === 'string') return FREE_TEXT_KEYS.includes(path.at(-1)) ? value : fillText(value, path);
    if (Array.isArray(value)) return value.map((each, i) => fill(each, [...path, i]));
    if (!isRecord(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, fill(each, [...path, key])]));
  };
  const data = fill(written, []);
  // A misspelled reference also leaves its parameter unused, so report only the first problem.
  const unused = mistakes.length > 0 ? [] : [...declared.keys()].filter((name) => !used.has(name));
  for (const name of unused)
    mistake(['parameters', name], `unused parameter: use $${name} as a value, or remove the parameter`);
  for (const [name, declaration] of declared) {
    for (const condition of Object.keys(conditionalDefaults(declaration))) {
      if (declared.has(/^(.+?)=./.exec(condition)?.[1] ?? '')) continue;
      mistake(
        ['parameters', name, 'defaultWith', condition],
        'the key must be NAME=VALUE, where NAME is another parameter',
      );
    }
  }
  if (declared.size === 0 && 'whenSet' in written) mistake(['whenSet'], 'requires at least one entry under parameters');
  return { data, mistakes, names };
}

function conditionalDefaults(declaration: unknown): Record<string, unknown> {
  return isRecord(declaration) && isRecord(declaration['defaultWith']) ? declaration['defaultWith'] : {};
}

function resolveDefault(declaration: unknown, set: Readonly<Record<string, string>>): unknown {
  const conditions = Object.entries(set).map(([name, value]) => `${name}=${value.trim()}`);
  const special = Object.entries(conditionalDefaults(declaration)).find(([condition]) =>
    conditions.includes(condition),
  );
  return special?.[1] ?? (isRecord(declaration) ? declaration['default'] : undefined);
}

/**
 * Appends `/s` to a bare number that is used as a `rate`, or whose default is in `/s`. Durations and sizes need an
 * explicit unit.
 */
function withImpliedUnit(typed: string, defaultValue: unknown, path: Path): string {
  const isRate = typeof defaultValue === 'string' ? defaultValue.endsWith('/s') : path.at(-1) === 'rate';
  return isRate && /^[\d.,_ ]+k?$/i.test(typed) ? `${typed.trim()}/s` : typed.trim();
}
