/** The verdict of a disk probe and its reasons, in words. */
import {
  cpuRemedy,
  decidingEtcdLatency,
  DEFAULT_THRESHOLDS,
  isRemark,
  likelyVerdict,
  obstacleOf,
} from '../../judge/index.ts';
import { judgedLatency, judgedName, likelihoodText, liveEtcdTexts, recipeView } from '../../probe/index.ts';
import {
  countOf,
  formatCount,
  formatMs,
  formatNumber,
  formatRate,
  formatSeconds,
  formatShare,
  holdsForText,
  isMeasured,
  type Probe,
  type Verdict,
} from '../../results/run/index.ts';
import { fioHeadline } from './fio.ts';
import { ifKnown, joined, labelsOf, orDash } from './parts.ts';
import { capacityParts } from './probe-capacity.ts';

/** The budget of a probe. Probes that do not store one were judged by the budget of etcd. */
export function budgetOf({ budgetMs = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value }: Probe): number {
  return budgetMs;
}

function samplesText(probe: Probe): string {
  const { count, isCountUnknown } = judgedLatency(probe);
  return isCountUnknown === true ? 'an unknown number of samples' : countOf(count, 'sample');
}

/** `PASS  /var/lib/etcd: Yes. 99% of synced writes take under 1.2 ms; etcd allows 10 ms. WAL fsync p99 1.2 ms (…); sda, ext4, ssd`. */
export function probeVerdictLine(probe: Probe): string {
  const { volume, recipe, maxRateWithinBudgetPerS: maxRatePerS } = probe;
  const latency = judgedLatency(probe);
  const details = [intervalText(probe), samplesText(probe)].join(', ');
  const parts = [
    `${probe.verdict.toUpperCase()}  ${probe.path}: ${probeHeadline(probe)} ${judgedName(probe)} p99 ${orDash(latency, 'p99')} (${details})`,
    `${volume.device ?? 'no device'}, ${volume.filesystem ?? 'unknown filesystem'}, ${volume.class ?? 'unknown class'}`,
    ...capacityParts(probe),
    ...labelsOf(probe.environment),
    recipe !== undefined && recipe !== 'wal' && recipe !== 'member' && `recipe ${recipe}`,
    ifKnown(maxRatePerS, (rate) =>
      rate ? `highest rate within the budget ${formatRate(rate)}` : 'no rate within the budget found',
    ),
    probe.partial && 'cut short',
    ...liveEtcdTexts(probe),
  ];
  const caveats = probe.warnings
    .filter(({ code }) => ['stall', 'not-linux', 'small-volume'].includes(code))
    .map(({ text }) => text);
  const notes = joined([...caveats, howToDecide(probe)], ' ');
  return joined([joined(parts, '; '), notes !== '' && notes], '. ');
}

export function intervalText({ p99IntervalMs, confidence }: Probe): string {
  if (p99IntervalMs === null) return 'too few samples for an upper bound';
  const [low, high] = p99IntervalMs;
  return `${formatShare(confidence)} confidence interval ${formatMs(low)} to ${formatMs(high)}`;
}

const CALLS: Readonly<Record<string, string>> = { 'WAL fsync': 'synced writes', 'backend commit': 'backend commits' };

/** The answer to “Is this disk good enough for etcd?” with the figure and its limit, and what the answer holds for. */
export function probeHeadline(probe: Probe): string {
  return joined([probeAnswer(probe), holdsForText(probe.cluster), scopeText(probe)], ' ');
}

function probeAnswer(probe: Probe): string {
  const { verdict, checks = [], decidedBy, cause } = probe;
  const deciding = checks.find(({ id }) => id === decidedBy);
  const obstacle = obstacleOf(probe);
  const opening =
    verdict === 'fail'
      ? 'No'
      : obstacle
        ? `Cannot tell, because ${obstacle}`
        : isAtLimit(probe)
          ? 'Cannot tell, because the disk is at a limit'
          : 'Cannot tell yet';
  const answer = deciding ? `${opening}. ${deciding.text}.` : p99Answer(probe);
  const hiccup = verdict === 'pass' && hasHiccup(probe) && checks.find(({ id }) => id === 'stall');
  return joined([answer, neighbourText(probe), cause && `Cause: ${cause}.`, hiccup && `${hiccup.text}.`], ' ');
}

