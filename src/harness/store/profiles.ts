/** The profiles of a failed gate, for `go tool pprof`. */
import { join } from 'node:path';
import { errorMessage } from '../../common/base/errors.ts';
import { SIDES, type Explanation, type Side } from '../results/gate.ts';
import { writeNewFile } from './new-file.ts';

/** A directory that takes no file costs only the profiles, and not the result of the gate. */
export async function storeProfiles(
  { explanation, files }: { explanation: Explanation; files?: Readonly<Record<Side, Uint8Array>> },
  directory: string | undefined,
  startedAt: string,
): Promise<{ explanation: Explanation; notes: string[] }> {
  if (files === undefined || directory === undefined) return { explanation, notes: [] };
  const pathOf = (side: Side): string => join(directory, `${startedAt.replaceAll(/[-:]|\..*/g, '')}-${side}.pprof`);
  try {
    for (const side of SIDES) await writeNewFile('--output', pathOf(side), files[side]);
  } catch (error) {
    return { explanation, notes: [`The profiles were not stored: ${errorMessage(error)}`] };
  }
  const paths = { baseline: pathOf('baseline'), candidate: pathOf('candidate') };
  return { explanation: { ...explanation, files: paths }, notes: [] };
}
