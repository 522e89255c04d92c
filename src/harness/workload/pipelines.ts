/**
 * Models Tekton and Argo Workflows jobs in steady state. A job is a run with tasks, each task has a pod, and all are
 * kept for a while after the job finishes. They expand to plain sources, which update the objects of running jobs and
 * replace the oldest finished ones.
 */
import type { JobsSource } from './jobs-model.ts';
import type { Source } from './models.ts';
import type { Pipelines, Profile } from './profile.ts';
import { type ObjectKind, STAMP_BYTES } from './schema.ts';

/** How one resource type is written during a run. */
interface Traffic {
  /** The size of a finished object. */
  readonly bytes: number;
  /** Writes per object, including its creation. */
  readonly writes: number;
  /** The mean size of a write, as a share of `bytes`. An object grows as its status fills in. */
  readonly writeShare: number;
  /** Gets per object, besides the one before its deletion. */
  readonly gets: number;
}

interface Shape {
  readonly run: Traffic & { readonly resource: string };
  readonly task: Traffic & { readonly resource: string; readonly isKept: boolean };
  /** Without `bytes`, the pods have the size of the profile's object. */
  readonly pod: Omit<Traffic, 'bytes'> & { readonly bytes: number | undefined };
  readonly eventsPerTask: number;
  /** The Task that a TaskRun refers to. The controller reads it at each reconcile. */
  readonly definition?: { readonly resource: string; readonly bytes: number; readonly getsPerTask: number };
}

const BASE_RUN_WRITES = 3;
/** Caps the default sizes. Source: runs reach 1 MB (tektoncd/pipeline#3140), above which Argo compresses them. */
const MAX_DEFAULT_BYTES = 1_000_000;

/**
 * Source: 1 kB for each task (argoproj/argo-workflows#1186); the rest is assumed. A measured PipelineRun of ten tasks had 7 kB with
 * task references, and 44 kB with embedded specs.
 */
function estimateRunBytes({ runSize, tasks = 1 }: JobsSource): number {
  return runSize ?? Math.min(MAX_DEFAULT_BYTES, 10_000 + tasks * 1_000);
}

/** Tekton object sizes. Source: see `tektonShape`. */
const TEKTON = {
  defaultSteps: 3,
  /** Sizes of finished objects, with a 300 B script per step. */
  taskBytes: { base: 3_650, perStep: 950 },
  podBytes: { base: 5_400, perStep: 4_000 },
  /** A TaskRun and its pod both hold the scripts. With scripts of 1.5 kB, the pod grew this much for each byte that the TaskRun grew. */
  podBytesPerTaskByte: 1.5,
  /** Assumed: a Task with short scripts. */
  definitionBytes: 2_000,
};

/**
 * Source: measured with Tekton Pipelines 1.15.0 on Kubernetes 1.34.3, for runs of ten sequential tasks with 1, 3 and 8 steps. The kubelet
 * was imitated, with 5 statuses per pod, and one status and three events per step. See docs/internals/validation.md.
 */
function tektonShape(source: JobsSource): Shape {
  const { tasks = 1, steps = TEKTON.defaultSteps } = source;
  const shortTaskBytes = TEKTON.taskBytes.base + steps * TEKTON.taskBytes.perStep;
  const taskBytes = source.taskSize ?? shortTaskBytes;
  const scriptBytes = Math.max(0, taskBytes - shortTaskBytes);
  const podBytes = TEKTON.podBytes.base + steps * TEKTON.podBytes.perStep + TEKTON.podBytesPerTaskByte * scriptBytes;
  const capBytes = (bytes: number): number => Math.round(Math.min(MAX_DEFAULT_BYTES, bytes));
  return {
    run: {
      resource: 'tekton.dev/pipelineruns',
      bytes: estimateRunBytes(source),
      writes: BASE_RUN_WRITES + tasks,
      writeShare: 0.9,
      gets: 0,
    },
    task: {
      resource: 'tekton.dev/taskruns',
      bytes: taskBytes,
      writes: 7 + steps,
      writeShare: 0.8,
      gets: 3,
      isKept: true,
    },
    pod: {
      bytes: source.podSize ?? (source.steps === undefined ? undefined : capBytes(podBytes)),
      writes: 9 + steps,
      writeShare: 0.95,
      gets: 4,
    },
    eventsPerTask: 12 + 3 * steps,
    definition: {
      resource: 'tekton.dev/tasks',
      bytes: capBytes(TEKTON.definitionBytes + scriptBytes),
      getsPerTask: 30,
    },
  };
}

/**
 * Workflow changes within this interval are batched into one write. Source: DEFAULT_REQUEUE_TIME, in Argo's
 * workflow/controller/rate_limiters.go.
 */
const ARGO_BATCH_MS = 10_000;

/**
 * Assumed, because argoproj/argo-workflows#12802 has no figures. A Workflow holds each task as pending, running and done. A pod has three
 * containers with three events each, is written as often as Tekton's (tektoncd/pipeline#10329), and reports its outputs in a small object
 * that is deleted at the end of the run.
 */
