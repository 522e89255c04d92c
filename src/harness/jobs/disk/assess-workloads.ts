/** Runs the workloads of an assessment, and measures again where one could not decide. */
import { unlessInterrupted } from '../../../common/platform/interrupt.ts';
import { runResult } from '../../rules/run/run.result.ts';
import { type TargetSpec, VolumeFaultError } from '../../measure/cluster/index.ts';
import { formatMs } from '../../base/format/figures.ts';
import { needsMoreTime, needsWorkloadProbe, workloadReasons, WORKLOADS_MISSING } from '../../rules/assessment.ts';
import { hidesPause, mayBeSinglePause, PAUSED } from './rules/pause.ts';
import { overloadsSharedDisk } from '../../rules/run/disks.ts';
import { LONG_WORKLOAD_S } from '../../rules/thresholds.ts';
import { rerunLine } from './report/assessment-summary.ts';
import type { ResultOf } from '../../results/result.ts';
import { workloadLine, measureWorkload, type LoadArguments, type LoadSteps } from '../benchmark/index.ts';
import type { StoredPlan } from '../../results/plan.ts';
import {
  type Facts,
  type Probe,
  type Run,
  type Sizing,
  volumeFaultText,
  type Warning,
} from '../../results/run/index.ts';
import { bundleAssessment } from '../../store/bundles.ts';
import type { Profile } from '../../workload/index.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import { DEFAULT_WORKLOAD_S } from './assess-options.ts';

/**
 * The warm-up before a workload of the default duration. A colder member is only slower, so a pass holds, and a rerun gets the full
 * warm-up. Without any warm-up, the bundled server's p99 is up to 2.5 times as high.
 */
const SHORT_WARM_UP_S = 1;

interface Workload {
  readonly profile: Profile;
  readonly steps: LoadSteps;
  readonly hasBuiltInThresholds: boolean;
  /** Probes the members' disk with this workload's writes. Resolves to undefined if that is not possible. */
  readonly probeWrites: () => Promise<Probe | undefined>;
}

interface Workloads {
  readonly loads: readonly Workload[];
  readonly spec: TargetSpec;
  readonly sizes: Partial<Record<'planned' | 'described', Sizing | undefined>>;
  readonly peers: Facts;
  readonly disk: Probe | undefined;
  readonly plan: StoredPlan | undefined;
  readonly hasDefaultDuration: boolean;
  /** Allows a longer rerun of a workload that a short run cannot decide. */
  readonly mayExtend: boolean;
  readonly onLoads: ((soFar: ResultOf<'assessment'>) => void) | undefined;
}

