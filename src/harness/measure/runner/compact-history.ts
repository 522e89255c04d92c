import { type CallOptions, type ControlClient, ignoreCompacted } from '../cluster/control/index.ts';

/** Compacting the history of a few minutes of load takes seconds. Source: assumed. */
const COMPACTION_TIMEOUT_MS = 120_000;

/**
 * Compacts to the current revision and returns it, so that new writes can reuse the space of old revisions and deleted
 * keys.
 */
export async function compactHistory(control: ControlClient, options?: CallOptions): Promise<number> {
  const revision = (await control.status({})).header?.revision ?? 0;
  await control
    .compact({ revision, physical: true }, { timeoutMs: COMPACTION_TIMEOUT_MS, ...options })
    .catch(ignoreCompacted);
  return revision;
}
