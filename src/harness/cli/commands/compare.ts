/** `etcdmark compare`: shows stored runs side by side. */
import { UsageError } from '../../../common/base/errors.ts';
import { historyComparison, pairComparison } from '../../assemble/comparison.ts';
import { compareStored } from '../../judge/gate/compare.ts';
import type { Comparison } from '../../results/gate.ts';
import { compareWithHistory } from '../../judge/gate/newest.ts';
import type { Run } from '../../results/run/index.ts';
import { readHistory } from '../../store/history.ts';
import { readResult } from '../../store/read-result.ts';
import { listOption, oneOf, option, required, text, toggle } from '../../tasks/options.ts';
import { defineCommand, exitCodeOf } from '../command.ts';
import { outputFile } from '../outputs.ts';
import { OWN_REPORT_OPTION, printOrSave, OWN_CI_OPTIONS, saveReports } from '../print.ts';
import { SUMMARIES } from '../summaries.ts';

export const compareCommand = defineCommand({
  name: 'compare',
  summary: SUMMARIES.compare,
  examples: [
    ['compare BASELINE CANDIDATE', 'Two stored runs'],
    ['compare B1 C1 B2 C2 B3 C3 B4 C4 B5 C5', 'Five pairs, measured alternately: enough for a verdict'],
    ['compare --history nights RUN', 'One run against the spread of the earlier runs in a folder'],
    ['compare BASELINE CANDIDATE --report compare.html', 'As a page'],
  ],
  options: {
    run: required(listOption('run', text('RUN'), 'Run directories or run.json files: baseline, candidate, and so on')),
    history: option('--history', text('FOLDER'), 'Judge one run against the earlier runs in this folder'),
    machineChanged: toggle('--machine-changed', 'The machine is the change under test: judge although it differs'),
    report: OWN_REPORT_OPTION,
    ...OWN_CI_OPTIONS,
    format: option('--format', oneOf(['text', 'markdown', 'html']), 'Format of the comparison', 'text'),
    output: outputFile('--output', 'Write to this new file instead of stdout'),
  },
  run: async (args, context) => {
    const stored = await Promise.all(args.run.map(readResult));
    const runs = stored.filter((one) => one.kind === 'run');
    if (runs.length < stored.length) {
      const isProbe = stored.some(({ kind }) => kind === 'probe' || kind === 'probes');
      throw new UsageError(
        isProbe
          ? 'compare is for runs: use etcdmark report to compare disk probes'
          : 'compare needs single runs: give the folders of runs inside those that assess made',
      );
    }
    // Two copies of one run would count as two measurements.
    const ids = runs.map(({ id }) => id);
    const twice = ids.find((id, i) => ids.indexOf(id) < i);
    if (twice !== undefined) throw new UsageError(`run ${twice} is named twice: name each run once`);
    if (args.history === undefined && runs.length % 2 === 1) {
      throw new UsageError(
        'compare needs pairs of runs, BASELINE CANDIDATE...: to show any number, use etcdmark report',
      );
    }
    const comparison =
      args.history === undefined
        ? pairComparison(compareStored(runs, args.machineChanged))
        : await withHistory(args.history, runs, args.machineChanged);
    await printOrSave(comparison, args, context);
    await saveReports(comparison, args, context);
    return exitCodeOf(comparison.verdict, false);
  },
});

async function withHistory(path: string, named: readonly Run[], isMachineChanged: boolean): Promise<Comparison> {
  if (named.length > 1) throw new UsageError('--history judges one run: etcdmark compare --history FOLDER RUN');
  const { results, warnings } = await readHistory(path);
  const runs = results.filter((one) => one.kind === 'run');
  if (runs.length === 0 && results.length > 0) {
    throw new UsageError(`--history ${path} holds gates, which are judged already: use etcdmark report`);
  }
  const comparison = historyComparison(compareWithHistory(runs, named[0]!, isMachineChanged));
  return { ...comparison, notes: [...(comparison.notes ?? []), ...warnings] };
}
