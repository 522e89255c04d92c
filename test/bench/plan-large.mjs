// Holds the plan for 1,000 nodes against a real Kubernetes control plane, on a test volume with the recommended limits.
//   KUBERNETES=folder npm run bench -- plan-large
//
// The simulated nodes have 2,100 pods, and run for three minutes with rollouts, Jobs and a compaction. Takes five minutes, and needs what
// real-cluster needs. Fails if the WAL p99 reaches 10 ms or the commit p99 100 ms.
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { changeBetween } from '../../dist/harness/measure/cluster/metrics/readings.js';
import { latencyFromBuckets } from '../../dist/harness/results/run/buckets.js';
import { formatBytes } from '../../dist/harness/base/format/figures.js';
import { etcdmark } from './support/etcdmark.mjs';
import { fillCluster, limitsOf, withPlane } from './support/real-cluster.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';

const SIZE = { nodes: 1000, pods: 2100, secrets: 0 };

async function measure(cluster) {
  await fillCluster(cluster, SIZE);
  const [first, from] = [await cluster.read(), await cluster.revision()];
  const compaction = sleep(150_000).then(async () => cluster.compact(await cluster.revision()));
  await Promise.all([compaction, cluster.churn(3, { rollouts: 10, jobs: 10 })]);
  const last = await cluster.read();
  const { walFsync, backendCommit, seconds } = changeBetween(first, last);
  const [walMs, commitMs] = [walFsync, backendCommit].map((buckets) => latencyFromBuckets(buckets).p99);
  const writesPerS = ((await cluster.revision()) - from) / seconds;
  return { walMs, commitMs, writesPerS, fileBytes: last.values.dbSizeBytes };
}

const flags = [`--nodes=${SIZE.nodes}`, `--pods=${SIZE.pods}`, '--churn=40/min', '--event-ttl=7m'];
const plan = await etcdmark('plan', ...flags, '--months=0', '--disk=gp3');
const { iops, mibPerS } = plan.order;
const volume = { SYNC_MS: 0.4, IOPS: iops, MIB_PER_S: mibPerS, BURST_S: 1, SIZE: '20G' };
const { walMs, commitMs, writesPerS, fileBytes } = await withSlowVolume(volume, (path) =>
  withPlane({ directory: join(path, 'etcd'), flags: limitsOf(100) }, SIZE, measure),
);
console.log(`On ${iops} IOPS and ${mibPerS} MiB/s, real / planned:`);
console.log(`  writes a second ${writesPerS.toFixed(0)} / ${plan.writesPerS.value.toFixed(0)}`);
console.log(`  database ${formatBytes(fileBytes)} / ${formatBytes(plan.databaseBytes.value)}`);
console.log(`  WAL p99 ${walMs.toFixed(1)} ms, commit p99 ${commitMs.toFixed(1)} ms`);
if (walMs >= 10 || commitMs >= 100) process.exitCode = 1;
