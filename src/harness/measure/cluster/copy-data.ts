/** Copies the data directory of a stopped member. */
import { constants, copyFile, link, mkdir, open, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** Fsyncs the copy, so that the kernel does not write it back during a measurement. */
export async function copyData(from: string, to: string, signal?: AbortSignal): Promise<void> {
  await mkdir(to, { recursive: true, mode: 0o700 });
  const entries = await readdir(from, { withFileTypes: true });
  // Only the last WAL segment is ever modified, so the others can be hard-linked if the filesystem allows it.
  const closed = entries
    .map(({ name }) => name)
    .filter((name) => name.endsWith('.wal'))
    .sort()
    .slice(0, -1);
  for (const entry of entries) {
    signal?.throwIfAborted();
    const [source, copy] = [join(from, entry.name), join(to, entry.name)];
    if (
      closed.includes(entry.name) &&
      (await link(source, copy).then(
        () => true,
        () => false,
      ))
    )
      continue;
    if (entry.isDirectory()) await copyData(source, copy, signal);
    // A .tmp file is the preallocated next WAL segment.
    else if (entry.isFile() && !entry.name.endsWith('.tmp')) {
      await copyFile(source, copy, constants.COPYFILE_FICLONE);
      const file = await open(copy, 'r+');
      await file.sync().finally(() => file.close());
    }
  }
}
