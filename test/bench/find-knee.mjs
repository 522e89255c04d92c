// Measures how many CI jobs a limited volume carries, and runs a real etcd on a new such volume below and above that answer.
//
//   npm run bench -- find-knee [--etcd PATH] [--volumes iops,throughput] [--searches 3] [--factors 0.8,2] [--jobs ANSWER] [--run]
//
// A search takes up to ten minutes, and each etcd six. --run adds `run --find-knee` with etcd, which takes up to 30.
// Needs root, etcd 3.6 or later, and what support/stacks/README.md lists.
//
// etcd's load includes the probe's write bursts and a compaction of 290 s of history. Its p99 limits are 10 ms for WAL fsyncs, 100 ms
// for commits and 150 ms for requests. It runs with --memory-mlock, because a host that evicts the history delays requests by seconds.
// The probe compacts like an aged database, which takes longer than in this new etcd.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { parse, stringify } from 'yaml';
import { LIMITS_MS } from './support/etcd-health.mjs';
import { etcdmark } from './support/etcdmark.mjs';
import { etcdmarkOnStack } from './support/stacks.mjs';

const VOLUMES = {
  iops: { KIND: 'qemu', IOPS: 1000, BURST_IOPS: 1000 },
  throughput: { KIND: 'qemu', MIB_PER_S: 8, BURST_MIB_PER_S: 8 },
  'iops-no-burst': { KIND: 'qemu', IOPS: 800 },
  'credits-xfs': { KIND: 'qemu', IOPS: 700, BURST_IOPS: 3000, BURST_S: 15, FS: 'xfs' },
};

const { values: args } = parseArgs({
  options: {
    etcd: { type: 'string', default: process.env.ETCD ?? 'etcd' },
    volumes: { type: 'string', default: Object.keys(VOLUMES).join() },
    searches: { type: 'string', default: '1' },
    factors: { type: 'string', default: '0.8,2' },
    jobs: { type: 'string' },
    run: { type: 'boolean' },
  },
});

/** Five and a half minutes with the probe's writes: three times as many for 10 s per minute, and a compaction of the first 290 s. */
async function jobsProfile(jobs) {
  const shipped = parse(readFileSync(join(import.meta.dirname, '../../profiles/ci-200-jobs.yaml'), 'utf8'));
  const [pods, ...others] = shipped.sources;
  const { load } = await etcdmark('probe', `--jobs=${jobs}`, '--duration=1s', '--live-etcd-at-risk');
  const minutes = [1, 2, 3, 4, 5].flatMap((minute) => [
    { name: `steady-${minute}`, kind: 'hold', duration: '40s', level: 0 },
    { name: `burst-${minute}`, kind: 'burst', duration: '10s', level: 1 },
    { name: `recovery-${minute}`, kind: 'hold', duration: '10s', level: 0 },
  ]);
  const burst = { kind: 'poisson', rate: `${(2 / 3) * load.burstWritesPerS}/s` };
  const size = `${Math.round(load.bytesPerS / load.writesPerS)}B`;
  return {
    ...shipped,
    name: 'jobs-with-bursts',
    warmup: '0s',
    objects: { ...shipped.objects, burst: { resource: 'configmaps', count: 1000, size } },
    parameters: undefined,
    whenSet: undefined,
    phases: [...minutes, { name: 'compaction', kind: 'hold', duration: '30s', level: 0 }],
    sources: [
      { ...pods, events: 6, pace: 'steady', arrivals: { kind: 'poisson', rate: `${jobs / 20}/s` } },
      ...others,
      { name: 'burst', model: 'put', object: 'burst', pick: 'uniform', arrivals: burst },
      { name: 'compactor', model: 'compact', arrivals: { kind: 'recorded', offsets: ['290s', '300s'] } },
    ],
  };
}

async function runEtcd(volume, listArguments) {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-knee-'));
  // Some hosts evict idle pages. A compaction would then read the history from the volume, which the probe does not model.
  const flags = [
    `--etcd=${args.etcd}`,
    '--etcd-flag=--memory-mlock',
    '--members=1',
    `--output=${folder}`,
    '--data-root',
  ];
  return etcdmarkOnStack(volume, 'run', ...listArguments(folder), ...flags).finally(() =>
    rmSync(folder, { recursive: true }),
  );
}

function saveProfile(folder, profile) {
  const path = join(folder, 'jobs.yaml');
  writeFileSync(path, stringify(profile));
  return path;
}

for (const name of args.volumes.split(',')) {
  const answers = args.jobs ? [Number(args.jobs)] : [];
  while (answers.length < Number(args.searches)) {
    const { knee } = await etcdmarkOnStack(VOLUMES[name], 'probe', '--find-knee');
    console.log(`${name}: ${JSON.stringify(knee.headroom)}`);
    answers.push(knee.headroom.jobs);
  }
  if (Math.max(...answers) > 1.2 * Math.min(...answers)) process.exitCode = 1;
  if (args.run) {
    const quota = `--etcd-flag=--quota-backend-bytes=${8 * 2 ** 30}`;
    const { knee } = await runEtcd(VOLUMES[name], () => ['ci-200-jobs', '--jobs=100', '--find-knee', quota]);
    console.log(`${name}: run --find-knee: ${JSON.stringify(knee)}`);
    if (Math.abs(Math.log(knee.headroom.jobs / answers[0])) > Math.log(1.5)) process.exitCode = 1;
  }
  for (const factor of args.factors.split(',').filter(Boolean).map(Number)) {
    const jobs = Math.round(factor * answers[0]);
    const profile = await jobsProfile(jobs);
    const { server, total } = await runEtcd(VOLUMES[name], (folder) => [saveProfile(folder, profile)]);
    const compacted = `${Math.round(100 - (100 * server.dbInUseBytes) / server.dbSizeBytes)}% of the database compacted`;
    const p99sMs = [server.walFsyncMs, server.backendCommitMs, total.responseMs].map(({ p99 }) => p99);
    const isWithin = total.errors === 0 && p99sMs.every((ms, i) => ms < LIMITS_MS[i]);
    const figures = ['WAL', 'commits', 'requests'].map((label, i) => `${label} ${p99sMs[i].toFixed(1)} ms`).join(', ');
    console.log(
      `${name}: etcd with ${jobs} jobs is ${isWithin ? 'within its limits' : 'over a limit'}: p99 of ${figures}; ${compacted}`,
    );
    if (isWithin !== factor < 1) process.exitCode = 1;
  }
}
