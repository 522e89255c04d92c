import { dirname } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { realClock } from '../../../src/common/platform/clock.ts';
import { startOverSsh } from '../../../src/harness/fleet/index.ts';
import { RUN_AS_OWNER_HINT } from '../../../src/harness/probe/index.ts';
import { fileSaver } from '../capacity/planned.ts';

const save = fileSaver();

/** A host whose agent may write nothing. */
const SSH = `#!${process.execPath}
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { id, call } = JSON.parse(line);
  console.log(JSON.stringify(call === 'ping' ? { id, answer: {} } : { id, error: 'not writable: ${RUN_AS_OWNER_HINT}' }));
});
`;

afterEach(() => {
  vi.unstubAllEnvs();
});

it.each([
  [false, 'not writable: add --sudo'],
  [true, `not writable: ${RUN_AS_OWNER_HINT}`],
])('on a permission error with sudo=%s, reports: %s', async (sudo, message) => {
  vi.stubEnv('PATH', dirname(save('ssh', SSH)));
  const program = { zipped: Buffer.alloc(0), sha256: '', machine: '', libatomic: Buffer.alloc(0) };
  const agent = await startOverSsh('a', { program, sudo, clock: realClock(), signal: new AbortController().signal });
  await expect(agent.call('probe', {})).rejects.toThrow(message);
  await agent.close();
});
