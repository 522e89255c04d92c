/**
 * The jobs of Tekton and of Argo Workflows in the steady state. A job is a run with tasks, each task has a pod, and all of them stay for a
 * while after the job. They become plain sources: the objects of running jobs are rewritten, and the oldest finished one gives way to a new one.
 */
import type { JobsSource } from './jobs-model.ts';
import type { Source } from './models.ts';
import type { Pipelines, Profile } from './profile.ts';
import type { ObjectKind } from './schema.ts';

interface System {
  readonly runResource: string;
  readonly taskResource: string;
  readonly taskBytes: number;
  /** Each number of writes includes the creation. */
  readonly runWritesPerTask: number;
  readonly taskWrites: number;
  readonly eventsPerTask: number;
  readonly keepsTasks: boolean;
  /** The changes of a run within this time share one write. */
  readonly batchMs?: number;
}

/**
 * Tekton's pull request tektoncd/pipeline#10329 profiles a run of three small tasks: a PipelineRun of 3 kB with 6 writes, TaskRuns of 3.3 kB
 * with 9, pods of 10.7 kB with 13, and 65 events. In production, a TaskRun has 10 to 20 writes (tektoncd/pipeline#10322).
 */
const SYSTEMS = {
  tekton: {
    runResource: 'tekton.dev/pipelineruns',
    taskResource: 'tekton.dev/taskruns',
    // Assumed: those 3.3 kB, and the scripts of a real task, which its status copies.
    taskBytes: 10_000,
    runWritesPerTask: 1,
    taskWrites: 15,
    eventsPerTask: 21,
    keepsTasks: true,
  },
  // Assumed, because argoproj/argo-workflows#12802 has no figures. A Workflow holds each task as pending, running and done. A pod has three
  // containers with three events each, and reports its outputs in a small object that is deleted at the end of the run.
  argo: {
    runResource: 'argoproj.io/workflows',
    taskResource: 'argoproj.io/workflowtaskresults',
    taskBytes: 1_000,
    runWritesPerTask: 3,
    taskWrites: 3,
    eventsPerTask: 12,
    keepsTasks: false,
    // Source: DEFAULT_REQUEUE_TIME, in Argo's workflow/controller/rate_limiters.go.
    batchMs: 10_000,
  },
} as const satisfies Record<Pipelines['system'], System>;

/** Source: as above. Assumed for Argo, whose pods have as many containers. */
const POD_WRITES = 13;
const RUN_WRITES_BESIDE_TASKS = 3;
/**
 * Source: 1 kB for each task, as above and in argoproj/argo-workflows#1186. The rest is assumed. Runs reach 1 MB (tektoncd/pipeline#3140),
 * from which on Argo compresses them.
 */
const RUN_BYTES = { own: 10_000, perTask: 1_000, most: 1_000_000 };
/** Source: kube-controller-manager, --terminated-pod-gc-threshold. */
const MOST_FINISHED_PODS = 12_500;

/** The objects of one resource. `running` belong to a job at a time, and `perJob` at its end. */
interface Part {
  readonly name: string;
  readonly kind: ObjectKind;
  readonly running: number;
  readonly perJob: number;
  readonly writes: number;
  readonly most?: number;
}

/** The profile with plain sources in the place of these jobs, which must have passed the check of their model. */
export function withPipelines(profile: Profile, source: JobsSource, system: Pipelines['system']): Profile {
  const { name, jobs, jobDuration: jobMs, tasks = 1, keepFinished: keptMs = 0, eventObject, eventLease } = source;
  const figures: System = SYSTEMS[system];
  const runBytes = source.runSize ?? Math.min(RUN_BYTES.most, RUN_BYTES.own + tasks * RUN_BYTES.perTask);
  const taskBytes = source.taskSize ?? figures.taskBytes;
  // The published sizes are those at the end.
  const pod = { ...profile.objects[source.object]!, growth: 0 };
  // The tasks of a job start one after the other.
  const ofTasks = { running: (tasks + 1) / 2, perJob: tasks };
  const custom: Part[] = [
    {
      name: `${name}-run`,
      kind: { ...pod, resource: figures.runResource, size: runBytes },
      running: 1,
      perJob: 1,
      writes:
        RUN_WRITES_BESIDE_TASKS +
        Math.min(tasks * figures.runWritesPerTask, figures.batchMs ? jobMs / figures.batchMs : Infinity),
    },
    {
      name: `${name}-task`,
      kind: { ...pod, resource: figures.taskResource, size: taskBytes },
      ...ofTasks,
      writes: figures.taskWrites,
      ...(!figures.keepsTasks && { most: 0 }),
    },
  ];
  const parts = [
    ...custom,
    { name: source.object, kind: pod, ...ofTasks, writes: POD_WRITES, most: MOST_FINISHED_PODS },
  ];
  const everyJob = (times: number): Pick<Source, 'pace' | 'arrivals'> => ({
    pace: 'phases',
    arrivals: { kind: 'poisson', rate: (1_000 * jobs * times) / jobMs },
  });
  const events = { name: `${name}-events`, object: eventObject, lease: eventLease, repeats: 0 };
  const sources = [{ model: 'create', ...events, ...everyJob(tasks * figures.eventsPerTask) } as Source];
  const objects: Record<string, ObjectKind> = {};
  const finished = parts.flatMap(({ name: object, kind, running, perJob, writes, most }) => {
    const preloaded = (count: number): ObjectKind => ({ ...kind, count, preload: count });
    const count = (jobs * perJob * keptMs) / jobMs;
    const kept = Math.round(Math.min(count, most ?? Infinity));
    const oldest = kept > 0 ? `finished-${object}` : object;
    objects[oldest] = preloaded(kept);
    objects[object] = preloaded(Math.ceil(jobs * running));
    sources.push(
      { model: 'update', name: `${object}-steps`, object, pick: 'round-robin', ...everyJob(perJob * (writes - 1)) },
      { model: 'replace', name: `${object}-turnover`, object: oldest, ...everyJob(perJob) },
    );
    return kept > 0 ? { object: oldest, count, ...(most !== undefined && { most }) } : [];
  });
  // Each kube-apiserver caches the custom resources as it does the pods.
  const caches = profile.watches.filter(
    ({ object, cached, scope }) => object === source.object && cached && scope === 'all',
  );
  const watches = custom.flatMap(({ name: object }) =>
    caches.map(({ progressEvery: _, ...watch }) => ({ ...watch, name: `${watch.name}-${object}`, object })),
  );
  const others = profile.sources.filter((one) => one !== source);
  const isUsed = (object: string): boolean =>
    object !== source.ownerObject ||
    [...others, ...profile.watches].some((user) => Object.values(user).includes(object));
  const assumed = [
    source.runSize === undefined && figures.runResource,
    source.taskSize === undefined && figures.keepsTasks && figures.taskResource,
  ];
  const terms = { system, jobs, jobMs, tasks, runBytes, taskBytes, keptMs };
  return {
    ...profile,
    objects: {
      ...Object.fromEntries(Object.entries(profile.objects).filter(([object]) => isUsed(object))),
      ...objects,
    },
    sources: [...sources, ...others],
    watches: [...profile.watches, ...watches],
    pipelines: {
      ...terms,
      objects: [...Object.keys(objects), eventObject],
      assumed: Object.keys(objects).filter((object) => assumed.includes(objects[object]!.resource)),
      finished,
    },
  };
}
