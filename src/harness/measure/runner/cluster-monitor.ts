/** Watches a running cluster under load, and reports when the run must stop. */
import type { Message } from '../../../common/api/index.ts';
import { changeBetween, type Reading } from '../cluster/metrics/readings.ts';
import { databaseFromMetrics, databaseFromStatus } from '../cluster/running/databases.ts';
import type { RunningCluster } from '../cluster/running/read-cluster.ts';
import { sampledMembers } from '../cluster/running/sampled.ts';
import { isNearQuota } from '../../rules/sizing.ts';
import type { MemberDatabase } from '../../results/run/index.ts';
import { alarmFromStatus } from './alarms.ts';

interface StatusSource {
  status(request: Record<string, never>): Promise<Message<'StatusResponse'>>;
}

/** A run stops if no member responds for this long. Source: assumed, etcd's request timeout. */
const MAX_UNRESPONSIVE_MS = 5_000;

export class ClusterMonitor {
  private readonly control: StatusSource;
  private readonly cluster: RunningCluster;
  private readonly onStopReason: (reason: string) => void;
  /** The member IDs by the names of their readings. */
  private readonly ids: ReadonlyMap<string, string | undefined>;
  private previous: readonly Reading[] | undefined;
  private firstStatus: Message<'StatusResponse'> | undefined;
  private lastResponseMs = -Infinity;
  private newestReadingMs = -Infinity;
  private isPolling = false;

  constructor(control: StatusSource, cluster: RunningCluster, onStopReason: (reason: string) => void) {
    this.control = control;
    this.cluster = cluster;
    this.onStopReason = onStopReason;
    this.ids = new Map(sampledMembers(cluster).map(({ name, id }) => [name, id]));
  }

  /** Takes the latest reading of every member. */
  onRound(latest: readonly Reading[], nowMs: number): void {
    if (this.previous === undefined && latest.length === 0) this.lastResponseMs = nowMs;
    // A round waits for its slowest member, so the others' readings can be old by its end.
    const newestMs = Math.max(...latest.map(({ atMs }) => atMs));
    if (newestMs > this.newestReadingMs) [this.newestReadingMs, this.lastResponseMs] = [newestMs, nowMs];
    const named = latest.map((reading) => ({
      ...reading,
      member: this.nameOf(this.ids.get(reading.member)) ?? reading.member,
    }));
    const reason = stopReason(this.previous ?? [], named) ?? unresponsiveReason(nowMs - this.lastResponseMs);
    this.previous = named;
    if (reason !== undefined) this.onStopReason(reason);
    void this.checkStatus(latest.length > 0, nowMs);
  }

  private nameOf(id: string | undefined): string | undefined {
    return this.cluster.members.find((member) => member.id === id)?.name;
  }

  /**
   * Polls Status for alarms, which no metric exposes. Any member can serve Status without a quorum. It is also the
   * fallback for missing metrics.
   */
  private async checkStatus(hasMetrics: boolean, nowMs: number): Promise<void> {
    if (this.isPolling) return;
    this.isPolling = true;
    try {
      const status = await this.control.status({});
      if (!hasMetrics) this.lastResponseMs = nowMs;
      const reason =
        alarmFromStatus(status.errors, this.cluster)?.reason ?? (hasMetrics ? undefined : this.statusReason(status));
      if (reason !== undefined) this.onStopReason(reason);
    } catch {
      // Ignore single failures. The run stops if no member responds for `MAX_UNRESPONSIVE_MS`.
    } finally {
      this.isPolling = false;
    }
  }

  private statusReason(status: Message<'StatusResponse'>): string | undefined {
    const first = (this.firstStatus ??= status);
    const name = this.nameOf(status.header?.memberId.toString(16)) ?? 'the cluster';
    if (status.leader === 0n) return `${name}: no leader`;
    if (status.leader !== first.leader || status.raftTerm > first.raftTerm) return `${name}: lost its leader`;
    return nearQuotaReason(name, databaseFromStatus(status));
  }
}

/** Compares each member with its previous reading, because a restart resets its counters. Undefined if the run may continue. */
export function stopReason(previous: readonly Reading[], latest: readonly Reading[]): string | undefined {
  for (const reading of latest) {
    const { member, values } = reading;
    const change = changeBetween(previous.find((before) => before.member === member) ?? reading, reading);
    const nearQuota = nearQuotaReason(member, databaseFromMetrics(values));
    if (nearQuota !== undefined) return nearQuota;
    if (change.isRestarted) return `${member} restarted`;
    if (values.hasLeader === 0) return `${member}: no leader`;
    // The counter also rises if the member finds the same leader again.
    if (change.values.leaderChanges) return `${member}: lost its leader`;
  }
  return undefined;
}

function nearQuotaReason(member: string, database: MemberDatabase | undefined): string | undefined {
  const { fileBytes = 0, quotaBytes = 0 } = database ?? {};
  if (!isNearQuota(fileBytes, quotaBytes)) return undefined;
  return `${member}: the database uses ${Math.round((100 * fileBytes) / quotaBytes)}% of its quota`;
}

function unresponsiveReason(silentMs: number): string | undefined {
  return silentMs < MAX_UNRESPONSIVE_MS ? undefined : `no member has responded for ${Math.round(silentMs / 1_000)} s`;
}
