/** The defaults of a Kubernetes workload that the options name. */

/** Source: Kubernetes supports 5,000 nodes and 150,000 pods. */
export const PODS_PER_NODE = 30;

/** Default rate limit of each controller, in requests/s. Source: kube-controller-manager, --kube-api-qps. */
export const DEFAULT_CONTROLLER_QPS = 20;
