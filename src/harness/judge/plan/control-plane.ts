/**
 * The peak memory of kube-apiserver, kube-controller-manager and kube-scheduler on one host, without operators.
 * Source: `npm run bench -- plan-control-plane` with Kubernetes 1.34.3, fitted to 600, 2,400 and 6,000 pods of about 8 kB.
 */
import { KIB, MIB } from '../../../common/base/byte-units.ts';

const BASE_BYTES = 490 * MIB;
/** Includes a pod's share of its node, Deployment, ReplicaSet and events. */
const BYTES_PER_POD = 269 * KIB;

/** kube-apiserver's share of `controlPlaneBytes`. It was 65% at 600 pods, and 68% at the two larger sizes. */
export const APISERVER_SHARE = 0.68;

export function controlPlaneBytes(pods: number): number {
  return BASE_BYTES + BYTES_PER_POD * pods;
}
