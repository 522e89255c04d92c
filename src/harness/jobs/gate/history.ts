/** Reads and writes histories: a directory of results, or a `gate --history` file. Corrupt entries are skipped with a warning. */
import { existsSync, statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { INPUT_LIMITS } from '../../../common/base/input-limits.ts';
import { readUserBytes } from '../../../common/platform/user-file.ts';
import { historyLine, type GateDocument } from '../../results/gate.ts';
import type { HistoryResult } from './report/history-series.ts';
import type { Result } from '../../results/result.ts';
import { runsIn } from '../../store/bundles.ts';
import { appendLine } from '../../store/new-file.ts';
import { parseResult } from '../../store/parse-result.ts';
import { COMPARISON_FILE, PROBE_FILE, readResult, readResultText, runDirectoriesIn } from '../../store/read-result.ts';

interface StoredHistory {
  readonly results: readonly HistoryResult[];
  readonly warnings: readonly string[];
}

/** Matches a line of a gate history, the only format that has `pairCount`. */
const GATE_LINE = /^.*"kind": ?"gate".*"pairCount"/m;
const LINE_START = '{"schemaVersion":1,"kind":"gate"';

const isDirectoryPath = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();
/** Excludes pipes and terminals, which cannot be read back. */
const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/** Whether the path holds several results. An assessment's directory counts as one result. */
export async function isHistory(path: string): Promise<boolean> {
  if (isDirectoryPath(path)) {
    const isOneResult = ['run.json', 'report.html', COMPARISON_FILE].some((name) => existsSync(join(path, name)));
    return !isOneResult && (await listResults(path)).length > 1;
  }
  const text = await readResultText(path);
  return text.trim().includes('\n') && GATE_LINE.test(text);
}

/** Throws UsageError if the path is not empty but contains no run or gate. Runs lose their per-second data, unless `isWhole`. */
export async function readHistory(path: string, { isWhole = false } = {}): Promise<StoredHistory> {
  if (!existsSync(path))
    throw new UsageError(`${path} does not exist: pass the directory that etcdmark run --output writes to`);
  const parts: { name: string; read: (name: string) => Result | Promise<Result> }[] = isDirectoryPath(path)
    ? (await listResults(path)).map((name) => ({ name, read: readResult }))
    : (await readResultText(path))
        .split('\n')
        .flatMap((line, i) =>
          line.trim() === '' ? [] : { name: `${path}, line ${i + 1}`, read: (name: string) => parseResult(line, name) },
        );
  // Deduplicate, because a copy of a result is not a second measurement.
  const results = new Map<string, HistoryResult>();
  const problems: string[] = [];
  for (const { name, read } of parts) {
    try {
      const result = await read(name);
      // Drop the per-second data. It is most of a run's size, and a year of nightly runs would not fit into memory.
      const dated =
        result.kind === 'gate'
          ? [result]
          : runsIn(result).map((run) => (isWhole ? run : { ...run, series: [], samples: [] }));
      if (dated.length === 0) problems.push(`${name} is not a run or gate result`);
      for (const one of dated) results.set(`${one.startedAt} ${one.kind === 'run' ? one.id : one.command}`, one);
    } catch (error) {
      if (!(error instanceof UsageError || error instanceof OperationError)) throw error;
      problems.push(error.message);
    }
  }
  if (results.size === 0 && problems.length > 0) throw new UsageError(`${path} is not a history: ${problems[0]}`);
  return { results: [...results.values()], warnings: problems.map((problem) => `Skipped: ${problem}`) };
}

async function listResults(dir: string): Promise<string[]> {
  const directories = await runDirectoriesIn(dir);
  const files = (await readdir(dir)).filter((name) => name.endsWith('.json') && !PROBE_FILE.test(name));
  return [...directories, ...files.map((name) => join(dir, name))];
}

/** Checks a history file before a gate appends to it, and returns any warnings. Throws UsageError if appending would corrupt the file. */
export async function checkGateHistory(path: string): Promise<readonly string[]> {
  if (!isFile(path)) return [];
  const text = await readResultText(path);
  const start = readUserBytes(path, INPUT_LIMITS.storedResult).subarray(0, 4);
  if (text.startsWith('{') && start.includes(0)) throw new UsageError(`--history ${path} is UTF-16: save it as UTF-8`);
  const isFirstLineCut = text.startsWith(LINE_START) && !/\}\s*$/.test(text) && !text.trim().includes('\n');
  return isFirstLineCut ? [`Skipped: ${path}, line 1 is truncated`] : (await readHistory(path)).warnings;
}

export async function addToGateHistory(path: string, gate: GateDocument): Promise<void> {
  // If the last line is truncated, start a new line.
  const isMidLine = isFile(path) && /[^\n]/.test((await readResultText(path)).slice(-1));
  await appendLine('--history', path, `${isMidLine ? '\n' : ''}${historyLine(gate)}`);
}
