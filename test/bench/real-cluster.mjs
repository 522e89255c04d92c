// Compares the verdicts of `probe` and `plan` with the etcd of a real Kubernetes control plane, on test volumes.
//
//   KUBERNETES=folder npm run bench -- real-cluster --record FOLDER [--nodes 200] [--pods 3000] [--only etcd,probe] [--planned | VOLUME...]
//   KUBERNETES=folder npm run bench -- real-cluster --record FOLDER --trace [--secrets 55000] [--rollouts 30] [--jobs 20] [--qps 100]
//
// KUBERNETES has kube-apiserver, kube-controller-manager, kube-scheduler, kubectl and kwok. Needs `npm run peers` (or ETCD=path), what
// support/slow-disk/README.md lists, and an idle machine. A VOLUME is such as SYNC_MS=0.4,IOPS=3000,BURST_S=1, and takes ten minutes.
// The cluster is aged once. It then runs for five minutes with rollouts, Jobs and a compaction. Its etcd misses if the p99 that Prometheus
// would show is 10 ms for WAL syncs or 100 ms for commits, or if a sync takes over a second. A second call measures only what is missing.
// --planned takes the volumes from the plan for a disk that saves up a second: its recommendation, and that with half the minimum of IOPS.
// --trace counts with strace what etcd writes to its database instead, and prints it beside the pattern of the probe.
//
// The published results are for Kubernetes 1.34.3, with 30 rollouts and 20 Jobs per minute (10 and 10 for 50 nodes). The probe gets the
// same --nodes and --pods. Its compaction model is fitted to traces of this control plane, so this is not an independent test of that
// model.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { changeBetween } from '../../dist/harness/measure/cluster/metrics/readings.js';
import { batchPages, commitPages, estimateCompaction } from '../../dist/harness/rules/disk/writes.js';
import { latencyFromBuckets } from '../../dist/harness/results/run/buckets.js';
import { commitsInTrace, STRACE } from './support/commits-in-trace.mjs';
import { etcdmark, scratch } from './support/etcdmark.mjs';
import { ageCluster, PRIORITY, watchCluster } from './support/real-cluster.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';

const NUMBERS = { nodes: 200, pods: 3000, secrets: 0, rollouts: 30, jobs: 20, qps: 100 };
const { values: args, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ...Object.fromEntries(
      Object.entries(NUMBERS).map(([name, usual]) => [name, { type: 'string', default: `${usual}` }]),
    ),
    record: { type: 'string', default: scratch },
    only: { type: 'string', default: 'etcd,probe' },
    trace: { type: 'boolean' },
    planned: { type: 'boolean' },
  },
});
const VOLUMES = [
  'SYNC_MS=0.1',
  'SYNC_MS=0.4,IOPS=3000,MIB_PER_S=125,BURST_S=1',
  'SYNC_MS=0.4,IOPS=240,MIB_PER_S=128,BURST_S=1',
  'SYNC_MS=6',
];
const INTERVAL_S = 300;
const LIMITS_MS = { wal: 10, commit: 100, longest: 1024 };

const [nodes, pods, secrets, rollouts, jobs, qps] = Object.keys(NUMBERS).map((name) => Number(args[name]));
const [size, load] = [
  { nodes, pods, secrets },
  { rollouts, jobs, qps },
];
const name = Object.values({ ...size, ...load }).join('-');
mkdirSync(args.record, { recursive: true });

async function recorded(what, measure) {
  const file = join(args.record, `${name}.${what}.json`);
  if (!existsSync(file) && measure) writeFileSync(file, JSON.stringify(await measure()));
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
}

async function watch(directory, before) {
  const aged = join(args.record, `${name}.aged`);
  await ageCluster(aged, size, load);
  return watchCluster({ aged, directory: join(directory, 'etcd'), before }, size, load);
}

