/**
 * The final consistency check: compares the cluster's keys and the watch events with the responses that the generators
 * received.
 */
import type { Message } from '../../common/api/index.ts';
import { type ByteString, prefixEnd } from '../../common/base/bytes.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import type { Audit } from '../results/run/index.ts';
import { type FoundKey, KeyAudit, type Keyspace, MAX_VIOLATION_LINES, type ObjectSpace } from '../workload/index.ts';
import { auditWatches } from './watches.ts';
import type { Reports } from './generators.ts';
import { sum } from '../stats/index.ts';

/** Keys per Range request, similar to the paged lists of kube-apiserver's watch cache. */
const PAGE_KEYS = 2_000;

interface AuditInput extends Reports {
  readonly control: ControlClient;
  readonly clock: Clock;
}

export async function finalAudit({ control, clock, keyspace, loads, watches }: AuditInput): Promise<Audit> {
  const ledgers = loads.map((load) => load.ledger);
  const audit = new KeyAudit(ledgers, (space, object) => keyspace.spaces[space]!.keyOf(object));
  const atMs = await findKeys(control, clock, keyspace, (found) => audit.found(found));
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

/**
 * Calls `onFound` for every key of the profile, reading each resource at a single revision. Resolves with the time of
 * the last response.
 */
async function findKeys(
  control: ControlClient,
  clock: Clock,
  { spaces }: Keyspace,
  onFound: (key: FoundKey) => void,
): Promise<number> {
  for (const prefix of new Set(spaces.map((space) => space.resourcePrefix))) {
    // Several kinds of objects can share a resource.
    const candidates = spaces.filter((space) => space.resourcePrefix === prefix);
    let key: ByteString = prefix;
    let revision = 0;
    for (let more = true; more;) {
      const page = await control.range({ key, rangeEnd: prefixEnd(prefix), limit: PAGE_KEYS, revision });
      revision = page.header?.revision ?? revision;
      for (const kv of page.kvs) onFound(foundKey(kv, candidates));
      more = page.more && page.kvs.length > 0;
      key = `${page.kvs.at(-1)?.key ?? key}\0`;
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
