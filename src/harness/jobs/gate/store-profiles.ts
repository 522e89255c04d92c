/** Saves the pprof profiles of a failed gate, for `go tool pprof`. */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '../../../common/base/errors.ts';
import { SIDES, type Explanation, type Side } from '../../results/gate.ts';
import { writeNewFile } from '../../store/new-file.ts';

/**
 * Writes the profiles to `directory`, or to a new temporary one. A write failure loses only the profiles, not the gate
 * result.
 */
export async function storeProfiles(
  { explanation, files }: { explanation: Explanation; files?: Readonly<Record<Side, Uint8Array>> },
  directory: string | undefined,
  startedAt: string,
): Promise<{ explanation: Explanation; notes: string[] }> {
  if (files === undefined) return { explanation, notes: [] };
  try {
    const dir = directory ?? (await mkdtemp(join(tmpdir(), 'gate-profiles-')));
    const pathOf = (side: Side): string => join(dir, `${startedAt.replaceAll(/[-:]|\..*/g, '')}-${side}.pprof`);
    for (const side of SIDES) await writeNewFile('--output', pathOf(side), files[side]);
    const paths = { baseline: pathOf('baseline'), candidate: pathOf('candidate') };
    return { explanation: { ...explanation, files: paths }, notes: [] };
  } catch (error) {
    return { explanation, notes: [`Could not save the pprof profiles: ${errorMessage(error)}`] };
  }
}
