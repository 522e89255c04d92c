/** A real etcd cluster on a small volume, with a user's data. Only etcd's own tools reach it, so it can judge etcdmark. */
import { type ChildProcess, spawn } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { vi } from 'vitest';
import { freePorts } from '../../../../../src/harness/measure/cluster/ports.ts';
import { peerPath } from '../../../../support/peers.ts';
import { SmallVolume } from '../../../../support/small-volume.ts';

const MIB = 2 ** 20;
const MAIN = join(import.meta.dirname, '../../../../../dist/main.js');
const PATIENCE = { timeout: 60_000, interval: 100 };

export interface WorldShape {
  readonly members: number;
  readonly quotaMiB: number;
  readonly storedMiB: number;
  /** On the one volume of all members, after they have stored the user's data. */
  readonly freeMiB: number;
}

export class World implements AsyncDisposable {
  /** Outside the tests' temporary directory, in which etcdmark protects no etcd. */
  readonly root = mkdtempSync('/dev/shm/etcdmark-world-');
  readonly volume = new SmallVolume(join(this.root, 'volume'), 4_096);
  readonly backup = join(this.root, 'backup.db');
  endpoints = '';
  private flags: string[][] = [];
  private members: ChildProcess[] = [];

  async create({ members, quotaMiB, storedMiB, freeMiB }: WorldShape): Promise<void> {
    const urls = (await freePorts(2 * members)).map((port) => `http://127.0.0.1:${port}`);
    const [clients, peers] = [urls.slice(0, members), urls.slice(members)];
    this.endpoints = clients.join();
    this.flags = clients.map((client, i) => [
      ...[`--name=m${i}`, `--data-dir=${this.volume.path}/m${i}`, `--quota-backend-bytes=${quotaMiB * MIB}`],
      ...[`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`],
      ...[`--listen-peer-urls=${peers[i]}`, `--initial-advertise-peer-urls=${peers[i]}`],
      `--initial-cluster=${peers.map((peer, j) => `m${j}=${peer}`).join()}`,
    ]);
    await this.start();
    const lease = (await this.etcdctl('lease grant 3600')).split(' ')[1];
    await this.etcdctl(`put --lease ${lease} /user/leased`, 'value');
    // Each commit copies the last values, so larger ones would fill a small quota by themselves.
    const valueBytes = Math.min(1_000_000, quotaMiB * 8_000);
    for (let i = 0; i * valueBytes < storedMiB * MIB; i++) await this.put(`/user/${i}`, valueBytes);
    await execa(peerPath('etcdctl'), ['--endpoints', clients[0], 'snapshot', 'save', this.backup]);
    mkdirSync(join(this.volume.path, 'tmp'));
    this.volume.resize(4_096 - Math.floor(this.freeMiB()) + freeMiB);
  }

  freeMiB(): number {
    const { bavail, bsize } = statfsSync(this.volume.path);
    return (bavail * bsize) / MIB;
  }

  /** Runs a command as a user would on this host. Its temporary files go to the members' volume. */
  etcdmark(command: string, launcher: string[] = []) {
    const words = { ENDPOINTS: this.endpoints, VOLUME: this.volume.path, BACKUP: this.backup };
    const args = command.split(' ').map((word) => words[word] ?? word);
    const env = { TMPDIR: join(this.volume.path, 'tmp') };
    return execa('env', [...launcher, process.execPath, MAIN, ...args], {
      cwd: this.root,
      env,
      reject: false,
      all: true,
    });
  }

  /** Another client, which writes `mib` within a few seconds. */
  async write(mib: number): Promise<void> {
    for (let i = 0; i < 20; i++) {
      await vi.waitFor(() => this.put('/other', Math.floor((mib * MIB) / 20)), PATIENCE);
      await sleep(200);
    }
  }

  /** The user's keys with their values, revisions and leases, and all leases of the cluster. */
  async readUserData() {
    const { kvs } = JSON.parse(await this.etcdctl('get --prefix /user/ --write-out json'));
    return {
      kvs: kvs.map((kv) => ({ ...kv, value: hash('sha256', kv.value) })),
      leases: await this.etcdctl('lease list'),
    };
  }

  /** etcd checks its quota at a write, against the size at the last commit. A snapshot forces a commit. */
  async readHealth() {
    for (const endpoint of this.endpoints.split(','))
      await execa(peerPath('etcdctl'), ['--endpoints', endpoint, 'snapshot', 'save', `${this.backup}.new`], {
        reject: false,
        timeout: 30_000,
      });
    const exited = this.members.filter(({ exitCode, signalCode }) => (exitCode ?? signalCode) !== null).length;
    const put = await this.etcdctl('put /other', 'value').catch((error) => error.stderr);
    return { exited, put, alarms: await this.etcdctl('alarm list').catch((error) => error.stderr) };
  }

  async restart(): Promise<void> {
    await this.kill();
    await this.start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    this.volume.close();
    rmSync(this.root, { recursive: true, force: true });
  }

  /** Uses etcd's HTTP gateway, which is much cheaper than starting etcdctl. */
  private async put(key: string, bytes: number): Promise<void> {
    const body = JSON.stringify({ key: btoa(key), value: randomBytes(bytes).toString('base64') });
    const response = await fetch(`${this.endpoints.split(',')[0]}/v3/kv/put`, { method: 'POST', body });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
  }

  private async etcdctl(command: string, input = ''): Promise<string> {
    const args = ['--endpoints', this.endpoints, '--command-timeout=30s', ...command.split(' ')];
    return (await execa(peerPath('etcdctl'), args, { input, maxBuffer: 500 * MIB })).stdout;
  }

  private async start(): Promise<void> {
    this.members = this.flags.map((flags) => spawn(peerPath('etcd'), flags, { stdio: 'ignore' }));
    await vi.waitFor(() => this.etcdctl('endpoint health'), PATIENCE);
  }

  private async kill(): Promise<void> {
    const running = this.members.filter((member) => member.kill('SIGKILL'));
    await Promise.all(running.map((member) => once(member, 'exit')));
  }
}
