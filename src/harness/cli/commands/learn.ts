/** `etcdmark learn`: watches a running cluster and writes a profile with its load. */
import { stringify } from 'yaml';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { seededRandom } from '../../../common/base/random.ts';
import { shellWord } from '../../../common/base/shell.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { withoutCache } from '../../cluster/stand-in.ts';
import { startTarget } from '../../cluster/index.ts';
import { controlOptions, withControl } from '../../cluster/control/index.ts';
import { COUNTERS } from '../../cluster/metrics/names.ts';
import { fetchMetrics } from '../../cluster/metrics/source.ts';
import { parseMetrics } from '../../cluster/metrics/text.ts';
import { learnProfile } from '../../learn/watch-cluster.ts';
import { printable } from '../../report/formats/characters.ts';
import { formatBytes } from '../../results/run/index.ts';
import { parseProfile } from '../../workload/index.ts';
import { defineCommand, jsonText } from '../command.ts';
import { option, mibPerSecond, measuredSeconds, text } from '../../tasks/options.ts';
import { CLUSTER_OPTIONS, clusterSettings } from '../../tasks/target-options.ts';
import { writes } from '../outputs.ts';
import { SUMMARIES } from '../summaries.ts';

const METRICS_TIMEOUT_MS = 10_000;
/** Assumed, for the time left. */
const COUNTING_S = 5;

export const learnCommand = defineCommand({
  name: 'learn',
  summary: SUMMARIES.learn,
  examples: [
    ['learn --endpoints 10.0.0.1:2379 --apiserver ~/.kube/config', 'Writes and reads of five minutes, as learned.yaml'],
    [
      'learn --endpoints 10.0.0.1:2379 --for 30m --output monday.yaml',
      'A longer time; run, gate and plan take the file',
    ],
  ],
  options: {
    ...CLUSTER_OPTIONS,
    apiserver: option('--apiserver', text('URL|KUBECONFIG'), 'Also learn which kinds are read, from its metrics'),
    durationS: option('--for', measuredSeconds, 'How long to watch', '5m'),
    maxRate: option('--max-mib-per-s', mibPerSecond, 'Refuse if the watch would transfer more than this', '20'),
    output: writes('file', option('--output', text('FILE'), 'The new profile', 'learned.yaml')),
  },
  run: async ({ apiserver, durationS, maxRate, output, json, ...args }, context) => {
    const { clock, progress, signal, stdout, stderr } = context;
    const connection = controlOptions(clusterSettings(args, context));
    // Checks that all endpoints are those of an etcd.
    const { members } = await startTarget({ kind: 'endpoints', connection }, { clock, signal });

    const proxy = members.find(({ isProxy }) => isProxy);
    if (proxy !== undefined && apiserver === undefined) {
      stderr.write(
        `${proxy.name} is etcd's grpc-proxy, so the profile will have no reads: name the members, or add --apiserver.\n`,
      );
    }

    const rangesServed = async (): Promise<number | undefined> => {
      if (proxy !== undefined) return undefined;
      const counts = await Promise.all(
        members.map(async ({ metricsUrl }) => {
          const served =
            parseMetrics(await fetchMetrics(metricsUrl, METRICS_TIMEOUT_MS, connection.tls)).get(COUNTERS.requests) ??
            [];
          return served.find(({ labels }) => labels['grpc_method'] === 'Range')?.value ?? 0;
        }),
      ).catch(() => undefined);
      if (counts === undefined && apiserver === undefined) {
        stderr.write(
          'The metrics cannot be read, so the profile will have no reads: add --metrics-endpoints or --apiserver.\n',
        );
      }
      return counts?.reduce((sum, count) => sum + count, 0);
    };
    return withControl(connection, async (control) => {
      const counting = { phase: 'counting objects', aboutS: COUNTING_S };
      const watching = { phase: 'watching', aboutS: durationS };
      progress.plan([counting, watching]);
      progress.begin(counting);
      const profile = await learnProfile({
        control:
          proxy === undefined
            ? control
            : { ...withoutCache(control), leaseTimeToLive: (request) => control.leaseTimeToLive(request) },
        clock,
        signal,
        random: seededRandom(1),
        name: nameOf(output),
        durationS,
        apiserver,
        keyPrefix: connection.keyPrefix,
        rangesServed,
        onCost: (bytesPerS) => {
          const cost = `The watch transfers about ${formatBytes(bytesPerS)}/s from one member`;
          if (bytesPerS > maxRate * 2 ** 20) {
            throw new OperationError(
              `${cost}, more than --max-mib-per-s ${maxRate} allows: raise it, or learn at a quiet time`,
            );
          }
          stderr.write(`${cost}.\n`);
          progress.begin(watching);
        },
        onWarning: (warning) => progress.note(warning),
        onSecond: (elapsedS) =>
          progress.update({ phase: watching.phase, elapsedS, leftS: Math.max(0, durationS - elapsedS) }),
      });
      parseProfile(profile, output);
      const head = `# Learned by etcdmark ${context.version}. It has kinds, numbers, lengths and rates, but no key, name or value.\n`;
      const caveat = signal.aborted ? 'The watch was interrupted, so this profile covers only a part of --for.\n' : '';
      stderr.write(caveat);
      await context.save('--output', output, head + (caveat && `# ${caveat}`) + stringify(profile));
      const word = printable(shellWord(output));
      stdout.write(
        json
          ? jsonText(profile)
          : `Profile: ${printable(output)}\n\n  etcdmark run ${word}\n  etcdmark plan --profile ${word}\n`,
      );
      return signal.aborted ? EXIT.interrupted : EXIT.done;
    });
  },
});

/** `reports/monday.yaml` is the profile `monday`. */
function nameOf(path: string): string {
  const name = path
    .replace(/^.*\//, '')
    .replace(/\.\w+$/, '')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replace(/^-+|-+$/g, '');
  if (name === '') throw new UsageError(`--output ${path}: name the file with letters, such as learned.yaml`);
  return name;
}
