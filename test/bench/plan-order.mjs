// Runs a real etcd on a volume that has only the IOPS and the throughput that a plan orders.
//   npm run bench -- plan-order ETCD [NODES...]
//
// One member holds the objects of the plan, and takes its usual writes, its burst and a compaction every ten seconds. Then it is
// defragmented. The plan is for no growth, so it has no spare room. Needs etcd 3.6, what support/slow-disk/README.md lists, and an idle machine.
// Fails if a limit of etcd is missed, or the defragmentation takes more than twice the planned time.
import process from 'node:process';
import { realClock } from '../../dist/common/platform/clock.js';
import { connectControl } from '../../dist/harness/cluster/control/index.js';
import { startTarget } from '../../dist/harness/cluster/index.js';
import { plan } from '../../dist/harness/index.js';
import { formatBytes, formatMs } from '../../dist/harness/results/run/index.js';
import { runProfile } from '../../dist/harness/runner/run-profile.js';
import { parseProfile } from '../../dist/harness/workload/index.js';
import { withSlowVolume } from './support/slow-volume.mjs';

const clock = realClock();
const [binary = 'etcd', ...sizes] = process.argv.slice(2);

for (const nodes of sizes.length > 0 ? sizes.map(Number) : [50, 250, 1000]) {
  // With no disk to recommend, the times of the plan are those of the bare order.
  const planned = await plan({ nodes, months: 0, compactionInterval: '10s', disk: 'hdd' });
  const { iops, mibPerS, defragmentS } = planned.order;
  const { server, total, defragmentMs } = await withSlowVolume(
    { SYNC_MS: 0.3, IOPS: iops, MIB_PER_S: mibPerS },
    (path) => measure(planned, path),
  );
  const figures = [
    ['WAL fsync p99', server.walFsyncMs.p99, 10],
    ['commit p99', server.backendCommitMs.p99, 25],
    ['response p99', total.responseMs.p99, 150],
    ['defragmentation', defragmentMs, 2000 * defragmentS.value],
  ];
  console.log(
    `${nodes} nodes, ${iops} IOPS, ${mibPerS} MiB/s, ${formatBytes(server.dbSizeBytes)}, ${total.errors} errors`,
  );
  for (const [name, ms, limitMs] of figures)
    console.log(`  ${ms < limitMs ? '✓' : '✗'} ${name} ${formatMs(ms)}, limit ${formatMs(limitMs)}`);
  if (total.errors > 0 || !figures.every(([, ms, limitMs]) => ms < limitMs)) process.exitCode = 1;
}

async function measure(planned, dataRoot) {
  // The ordered memory holds the database. A virtual machine may drop it from the page cache all the same.
  const flags = [`--quota-backend-bytes=${planned.quotaBytes.value}`, '--memory-mlock'];
  const target = await startTarget({ kind: 'etcd', binary, members: 1, dataRoot, flags }, { clock });
  const control = connectControl({ ...target.connection, timeoutMs: 120_000 });
  try {
    const run = await runProfile({
      profile: profileOf(planned),
      target,
      clock,
      seed: 1,
      client: 'lean',
      leaveKeys: true,
    });
    if (!run.operations.compact?.completed) throw new Error('the load ended before a compaction');
    const startMs = clock.nowMs();
    await control.defragment({});
    return { ...run, defragmentMs: clock.nowMs() - startMs };
  } finally {
    control.close();
    await target.stop();
  }
}

function profileOf({ kinds, order, writesPerS }) {
  const objects = {};
  const sources = [
    { name: 'compactor', model: 'compact', pace: 'steady', arrivals: { kind: 'constant', rate: '6/min' } },
  ];
  for (const kind of kinds) {
    const [name, count] = [kind.name.split(' ')[0], Math.ceil(kind.count)];
    objects[name] = { resource: name, count, preload: count, size: `${kind.valueBytes}B`, entropy: 0.35 };
    const arrivals = { kind: 'poisson', rate: `${kind.writesPerS.toFixed(4)}/s` };
    if (kind.writesPerS > 0) sources.push({ name, model: 'update', object: name, pick: 'uniform', arrivals });
  }
  const phases = [
    { name: 'usual', kind: 'hold', duration: '6s' },
    { name: 'burst', kind: 'burst', duration: '15s', level: order.burstWritesPerS / writesPerS.value },
  ];
  return parseProfile(
    { schemaVersion: 1, name: 'order', description: 'The load of a plan', warmup: '3s', phases, objects, sources },
    'order',
  );
}
