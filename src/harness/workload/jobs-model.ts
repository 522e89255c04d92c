/**
 * The model `jobs`: a number of Jobs at a time, in the steady state from the first second. They exist before the load, and each one that
 * ends is replaced. So a run of seconds has the rates of jobs that take hours.
 */
import { z } from 'zod';
import { countUpTo, KUBELET_WRITES, KubeletSchema, QpsSchema } from './kubernetes.ts';
import { SharedLeaseSchema, SharedLeases } from './lease-model.ts';
import { roundModel, type RoundSource, sequence } from './model.ts';
import { podParts, type PodSource, withLifeMs } from './pod-model.ts';
import { DurationSchema } from './quantities.ts';
import { NameSchema, valueSize } from './schema.ts';

/**
 * Requests of the Job controller for one Job: the pod, the removal of its finalizer, three statuses and two events. Source:
 * pkg/controller/job of Kubernetes 1.34; `npm run bench -- control-plane` checks the time that follows from it.
 */
export const REQUESTS_PER_JOB = 7;
/** SuccessfulCreate, Scheduled and Completed. Source: as above. */
const CONTROL_PLANE_EVENTS = 3;
/** Source: the most pods that Kubernetes supports. */
const MOST_JOBS = 150_000;
/** Source: assumed; a run of more would not fit into one object. */
const MOST_TASKS = 10_000;
/** Source: assumed; a pod with more containers would hardly fit into one object. */
const MAX_STEPS = 200;

const fields = {
  /** The kind of the Jobs. `object` is that of their pods. */
  ownerObject: NameSchema,
  eventObject: NameSchema,
  eventLease: SharedLeaseSchema,
  /** How many run at a time. */
  jobs: countUpTo(MOST_JOBS),
  /** From the creation of a Job to its deletion. */
  jobDuration: DurationSchema.refine((ms) => ms >= 1_000, { error: 'the job duration must be at least 1s' }),
  /** The rate limit of the Job controller. Without it, jobs never wait for the controller. */
  controllerQps: QpsSchema.optional(),
  bindAfter: DurationSchema,
  statusEvery: DurationSchema,
  kubelet: KubeletSchema,
  /** What runs the jobs. `pods`: each is a Job with one pod. `composeProfile` turns the other two into plain sources. */
  system: z.enum(['pods', 'tekton', 'argo']).optional(),
  tasks: countUpTo(MOST_TASKS).optional(),
  /** Steps of each Tekton task. Unless `podSize` is set, they also replace the size of `object`. */
  steps: countUpTo(MAX_STEPS).optional(),
  /** Of a PipelineRun or a Workflow. */
  runSize: valueSize.optional(),
  /** Of a TaskRun or a WorkflowTaskResult. */
  taskSize: valueSize.optional(),
  /** The size of a finished pod of a pipeline, in place of the size of `object`. */
  podSize: valueSize.optional(),
  /** From the end of a run to its deletion. */
  keepFinished: z.preprocess(keptTime, DurationSchema).optional(),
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
      : systemMistake(source);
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
  start: (source, context) => {
    const pods = asPods(source);
    const leases = new SharedLeases(source.eventLease);
    const lifeMs = (1_000 * source.jobs) / source.arrivals.rate;
    return (operation) => {
      const { object, atMs, leftMs } = operation;
      const next = podParts(context, pods, leases, { ...operation, object: source.jobs + object });
      // Each of the first operations ends a job that existed before. Later jobs are ended by the operation that started them.
      const before =
        object < source.jobs ? podParts(context, pods, leases, { ...operation, atMs: atMs - lifeMs }).end : [];
      return sequence([...before.map((part) => ({ ...part, afterMs: 0 })), ...next.start, ...next.end], leftMs);
    };
  },
});

function systemMistake(source: JobsSource): string | undefined {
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

/** With the wait for the controller. Source: Little's law. */
export function jobLifeMs({ jobs, jobDuration, controllerQps = Infinity }: JobsSource): number {
  return Math.max(jobDuration, (1_000 * jobs * REQUESTS_PER_JOB) / controllerQps);
}

/** The same jobs at the same rate, without those that exist before. If the rate was scaled, they end sooner, so that as many run. */
export function asPods(source: JobsSource): PodSource {
  const { name, object, arrivals, pace, ownerObject, eventObject, eventLease, bindAfter, statusEvery } = source;
  const { startStatuses, startEvents } = KUBELET_WRITES[source.kubelet];
  const writes = { statusWrites: 1 + startStatuses, events: CONTROL_PLANE_EVENTS + startEvents };
  const kinds = { object, ownerObject, eventObject, eventLease };
  const pods = { model: 'pod', name, arrivals, pace, ...kinds, ...writes, bindAfter, statusEvery, runFor: 0 } as const;
  return withLifeMs(pods, (1_000 * source.jobs) / arrivals.rate);
}

/** Zero needs no unit. Runs that stay for ever have no steady state to plan for. */
function keptTime(typed: unknown, context: z.RefinementCtx): unknown {
  if (typeof typed === 'string' && /^(never|forever|always)$/i.test(typed)) {
    context.addIssue({
      code: 'custom',
      message:
        'runs that are never deleted fill any quota: use the cleanup interval, such as 30d, or 0 to keep no finished runs',
    });
  }
  return typed === 0 || typed === '0' ? '0s' : typed;
}
