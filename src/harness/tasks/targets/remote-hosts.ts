/** Options and agent startup for the commands that run on remote hosts, over ssh or in Kubernetes. */
import { GIB } from '../../../common/base/byte-units.ts';
import { errorMessage, UsageError } from '../../../common/base/errors.ts';
import { startOverSsh, type Agent, type KubernetesOptions, type StartedAgents } from '../../fleet/index.ts';
import { minVolumeFor, USABLE_SHARE } from '../../judge/sizing.ts';
import { WAL_BUDGETS, type ProbeOptions } from '../../probe/index.ts';
import { profileNames } from '../../profiles/load.ts';
import type { TaskContext } from '../context.ts';
import { hostExecutable } from './host-executable.ts';
import { listOption, option, type Values, type ValueKind, withRules, type Rule } from '../options/options.ts';
import { bytesSuchAs, text, inputFile, commaSeparated } from '../options/value-kinds.ts';
import type { ClusterArguments } from '../options/your-cluster.ts';

export const EXECUTABLE_OPTION = {
  ...option(
    '--executable',
    inputFile,
    'etcdmark executable to copy to the hosts (default: built from this installation)',
  ),
  rules: [{ usedWith: ['--hosts'] }],
};

/** Source: Kubernetes, "Object Names and IDs": a label of RFC 1123. */
const namespaceName: ValueKind<string> = {
  placeholder: 'NAME',
  parse: (value, flag) => {
    if (/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(value)) return value;
    throw new UsageError(
      `${flag}: ${JSON.stringify(value)} is not a valid namespace: use up to 63 lowercase letters, digits and dashes`,
    );
  },
};

export const NEEDS_KUBERNETES: Rule = { requires: ['--kubernetes'] };

export const KUBERNETES_OPTIONS = {
  context: withRules(
    option('--context', text('NAME'), 'kubeconfig context (default: the current context)'),
    NEEDS_KUBERNETES,
  ),
  kubeconfig: withRules(
    option('--kubeconfig', inputFile, 'Path to the kubeconfig file (default: same as kubectl)'),
    NEEDS_KUBERNETES,
  ),
  namespace: withRules(
    option('--namespace', namespaceName, 'Namespace for the pods (default: from the context)'),
    NEEDS_KUBERNETES,
  ),
  image: {
    ...option(
      '--image',
      text('IMAGE'),
      'etcdmark image in your registry (default: an image named etcdmark already on the nodes)',
    ),
    rules: [{ usedWith: ['--kubernetes'] }],
  },
};

interface HostArguments {
  readonly hosts: string | undefined;
  readonly executable: string | undefined;
  readonly sudo?: boolean;
}

export function kubernetesOptions(
  { context, kubeconfig, namespace, image }: Values<typeof KUBERNETES_OPTIONS>,
  { clock, signal, progress }: TaskContext,
): KubernetesOptions {
  const flags = Object.entries({ '--context': context, '--kubeconfig': kubeconfig });
  return {
    flags: flags.flatMap(([flag, value]) => (value === undefined ? [] : [`${flag}=${value}`])),
    namespace,
    image,
    clock,
    signal,
    onNotice: (notice) => progress.note(notice),
  };
}

/** Starts the agents on all hosts at the same time. */
export async function startOnHosts(
  { hosts: list, executable, sudo = false }: HostArguments,
  context: TaskContext,
): Promise<StartedAgents> {
  const { clock, signal, progress } = context;
  const hosts = parseHosts(list);
  const program = await hostExecutable(executable, context);
  progress.update({ phase: `connecting to ${hosts.join(', ')}`, elapsedS: 0 });
  const agents: Agent[] = [];
  const failed: { host: string; error: string }[] = [];
  await Promise.all(
    hosts.map(async (host) => {
      try {
        agents.push(await startOverSsh(host, { program, clock, signal, sudo }));
      } catch (error) {
        failed.push({ host, error: errorMessage(error) });
        progress.note(`${host}: ${errorMessage(error)}`);
      }
    }),
  );
  const inOrder = (a: { host: string }, b: { host: string }): number => hosts.indexOf(a.host) - hosts.indexOf(b.host);
  const close = async (): Promise<void> => void (await Promise.all(agents.map((agent) => agent.close())));
  return { agents: agents.sort(inOrder), failed: failed.sort(inOrder), close };
}

