// Accepts volumes against plans, with a real etcd as the judge.
//
//   npm run bench -- plan-order [--nodes 1,50,300] [--only probe,etcd,halves] [--minutes 5]
//
// probe: a volume that is limited to the recommendation must pass `probe --plan`, and `plan --disk` must agree with it.
// etcd: one member with an aged database of the planned size must meet its limits there for five minutes, with a burst in each and one compaction.
// halves: with half the minimum of size, IOPS or throughput, the probe must fail and name that one.
// Needs `npm run peers` (or ETCD=path), what support/slow-disk/README.md lists, and an idle machine.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { plannedNeeds } from '../../dist/harness/capacity/index.js';
import { ETCD, etcdmark, scratch } from './support/etcdmark.mjs';
import { savedProfile } from './support/planned-profile.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';

const { values: args } = parseArgs({
  options: {
    nodes: { type: 'string', default: '1,50,300' },
    only: { type: 'string', default: 'probe,etcd,halves' },
    minutes: { type: 'string', default: '5' },
  },
});
const PLAN = join(scratch, 'plan.json');
const LIMITS_MS = [10, 25, 150];

function report(isRight, text) {
  console.log(`  ${isRight ? '✓' : '✗'} ${text}`);
  if (!isRight) process.exitCode = 1;
}

const onVolume = ({ sizeBytes, iops, mibPerS }, use) =>
  withSlowVolume({ SYNC_MS: 0.2, IOPS: iops, MIB_PER_S: mibPerS, SIZE: `${Math.floor(sizeBytes / 2 ** 20)}M` }, use);
const p99s = (latencies) => latencies.map(({ p99 }) => p99.toFixed(1)).join(' / ');

const TRIALS = {
  async probe({ nodes, recommended }) {
    const model = join(scratch, `${nodes}.json`);
    const probe = await onVolume(recommended, (path) => etcdmark('probe', path, '--plan', PLAN, '--save-model', model));
    const { verdict, reason, walFsyncMs, backendCommitMs, traits, durationS } = probe;
    const speed = `${Math.round(traits.iops)} IOPS, ${Math.round(traits.bytesPerS / 2 ** 20)} MiB/s`;
    report(
      verdict === 'pass',
      `probe: ${verdict} (${reason}) after ${Math.round(durationS)} s, WAL / commit ${p99s([walFsyncMs, backendCommitMs])} ms, ${speed}`,
    );
    const { disks } = await etcdmark('plan', '--nodes', nodes, '--disk', model);
    report(disks[0].verdict === verdict, `plan --disk: ${disks[0].verdict}`);
  },
  async etcd({ plan, recommended }) {
    const { writesPerS, burstWritesPerS, burstWalBytesPerS, databaseBytes } = plannedNeeds(plan);
    // The compaction begins after a quarter of the time, which is in a burst if that is one or five minutes.
    const phases = [...Array(Number(args.minutes)).keys()].flatMap((i) => [
      { name: `before-${i}`, kind: 'hold', duration: '10s' },
      { name: `burst-${i}`, kind: 'burst', duration: '10s', level: burstWritesPerS / writesPerS },
      { name: `after-${i}`, kind: 'hold', duration: '40s' },
    ]);
    const profile = savedProfile({ writesPerS, valueBytes: burstWalBytesPerS / burstWritesPerS, phases });
    // The planned memory holds the database. A virtual machine may drop it from the page cache all the same.
    const member = [
      '--etcd',
      ETCD,
      '--members',
      '1',
      '--etcd-flag=--memory-mlock',
      '--database-size',
      `${Math.ceil(databaseBytes)}B`,
    ];
    const { server, total } = await onVolume(recommended, (path) =>
      etcdmark('run', profile, ...member, '--data-root', path),
    );
    const latencies = [server.walFsyncMs, server.backendCommitMs, total.responseMs];
    const isMet = total.errors === 0 && latencies.every(({ p99 }, i) => p99 < LIMITS_MS[i]);
    report(isMet, `etcd: WAL / commit / response ${p99s(latencies)} ms, ${total.errors} errors`);
  },
  async halves({ plan, recommended }) {
    for (const [key, id] of Object.entries({ sizeBytes: 'size', iops: 'iops', mibPerS: 'throughput' })) {
      const volume = { ...recommended, [key]: plan.order.minimum[key] / 2 };
      const { verdict, reason } = await onVolume(volume, (path) =>
        etcdmark('probe', path, '--plan', PLAN, '--duration', '10s'),
      );
      report(verdict === 'fail' && reason === id, `half the ${id}: ${verdict} (${reason})`);
    }
  },
};

for (const nodes of args.nodes.split(',')) {
  const plan = await etcdmark('plan', '--nodes', nodes);
  writeFileSync(PLAN, JSON.stringify(plan));
  const { iops, mibPerS, minimum } = plan.order;
  console.log(`${nodes} nodes: ${iops} IOPS and ${mibPerS} MiB/s; minimum ${minimum.iops} and ${minimum.mibPerS}`);
  const recommended = { sizeBytes: plan.diskSizeBytes, iops, mibPerS };
  for (const trial of args.only.split(',')) await TRIALS[trial]({ nodes, plan, recommended });
}
