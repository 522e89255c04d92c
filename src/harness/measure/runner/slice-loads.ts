/** Generator processes that are reused from one slice to the next. */
import type { ByteString } from '../../../common/base/bytes.ts';
import { backgroundTimers } from '../../../common/platform/clock.ts';
import { INTERRUPT_GRACE_MS } from '../../../common/platform/interrupt.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import type { LedgerReport, Profile } from '../../workload/index.ts';
import { buildConnectOptions, Generators } from './generators.ts';
import type { QuotaGuard } from './quota/guard.ts';

/** The location of a slice's keys. */
export interface SliceKeys {
  readonly prefix: ByteString;
  /** Set for a running cluster. */
  readonly guard?: QuotaGuard | undefined;
  /** One ledger per generator. Set only if the profile's preload is already in the database. */
  readonly preloaded?: readonly LedgerReport[];
}

/** Keys and values are the same in all slices, so that objects can be written once for all of them. */
export const KEY_SEED = 1;

export class SliceLoads extends Generators {
  /** Aborts the workload permanently, including a preload or a wait for watches. */
  interrupt(): void {
    this.stop();
    backgroundTimers.after(INTERRUPT_GRACE_MS, () => void this.quit());
  }

  async prepare(
    target: Target,
    control: ControlClient,
    profile: Profile,
    planSeed: number,
    { prefix, guard, preloaded }: SliceKeys,
    streamsLists = false,
  ): Promise<void> {
    const { signal } = target.connection;
    const connect = { ...(await buildConnectOptions(target, control)), streamsLists };
    await this.prepareLoad(
      { connect, profile, seed: KEY_SEED, planSeed, prefix, guard, sendsAll: true },
      signal,
      preloaded,
    );
    await this.openWatches(control, target.version, signal);
  }
}
