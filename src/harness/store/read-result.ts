/** Reads stored results and saved --json output. */
import { constants, existsSync } from 'node:fs';
import { open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import { MIB } from '../../common/base/byte-units.ts';
import { errorCode, OperationError, UsageError } from '../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS } from '../../common/base/input-limits.ts';
import { assertJsonWithinLimits, decodeText } from '../../common/platform/user-file.ts';
import type { Result } from '../results/result.ts';
import type { Run } from '../results/run/index.ts';
import { bundleAssessment, bundleProbes, runsIn } from './bundles.ts';
import { describeFileError } from './new-file.ts';
import { parseResult, parseStoredProbe } from './parse-result.ts';

export const PROBE_FILE = /^probe-.*\.json$/;
/** Files that `assess` stores beside its run directories. */
export const COMPARISON_FILE = 'disk-comparison.json';
export const PLAN_FILE = 'assessed-plan.json';
const RUN_DIRECTORY = /^\d{4}-[\d-]+T[\d-]+Z-[^.]*$/;

/** Reads a file of saved `--json` output, or a result directory from `run`, `assess` or `probe --history`. */
export async function readResult(path: string): Promise<Result> {
  const names = await listDirectory(path);
  if (names === undefined) return parseResult(await readResultText(path), path);
  const whole = ['run.json', COMPARISON_FILE].find((name) => names.includes(name));
  if (whole !== undefined) return readResult(join(path, whole));
  const runs = await runDirectoriesIn(path);
  // `assess` writes an overall report next to its run directories.
  if (runs.length > 0 && names.includes('report.html')) {
    const plan = names.includes(PLAN_FILE) ? await readResult(join(path, PLAN_FILE)) : undefined;
    return bundleAssessment(await Promise.all(runs.map(loadRun)), plan?.kind === 'plan' ? plan : undefined);
  }
  if (runs.length > 1) throw new UsageError(`${path} contains several runs: use one of ${runs.join(', ')}`);
  if (runs.length === 1) return readResult(runs[0]!);
  const files = names.filter((name) => PROBE_FILE.test(name)).map((name) => join(path, name));
  if (files.length === 0) {
    throw new UsageError(`${path} contains no results: use a directory created by run, assess or probe --history`);
  }
  return bundleProbes(await Promise.all(files.map(async (file) => parseStoredProbe(await readResultText(file), file))));
}

/** Like `readResult`, but requires a result with exactly one Run. */
export async function loadRun(path: string): Promise<Run> {
  const result = await readResult(path);
  const [run, other] = runsIn(result);
  if (run === undefined) throw new UsageError(`${path} is not a run document but a ${result.kind} document`);
  if (other === undefined) return run;
  const choices = (await runDirectoriesIn(path)).join(', ') || 'their directories';
  throw new UsageError(`${path} contains several runs: use one of ${choices}`);
}

/** Lists run directories, including those whose run.json is missing, so that an assessment cannot pass without them. */
export async function runDirectoriesIn(path: string): Promise<string[]> {
  return ((await listDirectory(path)) ?? [])
    .filter((name) => RUN_DIRECTORY.test(name) || existsSync(join(path, name, 'run.json')))
    .map((name) => join(path, name));
}

/** The sorted directory entries; undefined if the path is not a directory. */
async function listDirectory(path: string): Promise<string[] | undefined> {
  try {
    return (await stat(path)).isDirectory() ? (await readdir(path)).sort() : undefined;
  } catch (error) {
    throw readError(path, error);
  }
}

export async function readResultText(path: string): Promise<string> {
  try {
    // O_NONBLOCK, so that a named pipe is rejected and does not block.
    const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const stats = await file.stat();
      if (!stats.isFile()) throw new UsageError(`${path} is not a file: use a run.json or its directory`);
      assertFitsInHeap(stats.size, path);
      const text = decodeText(await file.readFile());
      if (/^\s*[[{]/.test(text)) assertJsonWithinLimits(text, path);
      return text;
    } finally {
      await file.close();
    }
  } catch (error) {
    throw readError(path, error);
  }
}

/**
 * Heap needed per byte of a result: the text, the parsed document and its validated copy are in memory together.
 * Source: assumed.
 */
const HEAP_PER_BYTE = 5;

function assertFitsInHeap(bytes: number, path: string): void {
  assertWithin(INPUT_LIMITS.storedResult, bytes, path);
  if (bytes * HEAP_PER_BYTE <= getHeapStatistics().heap_size_limit) return;
  const neededMib = Math.ceil((bytes * HEAP_PER_BYTE) / MIB);
  throw new UsageError(`${path} is too large for the Node.js heap: set NODE_OPTIONS=--max-old-space-size=${neededMib}`);
}

function readError(path: string, error: unknown): Error {
  if (error instanceof UsageError) return error;
  if (errorCode(error) === 'ENOENT') {
    return new UsageError(`${path} does not exist: use a run.json file or a result directory`);
  }
  return new OperationError(`cannot read ${path}: ${describeFileError(error)}`);
}
