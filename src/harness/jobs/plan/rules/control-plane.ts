/** What kube-apiserver, kube-controller-manager and kube-scheduler use on one host, without operators. */
import { KIB, MIB } from '../../../../common/base/byte-units.ts';

/** Source of these two constants: `npm run bench -- plan-control-plane` with Kubernetes 1.34.3, fitted to 600, 2,400 and 6,000 pods of about 8 kB. */
const BASE_BYTES = 490 * MIB;
/** Includes a pod's share of its node, Deployment, ReplicaSet and events. */
const BYTES_PER_POD = 269 * KIB;

/** kube-apiserver's share of `controlPlaneBytes`. It was 65% at 600 pods, and 68% at the two larger sizes. */
export const APISERVER_SHARE = 0.68;

/** The peak memory. */
export function controlPlaneBytes(pods: number): number {
  return BASE_BYTES + BYTES_PER_POD * pods;
}

/** Source: `npm run bench -- plan-control-plane-cpu` with Kubernetes 1.34.3, under Jobs. */
const CPU_SECONDS_PER_WRITE = 3.6e-3;

/** The CPU use if one kube-apiserver takes every request. Several share them, so this gets no further margin. */
export function controlPlaneCpus(writesPerS: number): number {
  return CPU_SECONDS_PER_WRITE * writesPerS;
}
