/** The chart that compares disks: the modeled WAL fsync p99 against the load. */
import { formatCount, formatMs, formatNumber } from '../../../../base/format/figures.ts';
import { DEFAULT_THRESHOLDS } from '../../../../rules/thresholds.ts';
import type { ComparedDisk, DiskComparison } from '../../../../results/plan.ts';
import { comparedLoadText } from '../../rules/limits.messages.ts';
import { listText } from '../../../../rules/look-up.messages.ts';
import {
  horizontalLine,
  LABEL,
  layer,
  limitEntry,
  logDomain,
  logX,
  logY,
  verticalLines,
} from '../../../../report/charts/axes.ts';
import {
  type Chart,
  COLOR,
  type ColorName,
  MARGINS,
  SERIES,
  type WidthName,
  WIDTHS,
} from '../../../../report/charts/draw.ts';
import { placeLabels, type Position } from '../../../../report/charts/labels.ts';

const LIMIT_MS = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
/** An overloaded volume's latency has no bound, so the axis ends at this multiple of the limit, or of the slowest idle disk. */
const TOP_FACTOR = 4;
const HEIGHT_PX = 300;
/** The distance between lines that would otherwise cover each other. */
const LINE_GAP_PX = 4;
/** The dashes of a disk whose model does not stand for the actual one. */
const UNCERTAIN_DASH = [3, 5];
const FAILED_OPACITY = 0.35;
const X_SHAPE = 'M-1,-1L1,1M-1,1L1,-1';

const CHECK_NAMES: Readonly<Record<string, string>> = {
  'wal-fsync': 'WAL fsync p99',
  'backend-commit': 'backend commit p99',
  'write-wait': 'write latency p99',
  revocations: 'lease revocations',
  probe: 'as probed',
  minimum: 'too few IOPS or too little throughput',
};

export interface ChartedDisk extends ComparedDisk {
  readonly isDriveClass: boolean;
}

interface Line extends ChartedDisk {
  readonly colorName: ColorName;
}

export function diskCurvesChart(comparison: DiskComparison, disks: readonly ChartedDisk[]): Chart {
  const { unit, loads } = comparison;
  const lines = disks.map((disk, i) => ({ ...disk, colorName: SERIES[i % SERIES.length]!.colorName }));
  const failures = listFailures(comparison, disks).join(' ');
  const caption = [
    'Modeled, not measured. Both axes use a log scale.',
    failures,
    maxDatabaseText(comparison),
    disks.some(({ isDriveClass }) => isDriveClass) && 'A drive class shows one typical drive; yours can be far slower.',
    disks.some(({ sustains }) => sustains && sustains.low !== sustains.high) &&
      'Where the burst allowance is unknown, the line is the best case.',
    'Lines with equal latency are drawn side by side.',
  ];
  return {
    title: `Modeled WAL fsync p99 by ${unit ? `number of ${unit}` : 'load'}`,
    caption: caption.filter(Boolean).join(' '),
    legend: [
      ...lines.map(
        (line) => ({ label: lineLabel(line), mark: 'line', colorName: line.colorName, dash: dashOf(line) }) as const,
      ),
      limitEntry(`${formatMs(LIMIT_MS)} limit`),
      { label: 'sustained with the margin', mark: 'letter', colorName: 'ink', letter: '●' },
      ...(failures ? [{ label: 'first failed check', mark: 'letter', colorName: 'ink', letter: '×' } as const] : []),
    ],
    description: failures || 'No modeled disk fails a check in this range of loads.',
    height: HEIGHT_PX,
    top: 22,
    isFullWidth: true,
    spec: (width) => buildSpec(comparison, lines, width),
    points: () => loads.map((load) => ({ x: load })),
    table: {
      columns: ['Load', ...disks.map(({ label }) => label)],
      rows: loads.map((load, i) => [
        unit ? `${formatCount(load)} ${unit}` : `${formatNumber(load)}×`,
        ...disks.map(({ syncP99MsByLoad }) => formatMs(syncP99MsByLoad[i]!)),
      ]),
    },
  };
}

function maxDatabaseText(comparison: DiskComparison): string | undefined {
  const { maxDatabaseLoad, loads } = comparison;
  if (!maxDatabaseLoad || maxDatabaseLoad >= loads.at(-1)!) return undefined;
  return `On any disk, the database outgrows etcd’s suggested maximum quota above ${comparedLoadText(comparison, maxDatabaseLoad)}.`;
}

