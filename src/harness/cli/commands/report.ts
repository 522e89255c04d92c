/** `etcdmark report`: renders stored results again, without measuring. */
import { statSync } from 'node:fs';
import { attempt } from '../../measure/host/tree.ts';
import { UsageError } from '../../../common/base/errors.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { buildHistory, type HistoryResult } from '../../jobs/gate/report/history-series.ts';
import type { Result } from '../../results/result.ts';
import { sweepsToShow } from '../../jobs/benchmark/report/sweeps.ts';
import { combineResults } from '../../store/bundles.ts';
import { isHistory, readHistory } from '../../jobs/gate/history.ts';
import { resultJsonSchema } from '../../store/json-schema.ts';
import { readResult } from '../../store/read-result.ts';
import { asDiskGrid } from '../../jobs/disk/grid.ts';
import { defineCommand, jsonText } from '../command.ts';
import { formatForFile } from '../output-format.ts';
import { linksToRuns, printOrSave, saveReports } from '../print.ts';
import { REPORT_USAGE } from '../usage/report.ts';

export const reportCommand = defineCommand({
  ...REPORT_USAGE,
  run: async (args, context) => {
    const { run: paths, json } = args;
    if (args.schema !== undefined) {
      if (paths.length > 0) throw new UsageError(`--schema does not take a result: remove ${paths[0]}`);
      const schema = jsonText(resultJsonSchema(args.schema));
      if (args.output === undefined) context.stdout.write(schema);
      else await context.save('--output', args.output, schema);
      return EXIT.done;
    }
    if (paths.length === 0)
      throw new UsageError('missing argument: etcdmark report <run...> (a result directory or JSON file)');
    const output = json ? undefined : args.output;
    const {
      result,
      shown,
      table = shown,
    } = await loadResults(paths, (warning) => context.stderr.write(`etcdmark: ${warning}\n`));
    // `details` in the settings applies to all commands, and must not switch `report RUN > page.html` to text.
    const details = args.details && !context.presetFlags?.includes('--details');
    const prefersText =
      context.stdout.isTTY || details || (args.report[0] ?? args.junit ?? args.markdown) !== undefined;
    const format = args.format ?? formatForFile(output, output === undefined && prefersText ? 'text' : 'html');
    const links = await linksToRuns(result, paths[0], output ?? '.');
    // A pipe cannot be read again.
    const resultPath = paths.length === 1 && !/^(-|\/dev\/(stdin|fd\/\d+))$/.test(paths[0]!) ? paths[0] : undefined;
    await printOrSave(json ? result : format === 'csv' ? table : shown, { json, format, output }, context, {
      links,
      resultPath,
      details: args.details,
    });
    await saveReports(result, { junit: args.junit }, context);
    const place = { directory: paths[0], resultPath };
    const tables = args.report.filter((file) => formatForFile(file, 'html') === 'csv');
    const pages = args.report.filter((file) => !tables.includes(file));
    await saveReports(shown, { ...args, report: pages, junit: undefined }, context, place);
    await saveReports(table, { report: tables }, context, place);
    return EXIT.done;
  },
});

/** Runs that compare disks are `shown` as a grid, and a directory of sweeps as sweeps. Programs still get the `result`, in JSON and JUnit. */
async function loadResults(
  paths: readonly string[],
  warn: (text: string) => void,
): Promise<Record<'result' | 'shown', Result> & { readonly table?: Result }> {
  if (paths.length > 1 || !(await isHistory(paths[0]!))) {
    const result = combineResults(
      await Promise.all(paths.map(async (path) => (await readSweepDirectory(path)) ?? readResult(path))),
    );
    return { result, shown: asDiskGrid(result) };
  }
  const { results, warnings } = await readHistory(paths[0]!);
  for (const warning of warnings) warn(warning);
  const result = results.length === 1 && results[0]?.kind === 'run' ? results[0] : buildHistory(results, warnings);
  const sweeps = await readSweeps(paths[0]!, results);
  // Programs read the CSV of a directory of separate runs by its history columns.
  const isSwept = results.some((one) => one.kind === 'run' && one.sweep !== undefined);
  if (sweeps !== undefined) return { result, shown: sweeps, table: isSwept ? sweeps : result };
  const grid =
    results.every((one) => one.kind === 'run') && asDiskGrid({ schemaVersion: 1, kind: 'runs', runs: results });
  // Runs on real volumes stay a history, because a nightly job can move to another volume.
  return { result, shown: grid && grid.kind === 'disk-comparison' && grid.plan ? grid : result };
}

async function readSweepDirectory(path: string): Promise<Result | undefined> {
  const isDirectory = attempt(() => statSync(path).isDirectory()) === true;
  return isDirectory && (await isHistory(path)) ? readSweeps(path, (await readHistory(path)).results) : undefined;
}

/** If the `results` of a history are sweeps, reads them again with their per-second data, which shows what limited each point. */
async function readSweeps(path: string, results: readonly HistoryResult[]): Promise<Result | undefined> {
  if (!results.every((one) => one.kind === 'run') || sweepsToShow(results) === undefined) return undefined;
  const whole = await readHistory(path, { isWhole: true });
  return { schemaVersion: 1, kind: 'runs', runs: whole.results.filter((one) => one.kind === 'run') };
}