function argoShape(source: JobsSource): Shape {
  const { tasks = 1, jobDuration, taskSize = 1_000, podSize } = source;
  const runWrites = BASE_RUN_WRITES + Math.min(3 * tasks, jobDuration / ARGO_BATCH_MS);
  const unmeasured = { writeShare: 1, gets: 0 };
  return {
    run: { resource: 'argoproj.io/workflows', bytes: estimateRunBytes(source), writes: runWrites, ...unmeasured },
    task: { resource: 'argoproj.io/workflowtaskresults', bytes: taskSize, writes: 3, isKept: false, ...unmeasured },
    pod: { bytes: podSize, writes: 13, ...unmeasured },
    eventsPerTask: 12,
  };
}

const SHAPES = { tekton: tektonShape, argo: argoShape } as const satisfies Record<Pipelines['system'], unknown>;

/** Source: kube-controller-manager, --terminated-pod-gc-threshold. */
const MAX_FINISHED_PODS = 12_500;

/** The objects of one resource type. A job has `running` of them on average, and `perJob` when it finishes. */
interface Part extends Omit<Traffic, 'bytes'> {
  readonly name: string;
  readonly kind: ObjectKind;
  readonly running: number;
  readonly perJob: number;
  readonly most?: number;
}

/** Replaces a validated `jobs` source with the equivalent plain sources. */
export function withPipelines(profile: Profile, source: JobsSource, system: Pipelines['system']): Profile {
  const { name, jobs, jobDuration: jobMs, tasks = 1, keepFinished: keptMs = 0, eventObject, eventLease } = source;
  const { run, task, pod, eventsPerTask, definition } = SHAPES[system](source);
  const podKind = {
    ...profile.objects[source.object]!,
    growth: 0,
    ...(pod.bytes !== undefined && { size: pod.bytes }),
  };
  const buildObjectKind = ({ resource, bytes }: { resource: string; bytes: number }): ObjectKind => ({
    ...podKind,
    resource,
    size: bytes,
  });
  // The tasks of a job start one after the other.
  const taskCounts = { running: (tasks + 1) / 2, perJob: tasks };
  const custom: Part[] = [
    { ...run, name: `${name}-run`, kind: buildObjectKind(run), running: 1, perJob: 1 },
    { ...task, name: `${name}-task`, kind: buildObjectKind(task), ...taskCounts, ...(!task.isKept && { most: 0 }) },
  ];
  const parts = [...custom, { ...pod, name: source.object, kind: podKind, ...taskCounts, most: MAX_FINISHED_PODS }];
  const perJobArrivals = (times: number): Pick<Source, 'pace' | 'arrivals'> => ({
    pace: 'phases',
    arrivals: { kind: 'poisson', rate: (1_000 * jobs * times) / jobMs },
  });
  const events = { name: `${name}-events`, object: eventObject, lease: eventLease, repeats: 0 };
  const sources = [{ model: 'create', ...events, ...perJobArrivals(tasks * eventsPerTask) } as Source];
  const objects: Record<string, ObjectKind> = {};
  const finished = parts.flatMap(({ name: object, kind, running, perJob, writes, writeShare, gets, most }) => {
    const preloaded = (count: number): ObjectKind => ({ ...kind, count, preload: count });
    const count = (jobs * perJob * keptMs) / jobMs;
    const kept = Math.round(Math.min(count, most ?? Infinity));
    const oldest = kept > 0 ? `finished-${object}` : object;
    objects[oldest] = preloaded(kept);
    const size = typeof kind.size === 'number' ? Math.max(STAMP_BYTES, Math.round(writeShare * kind.size)) : kind.size;
    objects[object] = { ...preloaded(Math.ceil(jobs * running)), size };
    sources.push(
      {
        model: 'update',
        name: `${object}-steps`,
        object,
        pick: 'round-robin',
        ...perJobArrivals(perJob * (writes - 1)),
      },
      { model: 'replace', name: `${object}-turnover`, object: oldest, ...perJobArrivals(perJob) },
    );
    if (gets > 0) sources.push({ model: 'get', name: `${object}-reads`, object, ...perJobArrivals(perJob * gets) });
    return kept > 0 ? { object: oldest, count, ...(most !== undefined && { most }) } : [];
  });
  const jobObjects = [...Object.keys(objects), eventObject];
  if (definition !== undefined) {
    const object = `${name}-definition`;
    objects[object] = { ...buildObjectKind(definition), count: tasks, preload: tasks };
    sources.push({ model: 'get', name: `${object}-reads`, object, ...perJobArrivals(tasks * definition.getsPerTask) });
  }
  // Each kube-apiserver caches the custom resources as it does the pods.
  const caches = profile.watches.filter(
    ({ object, cached, scope }) => object === source.object && cached && scope === 'all',
  );
  const watches = custom.flatMap(({ name: object }) =>
    caches.map(({ progressEvery: _, ...watch }) => ({ ...watch, name: `${watch.name}-${object}`, object })),
  );
  const others = profile.sources.filter((other) => other !== source);
  const isUsed = (object: string): boolean =>
    object !== source.ownerObject ||
    [...others, ...profile.watches].some((user) => Object.values(user).includes(object));
  const assumed = [
    source.runSize === undefined && run.resource,
    source.taskSize === undefined && task.isKept && task.resource,
    source.podSize === undefined && podKind.resource,
  ];
  const terms = { system, jobs, jobMs, tasks, runBytes: run.bytes, taskBytes: task.bytes, podBytes: pod.bytes, keptMs };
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
      objects: jobObjects,
      assumed: Object.keys(objects).filter((object) => assumed.includes(objects[object]!.resource)),
      finished,
    },
  };
}
