/**
 * Kubernetes lets a quoted string or a bracket continue at any indentation. YAML 1.2 does not, and the yaml package has no option
 * for it. Its lexer finds such values, and indenting them changes neither their content nor any line number.
 */
import { CST, Lexer } from 'yaml';
import { assertWithin, INPUT_LIMITS } from '../../../../common/base/input-limits.ts';

interface Span {
  readonly start: number;
  readonly end: number;
}

export function indentContinuations(text: string): string {
  let done = '';
  let rest = text;
  for (let span = findCutValue(rest); span !== undefined; span = findCutValue(rest)) {
    const before = rest.slice(0, span.start);
    const column = before.length - before.lastIndexOf('\n');
    const lines = rest.slice(span.start, span.end).split('\n');
    assertWithin(INPUT_LIMITS.expandedConfig, done.length + lines.length * column, 'the file');
    done += before + lines.join(`\n${' '.repeat(column)}`);
    rest = rest.slice(span.end);
  }
  return done + rest;
}

/** The first value that is longer as a document of its own, where indentation does not matter. */
function findCutValue(text: string): Span | undefined {
  for (const { start, end, isClosed } of flowValues(text)) {
    if (isClosed && text[end] !== '\n') continue;
    const [whole] = flowValues(text.slice(start));
    if (!whole?.isClosed) return undefined;
    if (start + whole.end > end) return { start, end: start + whole.end };
  }
  return undefined;
}

/** The outermost quoted strings and brackets. */
function* flowValues(text: string): Generator<Span & { readonly isClosed: boolean }> {
  let start = 0;
  let end = 0;
  let depth = 0;
  let isText = false;
  for (const token of new Lexer().lex(text)) {
    const type: string = isText ? '' : (CST.tokenType(token) ?? '');
    isText = type === 'scalar';
    if (depth === 0) start = end;
    if (!['scalar', 'doc-mode', 'flow-error-end'].includes(type)) end += token.length;
    if (/^flow-.*-start$/.test(type)) depth++;
    else if (/^flow-.*-end$/.test(type) && depth > 0) {
      const isClosed = type !== 'flow-error-end';
      depth = isClosed ? depth - 1 : 0;
      if (depth === 0) yield { start, end, isClosed };
    } else if (type.endsWith('quoted-scalar') && depth === 0) yield { start, end, isClosed: token.endsWith(token[0]!) };
  }
}
