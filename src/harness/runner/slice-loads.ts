/** The generator processes that send one slice after the other. */
import type { ByteString } from '../../common/base/bytes.ts';
import { backgroundTimers } from '../../common/platform/clock.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import type { LedgerReport, Profile } from '../workload/index.ts';
import { connectOptionsOf, Generators } from './generators.ts';

/** Where the objects of a slice are. */
export interface SliceKeys {
  readonly prefix: ByteString;
  /** One for each generator, if the profile's preload is in the database already. */
  readonly preloaded?: readonly LedgerReport[];
}

/** Keys and values are the same in all slices, so that objects can be written once for all of them. */
const KEY_SEED = 1;

/** Assumed: a member that works has answered by then. One that hangs would keep a generator until its requests time out. */
const INTERRUPT_GRACE_MS = 1_000;

export class SliceLoads extends Generators {
  /** Ends the load for good, and also a preload or the wait for watches. */
  interrupt(): void {
    this.stop();
    backgroundTimers.after(INTERRUPT_GRACE_MS, () => void this.quit());
  }

  async prepare(
    target: Target,
    control: ControlClient,
    profile: Profile,
    planSeed: number,
    { prefix, preloaded }: SliceKeys,
    streamsLists = false,
  ): Promise<void> {
    const connect = { ...(await connectOptionsOf(target, control)), streamsLists };
    await this.prepareLoad({ connect, profile, seed: KEY_SEED, planSeed, prefix }, preloaded);
    await this.openWatches(control, target.version);
  }
}
