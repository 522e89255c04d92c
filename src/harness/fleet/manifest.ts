/** The Kubernetes Job that runs a program on each of several nodes. */
import { DISTRIBUTIONS, type DistributionId } from '../host/distributions.ts';
import { LIVE_RATE_PER_S } from '../probe/index.ts';
import { SERVER_TAINTS, roleLabel, type NodeRequirement } from './nodes.ts';

export interface JobOptions {
  readonly name: string;
  /** By default the nodes on which the distribution runs etcd. */
  readonly nodes?: readonly NodeRequirement[] | undefined;
  readonly completions: number;
  /** kubeadm if it is not given. */
  readonly distribution?: DistributionId | undefined;
  readonly image: string | undefined;
  /** The directory for etcd's data on the nodes; by default that of the distribution. */
  readonly path: string | undefined;
  /** The arguments of the program; the folder on the node's disk is at `MOUNT`. */
  readonly args: readonly string[];
  /** Keeps the standard input open, for an agent. */
  readonly stdin: boolean;
  readonly tolerated: readonly string[];
  readonly deadlineS: number;
  /** How long the finished Job stays if nobody removes it. */
  readonly keptS: number;
}

/** Where the new folder on the node's disk is in the container. */
export const MOUNT = '/disk';
const PARENT = '/parent';
export const HOST_NAME = 'kubernetes.io/hostname';

/** A bare name would be pulled from Docker Hub, where anybody but this project could publish it. So the default is only used if a node has it. */
export function imageFields(image: string | undefined): object {
  return { image: image ?? 'etcdmark', imagePullPolicy: image === undefined ? 'Never' : 'IfNotPresent' };
}

/**
 * The container sees only a new folder beside etcd's data. A second one removes this folder when the first has ended, for whatever
 * reason; Kubernetes ends it last, because it is a sidecar.
 *
 * The folder has no `type`, or the kubelet would make it before the pull. containerd and CRI-O make it with its container, and so only
 * after a third one has shown that the image runs etcdmark on this node.
 */
export function probeJob(options: JobOptions): object {
  const { name, distribution, image, args, stdin, tolerated } = options;
  const path = directoryOnNodes(options);
  const { nodeRole = 'control-plane' } = DISTRIBUTIONS[distribution ?? 'kubeadm'];
  const labels = labelsOf(name);
  const { nodes = [{ key: roleLabel(nodeRole), operator: 'Exists' }] } = options;
  // SELinux keeps the usual type of containers from writing to a hostPath.
  const seLinux = distribution === 'openshift' && { seLinuxOptions: { type: 'spc_t' } };
  // The kubelet of Talos does not see etcd's directory, so its check of the type would fail.
  const checked = distribution !== 'talos' && { type: 'Directory' };
  const security = { runAsUser: 0, ...SECURITY, ...seLinux };
  const resources = { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '256Mi' } };
  return jobOf(options, {
    // The round trips between the nodes, and the metrics of their etcd, need the network of the node.
    hostNetwork: true,
    affinity: {
      nodeAffinity: nodeAffinityOf(nodes),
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

/** Load generators, spread over all nodes that take pods. Every namespace allows them. */
export function generatorJob(options: JobFrame & Pick<JobOptions, 'image' | 'args'>): object {
  const { name, image, args } = options;
  return jobOf(options, {
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: HOST_NAME,
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: labelsOf(name) },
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

export function nodeAffinityOf(nodes: readonly NodeRequirement[]): object {
  return { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: nodes }] } };
}

export function labelsOf(name: string): object {
  return { 'app.kubernetes.io/name': 'etcdmark', 'app.kubernetes.io/instance': name };
}

type JobFrame = Pick<JobOptions, 'name' | 'completions' | 'deadlineS' | 'keptS'> & { readonly labels?: object };

export function jobOf({ name, completions, deadlineS, keptS, labels = labelsOf(name) }: JobFrame, pod: object): object {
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

/** Assumed: time to read the results of a Job that somebody has applied. */
export const READ_WITHIN_S = 86_400;

/** Source: etcd's FAQ, on the largest cluster. */
const MOST_MEMBERS = 7;

/** A Job for people who apply it themselves: it needs no agent, and measures one node after another. `flags` are for `etcdmark probe`. */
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
    deadlineS: 3_600 + Math.ceil(MOST_MEMBERS * durationS),
    keptS: READ_WITHIN_S,
  });
}

/** What has to be allowed before the Job can run. The user decides about that. */
export function admissionText(namespace: string, isOpenShift: boolean): string {
  const allow = isOpenShift
    ? `If no security context constraint allows them: oc adm policy add-scc-to-user privileged -z default -n ${namespace}`
    : `If Pod Security Admission rejects them: kubectl label namespace ${namespace} pod-security.kubernetes.io/enforce=privileged`;
  return `The Job requires a namespace that allows hostPath volumes and hostNetwork. ${allow}`;
}

/** What `kubectl get pods -o json` tells about one pod, as far as it is used. */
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

/** A failure is one that does not end by waiting. */
export function podState({ metadata, status }: KubernetesPod, image: string | undefined): PodState {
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
