import type { Frame } from '../../results/gate.ts';
import { formatShare } from '../../results/run/index.ts';
import { OWN_COLOUR } from './axes.ts';
import { type Chart, COLOUR, MARGINS, WIDTHS } from './draw.ts';

const ROW_HEIGHT = 18;
const FONT_SIZE = 11;
/** No font is available here to measure a name. */
const CHARACTER_WIDTH = 6.1;

/** A differential flame graph, with the callers on top. `what`: the cost, such as `CPU time`. */
export function flameChart(frames: readonly Frame[], what: string): Chart | undefined {
  if (frames.length === 0) return undefined;
  const changeText = ({ change }: Frame): string => {
    if (change === 0) return 'no clear change';
    return change === 1 ? 'new' : change > 0 ? `+${formatShare(change / (1 - change))}` : `-${formatShare(-change)}`;
  };
  const pixels = (field: string): object => ({ field, type: 'quantitative', scale: null });
  return {
    title: `Flame graph of the candidate’s ${what}`,
    caption: `Each function stands below its caller, and is as wide as its share of the ${what}. The stronger its colour, the more it differs from the function of that name in the baseline.`,
    description: 'The call stacks of the candidate. The table below has the same data.',
    legend: [
      { label: '▲ more than in the baseline', mark: 'area', colour: 'fail' },
      { label: '▼ less', mark: 'area', colour: 'accent' },
      { label: 'no clear change', mark: 'area', colour: 'grid' },
    ],
    height: ROW_HEIGHT * (1 + Math.max(...frames.map(({ depth }) => depth))),
    top: 4,
    table: {
      columns: ['Function', 'Depth', 'Share', 'Change'],
      rows: frames.map((one) => [one.name, String(one.depth + 1), formatShare(one.share), changeText(one)]),
    },
    spec: (width) => {
      // It has no axes, so it also takes their margins.
      const whole = WIDTHS[width];
      const values = frames.map((frame) => {
        const { start, share, depth, change } = frame;
        const [x, y] = [start * whole - MARGINS.left, depth * ROW_HEIGHT];
        const colour = change === 0 ? COLOUR.grid : change > 0 ? COLOUR.fail : COLOUR.accent;
        const opacity = change === 0 ? 1 : 0.15 + 0.35 * Math.abs(change);
        const label = labelOf(frame, Math.floor((share * whole - 6) / CHARACTER_WIDTH));
        return { x, y, x2: x + share * whole - 1, y2: y + ROW_HEIGHT - 1, colour, opacity, label };
      });
      const place = { x: pixels('x'), y: pixels('y') };
      const box = { ...place, x2: { field: 'x2' }, y2: { field: 'y2' } };
      const text = { type: 'text', align: 'left', dx: 3, dy: ROW_HEIGHT / 2, fontSize: FONT_SIZE, color: COLOUR.ink };
      const layer = [
        { mark: 'rect', encoding: { ...box, color: OWN_COLOUR, opacity: pixels('opacity') } },
        { mark: text, transform: [{ filter: 'datum.label' }], encoding: { ...place, text: { field: 'label' } } },
      ];
      return { data: { values }, layer };
    },
  };
}

/** The whole name if it fits, or else the function without its package and type. */
function labelOf({ name, change }: Frame, characters: number): string {
  const sign = change === 0 ? '' : change > 0 ? '▲ ' : '▼ ';
  const [whole, short] = [sign + name, sign + name.replace(/^.*\./, '')];
  if (whole.length <= characters) return whole;
  if (short.length <= characters) return short;
  return characters < 5 ? '' : `${short.slice(0, characters - 1)}…`;
}
