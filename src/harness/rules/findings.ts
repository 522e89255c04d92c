/** Derives findings about a run's disk, workload and cluster. Finding codes are a stable interface. */
import {
  type Check,
  type Finding,
  volumeFaultCode,
  type VolumeFault,
  type MeasuredRun,
  SEVERITIES,
} from '../results/run/index.ts';
import { type Warning, worstFirst, listViolations } from '../results/run/index.ts';
import { changePoints, median } from '../base/stats/index.ts';
import type { CauseRuling } from './diagnosis/cause.ts';
import { isHostCheck } from './disk/host.ts';
import { classifyBand } from './disk/percentile.ts';
import type { DiskCheck } from './disk/types.ts';
import { hasDataInMemory, unsafeVolume } from './disk/volume.ts';
import { warningRole } from './disk/warnings.ts';
import { diskLatency } from './evidence.ts';
import type { Ruling } from './ruling.ts';
import type { RunCauses } from './run/cause.ts';
import { memberChecks, overloadsSharedDisk, usesProbedVolume } from './run/disks.ts';
import { hasDatabase } from './cluster.ts';
import { memberAtQuota, runMembers, shownName } from './run/members.ts';
import { isMiss, judgeRun, unplannedElections } from './run/reasons.ts';
import { decidingProbe } from './run/workload-probe.ts';
import { isFreedByDefragmenting } from './sizing.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

export type Slowdown = Record<'t' | 'beforeMs' | 'afterMs', number> & { member: string };
export type GeneratorLag = { figure: 'scheduleLagMs' | 'serviceMs'; ownMs: number; medianMs: number };
type CountedFindingId = 'leader-changes' | 'proposals-failed' | 'skipped-arrivals' | 'request-errors' | 'even-members';

type Sizes = { measured: number; needed: number };

/** `probed` is the probe's result for a check that the members missed on the same volume, if the probe met it. */
type Disagreement = { probed?: Check | undefined };

/** `code` overrides `id` as the finding's code in the JSON. */
export type FindingRuling = { readonly severity: Finding['severity']; readonly code?: string } & (
  | Ruling<'wrong-answers' | VolumeFault | 'disk-unsafe' | 'bottleneck-none' | 'bottleneck' | 'slow-network'>
  | Ruling<'no-steady-state' | 'bundled-target' | 'shared-disk' | 'data-in-memory'>
  | Ruling<
      'disk-healthy' | 'disk-in-doubt' | 'disk-fault' | 'slow-backend-commit',
      { check: Check | DiskCheck } & Disagreement
    >
  | Ruling<'disk-became-slower', { slowdowns: Slowdown[] }>
  | Ruling<'disk-unknown', { members: readonly string[] }>
  | Ruling<'disk-warning', { warning: Warning }>
  | Ruling<'slow-generator', { host: string; lateness: GeneratorLag[] }>
  | Ruling<'quota-near', Sizes & { member: string | undefined; isFragmented: boolean }>
  | Ruling<'unequal-quotas', Sizes & { members: readonly string[] }>
  | Ruling<'fragmented', Sizes & { member: string | undefined }>
  | Ruling<CountedFindingId, { measured: number }>
);

type MaybeFinding = FindingRuling | false | undefined;

/** Returns the findings, most severe first. On a full or failed volume, errors and latency say nothing about the target and are skipped. */
export function judgeFindings(run: MeasuredRun, explained: RunCauses | undefined): FindingRuling[] {
  const cause = explained && (explained.causes[0]?.cause ?? 'unknown');
  const fault = volumeFaultCode(run);
  const all: MaybeFinding[] = [
    run.audit && listViolations(run.audit).length > 0 && { id: 'wrong-answers', severity: 'critical' },
    fault && { id: fault, severity: 'critical' },
    ...(fault
      ? []
      : [...diskFindings(run, cause), ...workloadFindings(run, explained), ...clusterFindings(run, cause)]),
  ];
  return SEVERITIES.flatMap((severity) =>
    all.flatMap((finding) => (finding && finding.severity === severity ? finding : [])),
  );
}

