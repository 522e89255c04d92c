// Measures the memory of a real Kubernetes control plane as it grows, fits a line to all sizes but the last, and checks the last.
//
//   KUBERNETES=folder npm run bench -- plan-control-plane [--pods 600,2400,6000,9000]
//
// The folder has kube-apiserver, kube-controller-manager, kube-scheduler, kubectl and kwok. Needs Linux and `npm run peers` (or ETCD=path).
// One cluster grows in steps, with 30 pods of about 8 kB per node, in Deployments of ten. When all pods of a step are available, and
// 20 s more have passed, the peak resident memory of each component is read. The line must predict the last size within 20 %.
// The constants of src/harness/jobs/plan/rules/control-plane.ts come from this line.
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { scratch } from './support/etcdmark.mjs';
import { appWith, CONTROL_PLANE, limitsOf, nthNode, peakMiBOf, withApiserver } from './support/real-cluster.mjs';

const PODS_PER_NODE = 30;
const REPLICAS = 10;
const QPS = 100;
const REST_MS = 20_000;
const TOLERANCE = 0.2;
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';

const { values: args } = parseArgs({ options: { pods: { type: 'string', default: '600,2400,6000,9000' } } });
const sizes = args.pods.split(',').map(Number);
if (sizes.length < 3 || !sizes.every((pods, i) => pods % PODS_PER_NODE === 0 && pods > (sizes[i - 1] ?? 0)))
  throw new Error(`--pods takes three or more ascending multiples of ${PODS_PER_NODE}`);

const sum = (values) => values.reduce((a, b) => a + b);

/** Least squares. */
function fit(steps) {
  const [pods, mib] = ['pods', 'totalMiB'].map((name) => sum(steps.map((step) => step[name])) / steps.length);
  const perPodMiB =
    sum(steps.map((step) => (step.pods - pods) * (step.totalMiB - mib))) /
    sum(steps.map((step) => (step.pods - pods) ** 2));
  return { baseMiB: mib - perPodMiB * pods, perPodMiB };
}

async function grow(plane, fromPods, toPods) {
  for (let i = fromPods / PODS_PER_NODE; i < toPods / PODS_PER_NODE; i++)
    await plane.api.json('POST', '/api/v1/nodes', nthNode(i));
  for (let i = fromPods / REPLICAS; i < toPods / REPLICAS; i++)
    await plane.api.json('POST', DEPLOYMENTS, appWith(REPLICAS)(i));
  // One at a time, because a list would add to kube-apiserver's peak.
  for (let i = fromPods / REPLICAS; i < toPods / REPLICAS; i++) {
    const isAvailable = async () =>
      (await plane.api.json('GET', `${DEPLOYMENTS}/app-${i}`)).status.availableReplicas === REPLICAS;
    await plane.until(`app-${i} is available`, isAvailable, 600_000);
  }
  await sleep(REST_MS);
}

const options = { directory: join(scratch, 'etcd'), priority: { etcd: 0, kubernetes: 0 } };
await withApiserver(options, async ({ plane }) => {
  // On a busy host, late Leases would mark pods as not ready, and kwok never restores them.
  plane.startControllers(['--leader-elect=false', ...limitsOf(QPS)], ['--node-monitor-grace-period=1h']);
  plane.startKubelets();
  console.log(`| pods | ${CONTROL_PLANE.join(' | ')} | total MiB | line |\n|-|-|-|-|-|-|`);
  const steps = [];
  for (const pods of sizes) {
    const line = pods === sizes.at(-1) ? fit(steps) : undefined;
    const predictedMiB = line && line.baseMiB + line.perPodMiB * pods;
    await grow(plane, steps.at(-1)?.pods ?? 0, pods);
    const peaksMiB = CONTROL_PLANE.map((part) => peakMiBOf(plane.pidOf(part)));
    const totalMiB = sum(peaksMiB);
    steps.push({ pods, totalMiB });
    console.log(`| ${[pods, ...peaksMiB, totalMiB, predictedMiB].map((cell) => cell?.toFixed(0)).join(' | ')} |`);
    if (line === undefined) continue;
    console.log(`\nThe line is ${line.baseMiB.toFixed(0)} MiB plus ${(line.perPodMiB * 1024).toFixed(0)} KiB per pod.`);
    if (Math.abs(predictedMiB / totalMiB - 1) > TOLERANCE) process.exitCode = 1;
  }
});
