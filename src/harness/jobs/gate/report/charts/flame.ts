import type { Frame, Suspect } from '../../../../results/gate.ts';
import { formatPercent } from '../../../../base/format/figures.ts';
import { COLOR_FROM_DATA } from '../../../../report/charts/axes.ts';
import { type Chart, COLOR, MARGINS, type WidthName, WIDTHS } from '../../../../report/charts/draw.ts';

const ROW_HEIGHT = 18;
const FONT_SIZE = 11;
/** An estimate, because no font metrics are available here. */
const CHARACTER_WIDTH = 6.6;

/** A function with at least this share of its cost missing from the baseline looks new. */
const MIN_NEW_CHANGE = 0.9;
/** Assumed: new work makes the caller grow by at least this share of its cost. */
const MIN_CALLER_GROWTH = 0.5;

interface ShownFrame extends Frame {
  readonly mayBeRenamed?: boolean;
}

/**
 * Frames are matched to the baseline by name, so code that was only renamed, inlined or moved to another library looks new. Clears the
 * change of such a frame unless its caller grew accordingly, or the judge named it. `frames` lists each frame before its children.
 */
function discountRenames(frames: readonly Frame[], suspects: readonly Suspect[]): ShownFrame[] {
  const named = new Set(suspects.flatMap(({ name, callers }) => [name, ...callers]));
  const growthByDepth: number[] = [];
  return frames.map((frame) => {
    const { name, depth, share, change } = frame;
    const hasCallerGrown = (growthByDepth[depth - 1] ?? 0) >= MIN_CALLER_GROWTH * share;
    const mayBeRenamed = change >= MIN_NEW_CHANGE && !hasCallerGrown && !named.has(name);
    growthByDepth[depth] = mayBeRenamed ? 0 : share * change;
    return mayBeRenamed ? { ...frame, change: 0, mayBeRenamed } : frame;
  });
}

function changeText({ change, mayBeRenamed }: ShownFrame): string {
  if (mayBeRenamed) return 'possibly renamed or moved';
  if (change === 0) return 'no clear change';
  return change === 1 ? 'new' : change > 0 ? `+${formatPercent(change / (1 - change))}` : `-${formatPercent(-change)}`;
}

/** A differential flame graph, with callers on top. `what` names the profiled resource, such as `CPU time`. */
export function flameChart(stored: readonly Frame[], what: string, suspects: readonly Suspect[]): Chart | undefined {
  if (stored.length === 0) return undefined;
  const frames = discountRenames(stored, suspects);
  const pixels = (field: string): object => ({ field, type: 'quantitative', scale: null });
  return {
    title: `Flame graph: ${what} in the candidate`,
    caption: `Callers are on top, and width is the share of the total. A stronger color means a larger change from the baseline. A function that the baseline lacks stays gray unless its caller grew, because it may only have been renamed or moved.`,
    description: 'The candidate’s call stacks. The table below has the same data.',
    legend: [
      { label: '▲ increased', mark: 'area', colorName: 'fail' },
      { label: '▼ decreased', mark: 'area', colorName: 'accent' },
      { label: 'no clear change', mark: 'area', colorName: 'grid' },
    ],
    height: ROW_HEIGHT * (1 + Math.max(...frames.map(({ depth }) => depth))),
    top: 4,
    isFullWidth: true,
    points: (width) =>
      frames.map((frame) => frameBox(frame, width)).map(({ x, x2, y, y2 }) => ({ x: [x, x2], y: [y, y2] })),
    table: {
      columns: ['Function', 'Depth', 'Share', 'Change'],
      rows: frames.map((frame) => [frame.name, String(frame.depth + 1), formatPercent(frame.share), changeText(frame)]),
    },
    spec: (width) => {
      const values = frames.map((frame) => {
        const { share, change } = frame;
        const colorName = change === 0 ? COLOR.grid : change > 0 ? COLOR.fail : COLOR.accent;
        const opacity = change === 0 ? 1 : 0.15 + 0.35 * Math.abs(change);
        const label = frameLabel(frame, Math.floor((share * WIDTHS[width] - 6) / CHARACTER_WIDTH));
        return { ...frameBox(frame, width), colorName, opacity, label };
      });
      const place = { x: pixels('x'), y: pixels('y') };
      const box = { ...place, x2: { field: 'x2' }, y2: { field: 'y2' } };
      const text = { type: 'text', align: 'left', dx: 3, dy: ROW_HEIGHT / 2, fontSize: FONT_SIZE, color: COLOR.ink };
      const layer = [
        { mark: 'rect', encoding: { ...box, color: COLOR_FROM_DATA, opacity: pixels('opacity') } },
        { mark: text, transform: [{ filter: 'datum.label' }], encoding: { ...place, text: { field: 'label' } } },
      ];
      return { data: { values }, layer };
    },
  };
}

/** The chart has no axes, so it extends into their margins. */
function frameBox({ start, share, depth }: Frame, width: WidthName): Record<'x' | 'y' | 'x2' | 'y2', number> {
  const x = start * WIDTHS[width] - MARGINS.left;
  const y = depth * ROW_HEIGHT;
  return { x, y, x2: x + share * WIDTHS[width] - 1, y2: y + ROW_HEIGHT - 1 };
}

/** Returns the full name if it fits, or else the function name without its package and type. */
function frameLabel({ name, change }: Frame, characters: number): string {
  const sign = change === 0 ? '' : change > 0 ? '▲ ' : '▼ ';
  const whole = sign + name;
  const short = sign + name.replace(/^.*\./, '');
  if (whole.length <= characters) return whole;
  if (short.length <= characters) return short;
  return characters < 5 ? '' : `${short.slice(0, characters - 1)}…`;
}
