/** Describes a probe's verdict and the reasons for it. */
import { judgedLatency } from '../../judge/disk/stored.ts';
import { liveEtcdTexts } from '../../results/run/describe.ts';
import {
  checksOf,
  capitalize,
  pluralize,
  formatMs,
  formatNumber,
  formatRate,
  formatSeconds,
  formatPercent,
  formatClusterAssumptions,
  type Check,
  type Probe,
} from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS, warningRole } from '../../judge/index.ts';
import { checkRow, rowText } from '../../wording/disk-checks.ts';
import type { Item } from '../blocks.ts';
import { ifKnown, joined, formatLabels, orDash } from './parts.ts';
import { capacityParts } from './probe-capacity.ts';
import { judgedName, recipeView } from './probe-recipes.ts';

/** Returns the probe's p99 limit. Probes that did not store one used etcd's. */
export function budgetOf({ budgetMs = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value }: Probe): number {
  return budgetMs;
}

function samplesText(probe: Probe): string {
  const { count, isCountUnknown } = judgedLatency(probe);
  return isCountUnknown === true ? 'an unknown number of samples' : pluralize(count, 'sample');
}

/** The line for --quiet, such as `PASS  /var/lib/etcd: 99% of WAL fsyncs took less than 1.2 ms (limit 10 ms). …; sda, ext4, ssd`. */
export function probeVerdictLine(probe: Probe): string {
  const { volume, recipe, maxRateWithinBudgetPerS: maxRatePerS } = probe;
  const latency = judgedLatency(probe);
  const details = [intervalText(probe), samplesText(probe)].join(', ');
  const parts = [
    `${probe.verdict.toUpperCase()}  ${probe.path}: ${probeHeadline(probe)} ${judgedName(probe)} p99 ${orDash(latency, 'p99')} (${details})`,
    `${volume.device ?? 'no device'}, ${volume.filesystem ?? 'unknown filesystem'}, ${volume.class ?? 'unknown class'}`,
    ...capacityParts(probe),
    ...formatLabels(probe.environment),
    recipe !== undefined && recipe !== 'wal' && recipe !== 'member' && `recipe ${recipe}`,
    ifKnown(maxRatePerS, (rate) => (rate ? `max rate within the limit ${formatRate(rate)}` : 'no rate met the limit')),
    probe.partial && 'interrupted',
    ...liveEtcdTexts(probe),
  ];
  const caveats = probe.warnings
    .filter(({ code }) => ['stall', 'not-linux', 'small-volume'].includes(code))
    .map(({ text }) => text);
  const notes = joined([...caveats, saturationText(probe), probe.next], ' ');
  return joined([joined(parts, '; '), notes !== '' && notes], '. ');
}

/** Returns the warning about saturated CPUs. It is omitted after a pass, because contention can only make results worse. */
export function saturationText({ verdict, warnings }: Probe): string | undefined {
  return verdict === 'pass' ? undefined : warnings.find(({ code }) => code === 'cpu-saturated')?.text;
}

export function intervalText({ p99IntervalMs, confidence }: Probe): string {
  if (p99IntervalMs === null) return 'too few samples for an upper bound';
  const [low, high] = p99IntervalMs;
  return `${formatPercent(confidence)} confidence interval ${formatMs(low)} to ${formatMs(high)}`;
}

const CALLS: Readonly<Record<string, string>> = { 'WAL fsync': 'WAL fsyncs', 'backend commit': 'backend commits' };

/** Describes the deciding measurement, its limit, and the conditions of the test. */
export function probeHeadline(probe: Probe): string {
  return joined([probeAnswer(probe), formatClusterAssumptions(probe.cluster), scopeText(probe)], ' ');
}

function probeAnswer(probe: Probe): string {
  const { verdict, cause } = probe;
  const [deciding] = checksOf(probe);
  const opening =
    verdict === 'inconclusive'
      ? `${capitalize(deciding.because ?? verdict)}.`
      : verdict === 'pass' && isFioTest(probe) && 'Passed the fio test.';
  if (probe.recipe === 'fio') return joined([opening, fioAnswer(probe)], ' ');
  const isByP99 = verdict === 'pass' || deciding.id === 'wal-fsync';
  const answer = isByP99
    ? (recipeView(probe).headline ?? joined([opening, `${p99Text(probe)}.`], ' '))
    : joined([opening, `${deciding.text}.`], ' ');
  const warned = checksOf(probe).flatMap(({ isWarning, text }) => (isWarning && verdict === 'pass' ? `${text}.` : []));
  return joined([answer, neighbourText(probe), ...warned, cause && `Cause: ${cause}.`], ' ');
}

