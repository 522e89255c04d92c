/** Builds the Kubernetes Jobs that run etcdmark on several nodes. */
import { projectText } from '../../../common/platform/process.ts';
import { DISTRIBUTIONS, type DistributionId } from '../host/distributions.ts';
import { LIVE_RATE_PER_S } from '../probe/index.ts';
import { SERVER_TAINTS, roleLabel, type NodeRequirement } from './nodes.ts';

export interface JobOptions {
  readonly name: string;
  /** Defaults to the nodes on which the distribution runs etcd. */
  readonly nodes?: readonly NodeRequirement[] | undefined;
  readonly completions: number;
  /** Defaults to kubeadm. */
  readonly distribution?: DistributionId | undefined;
  readonly image: string | undefined;
  /** The etcd data directory on the nodes. Defaults to the distribution's. */
  readonly path: string | undefined;
  /** Arguments for etcdmark. The probe directory is mounted at `MOUNT`. */
  readonly args: readonly string[];
  /** Keeps the standard input open, for an agent. */
  readonly stdin: boolean;
  readonly tolerated: readonly string[];
  readonly deadlineS: number;
  /** Time to live of the finished Job. */
  readonly keptS: number;
}

/** Mount point of the probe directory in the container. */
export const MOUNT = '/disk';
const PARENT = '/parent';
export const HOST_NAME = 'kubernetes.io/hostname';

/** The image that was published with this release, as `.ci/image` recorded it. Undefined in a clone. */
function publishedImage(): string | undefined {
  return (JSON.parse(projectText('package.json')) as { image?: string }).image;
}

/** A clone's default image is never pulled. Its bare name would resolve to Docker Hub, where anyone could publish it. */
export function imageFields(image: string | undefined = publishedImage()): object {
  return { image: image ?? 'etcdmark', imagePullPolicy: image === undefined ? 'Never' : 'IfNotPresent' };
}

/**
 * The probe container mounts only a new directory next to etcd's data. A sidecar, which Kubernetes terminates last,
 * removes that directory however the probe ends.
 *
 * The hostPath has no `type`, because the kubelet would then create it before pulling the image. containerd and CRI-O
 * create it along with the probe container, after an init container has verified that the image runs on this node.
 */
export function probeJob(options: JobOptions): object {
  const { name, distribution, image, args, stdin, tolerated } = options;
  const path = directoryOnNodes(options);
  const { nodeRole = 'control-plane' } = DISTRIBUTIONS[distribution ?? 'kubeadm'];
  const labels = jobLabels(name);
  const { nodes = [{ key: roleLabel(nodeRole), operator: 'Exists' }] } = options;
  // SELinux prevents the default container type from writing to a hostPath.
  const seLinux = distribution === 'openshift' && { seLinuxOptions: { type: 'spc_t' } };
  // The Talos kubelet cannot see etcd's directory, so the hostPath type check would fail.
  const checked = distribution !== 'talos' && { type: 'Directory' };
  const security = { runAsUser: 0, ...SECURITY, ...seLinux };
  const resources = { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '256Mi' } };
  return buildJob(options, {
    // Measuring peer RTT and reading etcd's metrics require the host network.
    hostNetwork: true,
    affinity: {
      nodeAffinity: buildNodeAffinity(nodes),
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { topologyKey: HOST_NAME, labelSelector: { matchLabels: labels } },
        ],
      },
    },
    tolerations: [...SERVER_TAINTS, ...tolerated].map((key) => ({ key, operator: 'Exists' })),
    initContainers: [
      {
        name: 'cleaner',
        ...imageFields(image),
        restartPolicy: 'Always',
        args: ['fleet', 'clean', `${PARENT}/${name}`],
        securityContext: { ...security, capabilities: { drop: ['ALL'], add: ['DAC_OVERRIDE'] } },
        resources,
        volumeMounts: [{ name: 'parent', mountPath: PARENT }],
      },
      { name: 'image-check', ...imageFields(image), args: ['fleet', '--help'], securityContext: security, resources },
    ],
    containers: [
      {
        name: 'probe',
        ...imageFields(image),
        args,
        env: [{ name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
        ...(stdin ? { stdin: true, stdinOnce: true } : {}),
        securityContext: security,
        resources: RESOURCES,
        volumeMounts: [{ name: 'disk', mountPath: MOUNT }],
      },
    ],
    volumes: [
      { name: 'parent', hostPath: { path, ...checked } },
      { name: 'disk', hostPath: { path: `${path}/${name}` } },
    ],
  });
}

export function directoryOnNodes({
  path,
  distribution = 'kubeadm',
}: Pick<JobOptions, 'path' | 'distribution'>): string {
  return path ?? DISTRIBUTIONS[distribution].dataDirectory;
}

/** A Job that spreads load generators over all schedulable nodes. It needs no special privileges. */
export function generatorJob(options: JobFrame & Pick<JobOptions, 'image' | 'args'>): object {
  const { name, image, args } = options;
  return buildJob(options, {
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: HOST_NAME,
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: jobLabels(name) },
      },
    ],
    containers: [
      {
        name: 'generator',
        ...imageFields(image),
        args,
        stdin: true,
        stdinOnce: true,
        securityContext: { runAsUser: NOBODY, runAsNonRoot: true, ...SECURITY },
        resources: RESOURCES,
      },
    ],
  });
}

