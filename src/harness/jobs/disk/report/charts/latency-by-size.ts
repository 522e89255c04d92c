/** Plots one check of the trials of `probe --find-knee` against the cluster's size. */
import { capitalize, formatMs } from '../../../../base/format/figures.ts';
import type { ProbeKnee } from '../../../../results/run/index.ts';
import { checkNames } from '../../../../rules/disk/checks.messages.ts';
import { carriedText, loadText } from '../../../../rules/disk/probe-knee.messages.ts';
import {
  byValue,
  LABEL,
  latencyLines,
  layer,
  linearTop,
  linesLegend,
  numeric,
  scaled,
  verticalLines,
} from '../../../../report/charts/axes.ts';
import type { Chart, WidthName } from '../../../../report/charts/draw.ts';
import { joined } from '../../../../report/parts/phrases.ts';

export interface KneeLine {
  readonly label: string;
  readonly knee: ProbeKnee;
}

const LABEL_HEIGHT_PX = 15;
const AXES = { jobs: 'concurrent CI jobs', nodes: 'nodes', factor: 'load' };

/** All lines must have the same unit. */
export function latencyBySizeChart(lines: readonly KneeLine[], check: string, limitMs: number): Chart | undefined {
  const unit = lines[0]!.knee.size?.unit ?? 'factor';
  const name = capitalize(checkNames(check).name);
  const trials = lines
    .flatMap(({ label, knee: { points, size } }) =>
      points.flatMap(({ factor, isFull, verdict, measuredMs, check: missed }) => {
        const ms = measuredMs[check];
        if (ms === undefined) return [];
        const result = missed ? `${verdict}: ${checkNames(missed).name}` : verdict;
        const cells = [loadText(factor, size), label, isFull ? 'full' : 'range finding', formatMs(ms), result];
        return { x: factor * (size?.count ?? 1), series: label, ms, held: verdict === 'pass', isFull, cells };
      }),
    )
    .sort((a, b) => a.x - b.x);
  if (trials.length === 0) return undefined;
  const labels = lines.map(({ label }) => label);
  const marks = [
    { x: lines[0]!.knee.size?.count ?? 1, label: 'given load' },
    ...lines
      .filter(({ knee }) => knee.headroom.factor > 0)
      .map(({ knee }) => ({
        x: knee.headroom.factor * (knee.size?.count ?? 1),
        label: `capacity: ${carriedText(knee)}`,
      })),
  ];
  const spec = (width: WidthName): object => {
    const top = linearTop(trials.map(({ x }) => x));
    const labelExpr = `format(datum.value, ',')${unit === 'factor' ? " + '×'" : ''}`;
    const x = scaled('x', [0, top], { tickCount: width === 'wide' ? 10 : 4, labelExpr, labelFlush: true });
    const points = {
      shape: byValue('held', [true, false], ['circle', 'cross']),
      size: { ...byValue('isFull', [true, false], [130, 40]), type: 'ordinal' },
    };
    const values = trials.map(({ cells: _cells, ...value }) => value);
    const texts = marks.map((mark, i) => {
      const style = {
        ...LABEL,
        baseline: 'bottom',
        dy: -3 - i * LABEL_HEIGHT_PX,
        align: mark.x > top / 2 ? 'right' : 'left',
      };
      return layer([mark], style, { x: numeric('x'), y: { value: 0 }, text: { field: 'label' } });
    });
    return {
      layer: [
        ...latencyLines({ labels, values, x, budgetMs: limitMs, points, isOnLine: (i) => trials[i]!.isFull }),
        verticalLines(
          'x',
          marks.map((mark) => mark.x),
        ),
        ...texts,
      ],
    };
  };
  return {
    title: `${name} by ${AXES[unit]}`,
    caption: joined(
      [
        'Each mark is one trial.',
        trials.some(({ held }) => held) && 'A circle passed all checks.',
        trials.some(({ held }) => !held) && 'A red cross missed a check, which the data table names.',
        new Set(trials.map(({ isFull }) => isFull)).size > 1 &&
          'Large marks are the full trials that decide the capacity, and small ones only find the range.',
      ],
      ' ',
    ),
    // A line joins a disk's full trials.
    legend: linesLegend(labels, limitMs).map((entry) => {
      const own = trials.filter(({ series }) => series === entry.label);
      return own.length > 0 && own.filter(({ isFull }) => isFull).length < 2 ? { ...entry, mark: 'circle' } : entry;
    }),
    description: lines.map(({ label, knee }) => `${label}: ${carriedText(knee)}.`).join(' '),
    height: 240,
    top: 6 + marks.length * LABEL_HEIGHT_PX,
    spec,
    points: () => trials.map(({ x, cells }) => ({ x, cells })),
    table: { columns: ['Load', 'Disk', 'Trial', name, 'Result'], rows: trials.map(({ cells }) => cells) },
  };
}
