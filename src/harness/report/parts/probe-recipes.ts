/** The recipe-specific parts of a probe report. */
import { harmfulNeighbours } from '../../rules/disk/stored.ts';
import { judgedRung } from '../../rules/disk/steps.ts';
import { formatMs, formatRate, formatSeconds, formatNumber } from '../../base/format/figures.ts';
import { type Verdict, type Probe, isMeasured } from '../../results/run/index.ts';

export interface RecipeView {
  /** The operation that the p99 check applies to; by default WAL fsync. */
  readonly judgedName?: string;
  /** A sentence that replaces the default one about the p99. */
  readonly headline?: string;
  /** More reasons for the verdict, one sentence each. */
  readonly reasons?: readonly { readonly verdict: Verdict | 'warning'; readonly text: string }[];
  readonly table?: RecipeTable;
}

export interface RecipeTable {
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
  readonly note?: string;
}

type Rung = NonNullable<Probe['ladder']>[number];
type Phase = NonNullable<Probe['phases']>[number];

/** The minimum number of pairs for a 95% confidence interval. */
const MIN_FIO_PAIRS = 6;

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  member: 'reproduces the I/O of one etcd member (WAL fsyncs, backend commits and a compaction)',
  wal: 'appends records to preallocated 64 MB WAL segments, with an fdatasync after each record',
  'fio-2300': 'is equivalent to fio --rw=write --ioengine=sync --fdatasync=1 --bs=2300 --size=22m --unlink=1',
  'fio-8000':
    'is equivalent to OpenShift’s recommended test, fio --rw=write --ioengine=sync --fdatasync=1 --bs=8000 --size=100m --runtime=60 --time_based --unlink=1',
  backend: 'writes random pages like etcd’s backend, with one commit every 100 ms',
  together: 'runs WAL and backend writes together, then adds each --neighbour in turn',
  ladder: 'finds the highest fsync rate at which p99 latency stays within the limit',
  sustained:
    'writes to a WAL for 40 minutes by default, to find when burst credits run out and how the disk performs without them',
};

/** Describes the recipe. Returns undefined for imported fio results. */
export function recipeText({ recipe = 'wal' }: Pick<Probe, 'recipe'>): string | undefined {
  return Object.hasOwn(DESCRIPTIONS, recipe) ? `The ${recipe} recipe ${DESCRIPTIONS[recipe]}.` : undefined;
}

export function recipeView(probe: Probe): RecipeView {
  switch (probe.recipe) {
    case 'backend':
      return { judgedName: 'backend commit' };
    case 'ladder':
      return ladderView(probe);
    case 'sustained':
      return { reasons: burstSentences(probe).map((text) => ({ verdict: 'warning', text })) };
    case 'together':
      return probe.phases === undefined ? {} : phasesView(probe.phases, probe);
    default:
      return {};
  }
}

/** Names the operation that `judgedLatency` measures. */
export function judgedName(probe: Probe): string {
  return recipeView(probe).judgedName ?? 'WAL fsync';
}

function ladderView({ ladder: rungs = [], budgetMs }: Probe): RecipeView {
  const judged = judgedRung(rungs);
  if (judged === undefined) return {};
  return {
    judgedName: `write latency (at ${formatRate(judged.ratePerS)})`,
    headline: ladderHeadline(rungs, judged, formatMs(budgetMs)),
    table: rungTable(rungs),
  };
}

function ladderHeadline(rungs: readonly Rung[], { ratePerS, verdict, responseMs }: Rung, limit: string): string {
  if (verdict === 'fail') return `Write latency p99 exceeds the ${limit} limit even at ${formatRate(ratePerS)}.`;
  if (verdict !== 'pass') {
    const seen = isMeasured(responseMs) ? ` At ${formatRate(ratePerS)}, the p99 was ${formatMs(responseMs.p99)}.` : '';
    return `The maximum fsync rate within the ${limit} limit could not be determined.${seen}`;
  }
  const next = [...rungs].sort((a, b) => a.ratePerS - b.ratePerS).find((rung) => rung.ratePerS > ratePerS);
  const bound = next?.verdict === 'fail' ? 'up to' : 'at least';
  return `The disk sustains ${bound} ${formatNumber(ratePerS)} fsyncs/s within the ${limit} limit.`;
}

function rungTable(rungs: readonly Rung[]): RecipeTable {
  return {
    title: 'Write latency by fsync rate',
    columns: ['Target rate', 'Actual rate', 'p50', 'p99', 'fsync p99', 'Within limit'],
    rows: rungs.map(({ ratePerS, achievedPerS, responseMs, serviceMs, withinBudget, verdict }) => [
      formatRate(ratePerS),
      formatRate(achievedPerS),
      isMeasured(responseMs) ? formatMs(responseMs.p50) : '–',
      isMeasured(responseMs) ? formatMs(responseMs.p99) : '–',
      isMeasured(serviceMs) ? formatMs(serviceMs.p99) : '–',
      { pass: withinBudget ? 'yes' : 'rate not reached', fail: 'no', inconclusive: 'inconclusive' }[
        verdict ?? 'inconclusive'
      ],
    ]),
    note: 'p50 and p99 include queueing: they are measured from the time at which a write was scheduled.',
  };
}