function fioAnswer(probe: Probe): string {
  const [p99Ms, budgetMs] = [probe.walFsyncMs.p99, budgetOf(probe)];
  const side = (p99Ms ?? Infinity) < budgetMs ? 'within' : 'over';
  const noted = probe.warnings.flatMap(({ code, text }) =>
    ['fio-writes-wait', 'fio-stall', 'fio-not-judged'].includes(code) ? text : [],
  );
  if (checksOf(probe)[0].doubt === 'fio-unlike-wal') return noted.join(' ');
  return [`fio measured a p99 of ${formatMs(p99Ms ?? 0)}, ${side} the limit of ${formatMs(budgetMs)}.`, ...noted].join(
    ' ',
  );
}

export function neighbourText({ phases = [], method }: Probe): string | undefined {
  const [, alone, ...others] = phases;
  if (alone === undefined) return undefined;
  if (method?.judgedBeside !== undefined) {
    return `Measured with ${method.judgedBeside} on the same volume. Without it, WAL fsync p99 is ${orDash(alone.walFsyncMs, 'p99')}.`;
  }
  const harmful = others.filter(({ verdict }) => verdict === 'fail');
  const effects = harmful.map(({ name, walFsyncMs }) => `WAL fsync p99 ${name} is ${orDash(walFsyncMs, 'p99')}.`);
  return ['Measured without competing I/O.', ...effects].join(' ');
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
  const without = !backendCommitMs ? ' without backend commits' : compaction ? '' : ' without a compaction';
  const rate = load && `${formatNumber(load.writesPerS)} writes/s${without}`;
  const under = rate && (load.name === undefined ? `at ${rate}` : `with ${load.name} (${rate})`);
  const tested = joined([`Tested for ${formatSeconds(durationS)}`, under], ' ');
  return verdict === 'pass' && !sustained?.burst
    ? `${tested}. Rare stalls and burst credit exhaustion can take longer to appear.`
    : `${tested}.`;
}

function p99Text(probe: Probe): string {
  const { measured: p99Ms = judgedLatency(probe).p99 ?? 0 } = checksOf(probe).find(({ id }) => id === 'wal-fsync')!;
  const calls = CALLS[judgedName(probe)] ?? 'writes';
  return p99Ms < budgetOf(probe)
    ? `99% of ${calls} took less than ${formatMs(p99Ms)} (limit ${formatMs(budgetOf(probe))})`
    : `1% of ${calls} took more than ${formatMs(p99Ms)} (limit ${formatMs(budgetOf(probe))})`;
}

/** Returns the label of the p99 check, which depends on the recipe. */
export function p99Name(probe: Probe): string {
  return `${capitalize(judgedName(probe))} p99`;
}

/** Relabels the stored text, which says "WAL fsync p99" for every recipe. Text that an early release worded differently is kept. */
function p99CheckText(check: Check, name: string): string {
  const figures = { ...check, id: 'wal-fsync' } as const;
  const hasCurrentText = check.text === rowText(checkRow(figures));
  return hasCurrentText ? rowText(checkRow(figures, name)) : check.text;
}

/** Lists each check with its source, starting with the deciding one, followed by the warnings. */
export function probeReasons(probe: Probe): Item[] {
  const interval = `; ${intervalText(probe)}, ${samplesText(probe)}`;
  const checks = checksOf(probe).map((check): Item => ({
    mark: check.isWarning ? 'warning' : check.verdict,
    text: check.id === 'wal-fsync' ? `${p99CheckText(check, p99Name(probe))}${interval}.` : `${check.text}.`,
    aside: `Source: ${check.source}.`,
  }));
  const warnings = probe.warnings
    // Skip warnings that repeat a check.
    .filter((warning) => !isRemark(warning) && !warning.isUnsafe && warning.code !== 'hiccups')
    .map(({ text }): Item => ({ mark: 'warning', text }));
  return [
    ...checks,
    ...(recipeView(probe).reasons ?? []).map(({ verdict, text }) => ({ mark: verdict, text })),
    ...warnings,
  ];
}

export function isRemark({ code }: Probe['warnings'][number]): boolean {
  return warningRole(code) === 'remark';
}

/** Whether the probe is a fio test, which covers no backend commits and so supports a weaker conclusion. */
export function isFioTest({ recipe }: Probe): boolean {
  return recipe?.startsWith('fio') === true;
}

const POWER_LOSS =
  'The probe cannot verify that data survives a power failure. Use a drive with power-loss protection.';

/** Returns notes about the disk that the user cannot act on. */
export function probeRemarks(probe: Probe | undefined): string {
  const remarks = (probe?.warnings ?? []).filter(isRemark);
  return remarks.some(({ code }) => code === 'virtual-disk')
    ? 'This is a virtual disk, so durability depends on the hypervisor and cannot be verified from the guest.'
    : joined([...remarks.map(({ text }) => text), probe && POWER_LOSS], ' ');
}
