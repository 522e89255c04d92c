/** Reads a disk model by its name, or from its file. */
import { readDiskModel } from '../../../common/disk-models/model-file.ts';
import type { DiskModel } from '../../../common/disk-models/index.ts';
import { assertJsonWithinLimits, decodeText, readUserBytes } from '../../../common/platform/user-file.ts';

export function readModel(text: string): DiskModel {
  return readDiskModel(text, (path) => {
    const json = decodeText(readUserBytes(path));
    assertJsonWithinLimits(json, 'the file');
    return json;
  });
}
