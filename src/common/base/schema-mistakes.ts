/** Default validation messages for users' files, used where the schema defines no custom message. */
import type { z } from 'zod';

const TYPES: Readonly<Record<string, string>> = {
  string: 'a text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'keys with values',
  record: 'keys with values',
};

const COUNTED: Readonly<Record<string, string>> = { string: ' characters', array: ' entries' };

/** An error map for the `error` option of Zod's `safeParse`. The message is printed after the key's name. */
export function mistakeText(issue: z.core.$ZodRawIssue): string {
  const { input } = issue;
  if (input === undefined) return 'missing';
  const wanted = wantedText(issue);
  if (isEmptyValue(input)) return issue.code === 'invalid_type' ? `is empty: write ${wanted}` : 'is empty';
  if (issue.code === 'unrecognized_keys') return `unknown key "${issue.keys.join('", "')}"`;
  const needsQuotes = issue.code === 'invalid_type' && issue.expected === 'string' && typeof input !== 'object';
  return wanted === undefined ? 'has a wrong value' : `write ${wanted}${needsQuotes ? ', in quotes' : ''}`;
}

/** Whether the user left a value empty. Null counts as empty, because YAML parses a key without a value as null. */
export function isEmptyValue(value: unknown): boolean {
  return value === null || value === '' || (Array.isArray(value) && value.length === 0);
}

function wantedText(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case 'invalid_type':
      return TYPES[issue.expected] ?? 'a value';
    case 'invalid_value':
      return issue.values.map(String).join(' or ');
    case 'too_small':
      return `${issue.inclusive === false ? 'more than' : 'at least'} ${issue.minimum}${COUNTED[issue.origin] ?? ''}`;
    case 'too_big':
      return `${issue.inclusive === false ? 'less than' : 'at most'} ${issue.maximum}${COUNTED[issue.origin] ?? ''}`;
    case 'invalid_format':
      return typeof issue['prefix'] === 'string' ? `a text that begins with ${issue['prefix']}` : undefined;
    default:
      return undefined;
  }
}