export const SECURITY = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};
export const NOBODY = 65_534;
export const RESOURCES = { requests: { cpu: '100m', memory: '256Mi' }, limits: { memory: '1Gi' } };

export function buildNodeAffinity(nodes: readonly NodeRequirement[]): object {
  return { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: nodes }] } };
}

export function jobLabels(name: string): object {
  return { 'app.kubernetes.io/name': 'etcdmark', 'app.kubernetes.io/instance': name };
}

type JobFrame = Pick<JobOptions, 'name' | 'completions' | 'deadlineS' | 'keptS'> & { readonly labels?: object };

export function buildJob(
  { name, completions, deadlineS, keptS, labels = jobLabels(name) }: JobFrame,
  pod: object,
): object {
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, labels },
    spec: {
      completionMode: 'Indexed',
      completions,
      // Anti-affinity does not count finished pods, so only pods that run together get different nodes.
      parallelism: completions,
      backoffLimitPerIndex: 0,
      activeDeadlineSeconds: deadlineS,
      ttlSecondsAfterFinished: keptS,
      template: {
        metadata: { labels },
        spec: {
          restartPolicy: 'Never',
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          securityContext: { seccompProfile: { type: 'RuntimeDefault' } },
          ...pod,
        },
      },
    },
  };
}

/** Source: assumed; time for the user to read the results of a manually applied Job. */
export const STANDALONE_JOB_TTL_S = 86_400;

/** Source: the etcd FAQ on maximum cluster size. */
const MAX_MEMBERS = 7;

/**
 * A Job for users to apply themselves. It needs no agent and probes one node at a time. `flags` are passed to `etcdmark
 * probe`.
 */
export function standaloneJob(
  options: Pick<JobOptions, 'image' | 'path' | 'distribution' | 'nodes' | 'tolerated'>,
  flags: readonly string[] = [],
  durationS: number = 0,
): object {
  return probeJob({
    ...options,
    name: 'etcdmark-probe',
    completions: 3,
    args: [
      'probe',
      '--quiet',
      `--rate=${LIVE_RATE_PER_S}`,
      ...flags,
      '--turn=$(JOB_COMPLETION_INDEX)',
      '--label=node=$(NODE_NAME)',
      MOUNT,
    ],
    stdin: false,
    deadlineS: 3_600 + Math.ceil(MAX_MEMBERS * durationS),
    keptS: STANDALONE_JOB_TTL_S,
  });
}

/** Explains the permissions that the Job needs. Granting them is left to the user. */
export function admissionText(namespace: string, isOpenShift: boolean): string {
  const allow = isOpenShift
    ? `If no security context constraint allows them: oc adm policy add-scc-to-user privileged -z default -n ${namespace}`
    : `If Pod Security Admission rejects them: kubectl label namespace ${namespace} pod-security.kubernetes.io/enforce=privileged`;
  return `The Job requires a namespace that allows hostPath volumes and hostNetwork. ${allow}`;
}

/** The fields of `kubectl get pods -o json` that etcdmark uses. */
export interface KubernetesPod {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly nodeName?: string };
  readonly status: {
    readonly phase: string;
    readonly reason?: string;
    readonly message?: string;
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
  };
}

interface ContainerStatus {
  readonly name?: string;
  readonly state: {
    readonly running?: object;
    readonly waiting?: { readonly reason?: string; readonly message?: string };
    readonly terminated?: { readonly exitCode: number; readonly reason?: string; readonly message?: string };
  };
}

export type PodState =
  { readonly kind: 'running' } | { readonly kind: 'waiting' } | { readonly kind: 'failed'; readonly why: string };

/** A pod counts as failed only if waiting cannot help. */
export function podState({ metadata, status }: KubernetesPod, image: string | undefined = publishedImage()): PodState {
  const statuses = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  for (const { state } of statuses) {
    const { reason = '', message = '' } = state.waiting ?? {};
    if (/Image/.test(reason)) {
      const what =
        image === undefined ? 'the etcdmark image is not present on the node' : `cannot use image ${image} (${reason})`;
      const push = 'docker tag etcdmark REGISTRY/etcdmark && docker push REGISTRY/etcdmark';
      return { kind: 'failed', why: `${what}: run ${push}, then pass --image REGISTRY/etcdmark` };
    }
    if (/^(CreateContainer|RunContainer|Crash)/.test(reason)) {
      return {
        kind: 'failed',
        why: `the container failed to start (${[reason, message].filter(Boolean).join(': ')}): check --image`,
      };
    }
  }
  const check = status.initContainerStatuses?.find(({ name }) => name === 'image-check')?.state.terminated;
  if (check !== undefined && check.exitCode !== 0) {
    const why = `the image failed to run etcdmark (exit code ${check.exitCode}): check --image, and that it matches the node's CPU architecture`;
    return { kind: 'failed', why };
  }
  const agent = status.containerStatuses?.[0]?.state;
  if (agent?.running !== undefined) return { kind: 'running' };
  if (agent?.terminated !== undefined || status.phase === 'Failed') {
    const why = status.message ?? agent?.terminated?.reason ?? status.reason ?? 'no reason given';
    return { kind: 'failed', why: `pod ${metadata.name} terminated early (${why})` };
  }
  return { kind: 'waiting' };
}
