import { type Diagnosis, type Incident, MARK_KINDS, type MarkKind } from '../../../../results/diagnosis/schema.ts';
import { clockText } from '../../../../rules/diagnosis/phrases.messages.ts';
import { pluralize, formatMs } from '../../../../base/format/figures.ts';
import { type Chart, COLOR, type ColorName, type WidthName } from '../../../../report/charts/draw.ts';
import { EVENT_MARKS, TABLE_ROWS, withMarks } from '../../../../report/charts/time.ts';
import { LABEL, layer, scaled } from '../../../../report/charts/axes.ts';

const STYLES: Readonly<Record<MarkKind, { readonly label: string; readonly colorName: ColorName }>> = {
  still: { label: 'stalled or down', colorName: 'fail' },
  disk: { label: 'slow disk', colorName: 'accent' },
  heartbeat: { label: 'late heartbeats', colorName: 'second' },
  peer: { label: 'slow or lost peer', colorName: 'third' },
  request: { label: 'slow or large requests', colorName: 'fourth' },
  error: { label: 'alarm or warning', colorName: 'fifth' },
};
const PLANNED = { letter: 'P', label: 'planned or startup election' };
const NAME_PX = 24;
const ROW_PX = 12;

/** Draws one lane per member, with one row per event type. */
export function incidentChart({ members, incident }: Diagnosis): Chart | undefined {
  if (incident === undefined || incident.marks.length + incident.elections.length === 0) return undefined;
  const { startedAt, marks } = incident;
  const [fromT, toT] = visibleRange(incident);
  const kinds = MARK_KINDS.filter((kind) => marks.some((mark) => mark.kind === kind));
  const lanePx = NAME_PX + Math.max(1, kinds.length) * ROW_PX;
  const lanes = members.map(({ name }, i) => ({
    name,
    t: fromT,
    endT: toT,
    top: i * lanePx + NAME_PX,
    bottom: (i + 1) * lanePx,
  }));
  const elections = incident.elections
    .filter(({ t }) => t >= fromT && t <= toT)
    .map(({ t, isPlanned }) => ({ t, ...(isPlanned ? PLANNED : EVENT_MARKS['leader-change']) }));
  const rowTopPx = (member: string, kind: MarkKind): number =>
    (lanes.find(({ name }) => name === member)?.top ?? 0) + kinds.indexOf(kind) * ROW_PX;
  const rows = [
    ...elections.map(({ t, label }) => ({
      t,
      x: [t, t] as const,
      cells: [clockText(startedAt, t), 'all', label, '–'],
    })),
    ...marks
      .toSorted((a, b) => MARK_KINDS.indexOf(a.kind) - MARK_KINDS.indexOf(b.kind) || b.longestMs - a.longestMs)
      .map(({ t, endT, member, kind, longestMs }) => ({
        t,
        x: [t, endT] as const,
        y: [rowTopPx(member, kind), rowTopPx(member, kind) + ROW_PX] as const,
        cells: [clockText(startedAt, t), member, STYLES[kind].label, longestMs ? formatMs(longestMs) : '–'],
      })),
  ];
  const height = lanes.length * lanePx + 6;
  const y = scaled('top', [height, 0], null, { nice: false });
  return withMarks(elections, toT - fromT, {
    title: 'Events per member over time',
    caption: `From ${clockText(startedAt, fromT)} to ${clockText(startedAt, toT)}. Each member has one row per event type, in legend order.`,
    description: `${pluralize(marks.length, 'problem period')} and ${pluralize(elections.length, 'leader election')}.`,
    legend: kinds.map((kind) => ({ ...STYLES[kind], mark: 'line' })),
    height,
    timeline: members,
    isFullWidth: true,
    points: () => rows.toSorted((a, b) => a.t - b.t),
    layers: (width) => {
      const x = clockX(startedAt, [fromT, toT], width);
      const minWidthS = (toT - fromT) / (width === 'wide' ? 280 : 100);
      const bars = (values: readonly object[], color: string): object =>
        layer(values, { type: 'rect', color }, { x, x2: { field: 'endT' }, y, y2: { field: 'bottom' } });
      const eventLayers = kinds.map((kind) => {
        const values = marks
          .filter((mark) => mark.kind === kind)
          .map(({ member, t, endT }) => {
            const top = rowTopPx(member, kind) + 1;
            return { t, endT: Math.max(endT, t + minWidthS), top, bottom: top + ROW_PX - 2 };
          });
        return bars(values, COLOR[STYLES[kind].colorName]);
      });
      const mark = { ...LABEL, align: 'left', baseline: 'bottom', dy: -3 };
      return [bars(lanes, COLOR.shade), ...eventLayers, layer(lanes, mark, { x, y, text: { field: 'name' } })];
    },
    table: {
      columns: ['Time', 'Member', 'Event', 'Max duration'],
      rows: rows
        .slice(0, TABLE_ROWS)
        .sort((a, b) => a.t - b.t)
        .map(({ cells }) => cells),
      note:
        rows.length > TABLE_ROWS
          ? `Showing the ${TABLE_ROWS} most important of ${rows.length} events. Use --json for all of them.`
          : undefined,
    },
  });
}

/** Zooms in on the incident, which may span minutes in a log that spans weeks. */
function visibleRange({ marks, elections, durationS }: Incident): [number, number] {
  const times = [
    ...marks.flatMap(({ t, endT }) => [t, endT]),
    ...elections.flatMap(({ t, isPlanned }) => (isPlanned ? [] : t)),
  ].sort((a, b) => a - b);
  const [first = 0, last = durationS] = [times[0], times.at(-1)];
  const marginS = Math.max(60, (last - first) / 4);
  return [Math.min(first, Math.max(0, first - marginS)), Math.max(last + 1, Math.min(durationS, last + marginS))];
}

const DAY_S = 86_400;
const TICKS_S = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 10_800, 21_600, 43_200];

/** An x axis in seconds from `startedAt`, labeled with round UTC times. */
export function clockX(startedAt: string, domain: readonly [number, number], width: WidthName): object {
  const startS = Date.parse(startedAt) / 1_000;
  const roughS = (domain[1] - domain[0]) / (width === 'wide' ? 8 : 3);
  const stepS = TICKS_S.find((tickS) => tickS >= roughS) ?? Math.ceil(roughS / DAY_S) * DAY_S;
  const values: number[] = [];
  for (let t = Math.ceil((startS + domain[0]) / stepS) * stepS - startS; t <= domain[1]; t += stepS) values.push(t);
  const format = stepS < 60 ? '%H:%M:%S' : stepS < 21_600 ? '%H:%M' : stepS < DAY_S ? '%b %d %H:%M' : '%b %d';
  const axis = { values, labelFlush: 20, labelExpr: `utcFormat(round(datum.value + ${startS}) * 1000, '${format}')` };
  return scaled('t', domain, axis, { nice: false, zero: false });
}
