/** The executable is Node.js, which does not start without libatomic. Many hosts lack that library. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { readExecutable, startOverSsh } from '../../../../../src/harness/measure/remote/ssh.ts';
import { fileSaver } from '../../plan/planned.ts';

const save = fileSaver();
const hasLibatomic = process.platform === 'linux' && readFileSync('/proc/self/maps', 'utf8').includes('/libatomic.so');
const hasBusyBox = spawnSync('busybox', ['true']).status === 0;
const canUnshare = spawnSync('unshare', ['--mount', 'true']).status === 0;

/** Runs the remote command here, with an empty file in place of each libatomic. */
const SSH = `#!/bin/sh
for command; do :; done
exec unshare --mount sh -c 'for library in $(ldd "$1" | grep -o "/.*/libatomic[^ ]*") $(/sbin/ldconfig -p | grep -o "/.*/libatomic.*"); do
  mount --bind /dev/null "$library"
done
exec sh -c "$2"' sh '${process.execPath}' "$command"
`;

describe.skipIf(!hasLibatomic || !canUnshare)('libatomic on a remote host', () => {
  let program;
  beforeAll(async () => {
    const file = save('etcdmark', '');
    execFileSync(process.execPath, [join(import.meta.dirname, '../../../../../deploy/build/executable.mjs'), file]);
    program = await readExecutable(file);
  });
  afterEach(() => void vi.unstubAllEnvs());

  function start(changes, ssh = SSH) {
    vi.stubEnv('PATH', `${dirname(save('ssh', ssh))}${delimiter}${process.env['PATH']}`);
    const signal = new AbortController().signal;
    return startOverSsh('a', { program: { ...program, ...changes }, sudo: false, clock: realClock(), signal });
  }

  it('runs the agent with a copy if the host has none, and removes both', async () => {
    const agent = await start({});
    expect(readdirSync(agent.directory)).toContain('libatomic.so.1');
    await agent.close();
    expect(existsSync(agent.directory)).toBe(false);
  });

  it('prefers the library of a host that has one', async () => {
    const ssh = '#!/bin/sh\nfor command; do :; done\nexec sh -c "$command"\n';
    const agent = await start({ libatomic: Buffer.from('unusable on this host') }, ssh);
    expect(existsSync(agent.directory)).toBe(true);
    await agent.close();
  });

  it.skipIf(!hasBusyBox)('copies both files to a host with BusyBox, whose head reads ahead', async () => {
    const ssh = `#!/bin/sh
for command; do :; done
tools="$(dirname "$0")/busybox-tools"
mkdir "$tools" && busybox --install -s "$tools"
PATH="$tools:$PATH" exec sh -c "$command"
`;
    const agent = await start({}, ssh);
    expect(readFileSync(join(agent.directory, 'libatomic.so.1'))).toEqual(program.libatomic);
    await agent.close();
  });

  it('names the missing package if there is no copy', async () => {
    await expect(start({ libatomic: Buffer.alloc(0) })).rejects.toThrow('install libatomic on the host');
  });

  it('sends no copy with an executable for another CPU architecture', async () => {
    const header = readFileSync(process.execPath).subarray(0, 64);
    header.writeUInt16LE(process.arch === 'x64' ? 183 : 62, 18);
    expect((await readExecutable(save('other', header))).libatomic).toHaveLength(0);
  });
});
