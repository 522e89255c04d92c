/** Connects the quota guard to a running cluster. */
import { type ByteString, prefixEnd } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import type { ControlClient } from '../../cluster/control/index.ts';
import { type Member, type MemberSize, membersWithMetrics, readMemberSize, type Target } from '../../cluster/index.ts';
import { QuotaGuard, type ReadSizes, type WriteHistory } from './guard.ts';

/** By the client URLs of a cluster's members. */
const histories = new Map<string, WriteHistory>();

/** Returns the guard for the keys below `prefix`. Undefined for members that etcdmark started, which may fill up. */
export function guardQuota(
  target: Target,
  control: ControlClient,
  prefix: ByteString,
  clock: Clock,
): QuotaGuard | undefined {
  if (target.kind !== 'endpoints') return undefined;
  const direct = membersWithMetrics(target);
  const members = direct.length > 0 ? direct : target.members;
  const quotas = new Map<string, number>();
  let keys = 0;
  const countKeys = async (): Promise<void> => {
    const range = { key: `${prefix}/`, rangeEnd: prefixEnd(`${prefix}/`), countOnly: true, serializable: true };
    keys = (await control.range(range).catch(() => undefined))?.count ?? keys;
  };
  const readSize = async (member: Member): Promise<MemberSize[]> => {
    const size = await readMemberSize(member, target, control);
    // Status has no quota before etcd 3.6, so a failed scrape must not replace a known quota with the default.
    if (size?.quotaBytes !== undefined) quotas.set(member.name, size.quotaBytes);
    return size ? [{ ...size, quotaBytes: quotas.get(member.name) }] : [];
  };
  const read: ReadSizes = async () => {
    const [sizes] = await Promise.all([Promise.all(members.map(readSize)), countKeys()]);
    return { sizes: sizes.flat(), keys };
  };
  const cluster = members.map(({ clientUrl }) => clientUrl).join();
  if (!histories.has(cluster)) histories.set(cluster, {});
  return new QuotaGuard(read, unknownSize(members[0]!), clock, histories.get(cluster));
}

/** Without metrics and Status, only the workload's own writes can be counted. */
function unknownSize({ name }: Member): MemberSize {
  return { member: name, fileBytes: 0, inUseBytes: 0, quotaBytes: undefined, appliedIndex: 0 };
}
