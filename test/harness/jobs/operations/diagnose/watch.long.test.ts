import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { httpGet, startTarget } from '../../../../../src/harness/measure/cluster/index.ts';
import { watchCluster } from '../../../../../src/harness/jobs/operations/diagnose/watch.ts';

const ANSWER_BYTES = 8_000_000;
const ANSWERS = 6;

it('does not retain earlier metrics responses in memory', { timeout: 60_000 }, async () => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const clock = realClock();
  const target = await startTarget({ kind: 'bundled', members: 1 }, { clock });
  onTestFinished(() => target.stop());
  const { body } = await httpGet(`${target.members[0]!.metricsUrl}/metrics`, 10_000, {});
  const answer = Buffer.from(body.padEnd(ANSWER_BYTES, '#'));
  const heapBytes: number[] = [];
  const end = new AbortController();
  const server = createServer((_, response) => {
    collectGarbage();
    if (heapBytes.push(process.memoryUsage().heapUsed) > ANSWERS) end.abort();
    response.end(answer);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const metricsEndpoints = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const connection = { ...target.connection, metricsEndpoints };
  await watchCluster({ connection, durationS: Infinity, clock, signal: end.signal });
  // From the third request on, the watch holds its latest answer.
  expect(heapBytes[ANSWERS]! - heapBytes[2]!).toBeLessThan(2 * ANSWER_BYTES);
});
