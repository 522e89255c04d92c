import { expect, it, vi } from 'vitest';
import { MemberProcess } from '../../../src/harness/cluster/member-process.ts';
import { isAlive, itOnLinux } from '../../support/linux.ts';

/** A member that is a shell script; it has come to its end of the script once it has said `up`. */
async function started(script: string, terminateMs: number): Promise<MemberProcess> {
  const member = new MemberProcess({
    name: 'm1',
    file: '/bin/sh',
    args: ['-c', `${script}; echo up; while :; do sleep 0.05; done`],
    clientUrl: 'http://127.0.0.1:1',
    dataDir: '/nowhere',
    terminateMs,
  });
  member.start();
  await expect.poll(() => member.logText()).toMatch(/up/);
  return member;
}

it('ends after SIGTERM with its own exit code', async () => {
  const member = await started(`trap 'exit 3' TERM`, 60_000);
  await member.terminate();
  expect([member.pid, member.failure]).toEqual([undefined, undefined]);
});

it('is killed if it does not end after SIGTERM', async () => {
  const member = await started(`trap '' TERM`, 100);
  const pid = member.pid!;
  await member.terminate();
  expect(isAlive(pid)).toBe(false);
  expect(member.failure).toBeUndefined();
});

it('ends after SIGTERM although it was stopped by SIGSTOP', async () => {
  const member = await started(`trap 'exit 3' TERM`, 60_000);
  member.signal('SIGSTOP');
  await member.terminate();
  expect(member.pid).toBeUndefined();
});

it('ends together with the processes that it started', async () => {
  const member = await started('(sleep 1000 &)', 60_000);
  // The output stays open until the sleeping process has ended, and `kill` waits for that.
  await member.kill();
  expect(member.pid).toBeUndefined();
});

itOnLinux('ends together with a member that it started outside its process group', async () => {
  const member = await started(
    `(setsid sh -c 'echo pid $$; while :; do sleep 0.05; done' etcd --data-dir=/nowhere &)`,
    60_000,
  );
  await expect.poll(() => member.logText()).toMatch(/pid \d+/);
  const pid = /pid (\d+)/.exec(member.logText())![1]!;
  await member.kill();
  await expect.poll(() => isAlive(Number(pid))).toBe(false);
});

it('inherits no ETCD_ variable but the one that lets etcd 3.4 start on arm64', async () => {
  vi.stubEnv('ETCD_NAME', 'mine');
  vi.stubEnv('ETCD_UNSUPPORTED_ARCH', 'arm64');
  const member = await started('echo "[$ETCD_NAME,$ETCD_UNSUPPORTED_ARCH]"', 60_000).finally(() => vi.unstubAllEnvs());
  await member.kill();
  expect(member.logText()).toContain('[,arm64]');
});