export async function runWorkloads(
  { loads, spec, sizes, peers, disk, plan, hasDefaultDuration, mayExtend, onLoads }: Workloads,
  args: LoadArguments,
  context: TaskContext,
): Promise<ResultOf<'assessment'>> {
  const { signal, progress } = context;
  const runs: Run[] = [];
  const profiles = loads.map(({ profile }) => profile);
  const soFar = (fault?: VolumeFaultError): ResultOf<'assessment'> =>
    bundleAssessment(withMissing(runs, profiles, fault), plan);
  for (const { profile, steps, hasBuiltInThresholds, probeWrites } of loads) {
    if (signal.aborted) break;
    const maintenanceTimes = runs[0]?.target.snapshot;
    const earlierCommitsMs = runs.map(({ server }) => server.backendCommitMs);
    const measure = (loadS = args.durationS): Promise<Run | undefined> => {
      const load = {
        profile,
        spec,
        steps,
        ...sizes,
        facts: { ...peers, ...(disk && { earlierCommitsMs }) },
        disk,
        maintenanceTimes,
      };
      const own =
        hasDefaultDuration && loadS === DEFAULT_WORKLOAD_S ? { warmUpS: SHORT_WARM_UP_S, ...context } : context;
      return unlessInterrupted(measureWorkload(load, { ...args, durationS: loadS }, own), signal).catch(
        (error: unknown) => {
          if (error instanceof VolumeFaultError && runs.length > 0) onLoads?.(soFar(error));
          throw error;
        },
      );
    };
    let run = await measure();
    if (run === undefined) break;
    // Production members do not share a disk, so only a single-member run can show that the disk is too slow.
    if (
      spec.kind !== 'endpoints' &&
      args.members === undefined &&
      spec.linkRttMs === undefined &&
      run.verdict !== 'fail' &&
      !run.partial &&
      overloadsSharedDisk(run)
    ) {
      const note = `${spec.members} members sharing this disk overloaded it during ${profile.name}. Production members each have their own disk, so the assessment continued with one member.`;
      progress.note(note);
      spec = { ...spec, members: 1 };
      const singleMemberRun = await measure();
      if (singleMemberRun)
        run = {
          ...singleMemberRun,
          warnings: [...(singleMemberRun.warnings ?? []), { code: 'one-member', text: note }],
        };
    }
    const mayRerun = mayExtend && !signal.aborted;
    if (mayRerun && needsMoreTime(run)) {
      const text = `${profile.name} was inconclusive after ${DEFAULT_WORKLOAD_S} s and was rerun for ${LONG_WORKLOAD_S} s. Result of the first run: ${workloadReasons(run)[0]!.text}`;
      progress.note(rerunLine(run, LONG_WORKLOAD_S));
      const longer = await measure(LONG_WORKLOAD_S);
      if (longer) run = replaceRun(run, longer, { code: 'measured-on', text });
    } else if (mayRerun && hasBuiltInThresholds && mayBeSinglePause(run, runs)) {
      progress.note(`${pauseText(run)} Rerunning it for ${LONG_WORKLOAD_S} s.`);
      const longer = await measure(LONG_WORKLOAD_S);
      // A rerun that was interrupted cannot rule out another pause.
      if (longer && !signal.aborted) run = settlePause(run, longer);
    }
    runs.push(run);
    onLoads?.(soFar());
    const workloadProbe =
      !signal.aborted && needsWorkloadProbe(run) && (await unlessInterrupted(probeWrites(), signal));
    if (workloadProbe) {
      run = runResult({ ...run, workloadProbe, facts: { ...run.facts, hasBuiltInThresholds } });
      runs.splice(-1, 1, run);
      onLoads?.(soFar());
    }
    progress.note(workloadLine(run, steps.name));
    if (volumeFaultText(run) !== undefined) break;
  }
  if (runs.length === 0) signal.throwIfAborted();
  return soFar();
}

/** Keeps the note on a switch to one member, which applies to the longer run too. */
function replaceRun(first: Run, longer: Run, warning: Warning): Run {
  const kept = (first.warnings ?? []).filter(({ code }) => code === 'one-member');
  return { ...longer, warnings: [...(longer.warnings ?? []), ...kept, warning] };
}

function pauseText({ profile, total, cause }: Run): string {
  return `${profile.name} paused for up to ${formatMs(total.responseMs.max!)}, because ${cause!.because}.`;
}

function settlePause(first: Run, longer: Run): Run {
  if (!hidesPause(longer, first))
    return replaceRun(first, longer, { code: PAUSED, text: `${pauseText(first)} The result is from a longer rerun.` });
  const text = `${first.profile.name} paused again in a longer rerun: a request took ${formatMs(longer.total.responseMs.max!)}.`;
  return { ...first, warnings: [...(first.warnings ?? []), { code: PAUSED, text }] };
}

/** Notes the missing workloads on the last run, so that the assessment cannot pass. `fault` prevented the next one. */
function withMissing(runs: readonly Run[], profiles: readonly Profile[], fault?: VolumeFaultError): Run[] {
  const missing = profiles.slice(runs.length).map(({ name }) => name);
  if (missing.length === 0) return [...runs];
  const last = runs.at(-1)!;
  const ended = `The assessment ended before running ${missing.join(' and ')}`;
  const added = fault
    ? [
        { code: WORKLOADS_MISSING, text: `${ended}: ${fault.message}.` },
        { code: fault.warningCode, text: fault.message },
      ]
    : [{ code: WORKLOADS_MISSING, text: `${ended}.` }];
  return [...runs.slice(0, -1), { ...last, warnings: [...(last.warnings ?? []), ...added] }];
}
