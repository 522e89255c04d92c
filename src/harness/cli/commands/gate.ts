/** `etcdmark gate`: decides whether a candidate is worse than a baseline, from slices measured alternately on this machine. */
import { UsageError } from '../../../common/base/errors.ts';
import type { GateDocument } from '../../results/gate.ts';
import { addToGateHistory, checkGateHistory } from '../../store/history.ts';
import { GATE_OPTIONS, gateTask, selfTest } from '../../tasks/gate.ts';
import { option, text, toggle, wholeNumber } from '../../tasks/options.ts';
import { bisectCodeOf } from '../bisect.ts';
import { defineCommand, exitCodeOf } from '../command.ts';
import { writes } from '../outputs.ts';
import { CI_OPTIONS, DETAILS_OPTION, extentOf, print, REPORT_OPTION, saveReports } from '../print.ts';
import { SUMMARIES } from '../summaries.ts';

export const gateCommand = defineCommand({
  name: 'gate',
  summary: SUMMARIES.gate,
  examples: [
    ['gate --baseline 3.6.16 --candidate ./bin/etcd', 'Your own build against a release, which is downloaded'],
    ['gate --baseline 3.6.16 --candidate 3.7.3 --rules upgrade', 'Whether users would notice an upgrade'],
    ["gate --baseline etcd --candidate 'etcd --snapshot-count=1000'", 'One etcd with and without a flag'],
    ["gate --baseline 'etcd data-root=/mnt/a' --candidate 'etcd data-root=/mnt/b'", 'One etcd on two disks'],
    ['gate --baseline etcd --self-test 10', 'How often this machine raises a false alarm'],
  ],
  options: {
    ...GATE_OPTIONS,
    details: DETAILS_OPTION,
    selfTest: option(
      '--self-test',
      wholeNumber(1, 1_000),
      'Compare the baseline with itself in N gates, and count the failures',
    ),
    bisect: toggle('--bisect', 'Exit as git bisect run expects: 1 if a metric is worse, 125 if this build cannot tell'),
    report: REPORT_OPTION,
    ...CI_OPTIONS,
    history: writes('lines', option('--history', text('FILE'), 'Append the result to this file as one line of JSON')),
  },
  common: ['--baseline', '--candidate', '--snapshot', '--time-budget', '--details', '--report'],
  run: async (args, context) => {
    const warnings = args.history === undefined ? [] : await checkGateHistory(args.history);
    for (const warning of warnings) context.stderr.write(`etcdmark: ${warning}\n`);
    const record = async (document: GateDocument): Promise<void> => {
      const { history } = args;
      if (history !== undefined) await context.tryOutput(() => addToGateHistory(history, document));
    };
    if (args.selfTest !== undefined) {
      if (args.bisect)
        throw new UsageError('--self-test says nothing about a commit: remove either --self-test or --bisect');
      const result = await selfTest(args.selfTest, args, context, record);
      await print(result, args, context);
      await saveReports(result, args, context);
      return exitCodeOf(result.verdict, context.signal.aborted);
    }
    const document = await gateTask(args.bisect ? { ...args, explain: args.explain ?? false } : args, context);
    await print(document, args, context, extentOf(args));
    await record(document);
    await saveReports(document, args, context);
    if (args.bisect && !document.partial) return bisectCodeOf(document);
    return exitCodeOf(document.verdict, document.partial);
  },
});
