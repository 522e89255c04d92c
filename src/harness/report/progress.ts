/** Shows the progress of a command: a bar with live figures on a terminal, and plain lines in a log. */
import { styleText } from 'node:util';
import type { Clock, Timer } from '../../common/base/clock.ts';
import type { Logger } from '../../common/platform/log.ts';
import { trackSteps, type LiveFigures, type Position, type ProgressReporter } from '../base/progress/progress.ts';
import { pluralize, formatCount, formatMs, formatSeconds } from '../base/format/figures.ts';
import { displayWidth, printable, truncate } from './formats/characters.ts';

interface ProgressOptions {
  readonly stream: { write(text: string): unknown; readonly columns?: number | undefined };
  /** True if the stream can redraw a line. */
  readonly isTerminal: boolean;
  readonly clock: Pick<Clock, 'nowMs' | 'after'>;
  readonly color: boolean;
  /** Writes nothing. */
  readonly quiet?: boolean;
  /** If set, receives the progress instead of the stream. */
  readonly log?: Logger;
}

export interface Progress extends ProgressReporter {
  /** Clears the bar and stops its timer until the next update. Call it before other output, and at the end. */
  readonly hide: () => void;
}

/** This process also samples the members, so it redraws only once per second. */
const REDRAW_MS = 1_000;
/** The interval between log lines that have live metrics, and with --verbose. */
const LIVE_LINE_MS = 10_000;
/** Bounds for the log interval, which grows during a long step. CI systems kill a job that is silent for ten minutes. */
const LINE_MS = { min: 30_000, max: 300_000 };
const CLEAR_LINE = '\r\u001b[2K';
const CLEAR_LINE_ABOVE = '\u001b[1A\u001b[2K';
const DEFAULT_COLUMNS = 80;

export function showProgress({ stream, isTerminal, clock, color, quiet = false, log }: ProgressOptions): Progress {
  const hasBar = isTerminal && log === undefined;
  let shown: (Pick<Position, 'part' | 'partElapsedS'> & { readonly phase: string; readonly atMs: number }) | undefined;
  let timer: Timer | undefined;
  let drawnLines = 0;

  const erased = (): string => (drawnLines === 0 ? '' : CLEAR_LINE + CLEAR_LINE_ABOVE.repeat(drawnLines - 1));
  const write = (position: Position): void => {
    const { phase, ...figures } = position.progress;
    if (log !== undefined) return log.info(phase, figures);
    const live = liveTexts(figures);
    if (!hasBar) return void stream.write(`${[formatPosition(position, Infinity), ...live].join(' · ')}\n`);
    // A line that fills the last column would wrap and could not be redrawn. A new pseudo-terminal reports 0 columns.
    const columns = (stream.columns || DEFAULT_COLUMNS) - 1;
    const bar = barLine(position, columns);
    const painted = color ? styleText('cyan', bar, { validateStream: false }) : bar;
    const lines = [painted, ...(live.length > 0 ? [liveLine(live, columns)] : [])];
    stream.write((erased() || CLEAR_LINE) + lines.join('\n'));
    drawnLines = lines.length;
  };
  const pauseMs = ({ progress }: Position): number => {
    if (hasBar) return REDRAW_MS;
    if (log !== undefined || liveTexts(progress).length > 0) return LIVE_LINE_MS;
    return Math.min(LINE_MS.max, Math.max(LINE_MS.min, (1_000 * shown!.partElapsedS) / 2));
  };
  const show = (): void => {
    const position = tracker.position();
    const { part, partElapsedS, progress } = position;
    write(position);
    shown = { part, partElapsedS, phase: progress.phase, atMs: clock.nowMs() };
    timer?.cancel();
    timer = clock.after(pauseMs(position), show);
  };
  const tracker = trackSteps(clock, () => {
    if (quiet) return;
    const position = tracker.position();
    const isNewPhase = position.progress.phase !== shown?.phase && (hasBar || log !== undefined);
    if (position.part !== shown?.part || isNewPhase || (hasBar && drawnLines === 0)) return show();
    // Timers do not fire during CPU-bound work.
    if (clock.nowMs() >= shown.atMs + pauseMs(position)) show();
  });
  const hide = (): void => {
    timer?.cancel();
    if (drawnLines > 0) stream.write(erased());
    drawnLines = 0;
  };
  const note = (text: string): void => {
    if (quiet) return;
    if (log !== undefined) return log.info(text);
    const wasDrawn = drawnLines > 0;
    stream.write(`${erased()}${printable(text)}\n`);
    drawnLines = 0;
    if (wasDrawn) show();
  };
  return { plan: tracker.plan, begin: tracker.begin, update: tracker.update, note, hide };
}

function barLine(position: Position, columns: number): string {
  const cells = columns >= 110 ? 20 : columns >= 70 ? 10 : 0;
  if (position.doneShare === undefined || cells === 0) return formatPosition(position, columns);
  const full = Math.floor(cells * position.doneShare);
  return `${'█'.repeat(full)}${'░'.repeat(cells - full)} ${formatPosition(position, columns - cells - 1)}`;
}

function liveTexts({ ratePerS, p50Ms, p99Ms, maxMs, walFsyncP99Ms, errors }: LiveFigures): string[] {
  return [
    ratePerS !== undefined && `${formatCount(Math.round(ratePerS))} req/s`,
    p50Ms !== undefined && `p50 ${formatMs(p50Ms)}`,
    p99Ms !== undefined && `p99 ${formatMs(p99Ms)}`,
    maxMs !== undefined && `max fsync ${formatMs(maxMs)}`,
    errors !== undefined && pluralize(errors, 'error'),
    walFsyncP99Ms !== undefined && `WAL fsync p99 ${formatMs(walFsyncP99Ms)}`,
  ].filter((text) => text !== false);
}

/** Live metrics get their own line, because they do not fit next to the bar in 80 columns. */
function liveLine(texts: readonly string[], columns: number): string {
  const wide = texts.join('   ');
  return truncate(displayWidth(wide) <= columns ? wide : texts.join('  '), columns);
}

/**
 * Formats `step 4 of 8 · event-flood: rise · about 45 s left · 12 s elapsed`. To fit, it drops the elapsed time first, then truncates
 * the phase.
 */
function formatPosition({ progress, partElapsedS, mayEndEarly }: Position, columns: number): string {
  const { phase, step, stepCount = 1, jobLeftS } = progress;
  const [time, ...figures] = [
    jobLeftS !== undefined && `${mayEndEarly ? 'up to' : 'about'} ${formatSeconds(Math.ceil(jobLeftS))} left`,
    partElapsedS >= 1 && `${elapsedText(Math.floor(partElapsedS))} elapsed`,
  ].filter((text) => text !== false);
  const number = stepCount > 1 ? `step ${step} of ${stepCount}` : undefined;
  const lineOf = (name: string, more: readonly string[] = []): string =>
    [number, name, time, ...more].filter(Boolean).join(' · ');
  const name = printable(phase);
  while (figures.length > 0 && displayWidth(lineOf(name, figures)) > columns) figures.pop();
  const roomForName = columns - displayWidth(lineOf('…')) + 1;
  return truncate(lineOf(truncate(name, roomForName), figures), columns);
}

/** Includes seconds during the first hour, so that the line visibly updates. */
function elapsedText(elapsedS: number): string {
  if (elapsedS < 120 || elapsedS >= 3_600 || elapsedS % 60 === 0) return formatSeconds(elapsedS);
  return `${Math.floor(elapsedS / 60)} min ${elapsedS % 60} s`;
}
