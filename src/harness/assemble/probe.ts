/** Makes the stored probe from what was measured and judged. */
import { definedOf } from '../../common/base/defined.ts';
import { judgeProbe, type MeasuredProbe } from '../judge/disk/probe.ts';
import { knownUnsafe } from '../judge/disk/warnings.ts';
import { type Probe, worstFirst } from '../results/run/index.ts';
import { checkText, wordedCheck } from '../wording/disk-checks.ts';
import { nextAfterPass, causeText, wordedWarnings } from '../wording/probe.ts';

export function probeResult(measured: MeasuredProbe): Probe {
  const { document, observations, duration } = measured;
  const judged = judgeProbe(measured);
  const { band, cause, secondsToDecide, uncounted } = judged;
  const checks = judged.checks.map((check) => wordedCheck(check, { durationFlag: duration.flag }));
  const { id, verdict, doubt, next } = checks[0]!;
  const unsafe = knownUnsafe(observations);
  const warnings = [
    ...document.warnings,
    ...judged.warnings.flatMap((warning) => wordedWarnings(warning, observations, unsafe)),
    ...(uncounted ? [{ code: 'stall', text: `${checkText(uncounted)}. The fio test does not count that.` }] : []),
  ];
  return {
    ...document,
    verdict,
    checks,
    band,
    ...definedOf({
      decidedBy: verdict === 'pass' || id === 'wal-fsync' ? undefined : id,
      cause: cause && causeText(cause),
      causeCode: cause?.id,
      secondsToDecide,
      next: verdict === 'pass' ? nextAfterPass(checks, judged, measured) : next,
    }),
    warnings: warnings.map((one) => (one.code === doubt ? { ...one, rulesOutVerdict: true } : one)),
  };
}

/** The probe that stands for several jobs of fio. */
export function worstProbe(probes: readonly Probe[]): Probe {
  const [worst, ...others] = worstFirst(probes.toSorted((a, b) => (b.walFsyncMs.p99 ?? 0) - (a.walFsyncMs.p99 ?? 0)));
  if (others.length === 0) return worst!;
  const text = `This is the worst of ${probes.length} results. The others: ${others.map(({ path, verdict }) => `${path}: ${verdict}`).join('; ')}.`;
  return { ...worst!, warnings: [...worst!.warnings, { code: 'other-jobs', text }] };
}