function lineLabel({ label, sustains, isDriveClass }: ChartedDisk): string {
  if (sustains) return label;
  return `${label} (${isDriveClass ? 'varies by drive' : 'uncertain'})`;
}

function dashOf({ sustains }: ChartedDisk): readonly number[] {
  return sustains ? [] : UNCERTAIN_DASH;
}

function shownFailure({ loads }: DiskComparison, { failure }: ChartedDisk): ComparedDisk['failure'] {
  return failure && failure.aboveLoad <= loads.at(-1)! ? failure : undefined;
}

/** One sentence for each group of disks that fail alike. */
function listFailures(comparison: DiskComparison, disks: readonly ChartedDisk[]): string[] {
  const labelsByFailure = new Map<string, string[]>();
  for (const disk of disks) {
    const failure = shownFailure(comparison, disk);
    if (failure === undefined) continue;
    const when = failure.aboveLoad === 0 ? 'at any load' : `above ${comparedLoadText(comparison, failure.aboveLoad)}`;
    const text = `${when} (${CHECK_NAMES[failure.check] ?? failure.check})`;
    labelsByFailure.getOrInsert(text, []).push(disk.label);
  }
  return [...labelsByFailure].map(
    ([text, labels]) => `${listText(labels)} ${labels.length > 1 ? 'fail' : 'fails'} ${text}.`,
  );
}

/** A line in px. */
interface DrawnLine {
  readonly line: Line;
  readonly passing: readonly Position[];
  readonly failing: readonly Position[];
  readonly sustainedAt: Position | undefined;
  readonly failsAt: Position | undefined;
}

interface Plot {
  readonly width: number;
  readonly height: number;
  readonly toX: (load: number) => number;
  readonly toY: (ms: number) => number;
}

function logScale([from, to]: readonly [number, number], lengthPx: number): (value: number) => number {
  return (value) => (lengthPx * Math.log(value / from)) / Math.log(to / from);
}

/** Moves the points of one load apart, so that no line covers another. They move up, so that no disk seems faster than it is. */
function spreadPoints(points: readonly Position[]): Position[] {
  const spread = [...points];
  let freeY = Infinity;
  for (const [i, { x, y }] of [...points.entries()].sort((a, b) => b[1].y - a[1].y)) {
    const offsetPx = Math.max(0, y - freeY);
    // The steep part of a line needs the offset to the side.
    spread[i] = { x: x - offsetPx, y: y - offsetPx };
    freeY = y - offsetPx - LINE_GAP_PX;
  }
  return spread;
}

function drawLine(comparison: DiskComparison, line: Line, points: readonly Position[], { toX }: Plot): DrawnLine {
  const { loads } = comparison;
  const failure = shownFailure(comparison, line);
  const lastPassing = loads.findLastIndex((load) => load <= (failure?.aboveLoad ?? Infinity));
  const end = Math.max(0, lastPassing);
  const sustained = line.sustains?.low ?? Infinity;
  const beforeSustained =
    sustained > loads.at(-1)! ? undefined : points[loads.findLastIndex((load) => load <= sustained)];
  return {
    line,
    passing: points.slice(0, end + 1),
    failing: points.slice(end),
    sustainedAt: beforeSustained && !line.isSearched ? { x: toX(sustained), y: beforeSustained.y } : undefined,
    failsAt: failure && points[end],
  };
}

const IN_PX = {
  x: { field: 'x', type: 'quantitative', scale: null, axis: null },
  y: { field: 'y', type: 'quantitative', scale: null, axis: null },
};

function lineLayers({ line, passing, failing }: DrawnLine): object[] {
  const color = COLOR[line.colorName];
  const stroke = { type: 'line', color, clip: true, strokeWidth: 2.5, strokeDash: dashOf(line) };
  return [layer(passing, stroke, IN_PX), layer(failing, { ...stroke, opacity: FAILED_OPACITY }, IN_PX)];
}

function markerLayers({ line, sustainedAt, failsAt }: DrawnLine): object[] {
  const marker = { type: 'point', filled: true, opacity: 1, color: COLOR[line.colorName] };
  return [
    layer(sustainedAt ? [sustainedAt] : [], { ...marker, size: 70 }, IN_PX),
    layer(failsAt ? [failsAt] : [], { ...marker, filled: false, size: 110, shape: X_SHAPE, strokeWidth: 2.5 }, IN_PX),
  ];
}