function onVolume(volume, use) {
  const faults = Object.fromEntries(volume.split(',').map((fault) => fault.split('=')));
  setPriority(PRIORITY.etcd);
  return withSlowVolume(faults, (path) => (setPriority(0), use(path)));
}

const TRIALS = {
  async etcd(path) {
    const { first, last, writes } = await watch(path);
    const { walFsync, backendCommit, seconds, values } = changeBetween(first, last);
    const [walFsyncMs, backendCommitMs] = [walFsync, backendCommit].map(latencyFromBuckets);
    return { walFsyncMs, backendCommitMs, writesPerS: writes / seconds, ...values };
  },
  probe: (path) => etcdmark('probe', path, '--nodes', args.nodes, '--pods', args.pods),
};

async function compare(volume) {
  const results = [];
  for (const [trial, measure] of Object.entries(TRIALS)) {
    const isWanted = args.only.split(',').includes(trial);
    results.push(await recorded(`${volume}.${trial}`, isWanted && (() => onVolume(volume, measure))));
  }
  const [etcd, probe] = results;
  const cells = (one, verdict) =>
    one ? [verdict(), `${one.walFsyncMs.p99.toFixed(1)} / ${one.backendCommitMs.p99.toFixed(1)}`] : ['', ''];
  const misses = () =>
    etcd.walFsyncMs.p99 >= LIMITS_MS.wal ||
    etcd.backendCommitMs.p99 >= LIMITS_MS.commit ||
    etcd.walFsyncMs.max > LIMITS_MS.longest;
  const ofEtcd = cells(etcd, () => (misses() ? 'misses' : 'healthy'));
  const row = [volume, etcd?.writesPerS.toFixed(0), ...ofEtcd, etcd?.slowApplies, ...cells(probe, () => probe.verdict)];
  console.log(`| ${row.join(' | ')} |`);
  if (etcd && probe && probe.verdict !== (misses() ? 'fail' : 'pass')) process.exitCode = 1;
}

async function plannedVolumes() {
  const { order } = await etcdmark(
    'plan',
    '--nodes',
    args.nodes,
    '--pods',
    args.pods,
    '--months',
    '0',
    '--disk',
    'gp3',
  );
  return [order.iops, order.minimum.iops / 2].map(
    (iops) => `SYNC_MS=0.4,IOPS=${iops},MIB_PER_S=${order.mibPerS},BURST_S=1`,
  );
}

if (args.trace) {
  const traced = await recorded('trace', async () => {
    const file = join(scratch, 'trace');
    return commitsInTrace(file, await watch(scratch, [...STRACE, file]));
  });
  const { databaseBytes, compaction, compacting, usual } = traced;
  const size = estimateCompaction(databaseBytes, compaction.revisions / INTERVAL_S);
  const ours = Array.from(
    { length: size.batches + size.rewrites },
    (_, i) => commitPages(0).length + batchPages(size, i).length,
  );
  const figures = (writes) => `${writes.reduce((a, b) => a + b)} writes, at most ${Math.max(...writes)} in a commit`;
  console.log(`A file of ${Math.round(databaseBytes / 1e6)} MB, and a compaction of ${compaction.revisions} revisions`);
  console.log(`  etcd:  ${figures(compacting.map(([writes]) => writes))}\n  probe: ${figures(ours)}`);
  const large = usual.toSorted((a, b) => b[1] - a[1]).slice(0, usual.length / 10);
  const [writes, pages] = [0, 1].map((i) => large.reduce((sum, commit) => sum + commit[i], 0) / large.length);
  console.log(`The largest tenth of the other commits has ${pages.toFixed(0)} pages in ${writes.toFixed(1)} writes`);
} else {
  console.log(
    '| volume | writes/s | etcd | WAL / commit p99 | slow applies | probe | WAL / commit p99 |\n|-|-|-|-|-|-|-|',
  );
  const volumes = args.planned ? await plannedVolumes() : positionals.length > 0 ? positionals : VOLUMES;
  for (const volume of volumes) await compare(volume);
}
