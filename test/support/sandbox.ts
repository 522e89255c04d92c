/** A machine for one test: PID and network namespaces in which no other etcd is visible, and volumes on loop devices. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { expect } from 'vitest';

const MAIN = join(import.meta.dirname, '../../dist/main.js');

/** Only root can make one. */
export const HAS_SANDBOX = spawnSync('sh', ['-c', 'unshare --pid --fork --mount-proc --net losetup -f']).status === 0;

export interface Outcome {
  readonly exitCode?: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Sandbox {
  /** Has the volumes `a` and `b`. Scripts run in it, and know it as $S. */
  readonly folder: string;
  /** Runs a script of sh, in which `etcdmark` is the built program. */
  run(script: string): Promise<Outcome>;
  /** Ends all its processes. */
  close(): Promise<void>;
}

export async function openSandbox(): Promise<Sandbox> {
  // Outside of the tests' temporary directory, where no etcd counts as production.
  const folder = realpathSync(mkdtempSync('/tmp/etcdmark-sandbox-'));
  const sh = (script: string): unknown => execaSync('sh', ['-ec', script], { cwd: folder });
  // In memory, because two loop devices with their files on one disk share that disk.
  sh('chmod 755 .; mkdir a b images; mount -t tmpfs tmpfs images');
  sh('for v in a b; do truncate -s 2G images/$v; mkfs.ext4 -q images/$v; mount -o loop images/$v $v; done');
  mkdirSync(join(folder, 'bin'));
  sh(
    `printf '#!/bin/sh\\nexec "%s" "%s" "$@"\\n' '${process.execPath}' '${MAIN}' > bin/etcdmark; chmod +x bin/etcdmark`,
  );
  const namespaces = ['--pid', '--fork', '--kill-child', '--mount-proc', '--net'];
  // It ends with its input, so also if the test is killed.
  const init = execa('unshare', [...namespaces, 'sh', '-c', 'ip link set lo up; echo; cat'], { reject: false });
  await new Promise((resolve) => init.stdout.once('data', resolve));
  const pid = readFileSync(`/proc/${init.pid}/task/${init.pid}/children`, 'utf8').trim();
  const env = { S: folder, PATH: `${folder}/bin:${process.env['PATH']}` };
  return {
    folder,
    run: (script) =>
      execa('nsenter', ['-t', pid, '--pid', '--mount', '--net', 'sh', '-ec', `cd $S; ${script}`], {
        env,
        reject: false,
        stdin: 'ignore',
      }),
    close: async () => {
      init.stdin.end();
      await init;
      sh('umount a b; umount --lazy images');
      rmSync(folder, { recursive: true });
    },
  };
}

/** Fails the test unless the script succeeds. */
export async function succeeds(outcome: Promise<Outcome>): Promise<string> {
  const { exitCode, stdout, stderr } = await outcome;
  expect(exitCode, stderr).toBe(0);
  return stdout;
}
