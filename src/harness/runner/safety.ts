/**
 * Protects shared clusters from a run: preflight checks, abort conditions during the run, and cleanup of the keys that
 * it wrote.
 */
import { randomUUID } from 'node:crypto';
import { AlarmType, ApiError, GrpcCode, type Message } from '../../common/api/index.ts';
import { type ByteString, prefixEnd } from '../../common/base/bytes.ts';
import { OperationError, UsageError } from '../../common/base/errors.ts';
import { type ControlClient, type ControlOptions, isTransient, withControl } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import { findKubernetesPrefix, objectRoots } from '../cluster/key-prefix.ts';
import { parseAlarms } from '../cluster/members.ts';
import { withoutCache } from '../cluster/non-members.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import { isNearQuota } from '../judge/sizing.ts';
import { pluralize } from '../format/figures.ts';
import type { Reading } from '../cluster/metrics/readings.ts';
import { realClock } from '../../common/platform/clock.ts';
import { retryWhile } from './retries.ts';

/**
 * Returns the key prefix of a run. The prefix is unique on an external cluster or a backup, so that the cleanup and the
 * audit see only the run's own keys, and concurrent runs do not collide.
 */
export function chooseRunPrefix(
  prefix: ByteString,
  { kind, snapshot }: Pick<Target, 'kind'> & { readonly snapshot?: unknown },
): ByteString {
  return kind === 'endpoints' || snapshot !== undefined ? `${prefix}/${randomUUID().slice(0, 8)}` : prefix;
}

/** Runs the preflight check against an external cluster, before anything else starts. */
export async function assertEndpointsSafe(connection: ControlOptions, allowKubernetes: boolean): Promise<void> {
  await withControl(connection, (control) => assertSafe(control, { kind: 'endpoints', connection }, allowKubernetes));
}

/** Whether the cluster stores Kubernetes data. Returns false if that cannot be determined. */
export async function detectKubernetesData(connection: ControlOptions): Promise<boolean> {
  const found = await withControl(connection, (control) =>
    findKubernetesPrefix(withoutCache(control), connection.keyPrefix),
  ).catch(() => undefined);
  return found?.prefix !== undefined;
}

/** Throws if the run must not start. */
export async function assertSafe(
  control: ControlClient,
  target: Pick<Target, 'kind' | 'connection'>,
  allowKubernetes: boolean,
): Promise<void> {
  if (target.kind !== 'endpoints') return;
  // An election can lose a request. The server then cancels it at its deadline, sometimes before the client notices that.
  const isLost = (error: unknown): boolean =>
    isTransient(error) || (error instanceof ApiError && error.code === GrpcCode.CANCELLED);
  const retried = <T>(attempt: () => Promise<T>): Promise<T> =>
    retryWhile(isLost, attempt, { clock: realClock(), signal: target.connection.signal });
  if (!allowKubernetes) await retried(() => assertNoKubernetes(control, target.connection.keyPrefix));
  const { alarms } = await retried(() => control.alarm({}));
  if (alarms.length > 0) {
    const names = alarms.map(({ alarm }) => (alarm === AlarmType.NOSPACE ? 'NOSPACE' : 'CORRUPT'));
    throw new OperationError(
      `this cluster has an active ${names.join(', ')} alarm: resolve it before running a workload`,
    );
  }
}

async function assertNoKubernetes(control: ControlClient, given: string | undefined): Promise<void> {
  const { prefix, unknown } = await findKubernetesPrefix(withoutCache(control), given);
  if (unknown !== undefined) {
    throw new UsageError(
      `cannot tell whether this cluster holds Kubernetes data, because ${unknown}. If it does, the workload would slow Kubernetes down: add --allow-kubernetes to run anyway`,
    );
  }
  if (prefix === undefined) return;
  const roots = objectRoots(prefix);
  let count = 0;
  for (const key of roots) count += (await control.range({ key, rangeEnd: prefixEnd(key), countOnly: true })).count;
  throw new UsageError(
    `this cluster holds ${pluralize(count, 'Kubernetes key')} under ${roots.join(' and ')}, and the workload would slow Kubernetes down: add --allow-kubernetes to run anyway`,
  );
}

