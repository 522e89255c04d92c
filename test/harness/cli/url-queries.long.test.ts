/** Plants a token in the query of each URL option, and searches everything that the commands print and store. */
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { plan } from '../../../src/harness/index.ts';
import { runCli } from '../../support/cli.ts';

const TOKEN = 'hunter2-Zx9';
/** The last line is cut off, which causes a warning that names the URL. */
const METRICS = 'apiserver_storage_objects{resource="pods"} 300\napiserver_storage_objects{resource="nodes"} 10\napis';
const root = mkdtempSync(join(tmpdir(), 'url-queries-'));
const server = createServer(({ url }, response) => {
  if (url === `/metrics?token=${TOKEN}`) response.end(METRICS);
  else response.writeHead(404).end();
});
let url: string;

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/?token=${TOKEN}`;
});
afterAll(() => {
  server.close();
  rmSync(root, { recursive: true });
});

it.each([
  'diagnose --offline --prometheus URL --json',
  'diagnose --offline --prometheus BARE --json',
  'diagnose --endpoints URL',
  'diagnose --endpoints BARE',
  'diagnose --endpoints HOST --metrics-endpoints URL:1',
  'plan --apiserver URL --json --report DIR/r.html --markdown DIR/r.md',
  'plan --apiserver URLx',
  'plan --apiserver BARE',
  'plan --nodes 10 --prometheus URL',
  'probe DIR --peer BARE',
  'run event-flood --etcd 3.6.1 --releases URL --output DIR',
  'gate --baseline URL --candidate URL',
  'runbook grow --endpoints HOST --add m4=URL',
])('leaks no token in %s', async (line) => {
  const directory = mkdtempSync(join(root, 'case-'));
  const values = { URL: url, BARE: url.slice('http://'.length), HOST: new URL(url).host, DIR: directory };
  const argv = line.split(' ').map((word) => word.replace(/URL|BARE|HOST|DIR/, (name) => values[name as 'URL']));
  const { stdout, stderr } = await runCli([...argv, '--verbose', '--debug'], { env: { XDG_CACHE_HOME: root } });
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const stored = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8'));
  expect(files).toHaveLength(line.includes('--report') ? 2 : 0);
  expect([stdout, stderr, ...stored].filter((text) => text.includes(TOKEN))).toEqual([]);
});

it('leaks no token from a variable', async () => {
  const { exitCode, stdout, stderr } = await runCli(['plan', '--json', '--verbose'], {
    env: { ETCDMARK_APISERVER: url },
  });
  expect(exitCode, stderr).toBe(0);
  expect(stdout + stderr).not.toContain(TOKEN);
});

it('leaks no token in an error of the library', async () => {
  const error = (await plan({ endpoints: url }).catch((thrown: unknown) => thrown)) as Error;
  expect(error.message).toContain('?HIDDEN');
  expect(error.stack).not.toContain(TOKEN);
});