type Cause = CauseRuling['cause'] | undefined;

function diskFindings(run: MeasuredRun, cause: Cause): MaybeFinding[] {
  const { disk, server, target } = run;
  const { unseenMembers: members = [] } = server;
  const checks = memberChecks(run);
  const isUnknown = diskLatency({ run, facts: {} }) === undefined;
  // CPU waits that explain the slow fsyncs also explain their rise.
  const slower = !checks.some(({ id, doubt }) => id === 'wal-fsync' && doubt === 'cpu') && detectDiskSlowdown(run);
  const isUnsafe = disk?.warnings.some((warning) => warning.isUnsafe) === true || unsafeVolume(run) !== undefined;
  const isInMemory = hasDataInMemory(run);
  const worst = worstCheck(run, checks, cause);
  const commits = checks.find(({ id }) => id === 'backend-commit');
  // Other causes of a missed limit also slow down commits, so do not blame the disk then.
  const areCommitsSlow =
    commits?.remedy && !commits.doubt && (!cause || (commits === checks[0] && commits.verdict === 'fail'));
  return [
    isUnsafe && { id: 'disk-unsafe', severity: 'critical' },
    // A probe has its own check for this.
    isInMemory && disk === undefined && !target.diskModel && { id: 'data-in-memory', severity: 'warning' },
    !(worst?.id === 'disk-healthy' && (isUnsafe || isInMemory || slower || members.length > 0)) && worst,
    slower,
    // With a simulated disk, there is no real disk to measure.
    !target.diskModel &&
      (isUnknown || members.length > 0) && {
        id: 'disk-unknown',
        severity: 'unknown',
        members: isUnknown ? [] : members,
      },
    ...(disk?.warnings ?? [])
      .filter(({ code, isUnsafe }) => warningRole(code) !== 'remark' && !isUnsafe)
      .map((warning): MaybeFinding => ({
        id: 'disk-warning',
        code: `disk-${warning.code}`,
        severity: 'warning',
        warning,
      })),
    areCommitsSlow
      ? { id: 'slow-backend-commit', severity: 'warning', check: commits, probed: findMetByProbe(run, commits) }
      : undefined,
  ];
}

/** Picks the worst disk check. Member checks count if they fail, or if there is neither a probe nor a disk model. */
function worstCheck(run: MeasuredRun, checks: readonly DiskCheck[], cause: Cause): FindingRuling | undefined {
  const probe = decidingProbe(run);
  const probed = probe && probe.checks.find((check) => !isHostCheck(check));
  const members = checks.filter(
    ({ verdict }) => verdict === 'fail' || (run.disk ?? run.target.diskModel) === undefined,
  );
  const [check] = worstFirst([...(probed ? [probed] : []), ...members]);
  // The fsync latency of a CPU-starved member says nothing about its disk.
  if (check === undefined || check.id === 'safety' || (check !== probed && cause === 'cpu')) return undefined;
  if (check.verdict === 'pass') return { id: 'disk-healthy', severity: 'good', check };
  // The overall p99 can be healthy even though another check fails.
  const { band = 'healthy' } = diskLatency({ run, facts: {} }) ?? {};
  if (check.verdict === 'inconclusive')
    return {
      id: 'disk-in-doubt',
      code: `disk-${band === 'healthy' ? 'inconclusive' : band}`,
      severity: 'unknown',
      check,
    };
  const kind = check.id === 'stall' ? 'stalls' : check.id === 'wal-fsync' && band !== 'healthy' ? band : 'failed-check';
  return {
    id: 'disk-fault',
    code: `disk-${kind}`,
    severity: kind === 'degraded' ? 'warning' : 'critical',
    check,
    probed: findMetByProbe(run, check),
  };
}

