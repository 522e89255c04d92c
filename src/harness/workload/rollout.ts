/**
 * Simulates which writes Kubernetes sends, and when, after Deployments are applied. The number of writes per Deployment
 * is not fixed: status updates merge while a controller is behind, conflicts consume its rate limit, and events are
 * dropped.
 *
 * Source: pkg/controller/deployment and pkg/controller/replicaset in Kubernetes 1.34, with the default RollingUpdate of
 * 25%. `npm run bench -- control-plane` compares the outcome with a real control plane.
 */
import { type Client, eventRecorder, rateLimitedClient, SimulatedTime, type Task, workQueue } from './control-loop.ts';
import { KUBELET_WRITES } from './kubernetes.ts';

export interface RolloutParams {
  readonly deployments: number;
  readonly replicas: number;
  readonly change: 'new' | 'image';
  readonly controllerQps: number;
  /** Time from a pod's binding until it is ready, in milliseconds. */
  readonly podStart: number;
  readonly kubelet: keyof typeof KUBELET_WRITES;
}

export const ROLLOUT_RESOURCES = ['deployments', 'replicasets', 'pods', 'events'] as const;
export type RolloutResource = (typeof ROLLOUT_RESOURCES)[number];

/** The writes of one object. */
export interface ObjectLifecycle {
  readonly resource: RolloutResource;
  /** The object number. Objects that exist before the rollout have the lowest numbers. */
  readonly object: number;
  readonly isCreated: boolean;
  /** Whether the object's last write deletes it. */
  isDeleted: boolean;
  readonly writesAtMs: number[];
}

/** Per resource type: existing objects, created objects, all writes, and the writes that only a real kubelet sends. */
type Counts = Record<'existing' | 'created' | 'writes' | 'kubeletWrites', number>;

export interface Rollout {
  /** The objects, ordered by their first write. */
  readonly lives: readonly ObjectLifecycle[];
  readonly counts: Readonly<Record<RolloutResource, Readonly<Counts>>>;
  /** When the last Deployment is complete. */
  readonly readyMs: number;
  /** Time of the last write. Events can be written long after `readyMs`. */
  readonly endMs: number;
}

/**
 * Source: kube-controller-manager, --kube-api-burst. Users who raise the QPS above this are assumed to raise the burst
 * too.
 */
const CONTROLLER_BURST = 30;
/** Source: kube-controller-manager, --concurrent-deployment-syncs and --concurrent-replicaset-syncs. */
const WORKERS = 5;
/** Source: kube-scheduler, clientConnection. These limits are assumed to be raised along with the controllers' limit. */
const SCHEDULER_QPS = 50;
const SCHEDULER_BURST = 100;
/** The pods that one sync of a ReplicaSet creates or deletes. Source: BurstReplicas. */
const MAX_PODS_PER_SYNC = 500;
/** maxSurge, rounded up, and maxUnavailable, rounded down. */
const ROLLING_SHARE = 0.25;
/** Request latency outside etcd. Source: assumed. */
const APISERVER_MS = 5;

interface VersionedObject {
  readonly life: ObjectLifecycle;
  /** An update fails if this has changed since its sync began. */
  version: number;
}

interface Deployment extends VersionedObject {
  status: string;
  old: ReplicaSet | undefined;
  fresh: ReplicaSet | undefined;
}

interface ReplicaSet extends VersionedObject {
  readonly owner: Deployment;
  /** spec.replicas. */
  wanted: number;
  /** The ReplicaSet's status. `wanted` represents observedGeneration. */
  status: { readonly wanted: number | undefined; readonly replicas: number; readonly ready: number };
  readonly pods: ObjectLifecycle[];
  readyPods: number;
}

/** Simulates a rollout. `etcdMs` is etcd's write latency. */
export function simulateRollout(terms: RolloutParams, etcdMs: number): Rollout {
  return new Simulation(terms, APISERVER_MS + etcdMs).run();
}

class Simulation {
  private readonly terms: RolloutParams;
  private readonly requestMs: number;
  private readonly time = new SimulatedTime();
  private readonly lives: ObjectLifecycle[] = [];
  private readonly counts = Object.fromEntries(
    ROLLOUT_RESOURCES.map((resource) => [resource, { existing: 0, created: 0, writes: 0, kubeletWrites: 0 }]),
  ) as Record<RolloutResource, Counts>;
  private readyMs = 0;
  private endMs = 0;
  private readonly clients: Readonly<Record<'deployments' | 'replicaSets' | 'bindings' | 'schedulerEvents', Client>>;
  private readonly recordScaling: (about: Deployment) => void;
  private readonly recordPodChange: (about: ReplicaSet) => void;
  private readonly queueDeployment = workQueue<Deployment>(this.time, WORKERS, (deployment) =>
    this.syncDeployment(deployment),
  );
  private readonly queueReplicaSet = workQueue<ReplicaSet>(this.time, WORKERS, (replicaSet) =>
    this.syncReplicaSet(replicaSet),
  );

