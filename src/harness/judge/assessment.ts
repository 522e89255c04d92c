/** What several judged runs say together. */
import { SEVERITIES, worstVerdict, wrongAnswers } from '../results/run/index.ts';
import type { Finding, Probe, Reason, Recommendation, Run, Verdict } from '../results/run/index.ts';
import { worstFirst } from './disk.ts';
import { DISK_METRICS } from './member-disks.ts';
import { ELECTIONS_METRIC, UNSEEN_METRIC } from './members.ts';
import { NOTHING_MEASURED } from './run-reasons.ts';
import { judgementOf } from './run.ts';

/** What decided an assessment: the probe, or a reason of one of its runs. */
export type Decision = { readonly verdict: Verdict; readonly probe: Probe } | (Reason & { readonly run: Run });

const NOT_MEASURED = { metric: 'not-measured', text: NOTHING_MEASURED };

/** Doubts that the Yes of a probe does not settle: what was not seen, and what can be too rare for the probe. */
const BEYOND_PROBE: readonly string[] = [
  'partial',
  'total.errors',
  UNSEEN_METRIC,
  ELECTIONS_METRIC,
  DISK_METRICS.stall,
];

/**
 * The worst evidence decides. But a probe times each sync, so its Yes settles a load that is merely near a limit or short of CPU, if that
 * load had the probed disk to itself. Undefined without evidence of the disk, unless a load did not pass.
 */
export function decisionOf(runs: readonly Run[]): Decision | undefined {
  const probe = runs.find((run) => run.disk !== undefined)?.disk;
  const ofLoads = runs
    .toSorted((a, b) => (b.server.walFsyncMs.p99 ?? 0) - (a.server.walFsyncMs.p99 ?? 0))
    .flatMap((run) => loadReasons(run).map((reason) => ({ ...reason, run })))
    .filter(({ metric, verdict, run }) => {
      if (verdict === 'pass') return metric === DISK_METRICS.wal;
      return verdict === 'fail' || BEYOND_PROBE.includes(metric) || !isAsProbed(run);
    });
  // An earlier release can have failed a load for a reason that today's rules excuse.
  const stored = runs
    .filter((run) => loadVerdict(run) === 'fail')
    .map((run): Decision => ({ ...(loadReasons(run)[0] ?? NOT_MEASURED), verdict: 'fail', run }));
  return worstFirst<Decision>([...(probe ? [{ verdict: probe.verdict, probe }] : []), ...ofLoads, ...stored])[0];
}

function isAsProbed({ disk, target: { kind, neighbour, diskModel, volume } }: Run): boolean {
  if (disk === undefined || kind === 'endpoints' || (neighbour ?? diskModel) !== undefined) return false;
  return volume === undefined || volume.device === disk.volume.device;
}

export function assessmentVerdict(runs: readonly Run[]): Verdict {
  return decisionOf(runs)?.verdict ?? 'inconclusive';
}

/** What a Run shows apart from its disk probe; the decisive reasons first. */
export function loadReasons(run: Run): Reason[] {
  return judgementOf(run).reasons.filter(({ metric }) => !metric.startsWith('disk.'));
}

/** The verdict of the Run, unless its disk probe can have spoiled that. */
export function loadVerdict(run: Run): Verdict {
  // No stored verdict outweighs a lost write.
  if (run.audit !== undefined && wrongAnswers(run.audit).length > 0) return 'fail';
  if (run.total.scheduled > 0 && (run.disk?.verdict ?? 'pass') === 'pass') return run.verdict;
  return worstVerdict(loadReasons(run).map(({ verdict }) => verdict));
}

/** One finding for each code. A finding that not all runs have names those that do, unless it is about the disk, which all share. */
export function commonFindings(
  perRun: readonly { readonly run: Run; readonly findings: readonly Finding[] }[],
): Finding[] {
  const codes = [...new Set(perRun.flatMap(({ findings }) => findings.map(({ code }) => code)))];
  const merged = codes.map((code) => {
    const having = perRun.filter(({ findings }) => findings.some((one) => one.code === code));
    const [worst] = having
      .flatMap(({ findings }) => findings.filter((one) => one.code === code))
      .sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
    const isOfDisk = code.startsWith('disk-') && having[0]!.run.disk !== undefined;
    if (having.length === perRun.length || isOfDisk) return worst!;
    return { ...worst!, title: `${worst!.title} (${having.map(({ run }) => run.profile.name).join(', ')})` };
  });
  return SEVERITIES.flatMap((severity) => merged.filter((finding) => finding.severity === severity));
}

/** One recommendation for each setting, for an etcd that must stand all these loads: the highest value that any of them needs. */
export function adviceForAll(perRun: readonly (readonly Recommendation[])[]): Recommendation[] {
  const settings = [...new Set(perRun.flat().map(({ setting }) => setting))];
  return settings.map((setting) =>
    perRun
      .flat()
      .filter((one) => one.setting === setting)
      .reduce((most, one) => (Number(one.recommended) > Number(most.recommended) ? one : most)),
  );
}
