/** Samples fsync latency between workloads, to tell whether the disk was stable. */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../common/base/clock.ts';
import { median } from '../results/stats/index.ts';

/** The size of a WAL record for a typical Kubernetes object. */
const RECORD_BYTES = 2_300;
const MAX_FSYNCS = 20;
/** Caps the sampling time on a slow disk. */
const MAX_SAMPLING_MS = 150;

/** Measures the median latency of a write plus fsync. Leaves a small file in `dir`, which the caller must delete. */
export async function measureFsyncMs(clock: Clock, dir: string): Promise<number> {
  const file = await open(join(dir, 'witness'), 'w', 0o600);
  try {
    // Preallocate the file, so that the timed fsyncs do not allocate space.
    await file.write(Buffer.alloc(MAX_FSYNCS * RECORD_BYTES));
    await file.sync();
    const record = Buffer.alloc(RECORD_BYTES, 1);
    const startMs = clock.nowMs();
    const timesMs: number[] = [];
    while (timesMs.length < MAX_FSYNCS && clock.nowMs() - startMs < MAX_SAMPLING_MS) {
      const beforeMs = clock.nowMs();
      await file.write(record, 0, RECORD_BYTES, timesMs.length * RECORD_BYTES);
      await file.datasync();
      timesMs.push(clock.nowMs() - beforeMs);
    }
    return median(timesMs);
  } finally {
    await file.close();
  }
}
