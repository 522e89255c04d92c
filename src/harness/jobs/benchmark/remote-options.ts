/** The options that select remote hosts. */
import { UsageError } from '../../../common/base/errors.ts';
import { listOption, option, type ValueKind, withRules, type Rule } from '../../measure/setup/options/options.ts';
import { bytesSuchAs, text, inputFile, commaSeparated } from '../../measure/setup/options/value-kinds.ts';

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
      'Image for the pods (default: the published one, or in a clone, etcdmark on the nodes)',
    ),
    rules: [{ usedWith: ['--kubernetes'] }],
  },
};

/** Splits on commas and whitespace. The list may be the contents of a file with # comments. */
export function splitNames(list: string): string[] {
  return list
    .replaceAll(/#.*/g, '')
    .trim()
    .split(/\s*,\s*|\s+/);
}

/** Source: HyperShift's API, the default volume size for a hosted etcd. */
export const DEFAULT_VOLUME_GIB = 8;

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