/** A whole window of etcd's alerts did not decide. */
export function isAtLimit({ durationS = 0 }: Probe): boolean {
  return durationS >= DEFAULT_THRESHOLDS.alertWindow.value - 1;
}

export function neighbourText({ phases = [], method }: Probe): string | undefined {
  const [, alone, ...others] = phases;
  if (alone === undefined) return undefined;
  if (method?.judgedBeside !== undefined) {
    return `That is beside ${method.judgedBeside}; without it the p99 is ${orDash(alone.walFsyncMs, 'p99')}.`;
  }
  const harmful = others.filter(({ verdict }) => verdict === 'fail');
  const effects = harmful.map(({ name, walFsyncMs }) => `${name} the p99 is ${orDash(walFsyncMs, 'p99')}`);
  return `${['That is without neighbours', ...effects].join('; ')}.`;
}

function scopeText({
  verdict,
  load,
  stalls,
  durationS,
  backendCommitMs,
  compaction,
  sustained,
}: Probe): string | undefined {
  if (stalls === undefined || durationS === undefined || (load === undefined && verdict !== 'pass')) return undefined;
  const without = !backendCommitMs ? ' without database commits' : compaction ? '' : ' without a compaction';
  const rate = load && `${formatNumber(load.writesPerS)} writes/s${without}`;
  const under = rate && (load.name === undefined ? `at ${rate}` : `under the load of ${load.name} (${rate})`);
  const watched = joined([`Watched for ${formatSeconds(durationS)}`, under], ' ');
  return verdict === 'pass' && !sustained?.burst
    ? `${watched}, so rarer stalls and the end of burst credits go unseen.`
    : `${watched}.`;
}

function p99Answer(probe: Probe): string {
  if (probe.recipe === 'fio') return fioHeadline(probe, budgetOf(probe));
  const { headline } = recipeView(probe);
  if (headline !== undefined) return headline;
  const latency = decidingEtcdLatency(probe) ?? judgedLatency(probe);
  const calls = CALLS[judgedName(probe)] ?? `syncs (${judgedName(probe)})`;
  const p99 = orDash(latency, 'p99');
  const isOfEtcd = probe.budget === undefined || probe.budget.name.startsWith('etcd');
  const limit = `${isOfEtcd ? 'etcd allows' : 'the limit is'} ${formatMs(budgetOf(probe))}`;
  const most = `99% of ${calls} take under ${p99}; ${limit}`;
  const slowest = `1% of ${calls} take over ${p99}; ${limit}`;
  if (probe.verdict === 'pass') return `Yes. ${most}.`;
  if (probe.verdict === 'fail') return `No. ${slowest}.`;
  const isSlow = !isMeasured(latency) || latency.p99 >= budgetOf(probe);
  if (probe.secondsToDecide === undefined) {
    return `Cannot tell, because ${obstacleOf(probe) ?? 'of a warning'}. ${isSlow ? slowest : most}.`;
  }
  const likely = likelyVerdict(probe, isSlow);
  const answer = likely === undefined ? 'Cannot tell yet' : likely === 'pass' ? 'Probably' : 'Probably not';
  return `${answer}. ${isSlow ? slowest : most}, but there are too few samples to be sure.`;
}

export const NO_RESERVE =
  'It has no reserve for this load: use a faster disk, or describe your own cluster with --nodes.';

