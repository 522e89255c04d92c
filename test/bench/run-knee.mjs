// Runs `run --find-knee` against a real etcd with a planted limit, and checks its answer and its cause.
//
//   npm run bench -- run-knee [--limits disk,cpu,rtt] [--factors 0.8,1.5] [--rates 10,100,1000] [--duration 60s]
//
// A separate run must meet the SLO at each factor below 1, and miss it at the others. --rates searches once for each
// `--set rate`, and prints the spread. Needs root, loop devices, cgroup v1 and an etcd 3.6 (ETCD=path).
import { writeFileSync } from 'node:fs';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { etcdmark } from './support/etcdmark.mjs';
import { startCluster, stopCluster } from './support/planted-cluster.mjs';

/** Low limits need little CPU, so that the host is not the bottleneck. */
const LIMITS = {
  disk: {
    bottleneck: 'disk-throughput',
    hasDisk: true,
    sloMs: 250,
    set: ['reads=0', 'keys=200', 'value-size=8KiB'],
    plant: (cluster, { pid, device }) =>
      writeFileSync(`${cluster.cgroup('blkio', pid)}/blkio.throttle.write_bps_device`, `${device} ${3 * 2 ** 20}`),
  },
  cpu: {
    bottleneck: 'cpu-limit',
    sloMs: 300,
    set: ['keys=500'],
    plant: (cluster, { pid }) => writeFileSync(`${cluster.cgroup('cpu', pid)}/cpu.cfs_quota_us`, '12000'),
  },
  rtt: {
    bottleneck: 'peer-rtt',
    sloMs: 250,
    set: ['reads=0', 'keys=200', 'clients=4'],
    plant: (_, { link }) => (link.delayMs = 20),
  },
};

const { values: args } = parseArgs({
  options: {
    limits: { type: 'string', default: Object.keys(LIMITS).join() },
    factors: { type: 'string', default: '0.8,1.5' },
    rates: { type: 'string', default: '' },
    duration: { type: 'string', default: '60s' },
  },
});

/** Every command gets a new cluster. */
async function run({ sloMs, set, hasDisk, plant }, ...words) {
  try {
    const cluster = await startCluster({ hasDisk });
    for (const member of cluster.members) plant(cluster, member);
    const load = ['mixed-read-write', ...set.map((one) => `--set=${one}`), `--slo=p99<${sloMs}ms`];
    return await etcdmark('run', ...load, `--endpoints=${cluster.endpoints}`, ...words);
  } finally {
    await stopCluster();
  }
}

function check(isRight, text) {
  console.log(`${isRight ? 'right' : 'WRONG'} ${text}`);
  if (!isRight) process.exitCode = 1;
}

for (const name of args.limits.split(',')) {
  const limit = LIMITS[name];
  const answers = [];
  for (const rate of args.rates.split(',')) {
    const { knee } = await run(limit, '--find-knee', ...(rate ? [`--set=rate=${rate}`] : []));
    const cause = knee.bottleneck ?? knee.headroom.limit;
    const trials = knee.points.map(({ ratePerS, p99Ms }) => `${Math.round(ratePerS)}/s ${Math.round(p99Ms)} ms`);
    check(cause === limit.bottleneck, `${name}: ${Math.round(knee.maxRatePerS)}/s, ${cause} (${trials.join(', ')})`);
    answers.push(knee.maxRatePerS);
  }
  if (answers.length > 1) console.log(`${name}: max/min ${(Math.max(...answers) / Math.min(...answers)).toFixed(2)}`);
  for (const factor of args.factors.split(',').filter(Boolean).map(Number)) {
    const rate = Math.round(factor * answers[0]);
    const { total } = await run(limit, `--set=rate=${rate}`, `--duration=${args.duration}`);
    const isMet = total.errors === 0 && total.responseMs.p99 < limit.sloMs;
    check(isMet === factor < 1, `${name}: p99 ${Math.round(total.responseMs.p99)} ms at ${factor}× (${rate}/s)`);
  }
}
