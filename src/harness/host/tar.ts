/** Streams the files of a plain or gzipped tar archive without writing to disk. */
import { on } from 'node:events';
import { createReadStream } from 'node:fs';
import type { ReadEntry } from 'tar';

export interface TarredFile {
  readonly name: string;
  readonly sizeBytes: number;
  /** The contents, readable only until the next file is requested. */
  readonly chunks: AsyncIterable<Buffer>;
}

const FILE_TYPES: readonly string[] = ['File', 'OldFile', 'ContiguousFile'];

async function* chunksOf(entry: ReadEntry): AsyncGenerator<Buffer, void> {
  yield* entry;
}

/** Yields the regular files in the order of the archive. Throws if the archive is cut off or damaged. */
export async function* tarredFiles(path: string, signal: AbortSignal): AsyncGenerator<TarredFile, void> {
  const { Parser } = await import('tar');
  const parser = new Parser({ strict: true, filter: (_, entry) => FILE_TYPES.includes((entry as ReadEntry).type) });
  const entries = on(parser, 'entry', { close: ['end'], signal }) as AsyncIterable<[ReadEntry]>;
  // A damaged archive can report further errors after the first one has ended the iteration.
  parser.on('error', () => {});
  const input = createReadStream(path).on('error', (error) => parser.abort(error));
  input.pipe(parser);
  try {
    for await (const [entry] of entries) {
      const chunks = chunksOf(entry);
      yield { name: entry.path, sizeBytes: entry.size, chunks };
      // A reader that stops early pauses the entry. Wait for that before skipping the rest.
      await chunks.return();
      entry.resume();
    }
  } finally {
    input.destroy();
  }
}
