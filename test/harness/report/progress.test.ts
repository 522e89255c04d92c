import stringWidth from 'string-width';
import { describe, expect, it } from 'vitest';
import { showProgress } from '../../../src/harness/report/progress.ts';
import { asRepetition, progressFromFraction } from '../../../src/harness/base/progress/progress.ts';

const CLEAR = '\r\u001b[2K';
const UP = '\u001b[1A\u001b[2K';
const LIVE = { ratePerS: 12_345.4, p50Ms: 12.3, p99Ms: 123, walFsyncP99Ms: 13.9, errors: 1_234 };
const PROBE = { phase: 'probing the disk', aboutS: 60 };
const LOAD = { phase: 'sending the load', aboutS: 40 };

function setUp({ isTerminal = true, color = false, quiet = false, columns = 100 } = {}) {
  let nowMs = 0;
  const timers = new Set<{ dueMs: number; callback: () => void }>();
  const after = (delayMs: number, callback: () => void) => {
    const timer = { dueMs: nowMs + delayMs, callback };
    timers.add(timer);
    return { cancel: () => void timers.delete(timer) };
  };
  /** Time passes while the thread is busy, so no timer fires. */
  const work = (seconds: number): void => void (nowMs += 1_000 * seconds);
  const wait = (seconds: number): void => {
    for (let i = 0; i < seconds; i++) {
      work(1);
      for (const timer of [...timers]) if (timer.dueMs <= nowMs && timers.delete(timer)) timer.callback();
    }
  };
  const written: string[] = [];
  const stream = { columns, write: (text: string) => written.push(text) };
  const progress = showProgress({ stream, isTerminal, clock: { nowMs: () => nowMs, after }, color, quiet });
  progress.plan([PROBE, LOAD]);
  return { progress, written, wait, work, line: () => written.at(-1)!.replace(CLEAR, '') };
}

describe('progress on a terminal', () => {
  it('shows the step and the total time left, and keeps advancing without updates', () => {
    const { progress, wait, line } = setUp();
    progress.begin(PROBE);
    expect(line()).toBe('░░░░░░░░░░ step 1 of 2 · probing the disk · about 100 s left');
    wait(30);
    expect(line()).toBe('███░░░░░░░ step 1 of 2 · probing the disk · about 70 s left · 30 s elapsed');
  });

  it('prefers the time left that the task reports to the planned estimate', () => {
    const { progress, line } = setUp();
    progress.begin(PROBE);
    progress.update({ phase: 'wal', elapsedS: 0, leftS: 5 });
    expect(line()).toContain('wal · about 45 s left');
  });

  it('shows all live figures in 80 columns, and erases both lines', () => {
    const { progress, written, line } = setUp({ columns: 80 });
    progress.update({ phase: 'rise', elapsedS: 1, ...LIVE });
    expect(line()).toBe('rise\n12,345 req/s   p50 12.3 ms   p99 123 ms   1,234 errors   WAL fsync p99 13.9 ms');
    progress.update({ phase: 'wal', elapsedS: 1, p99Ms: 8.4, maxMs: 31 });
    progress.note('near a limit');
    progress.hide();
    const probing = 'wal\np99 8.4 ms   max fsync 31 ms';
    expect(written.slice(1)).toEqual([
      CLEAR + UP + probing,
      `${CLEAR + UP}near a limit\n`,
      CLEAR + probing,
      CLEAR + UP,
    ]);
  });

  it('shows elapsed time instead of "0 s left" if a step is overdue or has no estimate', () => {
    const { progress, written, wait, line } = setUp();
    progress.update({ phase: 'connecting', elapsedS: 0 });
    wait(3);
    expect(line()).toBe('connecting · 3 s elapsed');
    progress.begin(LOAD);
    wait(125);
    expect(line()).toBe('██████████ step 2 of 2 · sending the load · 2 min 5 s elapsed');
    expect(written.filter((text) => /\b0 s/.test(text))).toEqual([]);
  });

  it('redraws once per second, however frequent the updates, even if the event loop is blocked', () => {
    const { progress, written, work } = setUp();
    for (let i = 0; i < 80; i++) {
      progress.update({ phase: 'reading', elapsedS: i / 8 });
      work(1 / 8);
    }
    expect(written).toHaveLength(10);
    expect(written.every((text) => text.startsWith(CLEAR) && !text.includes('\n'))).toBe(true);
  });

  it('prints messages above the bar, and does not redraw the bar once hidden', () => {
    const { progress, written, wait } = setUp();
    progress.begin(PROBE);
    progress.note('leader changed');
    progress.hide();
    progress.note('wrote a.html');
    wait(5);
    expect(written.slice(1)).toEqual([`${CLEAR}leader changed\n`, written[0], CLEAR, 'wrote a.html\n']);
  });

  it.each([5, 20, 40, 60, 80, 120])('fits %d columns by truncating the phase name before the time left', (columns) => {
    const { progress, line } = setUp({ columns });
    progress.begin(PROBE);
    progress.update({ phase: '/ディスク'.repeat(30), elapsedS: 0 });
    expect(stringWidth(line())).toBeLessThan(columns);
    expect(/step 1 of 2 · .+… · about 100 s left$/.test(line())).toBe(columns >= 40);
  });

  it.each([true, false])('respects color: %s, and strips control characters from the phase name', (color) => {
    const { progress, line } = setUp({ color });
    progress.update({ phase: 'a\u001b[2Jb\nc', elapsedS: 0 });
    expect(line()).toBe(color ? '\u001b[36ma [2Jb c\u001b[39m' : 'a [2Jb c');
  });

  it('does not move the bar backward when a step is extended, and advances it later', () => {
    const { progress, wait, line } = setUp();
    progress.begin(PROBE);
    wait(45);
    progress.update({ phase: 'extended', elapsedS: 0, leftS: 240 });
    expect(line()).toMatch(/^█{4}░{6} step 1 of 2 · extended/);
    wait(230);
    expect(line()).toMatch(/^█{5}░{5} /);
  });

  it('does not move the bar or the step counter backward when an earlier step is rerun', () => {
    const { progress, wait, line } = setUp();
    progress.begin(LOAD);
    wait(20);
    progress.begin(PROBE);
    expect(line()).toBe('████████░░ step 2 of 2 · probing the disk · about 100 s left');
  });

  it('does not move the bar backward when the time estimate of a phase grows', () => {
    const { progress, wait, line } = setUp();
    progress.update({ phase: 'reading', elapsedS: 0, leftS: 10 });
    wait(5);
    progress.update({ phase: 'reading', elapsedS: 5, leftS: 100 });
    wait(1);
    expect(line()).toMatch(/^█{5}░{5} reading/);
  });

  it('shows the second of three repetitions as "step 2 of 3", regardless of its substeps', () => {
    const { progress, line } = setUp();
    const second = asRepetition(progress, 'gate', 1, 3);
    second.plan([{ ...PROBE, mayEndEarly: true }, LOAD]);
    second.begin(LOAD);
    expect(line()).toBe('███░░░░░░░ step 2 of 3 · sending the load · up to 3 min left');
  });
});

