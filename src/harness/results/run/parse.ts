import type { z } from 'zod';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { mistakeText } from '../../../common/base/schema-mistakes.ts';
import { type Probe, PROBE_SCHEMA_VERSION, ProbeSchema, type Warning } from './probe.ts';
import { type Run, RUN_SCHEMA_VERSION, RunSchema } from './run.ts';

export type JsonObject = { readonly [key: string]: unknown };

interface Format<T> {
  readonly kind: string;
  readonly version: number;
  readonly schema: z.ZodType<T>;
}

/** Whether the caller fills in this field, so that the document may lack it. `holder` is the `kind` of its object, or else that object's key. */
type IsFilledIn = (holder: string, field: string) => boolean;

const RUN: Format<Run> = { kind: 'run', version: RUN_SCHEMA_VERSION, schema: RunSchema };
const PROBE: Format<Probe> = { kind: 'probe', version: PROBE_SCHEMA_VERSION, schema: ProbeSchema };

/**
 * Reads a Run from JSON text, or from the output of `parseJson`. `name`, such as the file path, identifies it in errors.
 * Throws OperationError for a truncated Run, and UsageError for anything else that is not a valid Run of a known version.
 */
export function parseRun(json: string | JsonObject, name: string, isFilledIn?: IsFilledIn): Run {
  return parseDocument(json, name, RUN, isFilledIn);
}

/** Parses a Probe. Throws the same errors as `parseRun`. */
export function parseProbe(json: string | JsonObject, name: string, isFilledIn?: IsFilledIn): Probe {
  return parseDocument(json, name, PROBE, isFilledIn);
}

/**
 * Serializes a Run with its keys in schema order, so the output is deterministic. A Run that fails validation is
 * written as is, so that a bug does not lose a measurement.
 */
export function serializeRun(run: Run): string {
  return JSON.stringify(RunSchema.safeParse(run).data ?? run, null, 1) + '\n';
}

/** Serializes a Probe, like `serializeRun`. */
export function serializeProbe(probe: Probe): string {
  return JSON.stringify(ProbeSchema.safeParse(probe).data ?? probe, null, 1) + '\n';
}

/** A warning if the document fails schema validation; undefined if it is valid. */
export function schemaWarning(document: Run | Probe): Warning | undefined {
  const { error } = (document.kind === 'run' ? RunSchema : ProbeSchema).safeParse(document);
  if (error === undefined) return undefined;
  const text = `this ${document.kind} contains an unexpected value (${formatSchemaError(error)}); all other values are valid. Please report this as a bug`;
  return { code: 'document-fault', text };
}

export function parseDocument<T>(
  json: string | JsonObject,
  name: string,
  format: Format<T>,
  isFilledIn?: IsFilledIn,
): T {
  const document = typeof json === 'string' ? parseJson(json, name, format.kind) : json;
  if (document['kind'] !== format.kind) {
    const kind = typeof document['kind'] === 'string' ? `a ${document['kind']} document` : 'other JSON';
    throw new UsageError(`${name} is not a ${format.kind} document but ${kind.slice(0, 60)}`);
  }
  const version = document['schemaVersion'];
  if (typeof version !== 'number' || !Number.isInteger(version) || version < 1) {
    throw new UsageError(`${name} is not a ${format.kind} document: schemaVersion must be a positive whole number`);
  }
  if (version > format.version) {
    throw new UsageError(
      `${name} has version ${version} of the ${format.kind} document, but this etcdmark reads only up to version ${format.version}; use a newer etcdmark`,
    );
  }
  const result = format.schema.safeParse(document, { error: mistakeText });
  if (result.success) return result.data;
  const issues = result.error.issues.filter(({ path }) => !isFilledIn || !isLeftOut(document, path, isFilledIn));
  if (issues.length === 0) return document as T;
  throw new UsageError(`${name} is not a valid ${format.kind} document: ${formatSchemaError({ issues })}`);
}

function isLeftOut(document: JsonObject, path: readonly PropertyKey[], isFilledIn: IsFilledIn): boolean {
  const keys = path.map(String);
  const field = keys.pop() ?? '';
  const holder = keys.reduce((parent, key) => (parent[key] ?? {}) as JsonObject, document);
  const kind = typeof holder['kind'] === 'string' ? holder['kind'] : (keys.at(-1) ?? '');
  return holder[field] === undefined && isFilledIn(kind, field);
}

/** Parses a JSON object without validating it. `kind` is the kind of document that errors say was expected. */
export function parseJson(text: string, name: string, kind: string): JsonObject {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw invalidJsonError(text.trim(), name, kind);
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new UsageError(`${name} is not a ${kind} document: it is not a JSON object`);
  }
  return value as JsonObject;
}

function invalidJsonError(text: string, name: string, kind: string): Error {
  if (text === '') return new UsageError(`${name} is empty; a ${kind} document was expected`);
  if (text.startsWith('{')) {
    const end = objectEnd(text, 0);
    if (end === undefined)
      return new OperationError(`${name} is truncated: the end of the ${kind} document is missing`);
    if (end === text.indexOf('\n') && text[end + 1] === '{') {
      return new UsageError(`${name} has one result on each line: save one of the lines to a file, and use that`);
    }
  }
  return new UsageError(`${name} is not a ${kind} document: it is not JSON`);
}

/** The end offset of the JSON object that begins at `start`, valid or not. Undefined if the text is truncated. */
export function objectEnd(text: string, start: number): number | undefined {
  let depth = 0;
  let isInString = false;
  for (let at = start; at < text.length; at++) {
    const character = text[at];
    if (character === '\\') at++;
    else if (character === '"') isInString = !isInString;
    else if (!isInString && character === '{') depth++;
    else if (!isInString && character === '}' && --depth === 0) return at + 1;
  }
  return undefined;
}

/** The first error in one line, and how many more there are. */
function formatSchemaError(error: Pick<z.ZodError, 'issues'>): string {
  const [first] = error.issues;
  if (first === undefined) return 'invalid';
  const path = first.path.map(String).join('.');
  const text = first.message.charAt(0).toLowerCase() + first.message.slice(1);
  const more = error.issues.length > 1 ? ` (and ${error.issues.length - 1} more)` : '';
  return `${path === '' ? '' : `${path}: `}${text}${more}`.replaceAll(/[\n\r]+/g, ' ');
}
