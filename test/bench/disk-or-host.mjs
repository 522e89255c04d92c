// Probes five volumes whose latency is tied to the host's delays. A real etcd on the same volume, without the disturbance, is the judge.
//
//   npm run bench -- disk-or-host [--etcd PATH] [--cases image-pull,sleepy] [--record FILE.json.gz]
//
// Needs root, and what support/slow-disk/README.md and support/stacks/README.md list.
//
// Each probe takes 30 s. The probe's rules were developed on these cases.
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { clearInterval, setInterval } from 'node:timers';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';
import { execa } from 'execa';
import { probeResult } from '../../dist/harness/rules/disk/probe.result.js';
import { etcdHealth } from './support/etcd-health.mjs';
import { freezing, HOSTS, WITHOUT_SIGCONT } from './support/noisy-host.mjs';
import { withSlowVolume } from './support/slow-volume.mjs';
import { onStack, STACKS } from './support/stacks.mjs';

const DURATION_S = 30;
const MAIN = join(import.meta.dirname, '../../dist/main.js');
const RECORD = join(import.meta.dirname, 'support/record-probe.mjs');
const SLOW_NOW = join(tmpdir(), `etcdmark-slow-${process.pid}`);

const CASES = {
  'slow-while-frozen': {
    faults: { SLOW_SHARE: 1, SLOW_MS: 12, SLOW_IF_EXISTS: SLOW_NOW },
    noise: { disturb: freezing(25, 5, () => existsSync(SLOW_NOW)), detached: true },
  },
  'flush-holds-cpu': {
    faults: { SLOW_SHARE: 0.03, SLOW_MS: 40 },
    noise: { settings: { SLOW_HOLDS_CPU: 1 }, prefix: ['taskset', '-c', '0'] },
  },
  'image-pull': { stack: STACKS['qemu-tar'].settings, noise: { settings: { NEIGHBOR_GZIPS: 4 } } },
  sleepy: { faults: { WAKE_MS: 40, IDLE_MS: 110 }, nodes: 3 },
  'busy-cpus': { faults: {}, noise: { disturb: HOSTS['busy-cpus'], prefix: ['chrt', '--fifo', '1'] } },
};

function runOn({ faults, stack }, words, { settings, prefix = [], disturb, detached = false } = {}) {
  const [command, ...rest] = [...prefix, process.execPath, ...words];
  if (stack) return onStack({ ...stack, ...settings }, command, ...rest);
  return withSlowVolume({ SYNC_MS: 0.3, TMPDIR: '/dev/shm', ...faults, ...settings }, async (path) => {
    const child = execa(command, [...rest, path], { reject: false, detached, env: WITHOUT_SIGCONT });
    const [{ stdout, stderr }] = await Promise.all([child, disturb?.(child)]);
    if (stdout === '') throw new Error(stderr);
    return JSON.parse(stdout);
  });
}

const { values: args } = parseArgs({
  options: {
    etcd: { type: 'string', default: process.env.ETCD ?? 'etcd' },
    cases: { type: 'string', default: Object.keys(CASES).join() },
    record: { type: 'string' },
  },
});

const endSlowPeriod = () => rmSync(SLOW_NOW, { force: true });
const timer = setInterval(
  () => (Date.now() % 10_000 < 3000 ? writeFileSync(SLOW_NOW, '') : endSlowPeriod()),
  100,
).unref();
const recordings = {};
console.log(
  '| Case | etcd | WAL fsync p99 (ms) | Disk verdict | WAL fsync p99 (ms) | Cause | Next step |\n|-|-|-|-|-|-|-|',
);
for (const name of args.cases.split(',')) {
  const { nodes, noise } = CASES[name];
  const workload = nodes ? ['steady-state', `--nodes=${nodes}`] : ['ci-200-jobs'];
  const flags = [`--etcd=${args.etcd}`, '--members=1', `--duration=${DURATION_S}s`, '--json', '--quiet', '--data-root'];
  const { server, total } = await runOn(CASES[name], [MAIN, 'run', ...workload, ...flags]);
  const etcd = etcdHealth([server.walFsyncMs, server.backendCommitMs, total.responseMs], total.errors);
  const measured = await runOn(CASES[name], [RECORD, JSON.stringify({ durationS: DURATION_S, nodes })], noise);
  const { diskVerdict, checks, cause, next } = probeResult(measured);
  const p99Ms = checks.find(({ id }) => id === 'wal-fsync').measured;
  console.log(
    `| ${[name, etcd, server.walFsyncMs.p99.toFixed(1), diskVerdict, p99Ms.toFixed(1), cause, next].join(' | ')} |`,
  );
  if (diskVerdict === { misses: 'pass', healthy: 'fail' }[etcd]) process.exitCode = 1;
  recordings[name] = { etcd, measured };
}
clearInterval(timer);
endSlowPeriod();
if (args.record) writeFileSync(args.record, gzipSync(JSON.stringify(recordings)));
