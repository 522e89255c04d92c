/** `etcdmark learn`: watches a running cluster and writes a profile of its workload. */
import { stringify } from 'yaml';
import { MIB } from '../../../common/base/byte-units.ts';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { seededRandom } from '../../../common/base/random.ts';
import { shellWord } from '../../../common/base/shell.ts';
import { EXIT } from '../../../common/platform/process.ts';
import { withoutCache } from '../../measure/cluster/non-members.ts';
import { readWithHttpErrors } from '../../measure/cluster/running/target.ts';
import { endpointWarnings } from '../../measure/cluster/running/warnings.ts';
import { listText } from '../../base/format/lists.ts';
import { controlOptions, withControl } from '../../measure/cluster/control/index.ts';
import { COUNTERS } from '../../measure/cluster/metrics/names.ts';
import { fetchMemberMetrics } from '../../measure/cluster/metrics/source.ts';
import { parseMetrics } from '../../measure/cluster/metrics/text.ts';
import { currentDatabase } from '../../rules/current-database.ts';
import { learnProfile } from '../../jobs/plan/learn/watch-cluster.ts';
import { printable } from '../../report/formats/characters.ts';
import { formatBytes } from '../../base/format/figures.ts';
import { parseProfile } from '../../workload/index.ts';
import { defineCommand, jsonText } from '../command.ts';
import { clusterSettings } from '../../measure/setup/targets/target-options.ts';
import { LEARN_USAGE } from '../usage/learn.ts';

const METRICS_TIMEOUT_MS = 10_000;
/** Assumed duration of the counting phase. Used only to estimate the remaining time. */
const COUNTING_S = 5;

export const learnCommand = defineCommand({
  ...LEARN_USAGE,
  run: async ({ apiserver, durationS, maxRate, output, json, ...args }, context) => {
    const { clock, progress, signal, stdout, stderr } = context;
    const given = controlOptions(clusterSettings(args, context), signal);
    const cluster = await readWithHttpErrors(given);
    const { connection } = cluster;
    for (const { text } of endpointWarnings(cluster)) progress.note(text);
    const hasProxy = cluster.endpoints.some(({ kind }) => kind === 'proxy');
    const voters = cluster.members.filter(({ role }) => role === 'voter');
    const sources = voters.flatMap(({ metrics, hasMetrics }) => (hasMetrics ? metrics! : []));
    if (apiserver === undefined && (sources.length < voters.length || sources.length === 0)) {
      const names = listText(voters.flatMap(({ name, hasMetrics }) => (hasMetrics ? [] : name)));
      const gap =
        sources.length === 0
          ? 'etcd metrics, so the profile will not include reads'
          : `the metrics of ${names}, so the profile lacks the reads served there`;
      stderr.write(`Cannot read ${gap}. Add --metrics-endpoints or --apiserver.\n`);
    }

    const countRangeRequests = async (until: AbortSignal): Promise<number | undefined> => {
      if (sources.length === 0) return undefined;
      const counts = await Promise.all(
        sources.map(async (source) => {
          const text = await fetchMemberMetrics(source, METRICS_TIMEOUT_MS, { ...connection, signal: until });
          const served = parseMetrics(text).get(COUNTERS.requests) ?? [];
          return served.find(({ labels }) => labels['grpc_method'] === 'Range')?.value ?? 0;
        }),
      ).catch(() => undefined);
      if (counts === undefined && apiserver === undefined && !until.aborted)
        stderr.write('A member stopped serving its metrics, so the profile will not include reads.\n');
      return counts?.reduce((sum, count) => sum + count, 0);
    };
    return withControl(connection, async (control) => {
      const counting = { phase: 'counting objects', aboutS: COUNTING_S };
      const watching = { phase: 'watching', aboutS: durationS };
      progress.plan([counting, watching]);
      progress.begin(counting);
      const profile = await learnProfile({
        control: hasProxy
          ? { ...withoutCache(control), leaseTimeToLive: (request) => control.leaseTimeToLive(request) }
          : control,
        clock,
        signal,
        random: seededRandom(1),
        name: profileNameFromPath(output),
        durationS,
        apiserver,
        keyPrefix: connection.keyPrefix,
        inUseBytes: currentDatabase(cluster.members).inUseBytes,
        rangesServed: countRangeRequests,
        onCost: (bytesPerS) => {
          const traffic = `${formatBytes(bytesPerS)}/s`;
          if (bytesPerS > maxRate * MIB) {
            throw new OperationError(
              `the watch would transfer about ${traffic} from one member, which exceeds --max-mib-per-s ${maxRate}: raise the limit, or retry when the cluster is less busy`,
            );
          }
          stderr.write(`The watch will transfer about ${traffic} from one member.\n`);
          progress.begin(watching);
        },
        onWarning: (warning) => progress.note(warning),
        onSecond: (elapsedS) =>
          progress.update({ phase: watching.phase, elapsedS, leftS: Math.max(0, durationS - elapsedS) }),
      });
      parseProfile(profile, output);
      const head = `# Learned by etcdmark ${context.version}. Contains resource types, counts, sizes and rates, but no keys, names or values.\n`;
      const caveat = signal.aborted
        ? 'The watch was interrupted, so this profile covers less time than --for requested.\n'
        : '';
      stderr.write(caveat);
      await context.save('--output', output, head + (caveat && `# ${caveat}`) + stringify(profile));
      const word = printable(shellWord(output));
      stdout.write(
        json
          ? jsonText(profile)
          : `Profile: ${printable(output)}\n\n  etcdmark run ${word}\n  etcdmark plan --profile ${word}\n`,
      );
      return EXIT.done;
    });
  },
});

/** Derives the profile name from the output path: `reports/monday.yaml` becomes `monday`. */
function profileNameFromPath(path: string): string {
  const name = path
    .replace(/^.*\//, '')
    .replace(/\.\w+$/, '')
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replace(/^-+|-+$/g, '');
  if (name === '')
    throw new UsageError(`--output ${path}: the file name must contain a letter or digit, such as learned.yaml`);
  return name;
}