  constructor(terms: RolloutParams, requestMs: number) {
    this.terms = terms;
    this.requestMs = requestMs;
    const { controllerQps } = terms;
    // Keep the burst finite, so that a simulation without a rate limit does not divide Infinity by Infinity.
    const burstFor = (usual: number): number => Math.max(usual, Math.min(controllerQps, Number.MAX_SAFE_INTEGER));
    const controller = (): Client => rateLimitedClient(this.time, controllerQps, burstFor(CONTROLLER_BURST), requestMs);
    const scheduler = (): Client =>
      rateLimitedClient(this.time, Math.max(SCHEDULER_QPS, controllerQps), burstFor(SCHEDULER_BURST), requestMs);
    this.clients = {
      deployments: controller(),
      replicaSets: controller(),
      bindings: scheduler(),
      schedulerEvents: scheduler(),
    };
    this.recordScaling = eventRecorder(this.time, this.clients.deployments, () => this.writeEvent());
    this.recordPodChange = eventRecorder(this.time, this.clients.replicaSets, () => this.writeEvent());
  }

  run(): Rollout {
    this.time.start(this.apply(Array.from({ length: this.terms.deployments }, () => this.initialDeployment())));
    this.time.run();
    const { lives, counts, readyMs, endMs } = this;
    return { lives, counts, readyMs, endMs };
  }

  private initialDeployment(): Deployment {
    const { change, replicas } = this.terms;
    const life = this.life('deployments', change === 'new');
    const owner: Deployment = { life, version: 0, status: '', old: undefined, fresh: undefined };
    if (change === 'new') return owner;
    owner.old = {
      life: this.life('replicasets', false),
      version: 0,
      owner,
      wanted: replicas,
      status: { wanted: replicas, replicas, ready: replicas },
      pods: Array.from({ length: replicas }, () => this.life('pods', false)),
      readyPods: replicas,
    };
    return owner;
  }

  /** kubectl reads and writes one object after the other. */
  private *apply(deployments: readonly Deployment[]): Task {
    for (const deployment of deployments) {
      yield this.time.nowMs + APISERVER_MS + this.requestMs;
      this.storeDeployment(deployment);
    }
  }

  /**
   * Syncs a Deployment. Decisions use the state read at the start, however long the sync then waits for the rate
   * limiter.
   */
  private *syncDeployment(deployment: Deployment): Task {
    const { replicas } = this.terms;
    const { version } = deployment;
    const old = deployment.old && { ...deployment.old };
    const maxPods = replicas + Math.ceil(replicas * ROLLING_SHARE);
    const nextWanted = Math.min(replicas, maxPods - (old?.wanted ?? 0));
    const fresh = deployment.fresh ? { ...deployment.fresh } : yield* this.createReplicaSet(deployment, nextWanted);
    if (fresh.wanted < nextWanted) {
      if (!(yield* this.scale(deployment.fresh!, fresh.version, nextWanted))) return;
    } else if (old !== undefined) {
      const fewer = this.removablePods(old, fresh);
      if (fewer > 0 && !(yield* this.scale(deployment.old!, old.version, old.wanted - fewer))) return;
    }
    const total = (of: (set: ReplicaSet) => number): number => of(fresh) + (old === undefined ? 0 : of(old));
    const [pods, ready] = [total(({ status }) => status.replicas), total(({ status }) => status.ready)];
    const unavailable = Math.max(0, total(({ wanted }) => wanted) - ready);
    const status = [pods, fresh.status.replicas, ready, unavailable].join();
    if (status === deployment.status) return;
    yield this.clients.deployments();
    if (deployment.version !== version) return;
    deployment.status = status;
    this.storeDeployment(deployment);
    if (status === [replicas, replicas, replicas, 0].join()) this.readyMs = this.time.nowMs;
  }

  /** Returns the ReplicaSet as it was created. */
  private *createReplicaSet(owner: Deployment, wanted: number): Task<ReplicaSet> {
    yield this.clients.deployments();
    const status = { wanted: undefined, replicas: 0, ready: 0 };
    owner.fresh = { life: this.life('replicasets', true), version: 0, owner, wanted, status, pods: [], readyPods: 0 };
    this.storeReplicaSet(owner.fresh);
    const created = { ...owner.fresh };
    this.recordScaling(owner);
    // This write sets the revision annotation and the Progressing condition.
    yield this.clients.deployments();
    this.storeDeployment(owner);
    return created;
  }

  private removablePods(old: ReplicaSet, fresh: ReplicaSet): number {
    const { replicas } = this.terms;
    // The controller waits until the status shows the last scaling.
    if (old.status.ready > old.wanted) return 0;
    const minReady = replicas - Math.floor(replicas * ROLLING_SHARE);
    return Math.min(old.wanted, old.status.ready + fresh.status.ready - minReady);
  }

