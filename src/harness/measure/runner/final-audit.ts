/**
 * The final consistency check: compares the cluster's keys and the watch events with the responses that the generators
 * received.
 */
import type { Message } from '../../../common/api/index.ts';
import type { Clock } from '../../../common/base/clock.ts';
import type { Interrupt } from '../../../common/platform/interrupt.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import { prefixRange } from '../cluster/key-ranges.ts';
import type { Audit } from '../../results/run/index.ts';
import { type FoundKey, KeyAudit, MAX_VIOLATION_LINES, type ObjectSpace } from '../../workload/index.ts';
import { readPages } from '../cluster/pages.ts';
import { auditWatches } from './watches.ts';
import type { Reports } from './generators.ts';
import { sum } from '../../base/stats/index.ts';

/** The maximum number of keys per Range request, similar to the paged lists of kube-apiserver's watch cache. */
const PAGE_KEYS = 2_000;

interface AuditInput extends Reports {
  readonly control: ControlClient;
  readonly clock: Clock;
  /** Ends the retries. The audit matters most after stalls and elections, which can also fail its reads. */
  readonly signal: Interrupt;
}

export async function finalAudit(input: AuditInput): Promise<Audit> {
  const { keyspace, loads, watches } = input;
  const ledgers = loads.map((load) => load.ledger);
  const audit = new KeyAudit(ledgers, (space, object) => keyspace.spaces[space]!.keyOf(object));
  const atMs = await findKeys(input, (found) => audit.found(found));
  const keys = audit.finish(atMs);
  const watch = watches === undefined ? undefined : auditWatches(watches, ledgers, keyspace);
  const violations = [
    ...loads.flatMap((load) => load.violations),
    ...keys.violations,
    ...(watch === undefined ? [] : watch.violations),
  ];
  return {
    acknowledgedWrites: keys.acknowledgedWrites,
    lostWrites: keys.lostWrites + keys.damagedValues + keys.wrongLeases,
    doubledWrites: keys.doubledWrites,
    revisionRegressions: sum(loads, (load) => load.regressions),
    watchGaps: watch?.gaps ?? 0,
    watchDisorders: watch?.disorders ?? 0,
    violations: violations.slice(0, MAX_VIOLATION_LINES),
  };
}

/** Calls `onFound` for every key of the profile. Resolves with the time of the last response. */
async function findKeys(
  { control, clock, signal, keyspace: { spaces } }: AuditInput,
  onFound: (key: FoundKey) => void,
): Promise<number> {
  for (const prefix of new Set(spaces.map((space) => space.resourcePrefix))) {
    // Several kinds of objects can share a resource.
    const candidates = spaces.filter((space) => space.resourcePrefix === prefix);
    for await (const kvs of readPages(control, prefixRange(prefix), { clock, signal, maxKeys: PAGE_KEYS })) {
      for (const kv of kvs) onFound(foundKey(kv, candidates));
    }
  }
  return clock.nowMs();
}

function foundKey(kv: Message<'KeyValue'>, spaces: readonly ObjectSpace[]): FoundKey {
  const { key, modRevision, version, lease, value } = kv;
  for (const space of spaces) {
    const object = space.objectOf(key);
    if (object === undefined) continue;
    const intact = space.values.isIntact(value);
    return { key, place: { space: space.number, object }, modRevision, version, lease, intact };
  }
  return { key, place: undefined, modRevision, version, lease, intact: false };
}