function findMetByProbe(run: MeasuredRun, missed: Check | DiskCheck): Check | undefined {
  const probed = usesProbedVolume(run) ? run.disk!.checks : [];
  return probed.find(
    ({ id, verdict, measured = Infinity, needed = 0 }) => id === missed.id && verdict === 'pass' && measured < needed,
  );
}

/** Detects a lasting rise in fsync latency at constant load, as when a volume runs out of burst credits. */
function detectDiskSlowdown({ samples = [] }: MeasuredRun): FindingRuling | undefined {
  const { slowerForS, slowerSyncs, sameLoad } = DEFAULT_THRESHOLDS;
  const slowdowns = [...new Set(samples.map(({ member }) => member))].flatMap((member) => {
    const known = samples.filter((sample) => sample.member === member && (sample.metrics['walFsyncMeanMs'] ?? 0) > 0);
    const values = (name: string, from: number, to?: number): number[] =>
      known.slice(from, to).map(({ metrics }) => metrics[name] ?? 0);
    const last = changePoints(values('walFsyncMeanMs', 0), { minimumSegment: slowerForS.value }).at(-1);
    if (last === undefined || last.after < last.before * slowerSyncs.value) return [];
    if (median(values('appliesPerS', last.index)) > median(values('appliesPerS', 0, last.index)) * sameLoad.value)
      return [];
    const p99Ms = median(values('walFsyncP99Ms', last.index));
    return { member, t: known[last.index]!.t, beforeMs: last.before, afterMs: last.after, p99Ms };
  });
  const band = classifyBand(Math.max(0, ...slowdowns.map(({ p99Ms }) => p99Ms)));
  const severity = band === 'degraded' ? 'warning' : 'critical';
  return band === 'healthy' ? undefined : { id: 'disk-became-slower', severity, slowdowns };
}

/** Maps a cause to the coarser `phases[].bottleneck` value, and to a finding code where the cause has its own. */
export const BOTTLENECKS = {
  disk: { answer: 'disk' },
  'disk-neighbour': { answer: 'disk', code: 'disk-neighbour-load', severity: 'critical' },
  cpu: { answer: 'cpu' },
  network: { answer: 'network' },
  generator: { answer: 'generator', code: 'generator-bound', severity: 'unknown' },
  quota: { answer: 'server queue', code: 'quota-reached', severity: 'critical' },
  unknown: { answer: 'cannot tell', code: 'bottleneck-unknown', severity: 'unknown' },
} as const;

function workloadFindings(run: MeasuredRun, explained: RunCauses | undefined): MaybeFinding[] {
  const cause: string = explained?.causes[0]?.cause ?? 'unknown';
  const { answer, ...own } = BOTTLENECKS[cause as keyof typeof BOTTLENECKS] ?? { answer: 'server queue' };
  const isSettled =
    run.workloadProbe !== undefined &&
    judgeRun(run)
      .filter(isMiss)
      .every(({ isWarning }) => isWarning);
  const busyHostOverride =
    explained?.context.miss.doubted === 'cpu' && ({ code: 'busy-machine', severity: 'unknown' } as const);
  return [
    explained
      ? {
          id: 'bottleneck',
          code: `bottleneck-${answer.replace(' ', '-')}`,
          severity: 'warning',
          ...own,
          ...busyHostOverride,
          ...(isSettled && { severity: 'info' }),
        }
      : run.total.scheduled > 0 && { id: 'bottleneck-none', severity: 'good' },
    ...slowGenerators(run),
    run.steadyState?.reached === false && { id: 'no-steady-state', severity: 'unknown' },
  ];
}

/** Remote generators share the load equally, so a slower one points to its host or network. */
function slowGenerators({ generator: { each = [] } }: MeasuredRun): MaybeFinding[] {
  const { slowGenerator, slowGeneratorMs } = DEFAULT_THRESHOLDS;
  return (each.length > 1 ? each : []).map((generator) => {
    const lateness = (['scheduleLagMs', 'serviceMs'] as const).flatMap((figure) => {
      const ms = (of: typeof generator): number => of[figure][figure === 'serviceMs' ? 'p50' : 'p99'] ?? 0;
      const ownMs = ms(generator);
      const medianMs = median(each.filter((other) => other !== generator).map(ms));
      return ownMs > Math.max(medianMs * slowGenerator.value, medianMs + slowGeneratorMs.value)
        ? { figure, ownMs, medianMs }
        : [];
    });
    return lateness.length > 0 && { id: 'slow-generator', severity: 'warning', host: generator.host, lateness };
  });
}