  /** Returns false after a conflict. */
  private *scale(set: ReplicaSet, seenVersion: number, wanted: number): Task<boolean> {
    yield this.clients.deployments();
    if (set.version !== seenVersion) return false;
    set.wanted = wanted;
    this.storeReplicaSet(set);
    this.recordScaling(set.owner);
    return true;
  }

  /** Syncs a ReplicaSet. The status that it writes reflects the state before its own creations and deletions. */
  private *syncReplicaSet(set: ReplicaSet): Task {
    const { version, wanted, status: before } = set;
    const status = { wanted, replicas: set.pods.length, ready: set.readyPods };
    const changes = Math.min(MAX_PODS_PER_SYNC, Math.abs(wanted - status.replicas));
    if (wanted < status.replicas) {
      yield this.sendInParallel(changes, () => this.deletePod(set));
    } else {
      for (let left = changes, batch = 1; left > 0; left -= batch, batch *= 2) {
        yield this.sendInParallel(Math.min(left, batch), () => this.createPod(set));
      }
    }
    if (before.wanted === wanted && before.replicas === status.replicas && before.ready === status.ready) return;
    yield this.clients.replicaSets();
    if (set.version !== version) {
      // After a conflict, the controller rereads the ReplicaSet and retries once.
      yield this.clients.replicaSets();
      const read = set.version;
      yield this.clients.replicaSets();
      if (set.version !== read) return;
    }
    set.status = status;
    this.storeReplicaSet(set);
  }

  /** Sends ReplicaSet controller requests in parallel, and returns the time of the last response. */
  private sendInParallel(requests: number, effect: () => void): number {
    let lastMs = this.time.nowMs;
    for (let i = 0; i < requests; i++) this.time.at((lastMs = this.clients.replicaSets()), effect);
    return lastMs;
  }

  private createPod(set: ReplicaSet): void {
    const pod = this.life('pods', true);
    set.pods.push(pod);
    this.write(pod);
    this.recordPodChange(set);
    this.queueReplicaSet(set);
    this.time.start(this.startPod(pod, set));
  }

  private *startPod(pod: ObjectLifecycle, set: ReplicaSet): Task {
    const { time, terms } = this;
    yield this.clients.bindings();
    this.write(pod);
    time.at(this.clients.schedulerEvents(), () => this.writeEvent());
    const { startStatuses, startEvents } = KUBELET_WRITES[terms.kubelet];
    this.writeAsKubelet(pod, startStatuses, startEvents, terms.podStart);
    yield time.nowMs + terms.podStart + this.requestMs;
    this.write(pod);
    set.readyPods++;
    this.queueReplicaSet(set);
  }

  /** The controller only marks the pod. The kubelet stops it, ends its grace period and deletes it. */
  private deletePod(set: ReplicaSet): void {
    const pod = set.pods.pop()!;
    set.readyPods--;
    this.write(pod);
    this.recordPodChange(set);
    this.queueReplicaSet(set);
    const { stopStatuses, stopEvents } = KUBELET_WRITES[this.terms.kubelet];
    this.writeAsKubelet(pod, stopStatuses, stopEvents, this.requestMs);
    this.time.at(this.time.nowMs + 2 * this.requestMs, () => {
      this.write(pod);
      this.write(pod);
      pod.isDeleted = true;
    });
  }

  /** Spreads the kubelet's writes evenly over `withinMs`. No controller waits for them. */
  private writeAsKubelet(pod: ObjectLifecycle, statuses: number, events: number, withinMs: number): void {
    const spread = (count: number, write: () => void): void => {
      for (let i = 1; i <= count; i++) this.time.at(this.time.nowMs + (withinMs * i) / (count + 1), write);
    };
    spread(statuses, () => this.write(pod));
    spread(events, () => this.writeEvent());
    this.counts.pods.kubeletWrites += statuses;
    this.counts.events.kubeletWrites += events;
  }

  private storeDeployment(deployment: Deployment): void {
    deployment.version++;
    this.write(deployment.life);
    this.queueDeployment(deployment);
  }

  private storeReplicaSet(set: ReplicaSet): void {
    set.version++;
    this.write(set.life);
    this.queueReplicaSet(set);
    this.queueDeployment(set.owner);
  }

  private life(resource: RolloutResource, isCreated: boolean): ObjectLifecycle {
    const counts = this.counts[resource];
    const object = counts.existing + counts.created;
    counts[isCreated ? 'created' : 'existing']++;
    return { resource, object, isCreated, isDeleted: false, writesAtMs: [] };
  }

  private writeEvent(): void {
    this.write(this.life('events', true));
  }

  private write(life: ObjectLifecycle): void {
    if (life.writesAtMs.length === 0) this.lives.push(life);
    life.writesAtMs.push((this.endMs = this.time.nowMs));
    this.counts[life.resource].writes++;
  }
}
