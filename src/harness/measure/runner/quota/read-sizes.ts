/** Connects the quota guard to a running cluster. */
import type { ByteString } from '../../../../common/base/bytes.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import type { ControlClient } from '../../cluster/control/index.ts';
import type { Target } from '../../cluster/index.ts';
import { countKeys, prefixRange } from '../../cluster/key-ranges.ts';
import { rereadMembers } from '../../cluster/running/reread.ts';
import { QuotaGuard, type ReadSizes, type WriteHistory } from './guard.ts';
import { type MemberSize, memberSizes, withStart } from './member-size.ts';
import { volumeReader } from './read-volumes.ts';

/** By the endpoints of a cluster. */
const histories = new Map<string, WriteHistory>();

/**
 * Returns the guard for the keys below `prefix`. Undefined for members that etcdmark started, which may fill up. Unless the
 * writes end with a compaction, they leave half of the room below the quota. A compaction frees no disk space.
 */
export function guardQuota(
  { cluster, endpoints, membersAtStart }: Target,
  control: ControlClient,
  prefix: ByteString,
  { clock, mayCompact }: { readonly clock: Clock; readonly mayCompact: boolean },
): QuotaGuard | undefined {
  if (cluster === undefined) return undefined;
  const { quotaBytes: givenBytes } = cluster.connection;
  const atStart = membersAtStart ?? cluster.members;
  const withVolumes = volumeReader(cluster.members, atStart);
  const limited = (sizes: MemberSize[]): MemberSize[] => withVolumes(mayCompact ? sizes : withStart(sizes, atStart));
  let keys = 0;
  const recountKeys = async (): Promise<void> => {
    keys = await countKeys(control, prefixRange(`${prefix}/`)).catch(() => keys);
  };
  const read: ReadSizes = async (countsKeys) => {
    const [now] = await Promise.all([rereadMembers(cluster, control), countsKeys && recountKeys()]);
    return { sizes: now.length === 0 ? [] : limited(memberSizes(cluster.members, now, givenBytes)), keys };
  };
  // If no member ever reports its size, only the workload's own writes can be counted.
  const known = cluster.members.length > 0 ? cluster.members : [{ name: endpoints[0]!, role: 'voter' } as const];
  const first = known.map((member) => ({ ...member, appliedIndex: 0 }));
  const history = histories.getOrInsert(endpoints.join(), {});
  return new QuotaGuard(read, limited(memberSizes(first, first, givenBytes)), clock, history);
}
