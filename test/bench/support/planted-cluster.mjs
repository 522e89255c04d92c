// Three members of a real etcd in which a benchmark can plant causes. Needs root, loop devices and cgroup v1.
import { Buffer } from 'node:buffer';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createConnection, createServer } from 'node:net';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { connectControl } from '../../../dist/harness/measure/cluster/control/index.js';
import { httpGet } from '../../../dist/harness/measure/cluster/index.js';
import { freePorts } from '../../../dist/harness/measure/cluster/ports.js';

const newest = (name) => {
  const built = resolve(`dist/peers/3.6.18/${name}`);
  return process.env[name.toUpperCase()] ?? (existsSync(built) ? built : name);
};
export const ETCD = newest('etcd');
export const ETCDCTL = newest('etcdctl');
export const MEMORY = '/dev/shm';

/** Each undoes one step of starting the last cluster. The last one goes first. */
export const undo = [];

export async function stopCluster() {
  const steps = undo.splice(0).reverse();
  for (const step of steps) await Promise.resolve(step()).catch((error) => console.error(error));
}

let ending;
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => (ending ??= stopCluster().then(() => process.exit(1))));
}

/** Each member keeps its data in memory, on a loop device in memory (`hasDisk`), or below its entry of `parents`. */
export async function startCluster({ flags = [], hasDisk = false, parents = [] }) {
  const members = [];
  const ports = await freePorts(9);
  for (let i = 0; i < 3; i++) {
    const [client, peer, public_] = ports.slice(i * 3, i * 3 + 3);
    const root = mkdtempSync(join(parents[i] ?? MEMORY, 'etcdmark-planted-'));
    undo.push(() => rmSync(root, { recursive: true, force: true }));
    const directory = join(root, 'volume');
    mkdirSync(directory);
    let device;
    if (hasDisk && parents[i] === undefined) {
      const image = join(root, 'disk');
      execFileSync('truncate', ['-s', '900M', image]);
      execFileSync('mkfs.ext4', ['-q', '-E', 'lazy_itable_init=1,nodiscard', image]);
      const loop = execFileSync('losetup', ['-f', '--show', image]).toString().trim();
      undo.push(() => execFileSync('losetup', ['-d', loop]));
      execFileSync('mount', [loop, directory]);
      undo.push(() => execFileSync('umount', ['-l', directory]));
      device = readFileSync(`/sys/class/block/${loop.slice(5)}/dev`, 'utf8').trim();
    }
    const link = await delayingProxy(public_, peer);
    undo.push(() => link.close());
    members.push({
      name: `etcd-${i + 1}`,
      endpoint: `127.0.0.1:${client}`,
      peer,
      public_,
      directory,
      device,
      link,
      log: join(root, 'log'),
    });
  }
  const initial = members.map(({ name, public_ }) => `${name}=http://127.0.0.1:${public_}`).join(',');
  for (const member of members) {
    const log = openSync(member.log, 'w');
    undo.push(() => closeSync(log));
    const child = spawn(
      ETCD,
      [
        ['--name', member.name, '--data-dir', join(member.directory, 'etcd')],
        ['--listen-client-urls', `http://${member.endpoint}`, '--advertise-client-urls', `http://${member.endpoint}`],
        ['--listen-peer-urls', `http://127.0.0.1:${member.peer}`],
        ['--initial-advertise-peer-urls', `http://127.0.0.1:${member.public_}`],
        ['--initial-cluster', initial, ...flags],
      ].flat(),
      { stdio: ['ignore', log, log] },
    );
    const ended = new Promise((resolve) => child.once('exit', resolve));
    undo.push(async () => {
      child.kill('SIGKILL');
      await ended;
    });
    member.pid = child.pid;
  }
  const endpoints = members.map(({ endpoint }) => endpoint);
  for (const endpoint of endpoints) await healthy(endpoint);
  const control = connectControl({ endpoints });
  undo.push(() => control.close());
  let leader = members[0];
  const findLeader = async () => {
    for (const member of members) {
      const status = await control
        .at(member.endpoint)
        .status({}, { timeoutMs: 500 })
        .catch(() => undefined);
      if (status !== undefined && status.leader === status.header.memberId) leader = member;
    }
  };
  await findLeader();
  const looking = setInterval(() => void findLeader(), 1_000);
  undo.push(() => clearInterval(looking));
  const cluster = {
    members,
    endpoints,
    undo,
    control,
    leader: () => leader,
    async lead(member) {
      const { header } = await control.at(member.endpoint).status({});
      await findLeader();
      if (leader !== member) await control.at(leader.endpoint).moveLeader({ targetId: header.memberId });
      leader = member;
    },
    cgroup(controller, pid) {
      const group = `/sys/fs/cgroup/${controller}/etcdmark-planted-${process.pid}-${pid}`;
      mkdirSync(group, { recursive: true });
      undo.unshift(() => removeGroup(group));
      writeFileSync(`${group}/cgroup.procs`, String(pid));
      return group;
    },
    start(program, args) {
      const child = spawn(program, args, { stdio: 'ignore', detached: true });
      const ended = new Promise((resolve) => child.once('exit', resolve));
      undo.push(async () => {
        process.kill(-child.pid, 'SIGKILL');
        await ended;
      });
      return child;
    },
    async fill(bytes) {
      const value = Buffer.alloc(100_000, 'x');
      for (let i = 0; i * value.length < bytes; i++) await control.put({ key: `fill/${i}`, value });
    },
  };
  return cluster;
}

/** The kernel frees a group a moment after its last process has ended. */
async function removeGroup(group) {
  for (let i = 0; i < 100; i++) {
    if (spawnSync('rmdir', [group]).status === 0) return;
    await sleep(100);
  }
  throw new Error(`${group} cannot be removed`);
}

async function healthy(endpoint) {
  for (let i = 0; i < 400; i++) {
    const answer = await httpGet(`http://${endpoint}/health`, 1_000, {}).catch(() => undefined);
    if (answer?.body.includes('"true"')) return;
    await sleep(50);
  }
  throw new Error(`${endpoint} is not healthy`);
}

/** Forwards one port to another. What passes arrives `delayMs` later. */
function delayingProxy(from, to) {
  const link = { delayMs: 0 };
  const sockets = new Set();
  const server = createServer((near) => {
    const far = createConnection({ host: '127.0.0.1', port: to });
    for (const [one, other] of [
      [near, far],
      [far, near],
    ]) {
      sockets.add(one);
      one.setNoDelay(true);
      one.on('data', (bytes) => {
        if (link.delayMs === 0) other.write(bytes);
        else setTimeout(() => other.write(bytes), link.delayMs);
      });
      one.on('error', () => undefined);
      one.on('close', () => {
        sockets.delete(one);
        other.destroy();
      });
    }
  });
  link.close = () => {
    for (const socket of sockets) socket.destroy();
    return new Promise((resolve) => server.close(resolve));
  };
  return new Promise((resolve) => server.listen(from, '127.0.0.1', () => resolve(link)));
}
