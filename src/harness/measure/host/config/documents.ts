/** Splits a configuration file into its YAML documents. Errors quote no values, because such files hold tokens and keys. */
import { Lexer, parseDocument } from 'yaml';
import { errorMessage, UsageError } from '../../../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS } from '../../../../common/base/input-limits.ts';
import { parseYamlAsText, parseYamlLiterals } from '../../../../common/platform/user-yaml.ts';
import { asList, asMapping, asText, BrokenFileError, type Detail, type Mapping } from './config.ts';
import { indentContinuations } from './continuations.ts';

/** The items of a list count as documents, and so does the configuration in the ConfigMap kubeadm-config. */
export function parseDocuments(text: string): Mapping[] {
  let linesBefore = 0;
  const parts = splitParts(text).map((part) => {
    const data = parsePart(part, linesBefore);
    linesBefore += part.split('\n').length - 1;
    return data;
  });
  assertExpandedSize(parts);
  const documents = parts.flatMap(unwrap);
  assertWithin(INPUT_LIMITS.configDocuments, documents.length, 'the file');
  return documents;
}

/** The first document, as `parseYamlLiterals` gives it. */
export function parseFirstLiterals(text: string): Mapping {
  const parts = splitParts(text).map((part) => parseYamlLiterals(part, 'the file'));
  return asMapping(parts.find((part) => typeof part === 'object' && part !== null));
}

/**
 * Lists the merged values whose keys are also set before the `<<`. YAML ignores them, but the parser of Kubernetes and etcd lets
 * them win. Source: go-yaml v2, decode.go. The text must have passed `parseDocuments`.
 */
export function listAmbiguousMerges(text: string): Detail[] {
  const merged = (sources: unknown): [string, unknown][] =>
    asList(sources).flatMap((source) => [...Object.entries(asMapping(source)), ...merged(asMapping(source)['<<'])]);
  const find = (value: unknown): Detail[] => {
    if (typeof value !== 'object' || value === null) return [];
    const keys = Object.keys(value);
    const earlier = new Set(keys.slice(0, keys.indexOf('<<')));
    const own = merged(asMapping(value)['<<'])
      .filter(([key]) => earlier.has(key))
      .map(([key, inner]) => ({ name: `merged value of ${key}`, value: asText(inner) }));
    return [...own, ...Object.values(value).flatMap(find)];
  };
  const parts = splitParts(text)
    .filter((part) => /<< *:/.test(part))
    .map((part): unknown => parseDocument(part, { schema: 'failsafe', uniqueKeys: false }).toJS({ maxAliasCount: -1 }));
  assertExpandedSize(parts);
  return parts.flatMap(find);
}

function splitParts(written: string): string[] {
  const text = indentContinuations(written);
  const parts = text.replace(/^%YAML .*/gm, '').split(/^(?=---(?:\s|$))/m);
  assertWithin(INPUT_LIMITS.configDocuments, parts.length, 'the file');
  let previous = '';
  let values = 0;
  for (const token of new Lexer().lex(text)) {
    // YAML would read an unquoted placeholder as nested mappings.
    if (token === '{' && previous === '{') throw new UsageError('not valid YAML');
    if (['-', ',', ':'].includes(token)) assertWithin(INPUT_LIMITS.configValues, ++values, 'the file');
    previous = token;
  }
  return parts;
}

function unwrap(part: unknown): Mapping[] {
  if (typeof part === 'string') return [{ text: part }];
  if (part === null || Array.isArray(part)) return asList(part).flatMap(unwrap);
  const document = asMapping(part);
  if (Array.isArray(document['items'])) return [...unwrap(document['items']), { ...document, items: undefined }];
  const { ClusterConfiguration: embedded, ...data } = asMapping(document['data']);
  return typeof embedded === 'string' ? [...parseDocuments(embedded), { ...document, data }] : [document];
}

/** Each value counts with its path, and once for each alias that leads to it. */
function assertExpandedSize(parts: readonly unknown[]): void {
  let values = 0;
  let bytes = 0;
  const count = (value: unknown, pathBytes: number, depth: number): void => {
    bytes += pathBytes + (typeof value === 'string' ? value.length : 0);
    assertWithin(INPUT_LIMITS.expandedConfig, bytes, 'the file');
    assertWithin(INPUT_LIMITS.configValues, ++values, 'the file');
    assertWithin(INPUT_LIMITS.depth, depth, 'the file');
    if (typeof value !== 'object' || value === null) return;
    for (const [key, inner] of Object.entries(value)) count(inner, pathBytes + key.length, depth + 1);
  };
  for (const part of parts) count(part, 0, 0);
}

function parsePart(text: string, linesBefore: number): unknown {
  try {
    return parseYamlAsText(text, 'the file');
  } catch (error) {
    const message = errorMessage(error);
    if (!message.includes('not valid YAML')) throw error;
    const problem =
      /the key "[\w+-]+"/.exec(message)?.[0].concat(' is set twice') ??
      (message.includes('Tabs') ? 'YAML does not allow the tab' : 'not valid YAML');
    const line = /at line (\d+)/.exec(message)?.[1];
    throw new BrokenFileError(line === undefined ? problem : `${problem} at line ${linesBefore + Number(line)}`);
  }
}