describe('progress in a log', () => {
  it('prints a line when each step starts, and another 30 s into a step', () => {
    const { progress, written, wait } = setUp({ isTerminal: false, color: true });
    progress.begin(PROBE);
    for (let second = 0; second < 50; second++) {
      progress.update({ phase: `trial ${second}`, elapsedS: second });
      wait(1);
    }
    progress.begin(LOAD);
    expect(written).toEqual([
      'step 1 of 2 · probing the disk · about 100 s left\n',
      'step 1 of 2 · trial 29 · about 70 s left · 30 s elapsed\n',
      'step 2 of 2 · sending the load · about 40 s left\n',
    ]);
  });

  it('has a line with the live figures every 10 s', () => {
    const { progress, written, wait } = setUp({ isTerminal: false });
    progress.begin(LOAD);
    for (let second = 0; second < 35; second++) {
      progress.update({ phase: 'rise', elapsedS: second, ...LIVE });
      wait(1);
    }
    expect(
      written.map((text) => /(\d+) s elapsed · 12,345 req\/s · p50 .* fsync p99 13.9 ms\n$/.exec(text)?.[1]),
    ).toEqual([undefined, '10', '20', '30']);
  });

  it('has a line every five minutes of a long step', () => {
    const { progress, written, wait } = setUp({ isTerminal: false });
    progress.begin(LOAD);
    wait(3_600);
    const before = written.length;
    wait(3_600);
    expect(written.length - before).toBe(12);
  });

  it('is empty when quiet', () => {
    const { progress, written, wait } = setUp({ isTerminal: false, quiet: true });
    progress.begin(PROBE);
    progress.note('note');
    wait(60);
    expect(written).toEqual([]);
  });
});

it.each([
  [10, 0.25, 30],
  [0.5, 0.25, undefined],
  [10, 0, undefined],
  [10, Infinity, undefined],
])('after %d s with the fraction %d done, estimates %s s left', (elapsedS, share, leftS) => {
  expect(progressFromFraction('reading', elapsedS, share).leftS).toBe(leftS);
});
