/** Builds the stored probe document from the measurements and their verdicts. */
import { definedOf } from '../../../common/base/defined.ts';
import { judgeDisk } from './checks.ts';
import { isHostCheck } from './host.ts';
import { judgeProbe, type MeasuredProbe, type ProbeCheck, volumeFigures } from './probe.ts';
import type { CheckId, DoubtCode } from './types.ts';
import { findDurabilityProblem } from './warnings.ts';
import { type Check, type Probe, type Sizing, worstFirst } from '../../results/run/index.ts';
import { checkText, doubtText, remedyText, toStoredCheck } from './checks.messages.ts';
import { causeText, causeRemedyText } from './cause.messages.ts';
import { nextAfterMiss, nextAfterPass, notMeasuredText, toStoredWarnings } from './probe.messages.ts';
import { joinSentences } from '../sentences.messages.ts';
import { withMaintenance } from '../maintenance.result.ts';
import { findMemoryShortage, type HostMemory } from '../memory.ts';
import { lowMemoryWarning } from '../maintenance.messages.ts';

export function probeResult(measured: MeasuredProbe): Probe {
  const { document, observations, duration } = measured;
  const judged = judgeProbe(measured);
  const { band, cause, secondsToDecide, uncounted } = judged;
  const checks = judged.checks.map((check): Check => ({
    ...toStoredCheck(check, { durationFlag: duration.flag }, specificRemedy(check)),
    ...causeFields(check.cause),
    ...(check.cause && 'provision' in check.cause && { provision: check.cause.provision }),
  }));
  const { id, verdict, doubt } = checks[0]!;
  const unsafe = findDurabilityProblem(observations);
  const warnings = [
    ...document.warnings,
    ...judged.warnings.flatMap((warning) => toStoredWarnings(warning, observations, unsafe)),
    ...(uncounted
      ? [{ code: 'stall', text: `${checkText(uncounted)}. The fio recipes report stalls but do not fail on them.` }]
      : []),
  ];
  return withMaintenance({
    ...document,
    verdict,
    ...partVerdicts(checks),
    checks,
    band,
    ...definedOf({
      decidedBy: verdict === 'pass' || id === 'wal-fsync' ? undefined : id,
      ...causeFields(cause),
      secondsToDecide,
      next: verdict === 'pass' ? nextAfterPass(checks, judged, measured) : nextAfterMiss(checks),
    }),
    warnings: warnings.map((warning) => (warning.code === doubt ? { ...warning, rulesOutVerdict: true } : warning)),
  });
}

/** The cause has the remedy's figures, unless saturated CPUs must be ruled out first. */
function specificRemedy({ cause, remedy }: ProbeCheck): string | undefined {
  return cause && (remedy === cause.remedy || isHostCheck(cause)) ? causeRemedyText(cause) : undefined;
}

function partVerdicts(checks: readonly Check[]): Pick<Probe, 'diskVerdict' | 'hostVerdict'> {
  const sorted = worstFirst(checks);
  const [disk, host] = [sorted.find((check) => !isHostCheck(check)), sorted.find(isHostCheck)];
  return disk && host ? { diskVerdict: disk.verdict, hostVerdict: host.verdict } : {};
}

function causeFields(cause: ProbeCheck['cause']): Pick<Check, 'cause' | 'causeCode'> {
  return cause ? { cause: causeText(cause), causeCode: cause.id } : {};
}

/**
 * Marks the last probe of a command that was interrupted before the steps in `notMeasured`. It represents the whole command, so it cannot
 * pass.
 */
export function markInterrupted(probe: Probe, notMeasured: readonly string[]): Probe {
  const warning = { code: 'not-measured', text: notMeasuredText(notMeasured) };
  if (probe.verdict !== 'pass') return { ...probe, partial: true, warnings: [...probe.warnings, warning] };
  return {
    ...withChecks(probe, withDoubt(probe.checks, 'wal-fsync', 'interrupted')),
    partial: true,
    warnings: [...probe.warnings, { ...warning, rulesOutVerdict: true }],
  };
}

/** Makes a check the first inconclusive one, unless it has failed. */
export function withDoubt(checks: readonly Check[], id: CheckId, doubt: DoubtCode): Check[] {
  const open = { doubt, remedy: doubt, because: doubtText(doubt), next: remedyText(doubt), isWarning: undefined };
  const check = checks.find((each) => each.id === id && each.verdict !== 'fail');
  return check
    ? [{ ...check, ...open, verdict: 'inconclusive' }, ...checks.filter((each) => each !== check)]
    : [...checks];
}

/** Replaces a probe's checks by ones that are no better, and updates the fields that follow from the deciding one. */
export function withChecks(probe: Probe, all: readonly Check[]): Probe {
  const checks = worstFirst(all);
  const { id, verdict, cause, causeCode } = checks[0]!;
  const updated = { ...probe, ...partVerdicts(checks), checks };
  if (verdict === 'pass' || checks[0] === probe.checks[0]!) return updated;
  return {
    ...updated,
    verdict,
    decidedBy: id === 'wal-fsync' ? undefined : id,
    cause,
    causeCode,
    next: nextAfterMiss(checks),
    // Clear the fields that described the earlier verdict.
    secondsToDecide: undefined,
    text: undefined,
    reason: undefined,
  };
}

/** Rechecks free space against the sizing of the workloads that follow the probe. This can only add or remove a warning. */
export function withSizing(probe: Probe, sizing: Sizing | undefined): Probe {
  const { database, checks } = probe;
  const before = checks.find(({ id }) => id === 'size');
  if (sizing === undefined || probe.sizing === undefined || database === undefined || before === undefined)
    return probe;
  const sized = { ...probe, sizing, database: { ...database, advisedQuotaBytes: sizing.quotaBytes } };
  const after = toStoredCheck(judgeDisk([volumeFigures(sized)]).find(({ id }) => id === 'size')!);
  const all = checks.map((check) => (check === before ? after : check));
  const steps = probe.verdict === 'pass' ? all.flatMap(({ next }) => next ?? []) : [nextAfterMiss(all)];
  return {
    ...sized,
    checks: all,
    ...(after.next !== before.next && { next: joinSentences([...new Set(steps)]) || undefined }),
  };
}

/** Returns the worst of several fio results, with a warning that lists the others. */
export function worstProbe(probes: readonly Probe[]): Probe {
  const [worst, ...others] = worstFirst(probes.toSorted((a, b) => (b.walFsyncMs.p99 ?? 0) - (a.walFsyncMs.p99 ?? 0)));
  if (others.length === 0) return worst!;
  const text = `This is the worst of ${probes.length} results. Other results: ${others.map(({ path, verdict }) => `${path}: ${verdict}`).join('; ')}.`;
  return { ...worst!, warnings: [...worst!.warnings, { code: 'other-jobs', text }] };
}

export function withMemoryWarning(probe: Probe, host: HostMemory): Probe {
  const shortage = findMemoryShortage(probe, host);
  return shortage ? { ...probe, warnings: [...probe.warnings, lowMemoryWarning(shortage)] } : probe;
}