interface StatusSource {
  status(
    request: Record<string, never>,
  ): Promise<Pick<Message<'StatusResponse'>, 'errors' | 'leader' | 'dbSize' | 'dbSizeQuota'>>;
}

/** Monitors an external cluster under load, and reports reasons to abort the run. */
export class ClusterMonitor {
  private readonly control: StatusSource;
  private readonly onStopReason: (reason: string) => void;
  private first: readonly Reading[] | undefined;
  private firstLeader: bigint | undefined;
  private lastResponseMs = -Infinity;
  private isPolling = false;

  constructor(control: StatusSource, onStopReason: (reason: string) => void) {
    this.control = control;
    this.onStopReason = onStopReason;
  }

  /** Takes the latest reading of every member. Later rounds are compared with the first. */
  onRound(latest: readonly Reading[], nowMs: number): void {
    if (this.first === undefined && latest.length === 0) this.lastResponseMs = nowMs;
    this.first ??= latest;
    this.lastResponseMs = Math.max(this.lastResponseMs, ...latest.map(({ atMs }) => atMs));
    const reason = stopReason(this.first, latest) ?? unresponsiveReason(nowMs - this.lastResponseMs);
    if (reason !== undefined) this.onStopReason(reason);
    void this.checkStatus(latest.length > 0, nowMs);
  }

  /**
   * Polls Status for alarms, which no metric exposes. Any member can serve Status without a quorum. It is also the
   * fallback for missing metrics.
   */
  private async checkStatus(hasMetrics: boolean, nowMs: number): Promise<void> {
    if (this.isPolling) return;
    this.isPolling = true;
    try {
      const { errors, leader, dbSize, dbSizeQuota } = await this.control.status({});
      const [alarm] = parseAlarms(errors).alarms;
      if (alarm !== undefined) this.onStopReason(`the cluster raised a ${alarm} alarm`);
      if (hasMetrics) return;
      this.lastResponseMs = nowMs;
      this.firstLeader ??= leader;
      const asReading = (values: Reading['values']): Reading[] => [{ member: 'the cluster', atMs: nowMs, values }];
      const reason = stopReason(
        asReading({ leaderChanges: 0 }),
        asReading({
          dbSizeBytes: dbSize,
          // Status includes the quota since etcd 3.6.
          quotaBytes: dbSizeQuota || DEFAULT_THRESHOLDS.quotaDefault.value,
          hasLeader: Number(leader !== 0n),
          leaderChanges: Number(leader !== this.firstLeader),
        }),
        dbSizeQuota > 0 ? undefined : 'the default quota (the actual quota is unknown)',
      );
      if (reason !== undefined) this.onStopReason(reason);
    } catch {
      // Ignore single failures. The run stops if no member responds for `MAX_UNRESPONSIVE_MS`.
    } finally {
      this.isPolling = false;
    }
  }
}

/** Returns the reason to abort the run, or undefined if it may continue. */
export function stopReason(
  first: readonly Reading[],
  latest: readonly Reading[],
  quota = 'its quota',
): string | undefined {
  for (const { member, values } of latest) {
    const { dbSizeBytes = 0, quotaBytes = 0, hasLeader, leaderChanges } = values;
    if (isNearQuota(dbSizeBytes, quotaBytes, DEFAULT_THRESHOLDS)) {
      return `${member}: the database uses ${Math.round((100 * dbSizeBytes) / quotaBytes)}% of ${quota}`;
    }
    if (hasLeader === 0) return `${member}: no leader`;
    const before = first.find((reading) => reading.member === member)?.values.leaderChanges;
    if (leaderChanges !== undefined && before !== undefined && leaderChanges > before) {
      // The counter also rises if the member finds the same leader again.
      return `${member}: lost its leader`;
    }
  }
  return undefined;
}

/** A run stops if no member responds for this long. Source: assumed, etcd's request timeout. */
const MAX_UNRESPONSIVE_MS = 5_000;

function unresponsiveReason(silentMs: number): string | undefined {
  return silentMs < MAX_UNRESPONSIVE_MS ? undefined : `no member has responded for ${Math.round(silentMs / 1_000)} s`;
}
