/** Times a defragmentation, and how long it blocks requests. */
import type { ByteString } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { pause } from '../../../common/platform/clock.ts';
import { UNINTERRUPTIBLE } from '../../../common/platform/interrupt.ts';
import { type ControlClient, isTransient } from '../cluster/control/index.ts';

/** Assumed: enough for a full 8 GiB quota on a slow disk. */
const CALL = { timeoutMs: 600_000 };
/** Assumed: short next to any stall that matters, and long enough not to compete with the defragmentation. */
const WRITE_EVERY_MS = 5;

/** `member` must be connected to a single member. The stall is the longest time in which that member completed no write. */
export async function timeDefragmentation(
  member: Pick<ControlClient, 'put' | 'defragment'>,
  key: ByteString,
  clock: Clock,
): Promise<Record<'defragMs' | 'defragStallMs', number>> {
  const ended = new AbortController();
  const startMs = clock.nowMs();
  const defragment = async (): Promise<number> => {
    await member.defragment({}, CALL).finally(() => ended.abort());
    return clock.nowMs() - startMs;
  };
  const write = async (): Promise<number> => {
    let longestMs = 0;
    let lastMs = startMs;
    while (!ended.signal.aborted) {
      // An interrupt cancels the calls, which ends this loop.
      await pause(clock, WRITE_EVERY_MS, UNINTERRUPTIBLE);
      const isWritten = await member.put({ key, value: new Uint8Array(1) }, CALL).then(() => true, ignoreTimeout);
      longestMs = Math.max(longestMs, clock.nowMs() - lastMs);
      if (isWritten) lastMs = clock.nowMs();
    }
    return longestMs;
  };
  const [defragMs, defragStallMs] = await Promise.all([defragment(), write()]);
  return { defragMs, defragStallMs };
}

/** etcd gives up on a write after 7 s, but the stall continues. */
function ignoreTimeout(error: unknown): false {
  if (!isTransient(error)) throw error;
  return false;
}
