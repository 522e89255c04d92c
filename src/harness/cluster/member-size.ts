/** Reads the database size and the quota of a running member. */
import type { ControlClient } from './control/index.ts';
import { httpGet } from './http.ts';
import { parseReading } from './metrics/readings.ts';
import { METRICS_TIMEOUT_MS } from './metrics/source.ts';
import type { Member, Target } from './target.ts';

export interface MemberSize {
  readonly member: string;
  readonly fileBytes: number;
  readonly inUseBytes: number;
  /** Undefined if the member does not report its quota. Negative if it has none. */
  readonly quotaBytes: number | undefined;
  readonly appliedIndex: number;
}

/** Undefined if the member serves neither its metrics nor its status. */
export async function readMemberSize(
  member: Member,
  target: Target,
  control: ControlClient,
): Promise<MemberSize | undefined> {
  return (await sizeFromMetrics(member, target)) ?? (await sizeFromStatus(member, target, control));
}

async function sizeFromMetrics(member: Member, { connection }: Target): Promise<MemberSize | undefined> {
  if (member.isProxy) return undefined;
  const response = await httpGet(`${member.metricsUrl}/metrics`, METRICS_TIMEOUT_MS, connection).catch(() => undefined);
  const { dbSizeBytes, dbInUseBytes, quotaBytes, proposalsApplied } = parseReading('', 0, response?.body ?? '').values;
  if (!dbSizeBytes) return undefined;
  return {
    member: member.name,
    fileBytes: dbSizeBytes,
    inUseBytes: dbInUseBytes || dbSizeBytes,
    quotaBytes: quotaBytes || undefined,
    appliedIndex: proposalsApplied ?? 0,
  };
}

async function sizeFromStatus(member: Member, target: Target, control: ControlClient): Promise<MemberSize | undefined> {
  const endpoint = control.endpoints[target.members.indexOf(member)];
  const status = await (endpoint && control.at(endpoint.text).status({}))?.catch(() => undefined);
  if (status === undefined) return undefined;
  return {
    member: member.name,
    fileBytes: status.dbSize,
    inUseBytes: status.dbSizeInUse || status.dbSize,
    quotaBytes: status.dbSizeQuota || undefined,
    appliedIndex: Number(status.raftAppliedIndex),
  };
}
