/** Copies the data directory of a member that does not run. */
import { constants, copyFile, link, mkdir, open, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** Resolves when the copy is on the disk, because the kernel would otherwise write it during a measurement. */
export async function copyData(from: string, to: string, signal?: AbortSignal): Promise<void> {
  await mkdir(to, { recursive: true, mode: 0o700 });
  const entries = await readdir(from, { withFileTypes: true });
  // Only the last segment of the log is ever written again, so the others can be shared if the filesystem has links.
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
    // A .tmp file is the empty next segment of the log.
    else if (entry.isFile() && !entry.name.endsWith('.tmp')) {
      await copyFile(source, copy, constants.COPYFILE_FICLONE);
      const file = await open(copy, 'r+');
      await file.sync().finally(() => file.close());
    }
  }
}
