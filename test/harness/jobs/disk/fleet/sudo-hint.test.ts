import { dirname } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { startOverSsh } from '../../../../../src/harness/measure/remote/ssh.ts';
import { fileSaver } from '../../plan/planned.ts';

const save = fileSaver();

/** A host whose agent may write nothing. */
const SSH = `#!${process.execPath}
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { id, call, version } = JSON.parse(line);
  console.log(JSON.stringify(call === 'ping' ? { id, version } : { id, version, error: 'not writable', code: 'not-owner' }));
});
`;

const program = { zipped: Buffer.alloc(0), sha256: '', machine: '', libatomic: Buffer.alloc(0) };

afterEach(() => {
  vi.unstubAllEnvs();
});

it.each([
  [false, 'not writable: add --sudo'],
  [true, 'not writable: run as its owner'],
])('on a permission error with sudo=%s, reports: %s', async (sudo, message) => {
  vi.stubEnv('PATH', dirname(save('ssh', SSH)));
  const agent = await startOverSsh('a', { program, sudo, clock: realClock(), signal: new AbortController().signal });
  await expect(agent.call('probe', {})).rejects.toThrow(message);
  await agent.close();
});

it.each([
  'sudo: a password is required',
  'sudo: interactive authentication is required',
  'sudo-rs: interactive authentication is required',
])('suggests passwordless sudo after "%s"', async (line) => {
  vi.stubEnv('PATH', dirname(save('ssh', `#!/bin/sh\necho '${line}' >&2\nexit 1\n`)));
  const started = startOverSsh('a', { program, sudo: true, clock: realClock(), signal: new AbortController().signal });
  await expect(started).rejects.toThrow(`${line}: enable passwordless sudo`);
});
