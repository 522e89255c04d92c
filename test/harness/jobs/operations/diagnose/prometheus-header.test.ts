/** A server that answers as Mimir does without a tenant. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, expect, it } from 'vitest';
import { formatCommandLine } from '../../../../../src/harness/measure/setup/context.ts';
import { runCli } from '../../../../support/cli.ts';
import { offline } from './support.ts';

const server = createServer(({ headers }, response) => {
  const tenant = headers['x-scope-orgid'];
  if (tenant === undefined) return void response.writeHead(401).end('no org id\n');
  const error = `${String(tenant)} has a key of ${String(headers['x-key']).length} characters`;
  response.writeHead(422).end(JSON.stringify({ status: 'error', error }));
}).listen(0, '127.0.0.1');
await once(server, 'listening');
afterAll(() => void server.close());
const prometheus = `127.0.0.1:${(server.address() as AddressInfo).port}`;

it.each([['diagnose', '--offline'], ['plan']])(
  'the %s command sends each custom header to Prometheus, and redacts its value',
  async (...command) => {
    const headers = ['--prometheus-header', 'X-Scope-OrgID: hunter2', '--prometheus-header=X-Key=a=b:c'];
    const { stdout, stderr } = await runCli([...command, '--prometheus', prometheus, ...headers]);
    expect(stderr).toContain('HIDDEN has a key of 5 characters');
    expect(stdout + stderr).not.toContain('hunter2');
  },
);

it.each([
  [{}, /requires a tenant: add --prometheus-header X-Scope-OrgID=TENANT/],
  [{ prometheusHeader: { 'X-Scope-OrgID': 'a' } }, /rejected the query/],
  [{ prometheusHeader: 'hunter2' }, /^--prometheus-header needs a name and a value(?!.*hunter2)/],
  [{ prometheusHeader: 'A: b\r\nC: d' }, /needs a name and a value/],
  [{ prometheusHeader: ['a=1', 'A=2'] }, /twice/],
  [{ prometheusHeader: 'Authorization=x', prometheusUser: 'a:b' }, /cannot be combined/],
  [{ prometheusHeader: 'a=1', prometheus: undefined }, /--prometheus-header needs --prometheus URL/],
])('explains a missing or invalid Prometheus header, or a rejected query, given %j', (options, message) =>
  expect(offline({ prometheus, ...options })).rejects.toThrow(message),
);

it.each([
  ['--prometheus-header', 'X-Key: Bearer hunter2'],
  ['--prometheus-header=X-Key=hunter2:x'],
  ['--prometheus-header', 'X-Key:hunter2=='],
])('redacts the header value in the stored command: %s %s', (...words) => {
  expect(formatCommandLine(['plan', ...words])).toMatch(/[hH]eader[= ]X-Key=HIDDEN$/);
});
