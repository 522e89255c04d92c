// Checks that the pod of a finished Job takes about as much of a real control plane's memory as a plan counts for any pod.
//
//   KUBERNETES=folder npm run bench -- plan-finished-pods [--pods 600,4800]
//
// The folder has kube-apiserver, kube-controller-manager, kube-scheduler, kubectl and kwok. Needs Linux and `npm run peers` (or ETCD=path).
// Jobs with one pod of about 8 kB run on 50 nodes, and are not deleted. The growth of the peak resident memory between the two sizes
// must be within a factor of 1.5 of the estimate, which was fitted to running pods.
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { controlPlaneBytes } from '../../dist/harness/jobs/plan/rules/control-plane.js';
import { scratch } from './support/etcdmark.mjs';
import { CONTROL_PLANE, limitsOf, nthKeptJob, nthNode, peakMiBOf, withApiserver } from './support/real-cluster.mjs';

const NODES = 50;
const JOBS_AT_ONCE = 200;
const QPS = 200;
const REST_MS = 20_000;
const MAX_FACTOR = 1.5;
const JOBS = '/apis/batch/v1/namespaces/default/jobs';

const { values: args } = parseArgs({ options: { pods: { type: 'string', default: '600,4800' } } });
const [fewPods, manyPods] = args.pods.split(',').map(Number);
if (!(fewPods > 0 && manyPods > fewPods)) throw new Error('--pods takes two ascending numbers');

/** Returns the control plane's peak memory once these Jobs have finished. */
async function finishJobs(plane, from, to) {
  for (let first = from; first < to; first += JOBS_AT_ONCE) {
    const end = Math.min(to, first + JOBS_AT_ONCE);
    for (let i = first; i < end; i++) await plane.api.json('POST', JOBS, nthKeptJob(i));
    for (let i = first; i < end; i++) {
      const hasFinished = async () => (await plane.api.json('GET', `${JOBS}/job-${i}`)).status.succeeded === 1;
      await plane.until(`job-${i} has finished`, hasFinished, 600_000);
    }
  }
  await sleep(REST_MS);
  const peakMiB = CONTROL_PLANE.reduce((total, part) => total + peakMiBOf(plane.pidOf(part)), 0);
  console.log(`| ${to} | ${peakMiB.toFixed(0)} | ${(controlPlaneBytes(to) / 2 ** 20).toFixed(0)} |`);
  return peakMiB;
}

const options = { directory: join(scratch, 'etcd'), priority: { etcd: 0, kubernetes: 0 } };
await withApiserver(options, async ({ plane }) => {
  plane.startControllers(['--leader-elect=false', ...limitsOf(QPS)], ['--node-monitor-grace-period=1h']);
  plane.startKubelets();
  for (let i = 0; i < NODES; i++) await plane.api.json('POST', '/api/v1/nodes', nthNode(i));
  console.log('| finished pods | measured MiB | estimate |\n|-|-|-|');
  const fewMiB = await finishJobs(plane, 0, fewPods);
  const addedMiB = (await finishJobs(plane, fewPods, manyPods)) - fewMiB;
  const ratio = (controlPlaneBytes(manyPods) - controlPlaneBytes(fewPods)) / 2 ** 20 / addedMiB;
  console.log(`\nThe estimate per pod is ${ratio.toFixed(2)} times the measurement.`);
  if (Math.max(ratio, 1 / ratio) > MAX_FACTOR) process.exitCode = 1;
});
