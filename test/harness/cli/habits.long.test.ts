/** What works in the same way in all commands: --report, --details, and subcommands. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { runCli, TextStream } from '../../support/cli.ts';

const RELEASED = join(import.meta.dirname, '../../golden/released/9c4d3be');
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-habits-'));
afterAll(() => rmSync(folder, { recursive: true }));

const cli = (line: string, env: Record<string, string> = {}, stdout = new TextStream()) =>
  runCli(
    line.split(' ').map((word) => word.replace('@', `${RELEASED}/`)),
    { env, stdout },
  );
const newPage = (): string => join(mkdtempSync(join(folder, 'page-')), 'page.html');

describe('--report', () => {
  it.each([
    'plan --nodes=3',
    'plan --nodes=3 --format=markdown',
    'report @run',
    'advise @run',
    'advise @run --format=systemd',
    'compare --history=@run @run',
    'backup check @inputs/fio.txt',
    'probe --from-fio=@inputs/fio.txt',
    'diagnose --offline --log=@inputs/etcd.log',
  ])('prints the text result of %s before it writes the HTML report', async (line) => {
    const page = newPage();
    const stream = new TextStream();
    const write = stream._write.bind(stream);
    let hadPage: boolean | undefined;
    vi.spyOn(stream, '_write').mockImplementation((...args) => {
      hadPage ??= existsSync(page);
      write(...args);
    });
    const { stdout, stderr } = await cli(`${line} --report=${page}`, {}, stream);
    expect(hadPage).toBe(false);
    expect(stderr).toContain(`wrote ${page}\n`);
    expect(readFileSync(page, 'utf8')).toMatch(/^<!doctype html>/i);
    expect(stdout).toMatch(/^(?!<!doctype)./is);
  });

  it('links to the runs of an assessment relative to the report path', async () => {
    const page = newPage();
    await cli(`report @assess --report=${page}`);
    const links = [...readFileSync(page, 'utf8').matchAll(/href="([^"]+\/report\.html)"/g)].map(([, link]) => link!);
    expect(links.length).toBeGreaterThan(0);
    for (const link of links) expect(existsSync(join(page, '..', decodeURIComponent(link), '../run.json'))).toBe(true);
  });

  it('applies ETCDMARK_REPORT to probe, but not to plan', async () => {
    const env = { ETCDMARK_REPORT: newPage() };
    await cli('probe --from-fio=@inputs/fio.txt', env);
    const ofProbe = readFileSync(env.ETCDMARK_REPORT, 'utf8');
    expect((await cli('plan --nodes=3', env)).exitCode).toBe(0);
    expect(readFileSync(env.ETCDMARK_REPORT, 'utf8')).toBe(ofProbe);
  });
});

it.each(['disks', 'report @history --format=text'])('%s prints more with --details', async (line) => {
  expect((await cli(`${line} --details`)).stdout.length).toBeGreaterThan((await cli(line)).stdout.length);
});

it('report writes HTML to a pipe even if ETCDMARK_DETAILS is set', async () => {
  expect((await cli('report @run', { ETCDMARK_DETAILS: 'true' })).stdout).toMatch(/^<!doctype html>/i);
});

describe('a subcommand', () => {
  it.each([
    ['fleet watch', '--port', '--hosts'],
    ['fleet --hosts watch probe', '--hosts', '--port'],
    ['runbook upgrade', '--to', '--run'],
    ['runbook grow', '--add', '--snapshot'],
  ])('%s has %s in its help, but not %s', async (line, own, other) => {
    const { stdout } = await cli(`${line} --help`);
    expect([stdout.includes(`  ${own} `), stdout.includes(`  ${other} `)]).toEqual([true, false]);
  });

  it('is listed in the help of its parent command', async () => {
    expect((await cli('fleet --help')).stdout).toMatch(/^ {2}watch +Measure fsync latency/m);
  });

  it.each([
    ['fleet --kubernetes --print-yaml probe /data', {}],
    ['--kubernetes fleet PROBE --print-yaml /data', {}],
    ['fleet probe /data', { ETCDMARK_KUBERNETES: 'true', ETCDMARK_PRINT_YAML: 'true', ETCDMARK_PORT: '1' }],
  ])('gives the same output for the equivalent command line %s', async (line, env) => {
    const { stdout } = await cli('fleet probe /data --kubernetes --print-yaml');
    expect(await cli(line, env)).toEqual({ exitCode: 0, stdout, stderr: '' });
  });

  it.each([
    ['fleet probe --kubernetes --print-yaml --port=1', '--port'],
    ['runbook defragment --member=a', '--member'],
    ['runbook --run', '--run'],
  ])('rejects the option of another subcommand in %s', async (line, flag) => {
    expect(await cli(line)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(`unknown flag ${flag}:`) });
  });

  it('skips the settings of the subcommands if none is named', async () => {
    expect(await cli('runbook', { ETCDMARK_ENDPOINTS: 'a:1', ETCDMARK_MEMBER: 'a' })).toEqual(await cli('runbook'));
  });

  it('rejects an argument of another subcommand', async () => {
    expect(await cli('runbook defragment 3-to-5')).toMatchObject({
      exitCode: 2,
      stderr: "etcdmark: unexpected argument '3-to-5': see etcdmark runbook defragment --help\n",
    });
  });
});
