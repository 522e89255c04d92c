// Moves a large database between the bundled server and a real etcd by snapshots, and compares their hashes.
//   npm run bench -- snapshots [MEGABYTES]
//
// The default is 1000. Needs etcd in PATH or in $ETCD, with etcdutl or etcdctl beside it. Prints how long each step took, the
// memory of the bundled member, and the latency of another client's writes while the snapshot was taken.
import { execFileSync } from 'node:child_process';
import { createWriteStream, existsSync, mkdirSync, mkdtempSync, rmSync, rmdirSync, symlinkSync } from 'node:fs';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { realClock } from '../../dist/common/platform/clock.js';
import { connectControl } from '../../dist/harness/measure/cluster/control/index.js';
import { startTarget } from '../../dist/harness/measure/cluster/index.js';
import { memoryOf } from './support/server-target.mjs';

const megabytes = Number(process.argv[2] ?? 1000);
const etcd = process.env.ETCD ?? execFileSync('which', ['etcd'], { encoding: 'utf8' }).trim();
const tool = ['etcdutl', 'etcdctl'].map((name) => join(dirname(etcd), name)).find((file) => existsSync(file));
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-snapshots-'));
const clock = realClock();
const flags = [`--quota-backend-bytes=${8 * 2 ** 30}`];
const VALUE_BYTES = 10_000;
const WRITERS = 32;

/** Without the database, which is mapped into memory. The kernel takes those pages back when it needs them. */
const memoryMb = (target) => Math.round(memoryOf(target).anonymous / 1e6);
const quantile = (values, share) => values.sort((a, b) => a - b)[Math.floor(values.length * share)] ?? NaN;

async function timed(name, act) {
  const startMs = performance.now();
  const result = await act();
  console.log(`${name.padEnd(44)} ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
  return result;
}

async function writes(control, isOver) {
  const tookMs = [];
  while (!isOver()) {
    const startMs = performance.now();
    await control.put({ key: 'other', value: new Uint8Array(256) });
    tookMs.push(performance.now() - startMs);
  }
  return `p50 ${quantile(tookMs, 0.5).toFixed(1)} ms, p99 ${quantile(tookMs, 0.99).toFixed(1)} ms, ${tookMs.length} writes`;
}

async function save(target, path) {
  const control = connectControl({ ...target.connection, timeoutMs: 60_000 });
  const { header, hash } = await control.hashKV({});
  const file = createWriteStream(path);
  for await (const { blob } of await control.snapshot({})) if (!file.write(blob)) await once(file, 'drain');
  await new Promise((resolve) => file.end(resolve));
  control.close();
  return { revision: header.revision, hash };
}

async function hashAt(target, revision) {
  const control = connectControl({ ...target.connection, timeoutMs: 60_000 });
  const { hash } = await control.hashKV({ revision });
  control.close();
  return hash;
}

async function restoredBy(kind, path) {
  const prepare = async ({ dataDir, flags: own }) => {
    if (kind === 'bundled') {
      mkdirSync(join(dataDir, 'member/snap'), { recursive: true });
      symlinkSync(path, join(dataDir, 'member/snap/db'));
      return;
    }
    rmdirSync(dataDir);
    const wanted = own.filter((flag) => /^--(name|initial-cluster|initial-advertise-peer-urls)=/.test(flag));
    const env = { PATH: process.env.PATH, ETCDCTL_API: '3' };
    execFileSync(tool, ['snapshot', 'restore', path, `--data-dir=${dataDir}`, ...wanted], { env, stdio: 'ignore' });
  };
  const spec = kind === 'bundled' ? { kind } : { kind, binary: etcd };
  return startTarget({ ...spec, members: 1, flags, dataRoot: folder }, { clock, prepare, readyTimeoutMs: 300_000 });
}

const targets = [];
try {
  const source = await startTarget(
    { kind: 'bundled', members: 1, flags, dataRoot: folder },
    { clock, readyTimeoutMs: 300_000 },
  );
  targets.push(source);
  const control = connectControl({ ...source.connection, timeoutMs: 60_000 });
  await timed(`fill the bundled server with ${megabytes} MB`, async () => {
    let next = 0;
    const value = Uint8Array.from({ length: VALUE_BYTES }, (_, i) => i * 7);
    const fill = async () => {
      while (next < (megabytes * 1e6) / VALUE_BYTES) await control.put({ key: `key-${next++}`, value });
    };
    await Promise.all(Array.from({ length: WRITERS }, fill));
  });
  let isOver = false;
  const until = clock.nowMs() + 3000;
  console.log(`writes before the snapshot: ${await writes(control, () => clock.nowMs() > until)}`);
  const beforeMb = memoryMb(source);
  let mostMb = beforeMb;
  const timer = setInterval(() => (mostMb = Math.max(mostMb, memoryMb(source))), 50);
  const others = writes(control, () => isOver);
  const first = await timed('save a snapshot', () => save(source, join(folder, 'bundled.db')));
  isOver = true;
  console.log(`writes meanwhile: ${await others}`);
  clearInterval(timer);
  console.log(`memory of the member: ${beforeMb} MB before, at most ${mostMb} MB meanwhile`);
  control.close();

  const real = await timed('restore it into etcd', () => restoredBy('etcd', join(folder, 'bundled.db')));
  targets.push(real);
  const inEtcd = await hashAt(real, first.revision);
  const second = await timed('save a snapshot of etcd', () => save(real, join(folder, 'etcd.db')));
  const back = await timed('restore it into the bundled server', () => restoredBy('bundled', join(folder, 'etcd.db')));
  targets.push(back);
  const inBundled = await hashAt(back, second.revision);
  const isEqual = first.hash === inEtcd && second.hash === inBundled;
  console.log(`hashes ${isEqual ? 'are equal' : 'DIFFER'}: ${first.hash} ${inEtcd}, ${second.hash} ${inBundled}`);
  if (!isEqual) process.exitCode = 1;
} finally {
  await Promise.all(targets.map((target) => target.stop()));
  rmSync(folder, { recursive: true, force: true });
}
