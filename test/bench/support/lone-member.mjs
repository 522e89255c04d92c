// Starts single etcd members on fixed ports, and builds their databases. Runs in the network namespace of a stack.
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { ETCD, scratch } from './etcdmark.mjs';

const PUTS_PER_TXN = 100;
const base64 = (text) => Buffer.from(text).toString('base64');
const keyAt = (index) => base64(`/registry/pods/namespace/workload-${String(index).padStart(26, '0')}`);
export const peerUrl = (id) => `http://127.0.0.1:${23800 + id}`;
export const tool = (name, ...words) => execa(join(dirname(ETCD), name), words);

export async function timeS(work) {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1000;
}

function cpuS(pid) {
  const readNs = (thread) => Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')[0]);
  return readdirSync(`/proc/${pid}/task`).reduce((total, thread) => total + readNs(thread), 0) / 1e9;
}

export async function measureCpuS(pid, work) {
  const beforeS = cpuS(pid);
  await work();
  return cpuS(pid) - beforeS;
}

/** `before` is a command that etcd runs under. */
export function startMember(directory, { id = 0, flags = [], before = [] } = {}) {
  const url = `http://127.0.0.1:${23790 + id}`;
  const [file, ...words] = [
    ...[...before, ETCD, `--name=m${id}`, `--data-dir=${directory}`, `--quota-backend-bytes=${2 ** 33}`],
    ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`, `--listen-peer-urls=${peerUrl(id)}`],
    ...[`--initial-advertise-peer-urls=${peerUrl(id)}`, `--initial-cluster=m${id}=${peerUrl(id)}`, ...flags],
  ];
  const log = join(scratch, `m${id}.log`);
  const child = execa(file, [...words, `--log-outputs=${log}`], { reject: false, forceKillAfterDelay: false });
  let exit;
  void child.then((result) => (exit = result));
  const call = async (path, body = {}) => {
    const response = await globalThis.fetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  };
  const until = async (request) => {
    while (!(await request().catch(() => false))) {
      if (exit) throw new Error(`etcd ended: ${exit.signal ?? exit.stderr + readFileSync(log, 'utf8').slice(-500)}`);
      await sleep(50);
    }
  };
  const put = () => call('kv/put', { key: base64('last'), value: base64('write') });
  return {
    ...{ url, call, put, pid: child.pid },
    untilWritable: () => until(put),
    untilCaughtUp: () => until(async () => (await call('kv/range', { key: base64('last'), serializable: true })).kvs),
    compact: async () => call('kv/compaction', { revision: (await put()).header.revision, physical: true }),
    stop: async (signal) => {
      child.kill(signal);
      await child;
    },
  };
}

/** Creates `data` and `backup.db` in `folder`, unless they exist, and returns the database's sizes. */
export async function buildDatabase(folder, { written, keys = written, valueBytes }) {
  const [data, sizes] = ['data', 'sizes.json'].map((name) => join(folder, name));
  if (existsSync(sizes)) return JSON.parse(readFileSync(sizes, 'utf8'));
  rmSync(data, { recursive: true, force: true });
  // As many puts between Raft snapshots as with etcd's default and one put per request.
  const flags = [`--snapshot-count=${10_000 / PUTS_PER_TXN}`];
  const writer = startMember(data, { flags });
  await writer.untilWritable();
  const value = randomBytes(valueBytes).toString('base64');
  for (let first = 0; first < written; first += PUTS_PER_TXN) {
    const success = Array.from({ length: PUTS_PER_TXN }, (_, i) => ({ requestPut: { key: keyAt(first + i), value } }));
    await writer.call('kv/txn', { success });
  }
  await writer.call('kv/deleterange', { key: keyAt(0), range_end: keyAt(written - keys) });
  await writer.compact();
  await writer.stop();
  // A start deletes old WAL files, and counts the free pages.
  const member = startMember(data, { flags });
  await member.untilWritable();
  await tool('etcdctl', `--endpoints=${member.url}`, 'snapshot', 'save', join(folder, 'backup.db'));
  const { dbSize, dbSizeInUse } = await member.call('maintenance/status');
  await member.stop();
  const database = { fileBytes: Number(dbSize), inUseBytes: Number(dbSizeInUse), keys };
  writeFileSync(sizes, JSON.stringify(database));
  return database;
}

/** Copies a data directory, and drops the copy from the page cache. */
export async function copyUncached(from, to) {
  await execa('cp', ['-a', from, to]);
  await execa('sync', ['-f', to]);
  await execa('find', [to, '-type', 'f', '-exec', 'dd', 'if={}', 'iflag=nocache', 'count=0', ';']);
}