const SHOWN_CHANGES = 6;

function burstSentences({ sustained: found, durationS = 0 }: Probe): string[] {
  if (found === undefined) return [];
  const { burst, exhaustion, changes } = found;
  const texts: string[] = [];
  if (burst === null) texts.push(`Burst credits did not run out within ${formatSeconds(durationS)}.`);
  else {
    texts.push(
      `Burst credits ran out after ${formatSeconds(burst.endedAtS)} at ${formatRate(burst.ratePerS)}. The baseline rate without credits is ${formatRate(burst.baselineRatePerS)}.`,
    );
  }
  if (exhaustion !== null) {
    const when = exhaustion.afterS === null ? 'never run out' : `last ${formatSeconds(exhaustion.afterS)}`;
    texts.push(`At ${formatRate(exhaustion.ratePerS)}, full burst credits would ${when}.`);
  }
  const others = changes.filter(({ atS, kind }) => kind === 'latency' || atS !== burst?.endedAtS);
  for (const { atS, kind, before, after } of others.slice(0, SHOWN_CHANGES)) {
    const format = kind === 'rate' ? formatRate : formatMs;
    const what = kind === 'rate' ? 'The rate' : 'The median latency';
    texts.push(`${what} changed from ${format(before)} to ${format(after)} after ${formatSeconds(atS)}.`);
  }
  if (others.length > SHOWN_CHANGES) {
    texts.push(`The JSON result lists ${others.length - SHOWN_CHANGES} more changes.`);
  }
  return texts;
}

function phasesView(phases: readonly Phase[], { verdict }: Probe): RecipeView {
  const table: RecipeTable = {
    title: 'WAL fsync latency with competing I/O',
    columns: ['Phase', 'fsync p50', 'fsync p99', 'p99 interval', 'Commit p99', 'Verdict'],
    rows: phases.map(({ name, walFsyncMs, p99IntervalMs, backendCommitMs, verdict: phaseVerdict }) => [
      name,
      isMeasured(walFsyncMs) ? formatMs(walFsyncMs.p50) : '–',
      isMeasured(walFsyncMs) ? formatMs(walFsyncMs.p99) : '–',
      p99IntervalMs === null ? 'no upper bound' : `${formatMs(p99IntervalMs[0])} – ${formatMs(p99IntervalMs[1])}`,
      isMeasured(backendCommitMs) ? formatMs(backendCommitMs.p99) : '–',
      phaseVerdict,
    ]),
  };
  // Harmful neighbours are already among the probe's warnings.
  if (verdict === 'fail' || harmfulNeighbours(phases).length > 0) return { table };
  const undecided = phases.filter((phase) => phase.verdict !== 'pass');
  if (undecided.length === 0) {
    return { table, reasons: [{ verdict: 'pass', text: 'WAL fsync p99 stayed within the limit in every phase.' }] };
  }
  const text = undecided.some(({ beside }) => beside.length === 0)
    ? 'WAL fsync p99 may exceed the limit even without competing I/O, so the effect of competing I/O is unknown.'
    : `WAL fsync p99 may exceed the limit with competing I/O from: ${undecided.map(({ beside }) => beside.at(-1)).join(', ')}.`;
  return { table, reasons: [{ verdict: 'inconclusive', text }] };
}

/** Compares the probe with fio. Returns undefined if fio did not run. */
export function fioText({ fio, recipe, walFsyncMs }: Probe): string | undefined {
  if (fio === undefined || recipe === 'fio' || !isMeasured(walFsyncMs)) return undefined;
  const measured = `${fio.version} measured p50 ${formatMs(fio.p50Ms)} and p99 ${formatMs(fio.p99Ms)}`;
  if (fio.pairs === undefined || fio.p99Ratio === undefined) return `${measured}.`;
  const { ratio, low, high } = fio.p99Ratio;
  const isChance = fio.pairs < MIN_FIO_PAIRS || (low <= 1 && high >= 1);
  const range = `${formatNumber(low)} to ${formatNumber(high)}`;
  const meaning = isChance
    ? 'The difference is not statistically significant.'
    : 'The difference is statistically significant.';
  return `${measured}. In ${fio.pairs} paired runs, etcdmark’s p99 was ${formatNumber(ratio)} times fio’s (${range}). ${meaning}`;
}
