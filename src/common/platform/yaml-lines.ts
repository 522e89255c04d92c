/** Finds the line number of a validation error in a YAML file. */
import { isMap, isNode, isScalar, LineCounter, parseDocument } from 'yaml';
import { MistakeError, UsageError } from '../base/errors.ts';

/** Returns the line number of the value at `path`. For a missing key, returns the line of its closest ancestor. */
export function lineOf(text: string, path: readonly PropertyKey[]): number {
  const lineCounter = new LineCounter();
  const document = parseDocument(text, { lineCounter });
  for (let length = path.length; length > 0; length--) {
    const parent = document.getIn(path.slice(0, length - 1), true);
    const node = isMap(parent)
      ? parent.items.find(({ key }) => isScalar(key) && String(key.value) === path[length - 1])?.key
      : document.getIn(path.slice(0, length), true);
    if (isNode(node) && node.range) return lineCounter.linePos(node.range[0]).line;
  }
  return 1;
}

/** Calls `read`, and rethrows a MistakeError as a UsageError prefixed with the file name and line number. */
export function withLines<T>(file: string, text: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof MistakeError)) throw error;
    throw new UsageError(`${file}:${lineOf(text, error.path)}: ${error.message.replace(`${file}: `, '')}`);
  }
}
