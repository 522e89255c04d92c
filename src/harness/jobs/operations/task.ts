/** Finds out why a cluster is or was slow, or changed its leader. Read-only. */
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { withGracePeriod, unlessInterrupted } from '../../../common/platform/interrupt.ts';
import { controlOptions } from '../../measure/cluster/control/index.ts';
import { type RunningCluster, withMemberAccess } from '../../measure/cluster/running/read-cluster.ts';
import { NonMemberError } from '../../measure/cluster/non-members.ts';
import { readFacts } from './diagnose/facts.ts';
import { readLogs } from './diagnose/log/read-logs.ts';
import { readSavedMetrics } from './diagnose/saved-metrics.ts';
import { historyToTimeline } from './diagnose/stored-metrics.ts';
import { lastSeconds, watchCluster } from './diagnose/watch.ts';
import { collectEnvironment } from '../../measure/host/environment.ts';
import type { Cause, Diagnosis } from '../../results/diagnosis/schema.ts';
import { causeVerdict } from '../../rules/diagnosis/cause.ts';
import { diagnose, findCause } from './rules/diagnosis.result.ts';
import type { ClusterFacts } from '../../results/diagnosis/facts.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';
import { progressFromFraction, type Step } from '../../base/progress/progress.ts';
import type { Result } from '../../results/result.ts';
import { commandTarget } from '../../measure/cluster/command-target.ts';
import { commandLineFor, type TaskContext } from '../../measure/setup/context.ts';
import type { Values } from '../../measure/setup/options/options.ts';
import { readPrometheusHistory } from '../../measure/setup/prometheus-history.ts';
import type { Thresholds } from '../../rules/thresholds.ts';
import { clusterSettings } from '../../measure/setup/targets/target-options.ts';
import { connectionSettings } from '../../measure/setup/targets/connection-options.ts';
import { givenTimeouts } from '../../measure/setup/options/timeout-options.ts';
import type { DIAGNOSE_OPTIONS } from './options.ts';

type DiagnoseArguments = Values<typeof DIAGNOSE_OPTIONS>;

const DEFAULT_SINCE_S = 12 * 3_600;

function resolveLimits({ limits, strictCommits }: DiagnoseArguments): Thresholds {
  return strictCommits ? { ...limits, slowApply: limits.backendCommitP99 } : limits;
}

export async function diagnoseTask(args: DiagnoseArguments, context: TaskContext): Promise<Diagnosis> {
  const { clock, signal, progress, argv, version } = context;
  const given = { givenTimeouts: givenTimeouts(args) };
  const reading = { phase: 'reading logs', aboutS: 1 };
  const watching = { phase: 'watching', aboutS: args.durationS };
  progress.plan([...(args.log.length > 0 ? [reading] : []), ...(args.offline ? [] : [watching])]);
  const parts = await readHistoricalSources(args, context, reading);
  if (args.offline && parts.length === 0) throw new UsageError('--offline needs --log, --metrics or --prometheus');
  let facts: ClusterFacts = { atMs: clock.wallMs(), endpoints: [] };
  if (parts.length === 0 || !(args.offline || signal.aborted)) {
    const settings = clusterSettings(args, context);
    const connection = controlOptions(settings, signal);
    // Logs and stored metrics can be from another cluster than the etcd on this host.
    const isTargetKnown = parts.length === 0 || connectionSettings(args, context.env).endpoints !== undefined;
    const onSecond = ({ durationS: elapsedS }: Timeline): void => {
      progress.begin(watching);
      progress.update({ phase: watching.phase, elapsedS, leftS: Math.max(0, args.durationS - elapsedS) });
    };
    let used = connection;
    let target = commandTarget(settings, context);
    const onConnected = (cluster: RunningCluster | undefined, skipped: readonly string[]): void => {
      for (const text of skipped) progress.note(text);
      if (cluster === undefined) return;
      used = cluster.connection;
      target = withMemberAccess(target, cluster);
    };
    try {
      const live = await unlessInterrupted(
        watchCluster({ connection, durationS: args.durationS, clock, signal, onConnected, onSecond }),
        signal,
      );
      if (live !== undefined) {
        facts = await withGracePeriod(signal, (afterGrace) =>
          readFacts(live.members, { ...used, signal: afterGrace }, clock),
        );
        parts.unshift(live);
      }
    } catch (error) {
      const isStandIn = error instanceof NonMemberError;
      if (isStandIn) parts[0] ??= emptyTimeline(clock.wallMs());
      if (parts[0] === undefined || !(error instanceof OperationError)) throw error;
      const gap = isStandIn
        ? { text: error.text, next: error.next }
        : {
            text: `the live cluster could not be read: ${error.message}`,
            next: 'To use only logs and stored metrics, add --offline.',
          };
      if (settings.endpoints === undefined && !isStandIn)
        progress.note('no etcd is responding on this host; using only logs and stored metrics');
      else parts[0] = { ...parts[0], gaps: [...(parts[0].gaps ?? []), gap] };
    }
    if (isTargetKnown && parts[0]) parts[0] = { ...parts[0], target };
  }
  if (parts.length === 0) signal.throwIfAborted();
  parts[0] = { ...parts[0]!, ...given };
  if (signal.aborted && parts.every(({ gaps = [] }) => gaps.length === 0))
    parts[0] = { ...parts[0], gaps: [{ text: 'the diagnosis was interrupted', next: 'Run the command again.' }] };
  const about = {
    partial: signal.aborted,
    command: commandLineFor(argv, parts[0]?.target),
    environment: collectEnvironment(version),
  };
  return diagnose(parts, facts, about, resolveLimits(args));
}

