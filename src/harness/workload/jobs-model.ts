/**
 * The `jobs` model: a fixed number of concurrent Jobs, in steady state from the first second. The Jobs are preloaded,
 * and each finished Job is replaced, so a run of a few seconds has the request rates of jobs that take hours.
 */
import * as z from 'zod';
import { REQUESTS_PER_JOB } from './defaults.ts';
import { countUpTo, KUBELET_WRITES, KubeletSchema, QpsSchema } from './kubernetes.ts';
import { SharedLeaseSchema, SharedLeases } from './lease-model.ts';
import { roundModel, type RoundSource, sequence } from './model.ts';
import { podChanges, podParts, podReads, type PodSource, withLifetimeMs } from './pod-model.ts';
import { DurationSchema } from './quantities.ts';
import { NameSchema, valueSize } from './schema.ts';

/** The events SuccessfulCreate, Scheduled and Completed. Source: pkg/controller/job in Kubernetes 1.34. */
const CONTROL_PLANE_EVENTS = 3;
/** Source: the maximum number of pods that Kubernetes supports. */
const MAX_JOBS = 150_000;
/** Source: assumed. A run with more tasks would not fit in one object. */
const MAX_TASKS = 10_000;
/** Source: assumed; a pod with more containers would hardly fit into one object. */
const MAX_STEPS = 200;

const fields = {
  /** The profile object for the Jobs. `object` is the one for their pods. */
  ownerObject: NameSchema,
  eventObject: NameSchema,
  eventLease: SharedLeaseSchema,
  /** Number of concurrent jobs. */
  jobs: countUpTo(MAX_JOBS),
  /** Time from a Job's creation to its deletion. */
  jobDuration: DurationSchema.refine((ms) => ms >= 1_000, { error: 'the job duration must be at least 1s' }),
  /** The Job controller's rate limit. If unset, jobs never wait for the controller. */
  controllerQps: QpsSchema.optional(),
  bindAfter: DurationSchema,
  statusEvery: DurationSchema,
  kubelet: KubeletSchema,
  /**
   * The CI system. With `pods`, each job is a Job with one pod. `composeProfile` expands the other two into plain
   * sources.
   */
  system: z.enum(['pods', 'tekton', 'argo']).optional(),
  tasks: countUpTo(MAX_TASKS).optional(),
  /** Steps of each Tekton task. Unless `podSize` is set, they also replace the size of `object`. */
  steps: countUpTo(MAX_STEPS).optional(),
  /** Size of a PipelineRun or Workflow. */
  runSize: valueSize.optional(),
  /** Size of a TaskRun or WorkflowTaskResult. */
  taskSize: valueSize.optional(),
  /** Size of a finished pipeline pod. Overrides the size of `object`. */
  podSize: valueSize.optional(),
  /** How long a finished run is kept before it is deleted. */
  keepFinished: z.preprocess(normalizeKeepFinished, DurationSchema).optional(),
};

export type JobsSource = RoundSource<'jobs', typeof fields>;

export const jobsModel = roundModel({
  name: 'jobs',
  summary: 'Keeps a fixed number of Jobs running. The Jobs are preloaded, and each finished Job is replaced.',
  fields,
  check: (source, assertKind) => {
    const kinds = [source.object, source.ownerObject, source.eventObject];
    kinds.forEach(assertKind);
    return new Set(kinds).size < kinds.length
      ? 'pods, Jobs and events must each use a separate object'
      : validateSystem(source);
  },
  round: (source) => {
    const { object, ownerObject, jobs } = source;
    const durationMs = jobLifeMs(source);
    const running = { count: jobs, preload: jobs };
    return {
      durationMs,
      ratePerS: (1_000 * jobs) / durationMs,
      objects: { [object]: running, [ownerObject]: running },
    };
  },
  picks: () => ({ isAmongCount: false, start: () => (n) => n }),
  writes: true,
  changes: (source) => podChanges(toPodSource(source)),
  reads: (source) => podReads(toPodSource(source)),
  start: (source, context) => {
    const pods = toPodSource(source);
    const leases = new SharedLeases(source.eventLease);
    const lifeMs = (1_000 * source.jobs) / source.arrivals.rate;
    return (operation) => {
      const { object, atMs, leftMs } = operation;
      const next = podParts(context, pods, leases, { ...operation, object: source.jobs + object });
      // Each of the first operations also finishes one preloaded job. Later jobs are finished by the operation that started
      // them.
      const before =
        object < source.jobs ? podParts(context, pods, leases, { ...operation, atMs: atMs - lifeMs }).end : [];
      return sequence([...before.map((part) => ({ ...part, afterMs: 0 })), ...next.start, ...next.end], leftMs);
    };
  },
});

function validateSystem(source: JobsSource): string | undefined {
  const { system = 'pods', tasks, steps, runSize, taskSize, podSize, keepFinished, controllerQps, kubelet } = source;
  if (steps !== undefined && system !== 'tekton') return 'only Tekton tasks have steps: set system=tekton';
  if (system === 'pods') {
    const isPlain = (tasks ?? runSize ?? taskSize ?? podSize ?? keepFinished) === undefined;
    return isPlain
      ? undefined
      : 'tasks, object sizes and keep-finished apply only to pipelines: set system=tekton or system=argo';
  }
  if (tasks === undefined || keepFinished === undefined) return `system ${system} needs tasks and keepFinished`;
  if (controllerQps !== undefined) return `${system} does not use the Job controller: remove controller-qps`;
  return kubelet === 'real' ? undefined : `${system} is modeled only with real kubelets: remove the kubelet setting`;
}

/** Returns a job's lifetime, including the wait for the Job controller. Source: Little's law. */
export function jobLifeMs({ jobs, jobDuration, controllerQps = Infinity }: JobsSource): number {
  return Math.max(jobDuration, (1_000 * jobs * REQUESTS_PER_JOB) / controllerQps);
}

/**
 * Converts the source to a `pod` source with the same rate and no preloaded jobs. If the rate was scaled, the job
 * duration is adjusted to keep the concurrency.
 */
export function toPodSource(source: JobsSource): PodSource {
  const { name, object, arrivals, pace, ownerObject, eventObject, eventLease, bindAfter, statusEvery } = source;
  const { startStatuses, startEvents } = KUBELET_WRITES[source.kubelet];
  const writes = { statusWrites: 1 + startStatuses, events: CONTROL_PLANE_EVENTS + startEvents };
  const kinds = { object, ownerObject, eventObject, eventLease };
  const pods = { model: 'pod', name, arrivals, pace, ...kinds, ...writes, bindAfter, statusEvery, runFor: 0 } as const;
  return withLifetimeMs(pods, (1_000 * source.jobs) / arrivals.rate);
}

/** Accepts 0 without a unit, and rejects "forever", because runs that are never deleted have no steady state to plan for. */
function normalizeKeepFinished(typed: unknown, context: z.RefinementCtx): unknown {
  if (typeof typed === 'string' && /^(never|forever|always)$/i.test(typed)) {
    context.addIssue({
      code: 'custom',
      message:
        'runs that are never deleted fill any quota: use the cleanup interval, such as 30d, or 0 to keep no finished runs',
    });
  }
  return typed === 0 || typed === '0' ? '0s' : typed;
}