/** What turns an inconclusive verdict into pass or fail. */
function howToDecide(probe: Probe): string | undefined {
  const { verdict, secondsToDecide } = probe;
  if (verdict !== 'inconclusive') return undefined;
  if (probe.decidedBy !== undefined && obstacleOf(probe) === undefined) {
    if (isAtLimit(probe)) return cpuRemedy(probe) ?? NO_RESERVE;
    return `To decide, probe for longer: --duration ${Math.max(60, 3 * Math.round(probe.durationS ?? 0))}s`;
  }
  const likely = likelihoodText(probe);
  if (likely !== undefined) return likely;
  if (secondsToDecide === undefined) {
    const reasons = probe.warnings.filter(({ rulesOutVerdict }) => rulesOutVerdict).map(({ text }) => text);
    return reasons.length === 0 ? 'Fix what the warnings name, then probe again.' : reasons.join(' ');
  }
  if (secondsToDecide === null) return 'The p99 equals the budget, so a longer probe would not decide.';
  return `To decide, probe for ${formatSeconds(secondsToDecide)}: --duration ${Math.ceil(secondsToDecide)}s`;
}

export interface ProbeReason {
  readonly verdict: Verdict | 'warning';
  readonly text: string;
}

/** Why the verdict is what it is, the most important reason first. */
export function probeReasons(probe: Probe): ProbeReason[] {
  const { p99IntervalMs, confidence, budget, effectiveSamples, checks = [] } = probe;
  const verdict = p99Verdict(probe);
  const { count } = judgedLatency(probe);
  const effective =
    effectiveSamples === undefined || effectiveSamples >= count * 0.95
      ? ''
      : `, effective sample size ${formatCount(effectiveSamples)}`;
  const interval =
    p99IntervalMs === null
      ? 'There are too few samples for an upper bound of the p99'
      : `The p99 is between ${formatMs(p99IntervalMs[0])} and ${formatMs(p99IntervalMs[1])} with ${formatShare(confidence)} confidence`;
  const reasons: ProbeReason[] = [
    {
      verdict,
      text: `${interval} (${samplesText(probe)}${effective}). The limit is ${formatMs(budgetOf(probe))}.`,
    },
  ];
  if (budget !== undefined) {
    reasons.push({ verdict, text: `Source of the limit: ${budget.source}.` });
  }
  const warnings = probe.warnings
    // The checks say the same.
    .filter((warning) => !isRemark(warning) && !warning.isUnsafe && warning.code !== 'hiccups')
    .map(({ text }): ProbeReason => ({ verdict: 'warning', text }));
  const checked = checks
    .filter(({ id }) => id !== 'wal-fsync')
    .map((check): ProbeReason => ({
      verdict: check.id === 'stall' && check.verdict === 'pass' && hasHiccup(probe) ? 'warning' : check.verdict,
      text: `${check.text}.`,
    }));
  return [
    ...(probe.decidedBy === undefined ? [...reasons, ...checked] : [...checked, ...reasons]),
    ...(recipeView(probe).reasons ?? []),
    ...warnings,
  ];
}

const POWER_LOSS =
  'No test shows whether a drive keeps synced data through a power cut: choose one with power-loss protection.';

/** What is good to know about the disk, but cannot be changed. */
export function probeRemarks(probe: Probe | undefined): string {
  const remarks = (probe?.warnings ?? []).filter(isRemark);
  return remarks.some(({ code }) => code === 'virtual-disk')
    ? 'This is a virtual disk: only its host knows whether synced data is durable.'
    : joined([...remarks.map(({ text }) => text), probe && POWER_LOSS], ' ');
}

export function hasHiccup({ stalls, longestSync }: Probe): boolean {
  return Boolean(longestSync ?? stalls?.count);
}

/** Earlier releases stored no check of the p99. */
export function p99Verdict({ checks, decidedBy, verdict, band }: Probe): Verdict {
  if (decidedBy === undefined) return verdict;
  return checks?.find(({ id }) => id === 'wal-fsync')?.verdict ?? (band === 'healthy' ? 'pass' : 'inconclusive');
}
