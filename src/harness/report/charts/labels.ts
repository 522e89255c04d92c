/** Places the labels of a chart's points, so that they cover neither each other nor the points. All values are in px. */
export interface Position {
  readonly x: number;
  readonly y: number;
}

interface Box extends Position {
  readonly halfWidth: number;
  readonly halfHeight: number;
}

/** No font is available to measure text. These fit digits at 12 px. */
const CHARACTER_PX = 7.6;
const LINE_PX = 14;
const POINT_PX = 10;
/** The distance between the samples of a line. */
const SAMPLE_PX = 4;

/** Above and left come first, because latency rises to the right. */
const DIRECTIONS = [
  [0, -1],
  [-1, -1],
  [-1, 0],
  [1, 0],
  [1, 1],
  [0, 1],
  [1, -1],
  [-1, 1],
] as const;
const GAPS_PX = [6, 14, 24, 36, 50];

/**
 * Returns the center of each label, off the lines if possible, and the place on its edge that is closest to its point. A label without
 * a free place is undefined. `lines` include the labeled points.
 */
export function placeLabels(
  labels: readonly (Position & { readonly text: string })[],
  lines: readonly (readonly Position[])[],
  plot: { readonly width: number; readonly height: number },
): ((Position & { readonly edge: Position }) | undefined)[] {
  const square = (sidePx: number) => (at: Position) => ({ ...at, halfWidth: sidePx / 2, halfHeight: sidePx / 2 });
  const taken: Box[] = lines.flat().map(square(POINT_PX));
  const strokes = lines.flatMap(sampleLine).map(square(SAMPLE_PX));
  return labels.map(({ x, y, text }) => {
    const halfWidth = (text.length * CHARACTER_PX) / 2 + 1;
    const halfHeight = LINE_PX / 2;
    const free = GAPS_PX.flatMap((gapPx) =>
      DIRECTIONS.map(([right, down]) => ({
        x: x + right * (halfWidth + gapPx),
        y: y + down * (halfHeight + gapPx),
        halfWidth,
        halfHeight,
      })),
    ).filter(
      (box) =>
        Math.abs(box.x - plot.width / 2) <= plot.width / 2 - halfWidth &&
        Math.abs(box.y - plot.height / 2) <= plot.height / 2 - halfHeight &&
        !taken.some((other) => overlaps(box, other)),
    );
    const best = free.find((box) => !strokes.some((stroke) => overlaps(box, stroke))) ?? free[0];
    if (best === undefined) return undefined;
    taken.push(best);
    const clamp = (value: number, center: number, half: number): number =>
      Math.min(center + half, Math.max(center - half, value));
    return { x: best.x, y: best.y, edge: { x: clamp(x, best.x, halfWidth), y: clamp(y, best.y, halfHeight) } };
  });
}

function overlaps(a: Box, b: Box): boolean {
  return Math.abs(a.x - b.x) < a.halfWidth + b.halfWidth && Math.abs(a.y - b.y) < a.halfHeight + b.halfHeight;
}

function sampleLine(line: readonly Position[]): Position[] {
  return line.slice(1).flatMap((to, i) => {
    const from = line[i]!;
    const length = Math.ceil(Math.hypot(to.x - from.x, to.y - from.y) / SAMPLE_PX);
    return Array.from({ length }, (_, step) => ({
      x: from.x + ((to.x - from.x) * step) / length,
      y: from.y + ((to.y - from.y) * step) / length,
    }));
  });
}
