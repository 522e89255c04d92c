/** Reads the YAML that users write. */
import { isNode, isScalar, Lexer, LineCounter, parseDocument, Parser, visit, type Document, type Scalar } from 'yaml';
import { errorMessage, firstLine, UsageError } from '../base/errors.ts';
import { assertWithin, INPUT_LIMITS, type InputLimit } from '../base/input-limits.ts';
import { mayBeThousands } from '../base/units.ts';
import { readUserText } from './user-file.ts';

/** The data of a YAML or JSON file, as `parseYamlAsText` gives it. Throws UsageError. */
export function readUserYaml(path: string, what: string): unknown {
  return parseYamlAsText(readUserText(path, what, INPUT_LIMITS.yamlFile), path);
}

/**
 * Parses YAML. An ambiguous number such as `20.000` stays a string for `parseQuantity` to interpret. `name` identifies
 * the input in errors, and `partLimit` limits the entries under each top-level key. Throws UsageError.
 */
export function parseYaml(written: string, name: string, partLimit?: InputLimit): unknown {
  return parseWith(
    (node) => (mayBeThousands(node.source ?? '') ? scalarText(node) : node.value),
    written,
    name,
    partLimit,
  );
}

/** Like `parseYaml`, but numbers and booleans keep their text, so `0123`, `1.10` and `True` stay as they were written. */
export function parseYamlAsText(written: string, name: string): unknown {
  return parseWith(scalarText, written, name);
}

/** Like `parseYamlAsText`, but each value is a literal that another parser reads with its original type, such as `1` or `"1"`. */
export function parseYamlLiterals(written: string, name: string): unknown {
  const literal = ({ type, tag, source = '' }: Scalar): string =>
    type === 'PLAIN' && !tag?.endsWith(':str') && /^[\w.+~-]*$/.test(source) ? source || '~' : JSON.stringify(source);
  return parseWith((node, isKey) => (isKey ? scalarText(node) : literal(node)), written, name);
}

function scalarText({ value, source }: Scalar): unknown {
  return typeof value === 'number' || typeof value === 'boolean' ? source : value;
}

function parseWith(
  convert: (node: Scalar, isKey: boolean) => unknown,
  written: string,
  name: string,
  partLimit?: InputLimit,
): unknown {
  if (written.trimStart().startsWith('```')) throw new UsageError(`${name} is Markdown: remove the lines with \`\`\``);
  // Text copied from a web page can contain non-breaking spaces where YAML needs regular spaces.
  const text = written.replace(/^[ \u00a0-]*(?:[\w.-]+:[ \u00a0]+)?/gm, (start) => start.replaceAll('\u00a0', ' '));
  assertYamlWithinLimits(text, name, partLimit);
  try {
    const lineCounter = new LineCounter();
    const document = parseDocument(text, { lineCounter, uniqueKeys: false, merge: true });
    assertNoSplitNumber(document, text, lineCounter);
    assertNoBareBracket(document, text, lineCounter);
    if (document.errors[0] !== undefined) throw document.errors[0];
    visit(document, {
      Scalar: (place, node) => {
        node.value = convert(node, place === 'key');
      },
      Alias: (_, { source }, parents) => {
        // An anchor that contains itself nests without end.
        if (parents.some((parent) => isNode(parent) && parent.anchor === source))
          assertWithin(INPUT_LIMITS.depth, Infinity, name);
      },
    });
    assertUniqueKeys(document, lineCounter);
    return document.toJS({ maxAliasCount: INPUT_LIMITS.aliases.max });
  } catch (error) {
    if (error instanceof UsageError) throw error;
    if (errorMessage(error).startsWith('Excessive alias count')) assertWithin(INPUT_LIMITS.aliases, Infinity, name);
    throw new UsageError(`${name} is not valid YAML: ${firstLine(error)}`);
  }
}

/** Checks depth and size before the document is built, because building it is recursive and allocates for each key. */
function assertYamlWithinLimits(text: string, name: string, partLimit: InputLimit | undefined): void {
  const parser = new Parser();
  for (const token of new Lexer().lex(text)) {
    Array.from(parser.next(token));
    const open = parser.stack.filter((one) => 'items' in one);
    assertWithin(INPUT_LIMITS.depth, open.length, name);
    const last = open.at(-1);
    const isMapping = last?.type === 'block-map' || (last?.type === 'flow-collection' && last.start.source === '{');
    if (isMapping) assertWithin(INPUT_LIMITS.mapping, last.items.length, name);
    // Do not count the parser's last item, which may hold only a comment or whitespace.
    if (partLimit && open[1]) assertWithin(partLimit, open[1].items.length - 1, name);
  }
}

/** Rejects duplicate keys. The yaml package's own check is quadratic, and takes seconds for a large mapping. */
function assertUniqueKeys(document: Document, lines: LineCounter): void {
  visit(document, {
    Map: (_, { items }) => {
      const firstLines = new Map<unknown, number>();
      for (const key of items.map((pair) => pair.key).filter(isScalar)) {
        const { line, col } = lines.linePos(key.range?.[0] ?? 0);
        // Each merge key is a symbol of its own.
        const name = typeof key.value === 'symbol' ? key.source : key.value;
        const first = firstLines.get(name);
        if (first !== undefined) {
          throw new Error(
            `the key ${JSON.stringify(key.source)} at line ${line}, column ${col} is already set at line ${first}: merge the two entries, or remove one`,
          );
        }
        firstLines.set(name, line);
      }
    },
  });
}

/** Explains a syntax error such as that in `{ name: a[b] }`, where the bracket starts a list. */
function assertNoBareBracket({ errors: [error] }: Document, text: string, lines: LineCounter): void {
  const at = error?.pos[0] ?? 0;
  if (!/^\w\[$/.test(text.slice(at - 1, at + 1))) return;
  throw new Error(`a bracket splits a value at line ${lines.linePos(at).line}: put the value in quotes, as in "a[b]"`);
}

/**
 * Rejects a number split at its thousands separator: YAML parses `{ count: 20,000 }` as `count: 20` and a key `000`.
 */
function assertNoSplitNumber(document: Document, text: string, lines: LineCounter): void {
  visit(document, {
    Pair: (_, { key, value }) => {
      const at = isScalar(key) && value === null ? key.range?.[0] : undefined;
      if (at === undefined || !/\d,\d/.test(text.slice(at - 2, at + 1))) return;
      throw new Error(`a comma splits a number at line ${lines.linePos(at).line}: put the value in quotes`);
    },
  });
}
