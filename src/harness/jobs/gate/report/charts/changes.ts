import { type Mark, MARKS } from '../../../../report/blocks.ts';
import { LABEL, COLOR_FROM_DATA, scaled } from '../../../../report/charts/axes.ts';
import {
  type Chart,
  COLOR,
  type ColorName,
  type LegendEntry,
  MARGINS,
  WIDTHS,
} from '../../../../report/charts/draw.ts';

export interface Change {
  readonly label: string;
  readonly mark: Mark;
  /** Set if the ratio does not describe the label's values, so that nothing is drawn. */
  readonly isLabelOnly: boolean;
  readonly ratio: number;
  readonly interval: readonly [low: number, high: number];
  /** Both bounds are ratios. */
  readonly threshold: number;
  readonly margin: number;
}

const STYLES: Readonly<Record<Mark, { meaning: string; colorName: ColorName }>> = {
  fail: { meaning: 'regressed', colorName: 'fail' },
  inconclusive: { meaning: 'inconclusive', colorName: 'text' },
  warning: { meaning: 'warning, does not fail the gate', colorName: 'second' },
  pass: { meaning: 'passed', colorName: 'accent' },
  info: { meaning: 'undecided, cannot fail the gate', colorName: 'sixth' },
};

/** An estimate, because no font metrics are available here. */
const CHARACTER_PX = 6.5;
const MAX_LABEL_PX = 480;

const TICKS = [0.01, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 1, 1.05, 1.1, 1.25, 1.5, 2, 3, 5, 11, 31, 101];

/** Charts the change in each gate metric, with its confidence interval. `table` has one row per change. */
export function changesChart(changes: readonly Change[], table: Chart['table']): Chart | undefined {
  if (changes.length === 0) return undefined;
  const values = changes.map(({ label, mark, isLabelOnly, ratio, interval: [low, high], threshold, margin }, row) => {
    const colorName = COLOR[STYLES[mark].colorName];
    return { label, ...(!isLabelOnly && { ratio, low, high, threshold, margin }), same: 1, row, colorName };
  });
  const bounds = changes.flatMap(({ isLabelOnly, interval, threshold, margin }) =>
    isLabelOnly ? [] : [...interval, threshold, margin],
  );
  const domain = [Math.min(0.95, ...bounds), Math.max(1.05, ...bounds)] as const;
  const y = scaled('row', [changes.length - 0.6, -0.6], null, { nice: false });
  const labelPx = Math.min(
    MAX_LABEL_PX,
    CHARACTER_PX * Math.max(...changes.map(({ label }) => label.length)) - MARGINS.left / 2,
  );
  const color = COLOR_FROM_DATA;
  const marks = (Object.keys(STYLES) as Mark[]).filter((mark) => changes.some((change) => change.mark === mark));
  return {
    title: 'Change vs. baseline, by metric (%)',
    caption: `Dots show the measured change, and bars the 95% CI (or the range, with fewer than six pairs or rounds). A bar that crosses the tick at 0% may be noise. A change toward the threshold is for the worse. Log scale.${changes.some(({ isLabelOnly }) => isLabelOnly) ? ' A row has no dot if a value is too small or too noisy for a percentage.' : ''}`,
    legend: [
      ...marks.map((mark): LegendEntry => ({
        label: `${MARKS[mark].sign} ${STYLES[mark].meaning}`,
        colorName: STYLES[mark].colorName,
        mark: 'line',
      })),
      { label: 'threshold', letter: '◆', mark: 'letter', colorName: 'text' },
      { label: 'margin', letter: '◇', mark: 'letter', colorName: 'text' },
    ],
    description: changes.map(({ label }) => label).join('; '),
    height: { wide: 19 * changes.length, half: 38 * changes.length, narrow: 38 * changes.length },
    top: 6,
    isFullWidth: true,
    points: () => changes.map((_, row) => ({ y: [row - 0.5, row + 0.5] })),
    table,
    spec: (width) => {
      // Labels are beside their rows if there is room, and otherwise above them.
      const isBeside = width === 'wide';
      const range = [isBeside ? labelPx : 0, WIDTHS[width] - MARGINS.left - MARGINS.right];
      const axis = {
        values: chooseTicks(domain, isBeside ? 9 : 5),
        labelExpr: "format(datum.value - 1, '+.0%')",
      };
      const x = (field: string): object => scaled(field, domain, axis, { type: 'log', nice: false, range });
      const diamond = { type: 'point', shape: 'diamond', size: 70, opacity: 1, color: COLOR.text };
      const layer = [
        { mark: { type: 'rule', x: isBeside ? labelPx : -48, x2: 'width', color: COLOR.grid }, encoding: { y } },
        // Draw a tick in each row, because one continuous line would cross the labels.
        {
          mark: { type: 'tick', size: 10, thickness: 1, color: COLOR.text, orient: 'vertical' },
          encoding: { x: x('same'), y },
        },
        { mark: { ...diamond, filled: true }, encoding: { x: x('threshold'), y } },
        { mark: { ...diamond, strokeWidth: 1 }, encoding: { x: x('margin'), y } },
        { mark: { type: 'rule', strokeWidth: 3 }, encoding: { x: x('low'), x2: { field: 'high' }, y, color } },
        { mark: { type: 'circle', size: 80, opacity: 1 }, encoding: { x: x('ratio'), y, color } },
        {
          mark: { ...LABEL, x: -48, dy: isBeside ? 0 : -13, align: 'left' },
          encoding: { y, text: { field: 'label' } },
        },
      ];
      return { data: { values }, layer };
    },
  };
}

function chooseTicks([low, high]: readonly [number, number], maxTicks: number): number[] {
  const kept = [1];
  for (const tick of TICKS.filter((tick) => tick >= low && tick <= high)) {
    if (kept.every((other) => Math.abs(Math.log(tick / other)) > Math.log(high / low) / maxTicks)) kept.push(tick);
  }
  return kept;
}
