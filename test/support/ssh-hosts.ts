/** "Hosts" for ssh: a real sshd on the loopback interface, with its own keys, and names for it in its own ssh configuration. */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { delimiter, join } from 'node:path';
import { ARE_PEERS_REQUIRED } from './peers.ts';

const SSHD = '/usr/sbin/sshd';
/** The variables that make own-processes.cjs apply to an SSH session. */
const ISOLATION = ['NODE_OPTIONS', 'TEST_OWNER_PROCESS'];

export const hasSshd = ARE_PEERS_REQUIRED || existsSync(SSHD);

export interface SshHosts {
  /** Variables for a process whose `ssh` knows the names. */
  readonly env: Record<string, string>;
  readonly folder: string;
  stop(): Promise<void>;
}

/** Makes `names` known to ssh. `refused` get a port where nobody listens. */
export async function startSshHosts(names: readonly string[], refused: readonly string[] = []): Promise<SshHosts> {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-ssh-'));
  const at = (name: string): string => join(folder, name);
  const [port, closedPort] = [await freePort(), await freePort()];
  for (const key of ['host', 'user']) execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', at(key)]);
  execFileSync('cp', [at('user.pub'), at('authorized')]);
  // sshd of Debian needs this folder.
  if (userInfo().uid === 0) mkdirSync('/run/sshd', { recursive: true });
  mkdirSync(at('tmp'));
  writeFileSync(
    at('sshd_config'),
    [
      `Port ${port}`,
      'ListenAddress 127.0.0.1',
      `HostKey ${at('host')}`,
      `AuthorizedKeysFile ${at('authorized')}`,
      `PidFile ${at('pid')}`,
      'StrictModes no',
      'UsePAM no',
      'PermitRootLogin yes',
      'MaxStartups 100',
      // With its own temporary directory, a test sees what is left there.
      `SetEnv TMPDIR=${at('tmp')} ${ISOLATION.map((name) => JSON.stringify(`${name}=${process.env[name] ?? ''}`)).join(' ')}`,
    ].join('\n'),
  );
  const entry = (name: string, to: number): string =>
    `Host ${name}\n  HostName 127.0.0.1\n  Port ${to}\n  HostKeyAlias ${name}\n`;
  writeFileSync(
    at('ssh_config'),
    [
      ...names.map((name) => entry(name, port)),
      ...refused.map((name) => entry(name, closedPort)),
      `Host *\n  User ${userInfo().username}\n  IdentityFile ${at('user')}\n  IdentitiesOnly yes\n`,
      `  UserKnownHostsFile ${at('known')}\n  StrictHostKeyChecking accept-new\n`,
    ].join(''),
  );
  // ssh finds the user's configuration by the password file, not by HOME.
  mkdirSync(at('bin'));
  writeFileSync(at('bin/ssh'), `#!/bin/sh\nexec /usr/bin/ssh -F ${at('ssh_config')} "$@"\n`);
  chmodSync(at('bin/ssh'), 0o755);
  const sshd: ChildProcess = spawn(SSHD, ['-D', '-e', '-f', at('sshd_config')], { stdio: 'ignore' });
  const ended = new Promise<void>((resolve) => sshd.once('exit', () => resolve()));
  const env = { PATH: `${at('bin')}${delimiter}${process.env['PATH'] ?? ''}` };
  await answering(names[0]!, env);
  return {
    env,
    folder,
    async stop() {
      sshd.kill();
      await ended;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

async function answering(name: string, env: Record<string, string>): Promise<void> {
  for (let tries = 50; ; tries--) {
    try {
      execFileSync('ssh', ['-o', 'BatchMode=yes', name, 'true'], { env: { ...process.env, ...env }, stdio: 'pipe' });
      return;
    } catch (error) {
      if (tries === 0) throw error;
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
}

function freePort(): Promise<number> {
  return new Promise((resolve) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = server.address() as AddressInfo;
      server.close(() => resolve(port));
    });
  });
}
