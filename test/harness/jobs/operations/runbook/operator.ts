/** A real cluster, and a person who pastes runbooks into a shell. */
import { mkdtempSync, rmSync } from 'node:fs';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { connectControl, type ControlClient } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget, type Target } from '../../../../../src/harness/measure/cluster/index.ts';
import { freePorts } from '../../../../../src/harness/measure/cluster/ports.ts';
import { runCli } from '../../../../support/cli.ts';
import { peerPath } from '../../../../support/peers.ts';

export interface Operator {
  readonly target: Target;
  readonly root: string;
  /** Connected to the first member, which no test loses. */
  readonly control: ControlClient;
  /** The text of a runbook. */
  readonly print: (...args: string[]) => Promise<string>;
  /** Rejects unless all lines succeed. */
  readonly shell: (text: string) => Promise<string>;
  /** Step by step. A line that starts etcd gets its own shell, as on another machine. `byHand` sees each step first. */
  readonly paste: (text: string, byHand?: (step: string) => Promise<unknown> | false) => Promise<void>;
  readonly start: (line: string) => void;
  /** Ends a member, whoever started it. */
  readonly kill: (name: string) => Promise<void>;
  /** A peer URL on a loopback address of its own, which stands for another machine. */
  readonly newPeerUrl: () => Promise<string>;
}

export async function withOperator(
  members: number,
  flags: readonly string[],
  use: (operator: Operator) => Promise<void>,
): Promise<void> {
  const root = mkdtempSync(join(tmpdir(), 'etcdmark-runbook-'));
  const target = await startTarget(
    { kind: 'etcd', binary: peerPath('etcd'), members, flags, dataRoot: root },
    { clock: realClock(), readyTimeoutMs: 90_000 },
  );
  const control = connectControl({ endpoints: target.endpoints.slice(0, 1), timeoutMs: 30_000, dialTimeoutMs: 30_000 });
  const env = { PATH: [dirname(peerPath('etcd')), dirname(peerPath('etcdctl')), process.env['PATH']].join(':') };
  const started = new Map<string, ChildProcess>();
  let machine = 1;
  const shell: Operator['shell'] = async (text) =>
    (await execa('bash', ['--norc', '-ec', text], { env, extendEnv: false, cwd: root, all: true })).all;
  const start: Operator['start'] = (line) => {
    started.set(/--name=(\S+)/.exec(line)![1]!, spawn('bash', ['-c', line], { env, stdio: 'ignore', detached: true }));
  };
  const kill: Operator['kill'] = async (name) => {
    const child = started.get(name);
    if (child === undefined) return target.faults!.kill(name);
    if (child.exitCode !== null || child.signalCode !== null) return;
    process.kill(-child.pid!, 'SIGKILL');
    await once(child, 'exit');
  };
  try {
    await use({
      target,
      root,
      control,
      shell,
      start,
      kill,
      print: async (...args) => {
        const { stdout, stderr, exitCode } = await runCli(['runbook', ...args, '--endpoints', target.endpoints[0]!]);
        if (exitCode !== 0) throw new Error(stderr);
        return stdout;
      },
      paste: async (text, byHand) => {
        for (const step of text.split('\n\n')) {
          await byHand?.(step);
          if (step.includes('&& etcd --name')) start(step);
          else await shell(step);
        }
      },
      newPeerUrl: async () => `http://127.0.0.${++machine}:${(await freePorts(1))[0]}`,
    });
  } finally {
    control.close();
    await Promise.all([...started.keys()].map(kill));
    await target.stop();
    rmSync(root, { recursive: true, force: true, maxRetries: 5 });
  }
}
