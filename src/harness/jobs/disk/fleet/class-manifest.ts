/** The Job that probes a new volume of one StorageClass. It meets the `restricted` level of Kubernetes' "Pod Security Standards". */
import { stringify } from 'yaml';
import { GIB, MIB } from '../../../../common/base/byte-units.ts';
import { shellWord } from '../../../../common/base/shell.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { START_MS } from '../../../measure/remote/job.ts';
import {
  imageFields,
  buildJob,
  jobLabels,
  MOUNT,
  NOBODY,
  buildNodeAffinity,
  STANDALONE_JOB_TTL_S,
  RESOURCES,
  SECURITY,
  type JobOptions,
} from '../../../measure/remote/manifest.ts';
import type { NodeRequirement } from '../../../measure/remote/nodes.ts';

export interface ClaimOptions {
  readonly classes: readonly string[];
  readonly volumeBytes: number;
  /** Node requirements. An empty list allows any node. */
  readonly nodes: readonly NodeRequirement[];
  readonly tolerated: readonly string[];
}

interface ClassJobOptions
  extends Omit<ClaimOptions, 'classes'>, Pick<JobOptions, 'name' | 'image' | 'args' | 'stdin' | 'deadlineS' | 'keptS'> {
  readonly storageClass: string;
  /** OpenShift assigns user and group ranges per namespace, and rejects other IDs. */
  readonly isOpenShift: boolean;
}

const COMPONENT = { key: 'app.kubernetes.io/component', value: 'storage-class' };
const VOLUME = 'disk';

/** The pod owns the PVC, so the PVC is deleted however the pod ends. Source: Kubernetes, "Ephemeral Volumes". */
export function classJob(options: ClassJobOptions): object {
  const { name, storageClass, volumeBytes, nodes, tolerated, image, args, stdin, isOpenShift } = options;
  const labels = { ...jobLabels(name), [COMPONENT.key]: COMPONENT.value };
  const claim = {
    accessModes: ['ReadWriteOnce'],
    storageClassName: storageClass,
    resources: { requests: { storage: formatQuantity(volumeBytes) } },
  };
  const frame = { ...options, labels, completions: 1 };
  return buildJob(frame, {
    securityContext: {
      runAsNonRoot: true,
      // A new volume belongs to root until the kubelet applies fsGroup.
      ...(!isOpenShift && { runAsUser: NOBODY, runAsGroup: NOBODY, fsGroup: NOBODY }),
      seccompProfile: { type: 'RuntimeDefault' },
    },
    ...(nodes.length > 0 && { affinity: { nodeAffinity: buildNodeAffinity(nodes) } }),
    // Control-plane taints are not tolerated, because a local volume there may share its disk with a running etcd.
    ...(tolerated.length > 0 && { tolerations: tolerated.map((key) => ({ key, operator: 'Exists' })) }),
    containers: [
      {
        name: 'probe',
        ...imageFields(image),
        // Escape $ as $$, or Kubernetes would expand $(NAME).
        args: args.map((word) => word.split('$').join('$$')),
        ...(stdin && { stdin: true, stdinOnce: true }),
        securityContext: SECURITY,
        resources: RESOURCES,
        volumeMounts: [{ name: VOLUME, mountPath: MOUNT }],
      },
    ],
    volumes: [{ name: VOLUME, ephemeral: { volumeClaimTemplate: { metadata: { labels }, spec: claim } } }],
  });
}

export function pvcName(pod: string): string {
  return `${pod}-${VOLUME}`;
}

const SUFFIXES = { Gi: GIB, G: 1e9, Mi: MIB, M: 1e6, '': 1 };

/** Formats an exact size as a Kubernetes quantity. */
export function formatQuantity(sizeBytes: number): string {
  const wholeBytes = Math.ceil(sizeBytes);
  const [suffix, unitBytes] = Object.entries(SUFFIXES).find(([, each]) => wholeBytes % each === 0)!;
  return `${wholeBytes / unitBytes}${suffix}`;
}

/** Source: assumed; enough to write the probe's files on a very slow volume. */
const FILE_SETUP_S = 600;

/** Maximum pod lifetime. This cleans up a pod with a Pending PVC if etcdmark is no longer running. */
export function podDeadlineS(durationS: number = DEFAULT_THRESHOLDS.alertWindow.value): number {
  return Math.ceil(START_MS / 1_000 + durationS + FILE_SETUP_S);
}

/** A Job name is limited to 63 characters, and the pod's hostname adds two. */
const MAX_NAME_CHARACTERS = 61;

/** Job manifests for users to apply themselves. `flags` are passed to `etcdmark probe`. */
export function renderClassJobs(
  options: ClaimOptions & Pick<JobOptions, 'image'> & { readonly namespace: string | undefined },
  flags: readonly string[],
  durationS: number | undefined,
): string {
  const { classes, namespace } = options;
  const jobs = classes.map((storageClass, turn) =>
    classJob({
      ...options,
      storageClass,
      name: `etcdmark-${turn + 1}-${storageClass.replaceAll('.', '-')}`
        .slice(0, MAX_NAME_CHARACTERS)
        .replace(/-+$/, ''),
      args: ['probe', '--quiet', ...flags, `--turn=${turn}`, `--label=storage-class=${storageClass}`, MOUNT],
      stdin: false,
      isOpenShift: false,
      deadlineS: (turn + 1) * podDeadlineS(durationS),
      keptS: STANDALONE_JOB_TTL_S,
    }),
  );
  const kubectl = namespace === undefined ? 'kubectl' : `kubectl --namespace ${shellWord(namespace)}`;
  const selectorFlag = `--selector app.kubernetes.io/name=etcdmark,${COMPONENT.key}=${COMPONENT.value}`;
  const notes = [
    'One Job per StorageClass. The probes run one at a time, and a Job succeeds if its StorageClass passes.',
    'On OpenShift, remove runAsUser, runAsGroup and fsGroup.',
    `Apply the Jobs: ${kubectl} apply --filename FILE`,
    `Read the results: ${kubectl} logs ${selectorFlag}`,
    `If a pod stays Pending: ${kubectl} describe pods,pvc ${selectorFlag}`,
    `Delete the Jobs and their PVCs (otherwise kept for a day): ${kubectl} delete jobs ${selectorFlag}`,
    'Volumes with the Retain reclaim policy are not deleted; kubectl get pv lists them as Released.',
  ];
  return renderManifests(notes, jobs);
}

/** kubectl reads YAML 1.1, in which a bare `on` is a boolean. */
export function renderManifests(notes: readonly string[], jobs: readonly object[]): string {
  const documents = jobs.map((job) => stringify(job, { aliasDuplicateObjects: false, version: '1.1' }));
  return `${notes.map((note) => `# ${note}\n`).join('')}${documents.join('---\n')}`;
}
