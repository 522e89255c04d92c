/** Three real etcd members whose leader can be paused and whose peer links can be frozen. Elections are counted in their logs. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withControl } from '../../src/harness/measure/cluster/control/index.ts';
import { memberFlags, planMembers } from '../../src/harness/measure/cluster/spawned.ts';

export type Stall = 'pause' | 'freeze';
export type StallingCluster = Awaited<ReturnType<typeof startStallingCluster>>;

const portOf = (url: string) => Number(new URL(url).port);

interface Options {
  readonly binary: string;
  readonly electionMs: number;
  readonly rttMs?: number;
  /** A data directory for each member, which the caller removes. */
  readonly dataDirs?: readonly string[];
}

export async function startStallingCluster({ binary, electionMs, rttMs = 0, dataDirs }: Options) {
  const root = mkdtempSync(join(tmpdir(), 'etcdmark-stalling-'));
  const spec = { kind: 'etcd', binary: '', members: 3, linkRttMs: 0 } as const;
  const plans = await planMembers(spec, root, 'http');
  const sockets = new Set<Socket>();
  let thawed: Promise<unknown> = Promise.resolve();
  const delivered = () => (rttMs === 0 ? thawed : sleep(rttMs / 2).then(() => thawed));
  const forward = (from: Socket, to: Socket) => {
    sockets.add(from);
    from.on('data', (bytes) => void delivered().then(() => to.write(bytes)));
    from.on('error', () => undefined).on('close', () => void delivered().then(() => to.end()));
  };
  const proxies = plans.map(({ peerUrl, listenPeerUrl }) =>
    createServer({ noDelay: true }, (caller) => {
      const member = connect({ port: portOf(listenPeerUrl), host: '127.0.0.1', noDelay: true });
      forward(caller, member);
      forward(member, caller);
    }).listen(portOf(peerUrl), '127.0.0.1'),
  );
  const logs = plans.map(() => '');
  const start = (i: number) => {
    const flags = memberFlags(plans[i]!, plans, [`--election-timeout=${electionMs}`]);
    if (dataDirs) flags.push(`--data-dir=${dataDirs[i]}`);
    const child = spawn(binary, flags, { stdio: ['ignore', 'ignore', 'pipe'], env: {} });
    child.stderr.on('data', (chunk: Buffer) => (logs[i] += chunk.toString()));
    return { child, exited: once(child, 'exit') };
  };
  const members = plans.map((_, i) => start(i));
  const termsLed = () =>
    logs.map((log) => [...log.matchAll(/became leader at term (\d+)/g)].map(([, term]) => Number(term)));
  const leader = () => {
    const latest = termsLed().map((terms) => terms.at(-1) ?? 0);
    return members[latest.indexOf(Math.max(...latest))]!.child;
  };
  const isStarting = (log: string, i: number) =>
    !log.includes('ready to serve client requests') && members[i]!.child.exitCode === null;
  while (logs.some(isStarting)) await sleep(100);
  return {
    endpoints: plans.map(({ clientUrl }) => clientUrl).join(','),
    /** Includes the first election. */
    elections: () => termsLed().flat().length,
    async stall(kind: Stall, ms: number) {
      if (kind === 'freeze') return void (await (thawed = sleep(ms)));
      const paused = leader();
      paused.kill('SIGSTOP');
      await sleep(ms);
      paused.kill('SIGCONT');
    },
    /** Restarts one member after the other, and waits `gapMs` before each. */
    async restartAll(signal: NodeJS.Signals, gapMs: number) {
      for (const [i, { child, exited }] of members.entries()) {
        await sleep(gapMs);
        child.kill(signal);
        await exited;
        const { length } = logs[i]!;
        members[i] = start(i);
        while (isStarting(logs[i]!.slice(length), i)) await sleep(100);
      }
    },
    /** When each election was won, as Unix time in ms. Needs the JSON log of etcd 3.5 or later. */
    electedAtMs: () =>
      [...logs.join('').matchAll(/"ts":"([^"]+)".*became leader at term/g)].map(([, ts]) => Date.parse(ts!)),
    async moveLeader() {
      const from = plans[members.findIndex(({ child }) => child === leader())]!;
      await withControl({ endpoints: [new URL(from.clientUrl).host] }, async (control) => {
        const { members: listed } = await control.memberList({});
        await control.moveLeader({ targetId: listed.find(({ name }) => name !== from.name)!.id });
      });
    },
    async stop() {
      for (const { child } of members) child.kill('SIGKILL');
      await Promise.all(members.map(({ exited }) => exited));
      for (const socket of sockets) socket.destroy();
      for (const proxy of proxies) proxy.close();
      rmSync(root, { recursive: true, force: true });
    },
  };
}

/** Stalls the cluster for each of `lengthsMs` in turn, with `gapMs` in between, until `task` ends. */
export async function whileStalling<T>(
  cluster: StallingCluster,
  kind: Stall,
  lengthsMs: number[],
  gapMs: number,
  task: Promise<T>,
) {
  const ended = new AbortController();
  const stalls = (async () => {
    for (let i = 0; await sleep(gapMs, true, ended).catch(() => false); i++)
      await cluster.stall(kind, lengthsMs[i % lengthsMs.length]!);
  })();
  return task.finally(() => {
    ended.abort();
    return stalls;
  });
}
