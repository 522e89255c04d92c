/** Error types and helpers. A message says in one line what is wrong, where, and what to do instead. */

/** The user's input is wrong, for example a flag or a profile. Exit code 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** A validation error in a user's file. `path` locates the invalid value. */
export class MistakeError extends UsageError {
  readonly #path: readonly PropertyKey[];

  constructor(path: readonly PropertyKey[], message: string) {
    super(message);
    this.#path = path;
  }

  get path(): readonly PropertyKey[] {
    return this.#path;
  }
}

/** The input is valid but the operation failed, for example because the disk is full. Exit code 1. */
export class OperationError extends Error {
  override readonly name = 'OperationError';
}

/** An invariant was violated: the program has a bug, or the host's memory is faulty. */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/** Checks an invariant, in production too: a stopped server is better than one that returns wrong data. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** The message of a thrown value. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** A thrown value as an Error. */
export function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(errorMessage(error));
}

/** The first line of a thrown value's message. Parsers end it with a colon and add an excerpt, which is left out. */
export function firstLine(error: unknown): string {
  return errorMessage(error)
    .split('\n')[0]!
    .replace(/[\s:]+$/, '');
}

/** The `code` of a system error, for example `ENOENT`, or undefined. */
export function errorCode(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}

/** The closest known word to a mistyped one, for "did you mean" hints. Undefined if none is close. */
export function nearest(typed: string, known: readonly string[]): string | undefined {
  const maxEdits = Math.max(1, typed.length / 3);
  const [best] = known
    .filter((word) => Math.abs(word.length - typed.length) <= maxEdits)
    .map((word) => ({ word, edits: editDistance(typed, word) }))
    .sort((a, b) => a.edits - b.edits);
  return best !== undefined && best.edits <= maxEdits ? best.word : undefined;
}

/** The number of insertions, deletions, substitutions and adjacent swaps that turn `a` into `b`. */
function editDistance(a: string, b: string): number {
  const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = rows[i - 1]![j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swapped = isSwapped ? rows[i - 2]![j - 2]! + 1 : Infinity;
      row.push(Math.min(rows[i - 1]![j]! + 1, row[j - 1]! + 1, replaced, swapped));
    }
    rows.push(row);
  }
  return rows[a.length]![b.length]!;
}
