/** Metrics of kube-apiserver that are damaged, too many, or never end. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { observeApiserver } from '../../../../src/harness/jobs/plan/measure/apiserver.ts';
import type { Observed } from '../../../../src/harness/measure/capacity/sources/observed.ts';
import { UsageError } from '../../../../src/common/base/errors.ts';
import { fileSaver } from './planned.ts';

const save = fileSaver();
const WHOLE = readFileSync(join(import.meta.dirname, 'cases/apiserver-large-database.txt'), 'utf8');
const observed = (text: string): Promise<Observed> => observeApiserver(save('m.txt', text), 0, {});

it.each([
  [' 5.0e+09', '\n5.0e+09', 'apiserver_storage_size_bytes{storage_cluster_id="etcd-0"}'],
  ['5.0e+09', '5,0e+09', '} 5,0e+09'],
  [' 3000', ' 3,000', '{resource="pods"} 3,000'],
])('rejects metrics in which %j is corrupted to %j, and quotes the line', async (right, wrong, shown) => {
  const error: unknown = await observed(WHOLE.replace(right, wrong)).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(UsageError);
  expect(String(error)).toContain(shown);
});

it.each([
  ['curly quotes', WHOLE.replace(/"(.*?)"/g, '“$1”')],
  [
    'being quoted in an email',
    `Hello,\n${WHOLE.replace(/^/gm, '> ')}\napiserver_storage_objects is what you asked for.`,
  ],
  ['damage in an unused series', `apiserver_request_total{code="2 3,000\n${WHOLE}go_threa`],
])('parses metrics despite %s', async (_, text) => expect(await observed(text)).toEqual(await observed(WHOLE)));

it('warns if the last line may be truncated', async () => {
  expect((await observed(WHOLE.slice(0, -3))).warnings![0]).toMatch(/may be truncated: etcd_request.* 396$/);
});

it('rejects metrics with more than 5,000 resource types', async () => {
  const kinds = Array.from({ length: 5_000 }, (_, i) => `apiserver_storage_objects{resource="k${i}.example.com"} 1\n`);
  await expect(observed(WHOLE + kinds.join(''))).rejects.toThrow('over the limit of 5,000 kinds');
});

it('reports a timeout if the response never completes', async () => {
  const deadline = new AbortController();
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(deadline.signal);
  const server = createServer((_, response) => response.write(WHOLE, () => setTimeout(() => deadline.abort(), 20)));
  onTestFinished(() => {
    timeout.mockRestore();
    server.close();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await expect(observeApiserver(url, 0, {})).rejects.toThrow('no complete response within 120 s');
});
