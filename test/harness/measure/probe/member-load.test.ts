import { expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { appendLoad } from '../../../../src/harness/measure/probe/load/member-load.ts';
import { fixedSize } from '../../../../src/harness/measure/probe/load/record-sizes.ts';
import { SimulatedDisk } from '../../../support/disks/simulated-disk.ts';

it('closes each file once if the probe is stopped while waiting for the next WAL segment', () => {
  // Closing a descriptor twice can close a file that was opened in the meantime.
  const disk = new SimulatedDisk();
  const stopped = new Error('stopped');
  const files = {
    take(sequence: number) {
      if (sequence > 0) throw stopped;
      return disk.open('/0', 'create');
    },
    publish: () => undefined,
    database: () => disk.open('/db', 'create'),
  };
  const load = appendLoad(
    { kind: 'append', directory: '/', fileBytes: 10_000, recordSizes: fixedSize(2300), atEnd: 'switch' },
    { nowMs: () => 0, random: seededRandom(1), files },
  );
  for (let i = 0; i < 5; i++) load.step();
  expect(() => load.step()).toThrow(stopped);
  load.close();
});
