/** Rollout and job timing for results: how long they take, and what the bottleneck is. */
import * as z from 'zod';
import { measuredMs } from './compose.ts';
import { REQUESTS_PER_JOB } from './defaults.ts';
import { jobLifeMs, type JobsSource } from './jobs-model.ts';
import { KUBELET_WRITES } from './kubernetes.ts';
import type { Pipelines, Profile } from './profile.ts';
import { getCachedRollout, type RolloutSource } from './rollout-model.ts';
import { ROLLOUT_RESOURCES, simulateRollout } from './rollout.ts';

const amount = z.number().nonnegative();
const byResource = z.record(z.string(), amount);

const RolloutPaceSchema = z.looseObject({
  deployments: amount,
  replicas: amount,
  change: z.enum(['new', 'image']),
  controllerQps: amount,
  /** Time until the last write, and until the last Deployment is complete. Without `etcdWriteMs`, these are lower bounds. */
  durationS: amount,
  readyS: amount,
  /** The mean write latency in the run. Absent if unknown. */
  etcdWriteMs: amount.optional(),
  /** The bottleneck. `neither` means that kubectl, kube-apiserver and pod startup dominate. Absent if unknown. */
  decidedBy: z.enum(['controllers', 'etcd', 'neither']).optional(),
  /** The value of `readyS` with zero etcd latency. */
  leastReadyS: amount,
  /** The fraction of the rollout's duration that the workload covers. Above 1, the rollout repeats. */
  sentShare: amount,
  /** Writes in one full rollout. `kubeletWrites` is the subset that only a real kubelet sends. */
  writes: byResource,
  kubeletWrites: byResource,
});
export type RolloutPace = z.infer<typeof RolloutPaceSchema>;

const JobsPaceSchema = z.looseObject({
  atOnce: amount,
  /** Jobs started per second, which equals jobs finished per second. */
  perS: amount,
  /** `lifeS` is longer than `jobS` if jobs wait for the Job controller. */
  jobS: amount,
  lifeS: amount,
  /** The requests/s that the Job controller needs to sustain `perS`, and its rate limit if one was set. */
  neededQps: amount,
  controllerQps: amount.optional(),
  /** The writes that only a real kubelet sends, for `atOnce` jobs. */
  kubeletWrites: byResource,
  /** Set only for Tekton and Argo, which do not use the Job controller. `keptS` is how long a finished run is kept. */
  pipeline: z
    .looseObject({
      system: z.string(),
      tasks: amount,
      runBytes: amount,
      taskBytes: amount,
      podBytes: amount.optional(),
      keptS: amount,
    })
    .optional(),
});
export type JobsPace = z.infer<typeof JobsPaceSchema>;

/** The timing fields of a stored result. */
export const PaceSchema = z.object({ rollout: RolloutPaceSchema.optional(), jobs: JobsPaceSchema.optional() });
export type Pace = z.infer<typeof PaceSchema>;

/**
 * Computes rollout and job timing. Empty if the profile has neither. `etcdWriteMs` is the mean write latency, if a run
 * measured it.
 */
export function computePace(profile: Profile, etcdWriteMs?: number): Pace {
  const rollout = profile.sources.find((source) => source.model === 'rollout');
  const jobs = profile.sources.find((source) => source.model === 'jobs');
  return {
    ...(rollout && { rollout: rolloutPace(rollout, measuredMs(profile), etcdWriteMs) }),
    ...(jobs && { jobs: jobsPace(jobs) }),
    ...(profile.pipelines && { jobs: pipelinesPace(profile.pipelines) }),
  };
}

function rolloutPace(source: RolloutSource, loadMs: number, etcdWriteMs: number | undefined): RolloutPace {
  const { deployments, replicas, change, controllerQps, arrivals } = source;
  const { counts, readyMs: minReadyMs } = getCachedRollout(source);
  const { endMs, readyMs } =
    etcdWriteMs === undefined ? getCachedRollout(source) : simulateRollout(source, etcdWriteMs);
  const counted = (field: 'writes' | 'kubeletWrites'): Record<string, number> =>
    Object.fromEntries(ROLLOUT_RESOURCES.map((resource) => [resource, counts[resource][field]]));
  return {
    deployments,
    replicas,
    change,
    controllerQps,
    durationS: endMs / 1_000,
    readyS: readyMs / 1_000,
    ...(etcdWriteMs !== undefined && { etcdWriteMs, decidedBy: findBottleneck(source, etcdWriteMs, readyMs) }),
    leastReadyS: minReadyMs / 1_000,
    sentShare: (arrivals.rate * loadMs) / 1_000,
    writes: counted('writes'),
    kubeletWrites: counted('kubeletWrites'),
  };
}

/** A smaller slowdown is within the model's error. Source: the 30% tolerance of `npm run bench -- control-plane`. */
const MIN_SLOWDOWN_FACTOR = 1.3;

/** Finds the bottleneck by simulating etcd's latency and the controller rate limit separately. */
function findBottleneck(
  source: RolloutSource,
  etcdWriteMs: number,
  readyMs: number,
): NonNullable<RolloutPace['decidedBy']> {
  const unlimited = { ...source, controllerQps: Infinity };
  if (readyMs < MIN_SLOWDOWN_FACTOR * simulateRollout(unlimited, 0).readyMs) return 'neither';
  return simulateRollout(unlimited, etcdWriteMs).readyMs > getCachedRollout(source).readyMs ? 'etcd' : 'controllers';
}

function pipelinesPace({ system, jobs, jobMs, tasks, runBytes, taskBytes, podBytes, keptMs }: Pipelines): JobsPace {
  const jobS = jobMs / 1_000;
  const pipeline = {
    system,
    tasks,
    runBytes,
    taskBytes,
    ...(podBytes !== undefined && { podBytes }),
    keptS: keptMs / 1_000,
  };
  return { atOnce: jobs, perS: jobs / jobS, jobS, lifeS: jobS, neededQps: 0, kubeletWrites: {}, pipeline };
}

function jobsPace(source: JobsSource): JobsPace {
  const { jobs, jobDuration, controllerQps } = source;
  const { startStatuses, startEvents } = KUBELET_WRITES[source.kubelet];
  const lifeS = jobLifeMs(source) / 1_000;
  return {
    atOnce: jobs,
    perS: jobs / lifeS,
    jobS: jobDuration / 1_000,
    lifeS,
    neededQps: (REQUESTS_PER_JOB * jobs) / lifeS,
    ...(controllerQps !== undefined && { controllerQps }),
    kubeletWrites: { pods: jobs * startStatuses, events: jobs * startEvents },
  };
}
