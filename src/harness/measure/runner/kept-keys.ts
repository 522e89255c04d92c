/** Lets consecutive runs on one target share a preload. */
import type { ByteString } from '../../../common/base/bytes.ts';
import { errorMessage } from '../../../common/base/errors.ts';
import { CleanupError } from '../../../common/platform/interrupt.ts';
import { withControl } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import type { HistoryLeft } from '../../results/run/index.ts';
import { type LedgerReport, modelDefinitionOf, type Profile, type Source } from '../../workload/index.ts';
import { cleanUp } from './clean-up.ts';
import { settleHistory } from './left-history.ts';

/** The keys that the last run left in place. A run takes them, and puts them back unless it has deleted them. */
export interface KeptKeys {
  left?: { readonly prefix: ByteString; readonly ledgers: readonly LedgerReport[] } | undefined;
}

/** True if the run left exactly its preloaded keys, and the outcome of every write is known. */
export function canKeepKeys({ sources, objects, watches }: Profile, ledgers: readonly LedgerReport[]): boolean {
  const keepsKeys = (source: Source): boolean =>
    source.model === 'mixed' || source.model === 'put'
      ? source.pick === 'uniform' &&
        !('keyBytes' in source) &&
        objects[source.object]!.preload === objects[source.object]!.count
      : !modelDefinitionOf(source).writes && source.model !== 'standing-leases';
  return (
    sources.every(keepsKeys) &&
    watches.every(({ behind }) => behind === undefined) &&
    ledgers.every(({ shelves }) => shelves.every(({ uncertainties }) => uncertainties.size === 0))
  );
}

/** Deletes the keys that the runs of `use` have left, however it ends. Throws CleanupError if that fails. */
export async function withKeptKeys<Outcome>(
  target: Target,
  mayCompact: boolean,
  use: (keys: KeptKeys) => Promise<Outcome>,
): Promise<{ outcome: Outcome; historyLeft: HistoryLeft | undefined }> {
  const keys: KeptKeys = {};
  const remove = async (...errors: string[]): Promise<HistoryLeft | undefined> => {
    const { left } = keys;
    if (left === undefined || target.failure() !== undefined) return undefined;
    const warning = await withControl(target.connection, (control) => cleanUp(control, left.prefix, target.connection));
    if (warning) throw new CleanupError([...errors, warning.text].join('; '));
    return settleHistory(target, mayCompact);
  };
  const outcome = await use(keys).catch(async (error: unknown) => {
    await remove(errorMessage(error));
    throw error;
  });
  return { outcome, historyLeft: await remove() };
}
