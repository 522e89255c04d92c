/** `etcdmark gate`: decides whether a candidate is worse than a baseline, from slices measured alternately on this host. */
import { UsageError } from '../../../common/base/errors.ts';
import type { GateDocument } from '../../results/gate.ts';
import { addToGateHistory, checkGateHistory } from '../../jobs/gate/history.ts';
import { gateTask } from '../../jobs/gate/task.ts';
import { gateCandidates, selfTest } from '../../jobs/gate/series.ts';
import { bisectExitCode } from '../bisect-verdict.ts';
import { defineCommand, verdictExitCode } from '../command.ts';
import { detailOptions, print, saveReports } from '../print.ts';
import { conclude } from '../../jobs/conclude.ts';
import { GATE_USAGE } from '../usage/gate.ts';

export const gateCommand = defineCommand({
  ...GATE_USAGE,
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
