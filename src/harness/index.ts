/** The public API, documented in docs/reference/api.md. test/golden/interface/exports.txt lists its names. */
/// <reference types="node" preserve="true" />
import '../common/platform/require-node.ts';
import { worstProbe } from './rules/disk/probe.result.ts';
import type { Diagnosis } from './results/diagnosis/schema.ts';
import { UsageError } from '../common/base/errors.ts';
import { SETTING_FORMATS, type SettingFormat } from './report/setting-formats.ts';
import { withHeadline } from './jobs/headline.ts';
import { render as renderOne, type RenderOptions } from './jobs/reports.ts';
import { renderCsv } from './jobs/csv.ts';
import { renderJUnit } from './jobs/junit.ts';
import type { Format } from './report/blocks.ts';
import type { Result, ResultOf } from './results/result.ts';
import { planSettingsText } from './report/parts/plan-settings.ts';
import type { Probe, Run } from './results/run/index.ts';
import { combineResults } from './store/bundles.ts';
import { writeAssessmentDirectory, writeRunDirectory } from './jobs/run-directory.ts';
import type { Version2Plan } from './results/plan.ts';
import { upgradeResult } from './store/upgrade.ts';
import type {
  AssessOptions,
  ClusterOptions,
  DiagnoseOptions,
  GateOptions,
  PlanOptions,
  ProbeOptions,
  RunOptions,
} from './jobs/api-options.ts';
import { assessTask } from './jobs/disk/assess-task.ts';
import { ASSESS_OPTIONS } from './jobs/disk/assess-options.ts';
import { callTask } from './jobs/call.ts';
import { clusterTask, type LocalCluster } from './jobs/benchmark/cluster-task.ts';
import { LOCAL_CLUSTER_OPTIONS } from './measure/setup/targets/options.ts';
import { diagnoseTask } from './jobs/operations/task.ts';
import { DIAGNOSE_OPTIONS } from './jobs/operations/options.ts';
import { asDiskGrid } from './jobs/disk/grid.ts';
import { gateTask } from './jobs/gate/task.ts';
import { GATE_OPTIONS } from './jobs/gate/options.ts';
import { assertNoVolumeFault } from './jobs/benchmark/measure-workload.ts';
import { PLAN_OPTIONS } from './jobs/plan/options.ts';
import { planTask } from './jobs/plan/task.ts';
import { probeTask } from './jobs/disk/probe-task.ts';
import { PROBE_OPTIONS } from './jobs/disk/probe-options.ts';
import { runTask } from './jobs/benchmark/task.ts';
import { RUN_OPTIONS } from './jobs/benchmark/options.ts';

export { OperationError, UsageError } from '../common/base/errors.ts';
export type { RenderOptions } from './jobs/reports.ts';
export type { Format as ReportFormat } from './report/blocks.ts';
export type { Verdict } from './results/run/index.ts';
export { readResult } from './store/read-result.ts';
export type * from './jobs/api-options.ts';
export type { LocalCluster };

export type ProbeResult = Probe;
export type RunResult = Run;
export type AssessResult = ResultOf<'assessment'>;
export type GateResult = ResultOf<'gate'>;
export type PlanResult = Version2Plan;
export type DiagnoseResult = Diagnosis;
export type EtcdmarkResult = Result;

/** Tests whether the disk that holds a directory is fast enough for etcd. */
export function probe(options: ProbeOptions = {}): Promise<ProbeResult> {
  const path = { ...PROBE_OPTIONS.path, isList: false, help: 'One directory; call probe once for each disk' };
  return callTask('probe', { ...PROBE_OPTIONS, path }, options, async (args, context) =>
    worstProbe(await probeTask(args, context)),
  );
}

/** Runs one workload against a temporary cluster, or against `endpoints`. */
export function run(options: RunOptions): Promise<RunResult> {
  return callTask('run', RUN_OPTIONS, options, async (args, context) => {
    const { output } = options;
    const result = await runTask({ ...args, output }, context);
    if (output !== undefined) await writeRunDirectory(result, { root: output });
    assertNoVolumeFault([result]);
    return withHeadline(result);
  });
}

/** Probes a disk, then benchmarks etcd on it with Kubernetes workloads. */
export function assess(options: AssessOptions = {}): Promise<AssessResult> {
  return callTask('assess', ASSESS_OPTIONS, options, async (args, context) => {
    const { output } = options;
    const result = await assessTask({ ...args, output }, context);
    if (output !== undefined) await writeAssessmentDirectory(result, output);
    assertNoVolumeFault(result.runs);
    return withHeadline(result);
  });
}

/** Checks a candidate for regressions against a baseline, using paired runs on this host. */
export function gate(options: GateOptions): Promise<GateResult> {
  return callTask('gate', GATE_OPTIONS, options, async (args, context) =>
    withHeadline(await gateTask({ ...args, output: options.output }, context)),
  );
}

/** Estimates the database size, memory and disk that etcd needs for a Kubernetes cluster. */
export function plan(options: PlanOptions): Promise<PlanResult> {
  return callTask('plan', PLAN_OPTIONS, options, planTask).then(withHeadline);
}

/** Finds the cause of slow requests or leader elections in a running etcd. Read-only. */
export function diagnose(options: DiagnoseOptions = {}): Promise<DiagnoseResult> {
  return callTask('diagnose', DIAGNOSE_OPTIONS, options, diagnoseTask).then(withHeadline);
}

/** Renders a result, or a comparison of several probes or runs. For a plan, `format` can also select a configuration snippet. */
export async function render(
  result: Result | readonly Result[],
  format: Format | SettingFormat | 'junit' | 'csv',
  options?: RenderOptions,
): Promise<string> {
  const one = Array.isArray(result) ? combineResults(result.map(upgradeResult)) : upgradeResult(result as Result);
  if (format === 'junit') return renderJUnit(one);
  if (format === 'csv') return renderCsv(asDiskGrid(one));
  const settings = SETTING_FORMATS.find((name) => name === format);
  if (settings === undefined) return renderOne(asDiskGrid(one), format as Format, options);
  if (one.kind !== 'plan')
    throw new UsageError(`the ${format} format is only available for plans: use text, markdown or html`);
  return planSettingsText(one, settings);
}

/** Starts a local cluster of the bundled server. The cluster runs until `stop` is called or the signal aborts. */
export function startCluster(options: ClusterOptions = {}): Promise<LocalCluster> {
  return callTask('cluster', LOCAL_CLUSTER_OPTIONS, options, async (args, context) => {
    const cluster = await clusterTask(args, context);
    // A caller who awaits `stop` still gets its error.
    const onAbort = (): void => void stop().catch(() => undefined);
    const stop = (): Promise<void> => {
      options.signal?.removeEventListener('abort', onAbort);
      return cluster.stop();
    };
    options.signal?.addEventListener('abort', onAbort);
    if (context.signal.aborted) await stop();
    return { ...cluster, stop };
  });
}
