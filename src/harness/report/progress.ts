/** Shows the progress of a command: one bar on a terminal, and few plain lines in a log. */
import stringWidth from 'string-width';
import type { Clock, Timer } from '../../common/base/clock.ts';
import type { Logger } from '../../common/platform/log.ts';
import { trackSteps, type Position, type ProgressReporter } from '../results/progress.ts';
import { countOf, formatMs, formatRate, formatSeconds } from '../results/run/index.ts';
import { printable } from './formats/characters.ts';

interface ProgressOptions {
  readonly stream: { write(text: string): unknown; readonly columns?: number | undefined };
  /** The stream can draw a line again. */
  readonly isTerminal: boolean;
  readonly clock: Pick<Clock, 'nowMs' | 'after'>;
  readonly color: boolean;
  /** Writes nothing. */
  readonly quiet?: boolean;
  /** Gets the progress instead of the stream. */
  readonly log?: Logger;
}

export interface Progress extends ProgressReporter {
  /** Clears the bar and stops its timer, until the work tells something again. Call it before other output, and at the end. */
  readonly hide: () => void;
}

/** The process that draws also samples the members, so it draws no more often than a second changes. */
const REDRAW_MS = 1_000;
const VERBOSE_MS = 10_000;
/** The lines of a long step become rarer, but CI systems end a job that is silent for ten minutes. */
const LINE_MS = { least: 30_000, most: 300_000 };
const CLEAR_LINE = '\r\u001b[2K';
const DEFAULT_COLUMNS = 80;

export function showProgress({ stream, isTerminal, clock, color, quiet = false, log }: ProgressOptions): Progress {
  const hasBar = isTerminal && log === undefined;
  let shown: { readonly part: Position['part']; readonly phase: string; readonly dueMs: number } | undefined;
  let timer: Timer | undefined;
  let isDrawn = false;

  const write = (position: Position): void => {
    const { phase, ...figures } = position.progress;
    if (log !== undefined) return log.info(phase, figures);
    if (!hasBar) return void stream.write(`${textOf(position, Infinity)}\n`);
    // A line that fills the last column would wrap, and then it could not be drawn again. A new pseudo-terminal has 0 columns.
    const line = barLine(position, (stream.columns || DEFAULT_COLUMNS) - 1);
    stream.write(CLEAR_LINE + (color ? `\u001b[36m${line}\u001b[39m` : line));
    isDrawn = true;
  };
  const show = (): void => {
    const position = tracker.position();
    write(position);
    const lineMs = Math.min(LINE_MS.most, Math.max(LINE_MS.least, (1_000 * position.partElapsedS) / 2));
    const pauseMs = hasBar ? REDRAW_MS : log === undefined ? lineMs : VERBOSE_MS;
    shown = { part: position.part, phase: position.progress.phase, dueMs: clock.nowMs() + pauseMs };
    timer?.cancel();
    timer = clock.after(pauseMs, show);
  };
  const tracker = trackSteps(clock, () => {
    if (quiet) return;
    const { part, progress } = tracker.position();
    const isNewPhase = progress.phase !== shown?.phase && (hasBar || log !== undefined);
    // No timer fires during work that keeps the thread busy.
    if (part !== shown?.part || isNewPhase || clock.nowMs() >= shown.dueMs || (hasBar && !isDrawn)) show();
  });
  const hide = (): void => {
    timer?.cancel();
    if (isDrawn) stream.write(CLEAR_LINE);
    isDrawn = false;
  };
  const note = (text: string): void => {
    if (quiet) return;
    if (log !== undefined) return log.info(text);
    stream.write(`${isDrawn ? CLEAR_LINE : ''}${printable(text)}\n`);
    if (isDrawn) show();
  };
  return { plan: tracker.plan, begin: tracker.begin, update: tracker.update, note, hide };
}

function barLine(position: Position, columns: number): string {
  const cells = columns >= 110 ? 20 : columns >= 70 ? 10 : 0;
  if (position.doneShare === undefined || cells === 0) return textOf(position, columns);
  const full = Math.floor(cells * position.doneShare);
  return `${'█'.repeat(full)}${'░'.repeat(cells - full)} ${textOf(position, columns - cells - 1)}`;
}

/** `step 4 of 8 · event-flood: rise · about 45 s left · 12 s so far · 500/s`. The figures give way first, then the phase. */
function textOf({ progress, partElapsedS, mayEndEarly }: Position, columns: number): string {
  const { phase, step, stepCount = 1, jobLeftS, ratePerS, p99Ms, errors = 0 } = progress;
  const [time, ...figures] = [
    jobLeftS !== undefined && `${mayEndEarly ? 'up to' : 'about'} ${formatSeconds(Math.ceil(jobLeftS))} left`,
    errors > 0 && countOf(errors, 'error'),
    partElapsedS >= 1 && `${elapsedText(Math.floor(partElapsedS))} so far`,
    ratePerS !== undefined && formatRate(ratePerS),
    p99Ms !== undefined && `p99 ${formatMs(p99Ms)}`,
  ].filter((text) => text !== false);
  const number = stepCount > 1 ? `step ${step} of ${stepCount}` : undefined;
  const lineOf = (name: string, more: readonly string[] = []): string =>
    [number, name, time, ...more].filter(Boolean).join(' · ');
  const name = printable(phase);
  while (figures.length > 0 && stringWidth(lineOf(name, figures)) > columns) figures.pop();
  const roomForName = columns - stringWidth(lineOf('…')) + 1;
  return cut(lineOf(cut(name, roomForName), figures), columns);
}

/** It has seconds for an hour, so that the line is seen to move. */
function elapsedText(elapsedS: number): string {
  if (elapsedS < 120 || elapsedS >= 3_600 || elapsedS % 60 === 0) return formatSeconds(elapsedS);
  return `${Math.floor(elapsedS / 60)} min ${elapsedS % 60} s`;
}

function cut(text: string, columns: number): string {
  if (stringWidth(text) <= columns) return text;
  const characters = Array.from(text).slice(0, Math.max(0, columns - 1));
  while (characters.length > 0 && stringWidth(characters.join('')) >= columns) characters.pop();
  return characters.length === 0 ? '' : `${characters.join('')}…`;
}
