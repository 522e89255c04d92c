/** `etcdmark gate`: decides whether a candidate is worse than a baseline, from slices measured alternately on this host. */
import { UsageError } from '../../../common/base/errors.ts';
import type { GateDocument } from '../../results/gate.ts';
import { addToGateHistory, checkGateHistory } from '../../store/history.ts';
import { GATE_OPTIONS, gateTask, gateSide } from '../../tasks/gate/gate.ts';
import { gateCandidates, selfTest } from '../../tasks/gate/series.ts';
import { listOption, option, toggle } from '../../tasks/options/options.ts';
import { text, wholeNumber } from '../../tasks/options/value-kinds.ts';
import { bisectExitCode } from '../bisect.ts';
import { defineCommand, verdictExitCode } from '../command.ts';
import { writes } from '../outputs.ts';
import { CI_OPTIONS, DETAILS_OPTION, detailOptions, print, REPORT_OPTION, saveReports } from '../print.ts';
import { SUMMARIES } from '../summaries.ts';
import { conclude } from '../../tasks/conclude.ts';

export const gateCommand = defineCommand({
  name: 'gate',
  summary: SUMMARIES.gate,
  examples: [
    ["gate --baseline 'etcd config=old.yaml' --candidate 'etcd config=new.yaml'", 'Test a configuration change'],
    ['gate --baseline 3.6.16 --candidate ./bin/etcd', 'Compare a local build with a downloaded release'],
    ['gate --baseline 3.6.16 --candidate 3.7.3 --rules upgrade', 'Check an upgrade for user-visible regressions'],
    ["gate --baseline etcd --candidate 'etcd --snapshot-count=1000'", 'Test a flag change'],
    ["gate --baseline 'etcd data-root=/mnt/a' --candidate 'etcd data-root=/mnt/b'", 'Compare two disks'],
    ['gate --baseline etcd --self-test 10', 'Measure the false alarm rate on this host'],
  ],
  options: {
    ...GATE_OPTIONS,
    baseline: {
      ...GATE_OPTIONS.baseline,
      strayHint: "name both sides, as in --baseline 'etcd config=old.yaml' --candidate 'etcd config=new.yaml'",
    },
    candidate: listOption('--candidate', gateSide, `${GATE_OPTIONS.candidate.help}; repeat to compare several`),
    details: DETAILS_OPTION,
    selfTest: {
      ...option(
        '--self-test',
        wholeNumber(1, 1_000),
        'Compare the baseline with itself N times and count false alarms',
      ),
      rules: [{ ignores: ['--details', '--explain', '--output'] }],
    },
    bisect: toggle('--bisect', 'Use the exit codes of git bisect run: 1 for a regression, 125 to skip the commit'),
    report: REPORT_OPTION,
    ...CI_OPTIONS,
    history: writes('lines', option('--history', text('FILE'), 'Append the result to this file as one line of JSON')),
  },
  common: ['--baseline', '--candidate', '--snapshot', '--rules', '--time-budget', '--details', '--report'],
  run: async (args, context) => {
    const warnings = args.history === undefined ? [] : await checkGateHistory(args.history);
    for (const warning of warnings) context.stderr.write(`etcdmark: ${warning}\n`);
    const record = async (document: GateDocument): Promise<void> => {
      const { history } = args;
      if (history !== undefined) await context.tryOutput(() => addToGateHistory(history, document));
    };
    const listeners = { onGate: record, onError: context.deferError };
    if (args.selfTest !== undefined) {
      if (args.bisect) throw new UsageError('--self-test cannot be combined with --bisect: remove one of them');
      const result = await conclude(await selfTest(args.selfTest, args, context, listeners), context);
      await print(result, args, context);
      await saveReports(result, args, context);
      return verdictExitCode(result.verdict);
    }
    if (args.candidate.length > 1) {
      if (args.bisect) throw new UsageError('--bisect tests one commit: use only one --candidate');
      const result = await conclude(await gateCandidates(args, context, listeners), context);
      await print(result, args, context, detailOptions(args));
      await saveReports(result, args, context);
      return verdictExitCode(result.verdict);
    }
    const explain = args.bisect ? (args.explain ?? false) : args.explain;
    const document = await conclude(
      await gateTask({ ...args, candidate: args.candidate[0], explain }, context),
      context,
    );
    await print(document, args, context, detailOptions(args));
    await record(document);
    await saveReports(document, args, context);
    if (args.bisect) return bisectExitCode(document);
    return verdictExitCode(document.verdict);
  },
});
