/** The connection to an agent whose host fails, or that has another version. */
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { projectVersion } from '../../../../../src/common/platform/process.ts';
import { serveAgent } from '../../../../../src/harness/measure/remote/agent.ts';
import { connectAgent } from '../../../../../src/harness/measure/remote/channel.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

it('times out a host after 60 s without a response, except during the initial upload', async () => {
  const clock = new ManualClock();
  const stdout = new PassThrough();
  const requests: string[] = [];
  const stdin = new PassThrough().on('data', (line: Buffer) => requests.push(line.toString()));
  const nodeChildProcess = new EventEmitter();
  const kill = (): void => void nodeChildProcess.emit('close', null);
  const child = { stdin, stdout, stderr: new PassThrough(), kill, nodeChildProcess };
  const agent = connectAgent({ host: 'a', child: child as never, clock, explain: () => 'killed' });
  const wait = (seconds: number): void => {
    for (let second = 0; second < seconds; second++) clock.advance(1000);
  };

  const first = agent.call('ping', {});
  wait(300);
  stdout.write(`{"id":1,"answer":{},"version":"${projectVersion()}"}\n`);
  await expect(first).resolves.toEqual({});

  const probe = agent.call('probe', { path: '/disk' });
  wait(55);
  stdout.write(`{"id":1,"progress":{},"version":"${projectVersion()}"}\n`);
  await new Promise<void>((resolve) => setImmediate(resolve));
  wait(55);
  const sent = requests.length;
  wait(20);
  await expect(probe).rejects.toThrow('no response for 60 s: check that the host is up');
  wait(60);
  expect(requests.length - sent).toBeLessThanOrEqual(1);
  await agent.close();
});

const OTHER_VERSIONS = [
  ['0.1.0', 'version 0.1.0'],
  [undefined, 'an unknown version'],
];

it.each(OTHER_VERSIONS)('refuses an agent with the version %s, and lets it exit', async (version, name) => {
  const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
  const child = { stdin, stdout, stderr, nodeChildProcess: new EventEmitter() };
  const agent = connectAgent({ host: 'a', child: child as never, clock: new ManualClock(), explain: () => 'killed' });
  const first = agent.call('ping', {});
  stdout.write(`${JSON.stringify({ id: 1, version })}\n`);
  const text = `the host runs ${name} of etcdmark, but the command runs version ${projectVersion()}: pass an --executable or --image of the same version`;
  await expect(first).rejects.toThrow(text);
  await expect(agent.call('probe', {})).rejects.toThrow(text);
  expect(stdin.writableEnded).toBe(true);
});

it.each(OTHER_VERSIONS)('an agent refuses a command with the version %s, and exits', async (version, name) => {
  const [input, output] = [new PassThrough(), new PassThrough()];
  input.write(`${JSON.stringify({ id: 1, version, call: 'clock', request: {} })}\n`);
  await serveAgent({ input, output, clock: new ManualClock(), signal: new AbortController().signal } as never);
  expect(JSON.parse(String(output.read()))).toEqual({
    id: 1,
    version: projectVersion(),
    error: expect.stringContaining(`but the command runs ${name}:`),
  });
});
