/** The defaults of a workload and its run. */

/** Source: Kubernetes supports 5,000 nodes and 150,000 pods. */
export const PODS_PER_NODE = 30;

/** Default rate limit of each controller, in requests/s. Source: kube-controller-manager, --kube-api-qps. */
export const DEFAULT_CONTROLLER_QPS = 20;

/**
 * Job controller requests per Job: the pod, the finalizer removal, three status updates and two events. Source:
 * pkg/controller/job in Kubernetes 1.34. `npm run bench -- control-plane` verifies the resulting timing.
 */
export const REQUESTS_PER_JOB = 7;

/** Grace period for operations still in flight at the end of the profile, such as a pod's lifecycle. Source: assumed. */
export const TAIL_MS = 60_000;

/** The prefix of a run's keys, unless --prefix is given. */
export const DEFAULT_PREFIX = '/etcdmark/registry';
