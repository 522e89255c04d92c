import { formatMs, formatNumber, formatRate } from '../../base/format/figures.ts';
import { isMeasured, type Knee, type Probe } from '../../results/run/index.ts';
import { byValue, latencyLines, linearTop, linesLegend, logDomain, logX, scaled } from './axes.ts';
import { LABEL, layer, limitEntry, numeric, verticalLines } from './axes.ts';
import { joined } from '../parts/phrases.ts';
import type { Chart, WidthName } from './draw.ts';

/** A circle marks a rate that met the SLO, and a cross one that did not. */
const MET_SLO_SHAPE = byValue('held', [true, false], ['circle', 'cross']);

/** Plots latency at each tested rate, and marks the highest rate that met the SLO. */
export function kneeChart({ knee }: { readonly knee?: Knee | undefined }): Chart | undefined {
  if (knee === undefined || knee.points.every(({ achievedPerS }) => achievedPerS === 0)) return undefined;
  const description =
    knee.maxRatePerS === null
      ? 'No request rate passed.'
      : `The SLO (${knee.slo}) is met up to ${formatRate(knee.maxRatePerS)}.`;
  return {
    title: 'Latency by request rate',
    caption: joined(
      [
        'Each point is one tested rate.',
        knee.points.some(({ held, achievedPerS }) => !held && achievedPerS > 0) &&
          'A cross marks a rate that did not pass; the data table gives the reason.',
        knee.maxRatePerS !== null && 'The dotted line marks the highest rate that met the SLO.',
      ],
      ' ',
    ),
    legend: [...linesLegend(kneeLabels(knee)), ...(knee.limitMs === undefined ? [] : [limitEntry(knee.slo)])],
    description,
    height: 220,
    spec: (width) => kneeSpec(knee, width),
    points: () => knee.points.map(({ ratePerS }) => ({ x: ratePerS })),
    table: {
      columns: ['Planned', 'Completed', 'p50', 'p99', 'Met the SLO'],
      rows: knee.points.map((point) => [
        formatRate(point.ratePerS),
        formatRate(point.achievedPerS),
        formatMs(point.p50Ms),
        formatMs(point.p99Ms),
        point.held ? 'yes' : `no${point.miss === undefined ? '' : `: ${point.miss}`}`,
      ]),
      ...(knee.usl !== undefined && { note: scalabilityText(knee.usl) }),
    },
  };
}

function scalabilityText({ lambda, sigma, kappa, sigmaInterval, kappaInterval }: NonNullable<Knee['usl']>): string {
  const within = (interval: readonly [number, number] | undefined): string =>
    interval === undefined ? '' : ` (${formatNumber(interval[0])} to ${formatNumber(interval[1])})`;
  return `Universal Scalability Law: λ ${formatNumber(lambda)}, contention σ ${formatNumber(sigma)}${within(sigmaInterval)}, coherency κ ${kappa.toExponential(2)}${kappaInterval === undefined ? '' : ` (${kappaInterval.map((bound) => bound.toExponential(2)).join(' to ')})`}.`;
}

const WAL = 'WAL fsync p99';

function kneeLabels({ points }: Knee): string[] {
  return ['p99', 'p50', ...(points.some(({ walFsyncP99Ms }) => walFsyncP99Ms !== undefined) ? [WAL] : [])];
}

function kneeSpec(knee: Knee, width: WidthName): object {
  const values = knee.points
    .filter(({ achievedPerS }) => achievedPerS > 0)
    .flatMap(({ ratePerS, p50Ms, p99Ms, walFsyncP99Ms, held }) => [
      ...(walFsyncP99Ms === undefined ? [] : [{ rate: ratePerS, series: WAL, ms: walFsyncP99Ms, held }]),
      { rate: ratePerS, series: 'p99', ms: p99Ms, held },
      { rate: ratePerS, series: 'p50', ms: p50Ms, held },
    ]);
  const x = scaled('rate', [0, linearTop(values.map((value) => value.rate))], {
    tickCount: width === 'wide' ? 10 : 4,
    labelExpr: "format(datum.value, ',') + '/s'",
    labelFlush: true,
  });
  const lines = latencyLines({
    labels: kneeLabels(knee),
    values,
    x,
    budgetMs: knee.limitMs,
    points: { shape: MET_SLO_SHAPE },
  });
  return { layer: knee.maxRatePerS === null ? lines : [...lines, verticalLines('rate', [knee.maxRatePerS])] };
}

type Rung = NonNullable<Probe['ladder']>[number];

const RESPONSE = 'write latency p99 (with queueing)';
const SERVICE = 'fsync p99';

/** Plots the p99 at each rate of a ladder probe, with the limit and the highest rate within it. */
export function ladderChart(probe: Probe, table: Chart['table'], budgetMs: number): Chart {
  const rungs = (probe.ladder ?? []).filter(({ responseMs }) => isMeasured(responseMs));
  const held = probe.maxRateWithinBudgetPerS ?? 0;
  const found =
    held === 0
      ? 'No rate was conclusively within the limit.'
      : `${formatRate(held)} is the highest rate within the limit.`;
  const missed = rungs.every(({ withinBudget }) => withinBudget)
    ? ''
    : ' A cross marks a rate that was not reached or whose p99 exceeded the limit.';
  return {
    title: 'Write latency p99 by write rate',
    caption: `${found} Write latency is measured from the scheduled time, so it includes queueing.${missed} Both axes use a log scale.`,
    legend: linesLegend([RESPONSE, SERVICE], budgetMs),
    description: found,
    height: 230,
    top: 22,
    spec: (width) => ladderSpec(rungs, held, budgetMs, width),
    points: () => rungs.map((rung) => ({ x: rung.ratePerS, cells: table.rows[probe.ladder!.indexOf(rung)]! })),
    table,
  };
}

function ladderSpec(rungs: readonly Rung[], withinLimitPerS: number, budgetMs: number, width: WidthName): object {
  const values = rungs.flatMap(({ ratePerS, responseMs, serviceMs, withinBudget }) => [
    { rate: ratePerS, series: RESPONSE, ms: responseMs.p99 ?? 0, held: withinBudget },
    ...(isMeasured(serviceMs) ? [{ rate: ratePerS, series: SERVICE, ms: serviceMs.p99, held: withinBudget }] : []),
  ]);
  const rates = logDomain(values.map(({ rate }) => rate));
  const x = logX('rate', rates, width === 'wide' ? 12 : 5, "format(datum.value, ',') + '/s'");
  const lines = latencyLines({ labels: [RESPONSE, SERVICE], values, x, budgetMs, points: { shape: MET_SLO_SHAPE } });
  if (withinLimitPerS === 0) return { layer: lines };
  const toTheRight = Math.log(withinLimitPerS / rates[0]) > Math.log(rates[1] / rates[0]) / 2;
  const side = toTheRight ? { align: 'right', dx: -4 } : { align: 'left', dx: 4 };
  const mark = { ...LABEL, fontWeight: 'bold', baseline: 'bottom', dy: -4, ...side };
  const encoding = { x: numeric('rate'), y: { value: 0 }, text: { field: 'label' } };
  const label = layer([{ rate: withinLimitPerS, label: `up to ${formatRate(withinLimitPerS)}` }], mark, encoding);
  return { layer: [...lines, verticalLines('rate', [withinLimitPerS]), label] };
}