/** Splits on commas and whitespace. The list may be the contents of a file with # comments. */
function splitNames(list: string): string[] {
  return list
    .replaceAll(/#.*/g, '')
    .trim()
    .split(/\s*,\s*|\s+/);
}

function parseHosts(list: string | undefined): string[] {
  if (list === undefined) throw new UsageError('no hosts given: add --hosts node-1,node-2,node-3 or --kubernetes');
  const hosts = splitNames(list);
  if (hosts.includes(''))
    throw new UsageError('--hosts contains an empty name: use a list such as node-1,node-2,node-3');
  const twice = hosts.find((host, i) => hosts.indexOf(host) !== i);
  if (twice !== undefined) throw new UsageError(`--hosts lists ${twice} twice: remove the duplicate`);
  return hosts;
}

/** Source: HyperShift's API, the default volume size for a hosted etcd. */
const DEFAULT_VOLUME_GIB = 8;

/** Source: Kubernetes, "Object Names and IDs": a DNS subdomain. */
const CLASS_NAME = /^(?=.{1,253}$)[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/;

function classNames(texts: readonly string[]): readonly string[] {
  const names = texts.flatMap(splitNames);
  const wrong = names.find((name) => !CLASS_NAME.test(name));
  if (wrong !== undefined) {
    throw new UsageError(
      `--storage-class: ${JSON.stringify(wrong)} is not a valid StorageClass name: use names from kubectl get storageclasses, such as gp3,io2`,
    );
  }
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined) throw new UsageError(`--storage-class lists ${twice} twice: remove the duplicate`);
  return names;
}

const bytes = bytesSuchAs('20Gi');
const volumeSize: ValueKind<number> = {
  ...bytes,
  parse: (value, flag) => {
    const sizeBytes = bytes.parse(value, flag);
    // The probe's own files take about a third of this.
    if (sizeBytes < 1e9) throw new UsageError(`${flag} ${value} is too small for etcd: use at least 1Gi`);
    return sizeBytes;
  },
};

export const DEFAULT_PEER_PORT = '2380';
const NOT_ONE_CLUSTER_REASON = 'StorageClasses are probed separately, not as members of one cluster';

function notWithClasses(overrides: readonly string[], reason: string): Rule {
  const error: Rule['error'] = (flag, { path }) => {
    const name = flag === 'path' ? `the path ${String(path)}` : flag;
    return `--storage-class and ${name} cannot be combined: remove ${name}, because ${reason}`;
  };
  return { overrides, error };
}

export const CLASS_OPTIONS = {
  storageClasses: {
    ...listOption(
      '--storage-class',
      commaSeparated('NAME'),
      'Probe a new volume of each StorageClass instead of the node disks, and recommend one',
    ),
    read: classNames,
    rules: [
      notWithClasses(['path', '--hosts', '--distribution'], 'each StorageClass is probed on a new volume in a pod'),
      notWithClasses(['--executable'], 'the pods run the executable in --image'),
      notWithClasses(['--all-at-once'], 'StorageClasses that share a backend would slow each other down'),
      { ...notWithClasses(['--peer-port'], NOT_ONE_CLUSTER_REASON), without: [`--peer-port ${DEFAULT_PEER_PORT}`] },
      notWithClasses(['--peer-rtt-ms'], NOT_ONE_CLUSTER_REASON),
      NEEDS_KUBERNETES,
    ],
  },
  volumeBytes: withRules(
    option(
      '--volume-size',
      volumeSize,
      `PVC size for --storage-class; performance often depends on it (default: from --plan, otherwise ${DEFAULT_VOLUME_GIB}Gi or more if the cluster needs it)`,
    ),
    {
      requires: ['--storage-class'],
      when: (_, presetFlags) => !presetFlags.includes('--volume-size'),
      error: (flag) => `${flag} requires --storage-class: add --storage-class NAME, or remove ${flag}`,
    },
  ),
};

/** The default PVC size, large enough that no class fails because of a size that the user did not choose. */
export function defaultVolumeBytes(quotaBytes: number = 0): number {
  return Math.max(DEFAULT_VOLUME_GIB, Math.ceil(minVolumeFor(quotaBytes) / USABLE_SHARE / GIB)) * GIB;
}

interface ProbeArguments extends ClusterArguments {
  readonly budget: NonNullable<ProbeOptions['budget']>;
  readonly durationS: number | undefined;
  readonly strictCommits: boolean;
  readonly strictHost: boolean;
}

/** Converts the options to `etcdmark probe` flags for a pod. Throws UsageError for a profile that is not in the image. */
export function probeFlags({
  profile,
  set,
  nodes,
  pods,
  databaseBytes,
  budget,
  durationS,
  strictCommits,
  strictHost,
}: ProbeArguments): string[] {
  const file = profile.find((name) => !profileNames().includes(name));
  if (file !== undefined) {
    throw new UsageError(
      `the printed Jobs cannot read --profile ${file}: use a built-in profile (see etcdmark profiles), or remove --print-yaml`,
    );
  }
  const flag = (name: string, value: number | undefined, unit: string = ''): string[] =>
    value === undefined ? [] : [`${name}=${value}${unit}`];
  return [
    ...profile.map((name) => `--profile=${name}`),
    ...set.map(([name, value]) => `--set=${name}=${value}`),
    ...flag('--nodes', nodes),
    ...flag('--pods', pods),
    ...flag('--database-size', databaseBytes && Math.round(databaseBytes), 'B'),
    `--budget=${budget.name in WAL_BUDGETS ? budget.name : `${budget.p99Ms}ms`}`,
    ...flag('--duration', durationS, 's'),
    ...(strictCommits ? ['--strict-commits'] : []),
    ...(strictHost ? ['--strict-host'] : []),
  ];
}
