/** Observes the cluster to plan for: through kube-apiserver, a backup, etcd or Prometheus. */
import { errorMessage, OperationError } from '../../../common/base/errors.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { estimateFilePassS } from '../../backup/time-estimate.ts';
import { withUnpacked } from '../../backup/unpack.ts';
import {
  findStore,
  observeApiserver,
  observeBackup,
  observeEtcd,
  readMetricAlarms,
  computeTrend,
  type Observed,
  type Trend,
} from '../../capacity/index.ts';
import { connectToLiveEndpoints, membersWithMetrics, readMemberSize } from '../../cluster/index.ts';
import { clusterQuota } from '../../judge/member-quotas.ts';
import type { FileUsage } from '../../capacity/sources/contents/running.ts';
import { type ControlOptions, controlOptions, withControl } from '../../cluster/control/index.ts';
import { parseAlarms } from '../../cluster/members.ts';
import { etcdmarkCommand } from '../../results/commands.ts';
import { commandTarget } from '../../cluster/command-target.ts';
import { findProxies, withoutCache } from '../../cluster/non-members.ts';
import { progressFromFraction } from '../../progress/progress.ts';
import type { TaskContext } from '../context.ts';
import type { PlanArguments } from './options.ts';
import { prometheusServer, readPrometheusHistory } from '../diagnosis/prometheus-history.ts';
import { connectionSettings } from '../targets/connection-options.ts';
import { throwIfInterrupted } from '../../../common/platform/interrupt.ts';

const HISTORY_S = 30 * 86_400;

export async function readTrend(args: PlanArguments, context: TaskContext): Promise<Trend | undefined> {
  const history = await readPrometheusHistory(args, context, HISTORY_S);
  if (history === undefined) return undefined;
  const trend = computeTrend(history);
  // etcd itself knows its alarms better than its metrics do.
  if (args.endpoints !== undefined) return trend;
  const alarms = await readMetricAlarms(
    prometheusServer(args.prometheus!, args, context.signal),
    args.selector ?? '',
    history.toMs,
  );
  return { ...trend, present: { ...trend.present, alarms } };
}

export type ObservedEtcd = Observed & { readonly members?: number; readonly version?: string | undefined };

export async function observe(args: PlanArguments, context: TaskContext): Promise<ObservedEtcd | undefined> {
  const { clock, env, progress, signal } = context;
  const { apiserver, snapshot, compactionInterval: compactEveryS } = args;
  if (apiserver !== undefined) return observeApiserver(apiserver, clock.wallMs(), { context: args.context, signal });
  if (snapshot !== undefined) {
    const phase = 'reading the backup';
    progress.update({ phase, elapsedS: 0, leftS: estimateFilePassS(snapshot) });
    const read = async (path: string): Promise<Observed> => {
      const startMs = clock.nowMs();
      const onRead = async (share: number): Promise<void> => {
        progress.update(progressFromFraction(phase, (clock.nowMs() - startMs) / 1_000, share));
        await throwIfInterrupted(signal);
      };
      const file = nodeDisk().open(path, 'read');
      try {
        return await observeBackup(file, connectionSettings(args, {}).keyPrefix, compactEveryS, onRead);
      } finally {
        file.close();
      }
    };
    return withUnpacked(snapshot, read, { signal }).catch((error: unknown) => {
      signal.throwIfAborted();
      throw new OperationError(`--snapshot ${snapshot}: ${errorMessage(error)}`);
    });
  }
  if (args.endpoints === undefined) return undefined;
  const connection = controlOptions(connectionSettings(args, env), signal);
  return withControl(connection, async (control) => {
    progress.update({ phase: 'counting objects', elapsedS: 0 });
    const { members } = await control.memberList({});
    const [proxy] = await findProxies(control);
    if (proxy !== undefined)
      progress.note(`${proxy} is an etcd grpc-proxy, which hides the member count: add --members N`);
    const reader = proxy === undefined ? control : withoutCache(control);
    const { version, dbSize = 0, dbSizeInUse = 0, errors } = (await control.status({}).catch(() => undefined)) ?? {};
    const usage = { fileBytes: dbSize, inUseBytes: dbSizeInUse };
    const current = await readCurrentDatabase(usage, connection);
    const alarms = errors && [...new Set(parseAlarms(errors).alarms)];
    const store = await findStore(reader, connection.keyPrefix).catch((error: unknown) => {
      if (!alarms?.length || signal.aborted) throw error;
      const command = etcdmarkCommand('diagnose', commandTarget(connectionSettings(args, env), context));
      throw new OperationError(`${errorMessage(error)}. A ${alarms[0]} alarm is active, so first run: ${command}`);
    });
    const file = dbSizeInUse > 0 ? usage : undefined;
    return {
      ...(await observeEtcd(reader, clock, { store, file, compactEveryS })),
      ...current,
      present: { ...current.present, alarms },
      ...(proxy === undefined && { members: members.length }),
      version,
    };
  });
}

/** The largest sizes and the quota of all members, including those that are not endpoints, and the flags of local members. */
async function readCurrentDatabase(
  status: FileUsage,
  connection: ControlOptions,
): Promise<Pick<Observed, 'present' | 'settings'>> {
  try {
    const target = await connectToLiveEndpoints(connection);
    if (target.isBehindProxy) return { present: status };
    const sizes = await withControl(target.connection, (control) =>
      Promise.all(membersWithMetrics(target).map((member) => readMemberSize(member, target, control))),
    );
    const largest = (name: keyof FileUsage): number =>
      Math.max(status[name], ...sizes.map((size) => size?.[name] ?? 0));
    const unread = (target.others?.unreachable ?? []).map(() => undefined);
    const present = {
      fileBytes: largest('fileBytes'),
      inUseBytes: largest('inUseBytes') || undefined,
      ...clusterQuota([...sizes.map((size) => size?.quotaBytes), ...unread]),
    };
    return { present, settings: target.settings };
  } catch {
    return { present: status };
  }
}
