// For server.mjs and compare.mjs: starts a server and its load generator, and reads the CPU time, memory and disk syncs of its
// members.
import { fork } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { connectControl } from '../../../dist/harness/measure/cluster/control/index.js';
import { httpGet, startTarget } from '../../../dist/harness/measure/cluster/index.js';
import { realClock } from '../../../dist/common/platform/clock.js';

const clock = realClock();
/** The same log size in memory for both servers, and enough quota. */
const FLAGS = ['--snapshot-count=10000', '--quota-backend-bytes=8589934592'];
/** A restart with the large store of the section `memory` takes long. */
const READY_MS = 180_000;
/** Clock ticks per second in /proc, the same on every Linux that Node supports. */
const TICKS_PER_SECOND = 100;

export const KINDS = ['ours', 'etcd'];

const SPECS = { ours: { kind: 'bundled' }, etcd: { kind: 'etcd', binary: 'etcd' } };

export async function startServer(kind, members) {
  const target = await startTarget({ ...SPECS[kind], members, flags: FLAGS }, { clock, readyTimeoutMs: READY_MS });
  const control = connectControl({ ...target.connection, timeoutMs: 120_000 });
  const leader = await leaderOf(target, control);
  const load = await startLoad(leader);
  return {
    kind,
    target,
    control,
    load,
    cpuSeconds: () => cpuSecondsOf(target),
    memory: () => memoryOf(target),
    /** Syncs of the write-ahead logs of all members since their start. */
    syncs: async () => sum(await Promise.all(target.members.map(syncsOf))),
    restart: async () => {
      await target.faults.terminate(target.members[0].name);
      const startMs = performance.now();
      await target.faults.restart(target.members[0].name);
      return (performance.now() - startMs) / 1000;
    },
    stop: async () => {
      load.stop();
      control.close();
      await target.stop();
    },
  };
}

/** Seconds from the start of new members to the first acknowledged write. */
export async function timeFirstWrite(kind, members) {
  const startMs = performance.now();
  const target = await startTarget({ ...SPECS[kind], members, flags: FLAGS }, { clock, readyTimeoutMs: READY_MS });
  const control = connectControl(target.connection);
  await control.put({ key: 'first' });
  const seconds = (performance.now() - startMs) / 1000;
  control.close();
  await target.stop();
  return seconds;
}

/** User and system time of all members since their start. */
export function cpuSecondsOf({ members }) {
  return sum(members.map(({ pid }) => processSeconds(pid)));
}

/** Memory of the largest member in bytes: resident set, its peak, and the part that belongs to no file. */
export function memoryOf({ members }) {
  const most = (name) => Math.max(...members.map(({ pid }) => statusOf(pid, name)));
  return { peak: most('VmHWM'), rss: most('VmRSS'), anonymous: most('RssAnon') };
}

/** The endpoint of the leader. */
export async function leaderOf(target, control) {
  for (const endpoint of target.endpoints) {
    const { leader, header } = await control.at(endpoint).status({});
    if (leader === header.memberId) return endpoint;
  }
  throw new Error('the cluster has no leader');
}

async function startLoad(endpoint) {
  const [host, port] = endpoint.split(':');
  const file = join(import.meta.dirname, 'server-load.mjs');
  const child = fork(file, [JSON.stringify({ host, port: Number(port) })], { execArgv: ['--max-semi-space-size=64'] });
  const answer = () =>
    new Promise((resolve, reject) => {
      const ended = (code) => reject(new Error(`the load generator exited with code ${code}`));
      child.once('exit', ended);
      child.once('message', (message) => {
        child.off('exit', ended);
        resolve(message);
      });
    });
  await answer();
  return {
    ask: (job, options = {}) => {
      child.send({ job, ...options });
      return answer();
    },
    stop: () => {
      if (child.connected) child.disconnect();
    },
  };
}

const sum = (values) => values.reduce((total, value) => total + value, 0);

function processSeconds(pid) {
  // The command name may contain spaces and parentheses, so the fields start after the last ')'.
  const fields = readFileSync(`/proc/${pid}/stat`, 'latin1')
    .replace(/^.*\) /s, '')
    .split(' ');
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

function statusOf(pid, name) {
  const [, kib] = new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'latin1'));
  return Number(kib) * 1024;
}

async function syncsOf({ metricsUrl }) {
  const { body } = await httpGet(`${metricsUrl}/metrics`, 5000, {});
  return Number(/^etcd_disk_wal_fsync_duration_seconds_count (\S+)$/m.exec(body)[1]);
}
