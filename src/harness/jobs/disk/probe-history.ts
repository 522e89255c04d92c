/** Reads and writes the directory of `probe --history`. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../../common/base/errors.ts';
import { historyKey } from './report/probe-history.ts';
import { serializeProbe, type Probe } from '../../results/run/index.ts';
import { writeNewFile } from '../../store/new-file.ts';
import { parseStoredProbe } from '../../store/parse-result.ts';
import { partialWriter } from '../../store/partial.ts';
import { PROBE_FILE, readResultText } from '../../store/read-result.ts';

/** Returns the stored probes of the same disks, followed by `probes`. Unreadable files are skipped and reported to `warn`. */
export async function historyWith(
  directory: string,
  probes: readonly Probe[],
  warn: (text: string) => void,
): Promise<Probe[]> {
  const keys = new Set(probes.map((probe) => historyKey(probe)));
  const earlier: Probe[] = [];
  const own = probes.map((probe) => historyFilePath(directory, probe));
  for (const name of (await readdir(directory)).filter((file) => PROBE_FILE.test(file)).sort()) {
    const file = join(directory, name);
    if (own.includes(file)) continue;
    try {
      const probe = parseStoredProbe(await readResultText(file), file);
      if (keys.has(historyKey(probe))) earlier.push(probe);
    } catch (error) {
      warn(`skipped a history file: ${errorMessage(error)}`);
    }
  }
  return [...earlier, ...probes];
}

/** Saves one file per probe, replacing its partial result. Resolves to the file paths. */
export async function addToHistory(directory: string, probes: readonly Probe[]): Promise<string[]> {
  const files: string[] = [];
  for (const [i, probe] of probes.entries()) {
    const number = probes.slice(0, i + 1).filter(({ startedAt }) => startedAt === probe.startedAt).length;
    const file = historyFilePath(directory, probe, number);
    const held = await readResultText(file).then(
      (text) => parseStoredProbe(text, file),
      () => undefined,
    );
    await writeNewFile('--history', file, serializeProbe(probe), held?.partial === true);
    files.push(file);
  }
  return files;
}

export function partialProbeWriter(directory: string, tell: (text: string) => void): (probe: Probe) => Promise<void> {
  const write = partialWriter(tell);
  return (probe) => write(historyFilePath(directory, probe), serializeProbe(probe));
}

function historyFilePath(directory: string, { startedAt = '' }: Probe, number = 1): string {
  return join(directory, `probe-${startedAt.replaceAll(/[:.]/g, '-')}-${number}.json`);
}