interface Label extends Position {
  readonly text: string;
  readonly colorName: ColorName;
}

/** The names of the lines, then the load at each failure. */
function listLabels(comparison: DiskComparison, drawn: readonly DrawnLine[], plot: Plot): Label[] {
  const loadPx = plot.toX(comparison.load);
  const names = drawn.map(({ line, passing, failing }, i) => {
    const visible = [...passing, ...failing].filter(({ y }) => y >= 0);
    // Each name has its own stretch of the axis, so that the names of adjacent lines do not compete for a place.
    const wantedPx = loadPx + ((plot.width - loadPx) * (i + 0.5)) / (drawn.length + 2);
    const anchor = visible.find(({ x }) => x >= wantedPx) ?? visible[Math.floor(visible.length / 2)]!;
    return { ...anchor, text: lineLabel(line), colorName: line.colorName };
  });
  const failures = drawn.flatMap(({ line: { failure }, failsAt }) =>
    failsAt && failure!.aboveLoad > 0
      ? { ...failsAt, text: comparedLoadText(comparison, failure!.aboveLoad), colorName: 'ink' as const }
      : [],
  );
  return [...names, ...failures.filter(({ text }, i) => failures.findIndex((other) => other.text === text) === i)];
}

function labelLayers(labels: readonly Label[], obstacles: readonly (readonly Position[])[], plot: Plot): object[] {
  return placeLabels(labels, obstacles, plot).flatMap((place, i) => {
    if (place === undefined) return [];
    const { x, y, text, colorName } = labels[i]!;
    const color = COLOR[colorName];
    return [
      layer([{ x, y }, place.edge], { type: 'line', color, strokeWidth: 1 }, IN_PX),
      layer([{ x: place.x, y: place.y }], { ...LABEL, color, fontWeight: 'bold', text }, IN_PX),
    ];
  });
}

function buildSpec(comparison: DiskComparison, lines: readonly Line[], width: WidthName): object {
  const { unit, load, loads } = comparison;
  const idleMs = lines.map(({ syncP99MsByLoad }) => syncP99MsByLoad[0]!);
  const loadDomain = [loads[0]!, loads.at(-1)!] as const;
  // The halves leave room for a label below the fastest disk.
  const msDomain = logDomain([...idleMs.map((ms) => ms / 2), LIMIT_MS / 2, TOP_FACTOR * Math.max(LIMIT_MS, ...idleMs)]);
  const widthPx = WIDTHS[width] - MARGINS.left - MARGINS.right;
  const abovePx = logScale(msDomain, HEIGHT_PX);
  const plot: Plot = {
    width: widthPx,
    height: HEIGHT_PX,
    toX: logScale(loadDomain, widthPx),
    toY: (ms) => HEIGHT_PX - abovePx(ms),
  };
  const pointsByLoad = loads.map((at, i) =>
    spreadPoints(lines.map(({ syncP99MsByLoad }) => ({ x: plot.toX(at), y: plot.toY(syncP99MsByLoad[i]!) }))),
  );
  const drawn = lines.map((line, i) =>
    drawLine(
      comparison,
      line,
      pointsByLoad.map((points) => points[i]!),
      plot,
    ),
  );
  const limitLine = [0, widthPx].map((x) => ({ x, y: plot.toY(LIMIT_MS) }));
  const loadLine = [0, HEIGHT_PX].map((y) => ({ x: plot.toX(load), y }));
  const obstacles = [...drawn.flatMap(({ passing, failing }) => [passing, failing]), limitLine, loadLine];
  const x = logX('load', loadDomain, width === 'wide' ? 12 : 5, `format(datum.value, ',')${unit ? '' : " + '×'"}`);
  const loadLabel = `Your load${unit ? `: ${formatCount(load)} ${unit}` : ''}`;
  return {
    layer: [
      layer(
        [{ load, ms: msDomain[1] }],
        { ...LABEL, baseline: 'bottom', dy: -5, text: loadLabel },
        { x, y: logY('ms', msDomain) },
      ),
      verticalLines('load', [load]),
      ...horizontalLine(LIMIT_MS, { color: COLOR.fail }),
      ...drawn.flatMap(lineLayers),
      ...drawn.flatMap(markerLayers),
      ...labelLayers(listLabels(comparison, drawn, plot), obstacles, plot),
    ],
  };
}
