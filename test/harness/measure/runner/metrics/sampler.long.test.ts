import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import type { ControlClient } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { startSampler } from '../../../../../src/harness/measure/runner/metrics/sampler.ts';

it('records a single member-down event, and resumes scraping the member on a new connection', async () => {
  let requests = 0;
  const server = createServer((request, response) => {
    const isDown = request.url === '/never/metrics' || [2, 3].includes(++requests);
    if (isDown) request.socket.destroy();
    else response.end('etcd_server_has_leader 1\n');
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const clock = realClock();
  const sampler = await startSampler({
    endpoints: [],
    members: [
      { name: 'a', metricsUrl: url },
      { name: 'without metrics', metricsUrl: `${url}/never` },
    ],
    control: { endpoints: [] } as unknown as ControlClient,
    tls: undefined,
    key: 'k',
    countedThreads: 'all threads',
    processorsPerMember: 1,
    clock,
    startMs: clock.nowMs(),
    onRound: () => undefined,
  });
  await expect.poll(() => requests).toBeGreaterThanOrEqual(3);
  // It reads a last time.
  await sampler.stop();
  expect(sampler.log.events().map(({ kind, member }) => `${kind} ${member}`)).toEqual(['member-down a', 'member-up a']);
  expect([...sampler.log.readings.keys()]).toEqual(['a']);
});
