// Measures the CPU time per write of a real Kubernetes control plane under Jobs, and checks it on three other loads.
//
//   KUBERNETES=folder npm run bench -- plan-control-plane-cpu
//
// The folder has kube-apiserver, kube-controller-manager, kube-scheduler, kubectl and kwok. Needs Linux, `npm run peers` (or ETCD=path),
// and an idle host for five minutes. Each load creates objects at a steady rate on 200 nodes. The CPU time of the three components is
// divided by the growth of etcd's revision. The cost under Jobs must predict each other load within a factor of 1.5.
// The constant of src/harness/jobs/plan/rules/control-plane.ts is that cost.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { scratch } from './support/etcdmark.mjs';
import { appWith, limitsOf, nthJob, nthNode, withApiserver } from './support/real-cluster.mjs';

const PARTS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
const NODES = 200;
const QPS = 300;
const WARM_UP_S = 10;
const MEASURED_S = 30;
const MAX_FACTOR = 1.5;
const TICKS_PER_S = 100;

const nthEvent = (i) => ({
  metadata: { name: `event-${i}` },
  involvedObject: { kind: 'Pod', namespace: 'default', name: `pod-${i}` },
  reason: 'BackOff',
  message: 'Back-off restarting failed container',
});
const jobs = (perS) => ({ name: 'Jobs', perS, path: '/apis/batch/v1/namespaces/default/jobs', make: nthJob });
const FITTED = [jobs(4), jobs(8), jobs(16)];
const HELD_OUT = [
  { name: 'Node Leases only', perS: 0 },
  { name: 'Events', perS: 200, path: '/api/v1/namespaces/default/events', make: nthEvent },
  { name: 'Deployments', perS: 5, path: '/apis/apps/v1/namespaces/default/deployments', make: appWith(3) },
];

const sum = (values) => values.reduce((a, b) => a + b);
function cpuSecondsOf(pid) {
  const [userTicks, systemTicks] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ').slice(13, 15).map(Number);
  return (userTicks + systemTicks) / TICKS_PER_S;
}

let created = 0;
async function drive(plane, { perS, path, make }, seconds) {
  const startMs = Date.now();
  const requests = [];
  for (let i = 0; i < perS * seconds; i++) {
    await sleep(Math.max(0, startMs + (1000 * i) / perS - Date.now()));
    requests.push(plane.api.json('POST', path, make(created++)));
  }
  await Promise.all([...requests, sleep(Math.max(0, startMs + 1000 * seconds - Date.now()))]);
}

async function measure({ plane, control }, load) {
  const read = async () => ({
    cpuS: sum(PARTS.map((part) => cpuSecondsOf(plane.pidOf(part)))),
    revision: Number((await control.status({})).header.revision),
  });
  await drive(plane, load, WARM_UP_S);
  const before = await read();
  await drive(plane, load, MEASURED_S);
  const after = await read();
  return {
    ...load,
    cpus: (after.cpuS - before.cpuS) / MEASURED_S,
    writesPerS: (after.revision - before.revision) / MEASURED_S,
  };
}

const options = { directory: join(scratch, 'etcd'), priority: { etcd: 0, kubernetes: 0 } };
await withApiserver(options, async (started) => {
  const { plane } = started;
  plane.startControllers(['--leader-elect=false', ...limitsOf(QPS)], ['--node-monitor-grace-period=1h']);
  plane.startKubelets();
  for (let i = 0; i < NODES; i++) await plane.api.json('POST', '/api/v1/nodes', nthNode(i));
  const results = [];
  for (const load of [...FITTED, ...HELD_OUT]) results.push(await measure(started, load));
  const fitted = results.slice(0, FITTED.length);
  const cpuSPerWrite = sum(fitted.map(({ cpus }) => cpus)) / sum(fitted.map(({ writesPerS }) => writesPerS));
  console.log('| load | created/s | writes/s | CPUs | estimate / measured |\n|-|-|-|-|-|');
  for (const { name, perS, writesPerS, cpus } of results) {
    const ratio = (cpuSPerWrite * writesPerS) / cpus;
    console.log(`| ${name} | ${perS} | ${writesPerS.toFixed(0)} | ${cpus.toFixed(2)} | ${ratio.toFixed(2)} |`);
    if (Math.max(ratio, 1 / ratio) > MAX_FACTOR) process.exitCode = 1;
  }
  console.log(`\nA write takes ${(1000 * cpuSPerWrite).toFixed(1)} ms of CPU time.`);
});
