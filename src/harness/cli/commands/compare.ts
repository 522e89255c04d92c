/** `etcdmark compare`: shows stored runs side by side. */
import { UsageError } from '../../../common/base/errors.ts';
import { historyComparison, pairComparison } from '../../jobs/gate/rules/compare.result.ts';
import { compareStored } from '../../jobs/gate/rules/compare.ts';
import type { Comparison } from '../../results/gate.ts';
import { compareWithHistory } from '../../jobs/gate/rules/newest.ts';
import type { Run } from '../../results/run/index.ts';
import { readHistory } from '../../jobs/gate/history.ts';
import { readResult } from '../../store/read-result.ts';
import { defineCommand, verdictExitCode } from '../command.ts';
import { formatForFile } from '../output-format.ts';
import { printOrSave, saveReports } from '../print.ts';
import { COMPARE_USAGE } from '../usage/compare.ts';

export const compareCommand = defineCommand({
  ...COMPARE_USAGE,
  run: async (args, context) => {
    const stored = await Promise.all(args.run.map(readResult));
    const runs = stored.filter((result) => result.kind === 'run');
    if (runs.length < stored.length) {
      const isProbe = stored.some(({ kind }) => kind === 'probe' || kind === 'probes');
      throw new UsageError(
        isProbe
          ? 'compare only accepts workload runs: use etcdmark report to compare disk probes'
          : 'compare needs single runs: for an assessment, pass one of its run subdirectories',
      );
    }
    // Two copies of one run would count as two measurements.
    const ids = runs.map(({ id }) => id);
    const duplicateId = ids.find((id, i) => ids.indexOf(id) < i);
    if (duplicateId !== undefined) throw new UsageError(`run ${duplicateId} is listed twice: pass each run only once`);
    if (args.history === undefined && runs.length % 2 === 1) {
      throw new UsageError(
        'compare needs pairs of runs (BASELINE CANDIDATE ...): to show any number of runs, use etcdmark report',
      );
    }
    const comparison =
      args.history === undefined
        ? pairComparison(compareStored(runs, args.machineChanged))
        : await compareLatestRun(args.history, runs, args.machineChanged);
    await printOrSave(comparison, { ...args, format: args.format ?? formatForFile(args.output, 'text') }, context);
    await saveReports(comparison, args, context);
    return verdictExitCode(comparison.verdict);
  },
});

async function compareLatestRun(path: string, named: readonly Run[], isMachineChanged: boolean): Promise<Comparison> {
  if (named.length > 1) throw new UsageError('--history takes one run: use etcdmark compare --history RUNS_DIR RUN');
  const { results, warnings } = await readHistory(path);
  const runs = results.filter((result) => result.kind === 'run');
  if (runs.length === 0 && results.length > 0) {
    throw new UsageError(
      `--history ${path} contains gate results, which already have verdicts: view them with etcdmark report`,
    );
  }
  const comparison = historyComparison(compareWithHistory(runs, named[0]!, isMachineChanged));
  return { ...comparison, notes: [...(comparison.notes ?? []), ...warnings] };
}
