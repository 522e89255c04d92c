/** The connection to an agent whose host fails. */
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { connectAgent } from '../../../src/harness/fleet/channel.ts';
import { ManualClock } from '../../support/manual-clock.ts';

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
  stdout.write('{"id":1,"answer":{}}\n');
  await expect(first).resolves.toEqual({});

  const probe = agent.call('probe', { path: '/disk' });
  wait(55);
  stdout.write('{"id":1,"progress":{}}\n');
  await new Promise<void>((resolve) => setImmediate(resolve));
  wait(55);
  const sent = requests.length;
  wait(20);
  await expect(probe).rejects.toThrow('no response for 60 s: check that the host is up');
  wait(60);
  expect(requests.length - sent).toBeLessThanOrEqual(1);
  await agent.close();
});
