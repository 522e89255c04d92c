// Holds the plans for 1,000 and for 4,000 nodes against a real etcd, on test volumes with the planned limits.
//   KUBERNETES=folder npm run bench -- plan-large [control-plane | etcd]
//
// control-plane: Kubernetes with 1,000 simulated nodes and 2,100 pods, for three minutes with rollouts, Jobs and a compaction.
// etcd: one member with the planned database and the steady load of 4,000 nodes, for 200 s with a compaction.
// Each takes six minutes, and needs what real-cluster needs. Fails if the WAL p99 reaches 10 ms or the commit p99 100 ms.
import { join } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { changeBetween } from '../../dist/harness/cluster/metrics/readings.js';
import { latencyOfBuckets } from '../../dist/harness/results/run/buckets.js';
import { formatBytes } from '../../dist/harness/results/run/index.js';
import { ETCD, etcdmark } from './support/etcdmark.mjs';
import { fillCluster, limitsOf, withPlane } from './support/real-cluster.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';

const SIZE = { nodes: 1000, pods: 2100, secrets: 0 };

const TRIALS = {
  'control-plane': {
    flags: [`--nodes=${SIZE.nodes}`, `--pods=${SIZE.pods}`, '--churn=40/min', '--event-ttl=7m'],
    measure: (path) =>
      withPlane({ directory: join(path, 'etcd'), flags: limitsOf(100) }, SIZE, async (cluster) => {
        await fillCluster(cluster, SIZE);
        const [first, from] = [await cluster.read(), await cluster.revision()];
        const compaction = sleep(150_000).then(async () => cluster.compact(await cluster.revision()));
        await Promise.all([compaction, cluster.churn(3, { rollouts: 10, jobs: 10 })]);
        const last = await cluster.read();
        const { walFsync, backendCommit, seconds } = changeBetween(first, last);
        const [walFsyncMs, backendCommitMs] = [walFsync, backendCommit].map(latencyOfBuckets);
        const writesPerS = ((await cluster.revision()) - from) / seconds;
        return { walFsyncMs, backendCommitMs, writesPerS, dbSizeBytes: last.values.dbSizeBytes };
      }),
  },
  etcd: {
    flags: ['--nodes=4000'],
    async measure(path, plan) {
      const size = `--database-size=${Math.round(plan.databaseBytes.value)}B`;
      const target = ['--etcd', ETCD, '--members=1', '--data-root', path];
      const run = await etcdmark('run', 'steady-state', '--nodes=4000', size, '--duration=200s', ...target);
      console.log(`the run: ${run.text} Response p99 ${run.total.responseMs.p99.toFixed(0)} ms`);
      const writes = Object.entries(run.operations).filter(([name]) => /^(create|update|delete) /.test(name));
      return { ...run.server, writesPerS: writes.reduce((sum, [, { ratePerS }]) => sum + ratePerS, 0) };
    },
  },
};

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(TRIALS)) {
  const { flags, measure } = TRIALS[name];
  const plan = await etcdmark('plan', ...flags, '--months=0', '--disk=gp3');
  const { iops, mibPerS } = plan.order;
  const volume = { SYNC_MS: 0.4, IOPS: iops, MIB_PER_S: mibPerS, BURST_S: 1, SIZE: '20G' };
  const { walFsyncMs, backendCommitMs, writesPerS, dbSizeBytes } = await withSlowVolume(volume, (path) =>
    measure(path, plan),
  );
  console.log(`${name} on ${iops} IOPS and ${mibPerS} MiB/s, real / planned:`);
  console.log(`  writes a second ${writesPerS.toFixed(0)} / ${plan.writesPerS.value.toFixed(0)}`);
  console.log(`  database ${formatBytes(dbSizeBytes)} / ${formatBytes(plan.databaseBytes.value)}`);
  console.log(`  WAL p99 ${walFsyncMs.p99.toFixed(1)} ms, commit p99 ${backendCommitMs.p99.toFixed(1)} ms`);
  if (walFsyncMs.p99 >= 10 || backendCommitMs.p99 >= 100) process.exitCode = 1;
}