function clusterFindings(run: MeasuredRun, cause: Cause): MaybeFinding[] {
  const { server, target, total, events = [] } = run;
  const { fragmentedAbove, fragmentedShare } = DEFAULT_THRESHOLDS;
  const members = runMembers(run).filter(hasDatabase);
  const full = memberAtQuota(run);
  const quotaBytes = target.settings?.quotaBackendBytes ?? 0;
  // Fragmentation is irrelevant for a cluster started for the run: it is temporary and holds only etcdmark's data.
  const isStarted = target.kind !== 'endpoints';
  const [fragmented] = members
    .filter(
      ({ database: { fileBytes, inUseBytes = Infinity } }) =>
        fileBytes >= fragmentedAbove.value && inUseBytes < fileBytes * fragmentedShare.value,
    )
    .sort((a, b) => b.database.fileBytes - a.database.fileBytes);
  const countFinding = (
    id: CountedFindingId,
    measured: number,
    severity: Finding['severity'] = 'warning',
  ): MaybeFinding => measured > 0 && { id, severity, measured };
  return [
    countFinding('leader-changes', unplannedElections(run), 'critical'),
    cause !== 'quota' &&
      full && {
        id: 'quota-near',
        severity: 'critical',
        measured: full.database.fileBytes,
        needed: full.database.quotaBytes!,
        member: shownName(full),
        isFragmented: isFreedByDefragmenting(full.database),
      },
    target.largestQuotaBytes !== undefined && {
      id: 'unequal-quotas',
      severity: 'warning',
      measured: quotaBytes,
      needed: target.largestQuotaBytes,
      members: members.flatMap((member) => (member.database.quotaBytes === quotaBytes && shownName(member)) || []),
    },
    fragmented &&
      !(isStarted && events.some(({ kind }) => kind === 'compaction')) && {
        id: 'fragmented',
        severity: 'warning',
        measured: fragmented.database.inUseBytes!,
        needed: fragmented.database.fileBytes,
        member: shownName(fragmented),
      },
    !isStarted && target.members % 2 === 0 && countFinding('even-members', target.members),
    target.kind === 'bundled' && { id: 'bundled-target', severity: 'info' },
    countFinding('proposals-failed', server.proposalsFailed ?? 0),
    countFinding('skipped-arrivals', total.skipped),
    countFinding('request-errors', total.errors),
    cause === 'network' && { id: 'slow-network', severity: 'warning' },
    overloadsSharedDisk(run) && { id: 'shared-disk', severity: 'unknown' },
  ];
}

/** Finding codes that only explain a result or restate a metric, and so need no action. */
const EXPLANATORY_CODES =
  /^(bottleneck-(disk|unknown)|leader-changes|proposals-failed|skipped-arrivals|request-errors|slow-network|shared-disk)$/;
const CODES_IN_VERDICT =
  /^(bottleneck-.*|busy-machine|generator-bound|quota-reached|disk-(healthy|degraded|critical|emergency|stalls|failed-check|neighbour-load|unknown))$/;

export function isActionable({ code, severity }: Finding): boolean {
  const explains = EXPLANATORY_CODES.test(code) || warningRole(/^disk-(.*)/.exec(code)?.[1] ?? '') === 'explanation';
  return severity !== 'info' && severity !== 'good' && !explains;
}

/** True for an actionable finding that the run's checks and cause do not already cover. */
export function isSecondaryFinding(finding: Finding): boolean {
  return isActionable(finding) && !CODES_IN_VERDICT.test(finding.code);
}