function emptyTimeline(nowMs: number): Timeline {
  return { startedAt: new Date(nowMs).toISOString(), durationS: 0, members: [], samples: [], machine: [] };
}

/** Reads logs, Prometheus and saved metrics. The order matters: earlier sources have better member names. */
async function readHistoricalSources(
  args: DiagnoseArguments,
  context: TaskContext,
  reading: Step,
): Promise<Timeline[]> {
  const { log, metrics, prometheus, sinceS, untilMs } = args;
  const { clock, signal, progress } = context;
  if ((sinceS ?? untilMs) !== undefined && prometheus === undefined && log.length === 0) {
    throw new UsageError('--since and --until need --prometheus or --log');
  }
  if ([...log, ...metrics].filter((path) => path === '-').length > 1) {
    throw new UsageError('- is given twice, but stdin can be read only once: pass a file instead');
  }
  const nowMs = clock.wallMs();
  const saved = metrics.length === 0 ? undefined : await readSavedMetrics(metrics, nowMs, signal);
  const history = await readPrometheusHistory(args, context, DEFAULT_SINCE_S);
  const period = { fromMs: (untilMs ?? nowMs) - (sinceS ?? Infinity) * 1_000, toMs: untilMs ?? Infinity };
  const startMs = clock.nowMs();
  const onProgress = (readShare: number): void => {
    // Show no progress before the first bytes arrive, because the program feeding the pipe may prompt for a password.
    progress.begin(reading);
    progress.update(progressFromFraction(reading.phase, (clock.nowMs() - startMs) / 1_000, readShare));
  };
  // A log is empty right after rotation, and the live cluster can still be diagnosed.
  const onEmpty = args.offline
    ? undefined
    : (file: string): void => progress.note(`--log ${file} is empty and was skipped`);
  const logs = log.length === 0 ? undefined : await readLogs(log, { period, nowMs, signal, onProgress, onEmpty });
  return [logs, history && historyToTimeline(history), saved].filter((part) => part !== undefined);
}

/** A cause must persist this long to be reported. The first seconds of a watch or an incident can be misleading. */
const MIN_STABLE_S = 3;

/** Calls `onChange` whenever the cause changes, until the signal aborts. */
export async function watchCauses(
  args: DiagnoseArguments,
  context: TaskContext,
  onChange: (change: Extract<Result, { at: string }>) => void,
): Promise<void> {
  const windowS = args.durationS;
  const limits = resolveLimits(args);
  const { clock, signal, progress } = context;
  const settings = clusterSettings(args, context);
  const connection = controlOptions(settings, signal);
  const given = { givenTimeouts: givenTimeouts(args), target: commandTarget(settings, context) };
  let last: Cause | undefined;
  let next: { readonly cause: Cause; readonly sinceS: number } | undefined;
  const onSecond = (timeline: Timeline): void => {
    progress.update({ phase: 'watching', elapsedS: timeline.durationS });
    const answer = findCause({ ...lastSeconds(timeline, windowS), ...given }, limits);
    if (answer.cause !== next?.cause) next = { cause: answer.cause, sinceS: timeline.durationS };
    const isSettled = timeline.durationS - next.sinceS >= MIN_STABLE_S;
    if (!isSettled || answer.cause === last || (answer.cause === 'unknown' && timeline.durationS < windowS)) return;
    last = answer.cause;
    const at = new Date(clock.wallMs()).toISOString();
    const verdict = causeVerdict(answer.cause);
    onChange({ schemaVersion: 1, kind: 'diagnosis', at, verdict, ...answer });
  };
  const onConnected = (cluster: RunningCluster | undefined, skipped: readonly string[]): void => {
    for (const text of skipped) progress.note(text);
    if (cluster !== undefined) given.target = withMemberAccess(given.target, cluster);
  };
  await watchCluster({ connection, durationS: Infinity, keepS: windowS, clock, signal, onConnected, onSecond });
}
