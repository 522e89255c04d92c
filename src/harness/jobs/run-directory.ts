import { mkdir, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { errorCode, OperationError } from '../../common/base/errors.ts';
import { isModelFile } from '../../common/disk-models/volume-names.ts';
import { makeDirectories } from '../../common/platform/node-disk.ts';
import { removeIfUnused } from '../measure/host/temp-directory.ts';
import { withHeadline } from './headline.ts';
import { render } from './reports.ts';
import { renderJUnit } from './junit.ts';
import type { ResultOf } from '../results/result.ts';
import { renderIntervalLog } from '../report/interval-log.ts';
import { renderPrometheusText } from './prometheus-text.ts';
import { serializeRun, type Run } from '../results/run/index.ts';
import { describeFileError, replaceFile } from '../store/new-file.ts';
import { runsIn } from '../store/bundles.ts';
import { COMPARISON_FILE, PLAN_FILE } from '../store/read-result.ts';
import { directoryName, partialRunPath } from '../store/run-root.ts';

export interface RunPaths {
  readonly directory: string;
  readonly run: string;
  readonly report: string;
}

/** Runs with the same time and name get the suffixes `-2`, `-3` and so on, up to this number. */
const MAX_NAME_COLLISIONS = 100;

/** Creates a result's directory in advance, so that its summary can name it. Pass it to the writer as `created`. */
export function createResultDirectory(
  result: ResultOf<'run' | 'assessment' | 'disk-comparison'>,
  root: string,
): Promise<string> {
  const title = result.kind === 'run' ? runTitle(result) : 'assess';
  return newRunDirectory(root, directoryName(runsIn(result)[0]!.startedAt, title));
}

function runTitle({ profile, target, sweep, cluster }: Run): string {
  const point = sweep ? `${sweep.parameter} ${cluster?.parameters?.[sweep.parameter]}` : '';
  return `${profile.name} ${modelLabel(target.diskModel)} ${point}`;
}

/**
 * Stores a Run and its reports in a new directory `<root>/<UTC time>-<name>/`. run.json is written first, so that an error
 * in a report does not lose the measurement. Never replaces a file and never follows a link.
 */
export async function writeRunDirectory(
  run: Run,
  { root, created }: { readonly root: string; readonly created?: string | undefined },
): Promise<RunPaths> {
  const text = serializeRun(withHeadline(run));
  const directory = created ?? (await createResultDirectory(run, root));
  const paths = { directory, run: join(directory, 'run.json'), report: join(directory, 'report.html') };
  await writeNew(paths.run, text);
  removeIfUnused(dirname(partialRunPath(run, root)), 'run.json');
  await writeNew(paths.report, await render(run, 'html', { resultPath: directory }));
  await writeNew(join(directory, 'summary.md'), await render(run, 'markdown', { resultPath: directory }));
  await writeNew(join(directory, 'junit.xml'), renderJUnit(run));
  await writeNew(join(directory, 'metrics.prom'), renderPrometheusText(run));
  await writeNew(join(directory, 'latency.hlog'), renderIntervalLog(run));
  return paths;
}

/** Writes a disk comparison or a sweep into one run's directory, so that the root contains only runs. Resolves to its path. */
export async function writeComparisonPage(
  comparison: ResultOf<'disk-comparison' | 'runs'>,
  directory: string,
): Promise<string> {
  const page = join(directory, comparison.kind === 'runs' ? 'sweep.html' : 'disks.html');
  await writeNew(page, await render(comparison, 'html'));
  return page;
}

/** Stores a disk comparison, or atomically replaces its earlier state. */
export async function writeComparisonFile(comparison: ResultOf<'disk-comparison'>, directory: string): Promise<void> {
  const path = join(directory, COMPARISON_FILE);
  const text = `${JSON.stringify(withHeadline(comparison))}\n`;
  try {
    // The directory may have been removed since the previous disk.
    makeDirectories(directory);
    await replaceFile(path, text);
  } catch (error) {
    throw new OperationError(`cannot write ${path}: ${describeFileError(error)}`);
  }
}

/** Creates a directory with one run directory per workload. Resolves to the path of the overall report. */
export async function writeAssessmentDirectory(
  assessment: ResultOf<'assessment' | 'disk-comparison'>,
  root: string,
  created?: string,
): Promise<string> {
  const runs = runsIn(assessment);
  const directory = created ?? (await createResultDirectory(assessment, root));
  if (assessment.kind === 'disk-comparison') await writeComparisonFile(assessment, directory);
  else if (assessment.plan)
    await writeNew(join(directory, PLAN_FILE), `${JSON.stringify(withHeadline(assessment.plan))}\n`);
  const links: string[] = [];
  for (const run of runs) links.push(relative(directory, (await writeRunDirectory(run, { root: directory })).report));
  for (const run of runs) removeIfUnused(dirname(partialRunPath(run, root)), 'run.json');
  const report = join(directory, 'report.html');
  await writeNew(report, await render(assessment, 'html', { links, resultPath: directory }));
  await writeNew(join(directory, 'summary.md'), await render(assessment, 'markdown', { resultPath: directory }));
  await writeNew(join(directory, 'junit.xml'), renderJUnit(assessment));
  return report;
}

function modelLabel(name: string = ''): string {
  return isModelFile(name) ? basename(name) : name;
}

/** Creates `<root>/<name>`, or the same name with a suffix if it exists. */
async function newRunDirectory(root: string, name: string): Promise<string> {
  try {
    makeDirectories(root);
    for (let i = 1; i <= MAX_NAME_COLLISIONS; i++) {
      const directory = join(root, i === 1 ? name : `${name}-${i}`);
      if (await makeDirectory(directory)) return directory;
    }
  } catch (error) {
    throw new OperationError(`cannot store the run under ${root}: ${describeFileError(error)}`);
  }
  throw new OperationError(
    `cannot store the run under ${root}: ${name} and ${MAX_NAME_COLLISIONS - 1} more directories with this name already exist`,
  );
}

/** Creates a directory. Returns false if the path already exists, even as a symlink. */
async function makeDirectory(path: string): Promise<boolean> {
  try {
    await mkdir(path);
    return true;
  } catch (error) {
    if (errorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

async function writeNew(path: string, text: string): Promise<void> {
  try {
    await writeFile(path, text, { flag: 'wx', mode: 0o644 });
  } catch (error) {
    throw new OperationError(`cannot write ${path}: ${describeFileError(error)}`);
  }
}
