import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { ALL_DISK_MODELS } from '../../../src/common/disk-models/index.ts';
import { parseRun, serializeProbe, serializeRun } from '../../../src/harness/results/run/index.ts';
import { writeRunDirectory } from '../../../src/harness/jobs/run-directory.ts';
import { upgradeResult } from '../../../src/harness/store/upgrade.ts';
import { runCli } from '../../support/cli.ts';
import { buildProbe, buildRun } from '../../support/run-builder.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-cli-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('the profiles command', () => {
  it('lists every shipped profile, and each of them is valid', async () => {
    const { stdout, exitCode } = await runCli(['profiles', '--json']);
    expect(exitCode).toBe(0);
    const { profiles } = JSON.parse(stdout) as { profiles: { name: string }[] };
    expect(profiles.map(({ name }) => name)).toContain('kubectl-apply-storm');
    for (const { name } of profiles) expect((await runCli(['profiles', 'check', name])).exitCode).toBe(0);
  });

  it('lists the request classes of a closed-loop profile', async () => {
    const file = join(import.meta.dirname, '../../golden/closed-loop-threshold.yaml');
    const { stdout } = await runCli(['profiles', 'check', file, '--json']);
    expect(JSON.parse(stdout)).toMatchObject({ valid: true, classes: ['create widgets'] });
  });

  it('reports every profile error with its line number, and the request classes of a valid profile', async () => {
    const file = join(folder, 'wrong.yaml');
    const { stdout: text } = await runCli(['profiles', 'show', 'event-flood']);
    const lines = text.replaceAll('duration:', 'durtion:').split('\n');
    writeFileSync(file, lines.join('\n'));
    const expected = lines.flatMap((line, i) => (line.includes('durtion:') ? [i + 1] : []));
    expect(expected.length).toBeGreaterThan(1);
    const { stderr, exitCode } = await runCli(['profiles', 'check', file]);
    expect(exitCode).toBe(2);
    const told = stderr
      .trimEnd()
      .split('\n')
      .map((line) => /^etcdmark: .*wrong\.yaml:(\d+): .*"durtion"/.exec(line)?.[1]);
    expect(told.map(Number)).toEqual(expected);
    expect((await runCli(['profiles', 'check', 'event-flood'])).stdout).toContain('create events, ');
    writeFileSync(
      file,
      text.replace(/^sources:\n/m, '$&  - { name: rare, model: health, arrivals: { kind: constant, rate: 1/h } }\n'),
    );
    expect((await runCli(['profiles', 'check', file])).stdout).toContain('! No requests are sent by "rare"');

    writeFileSync(file, text.replace(/metric: total\.responseMs/, 'metric: operations.create evnts.responseMs'));
    const unknown = await runCli(['profiles', 'check', file]);
    expect(unknown.stderr).toContain("unknown request class 'create evnts'; use count events, create events,");
  });

  it('prints the JSON Schema of a profile', async () => {
    const schema = JSON.parse((await runCli(['profiles', 'schema'])).stdout) as { properties: object };
    expect(Object.keys(schema.properties)).toEqual(expect.arrayContaining(['phases', 'sources']));
  });
});

describe('the report and compare commands', () => {
  const stored = join(folder, 'run.json');
  writeFileSync(stored, serializeRun(buildRun()));

  it('renders a stored run deterministically', async () => {
    const first = await runCli(['report', stored]);
    expect(first.stdout).toMatch(/^<!doctype html>/i);
    expect((await runCli(['report', stored])).stdout).toBe(first.stdout);
  });

  it('prints text on a terminal', async () => {
    const { stdout } = await runCli(['report', stored, '--no-color'], { isTerminal: true });
    expect(stdout).toMatch(/^✓ PASS {2}kubectl-apply-storm passed\./);
  });

  it('shows several runs side by side as text and Markdown', async () => {
    const text = await runCli(['report', stored, stored, '--format', 'text']);
    expect(text.stdout).toMatch(/Metric +1 +2\n/);
    expect(text.stdout).toMatch(/Latency p99 +\S+ ms +\S+ ms \(× 1\)/);
    const markdown = await runCli(['report', stored, stored, '--format', 'markdown']);
    expect(markdown.stdout).toMatch(/\| Latency p99 \| \S+\sms \| \S+\sms \(×\s1\) \|/);
  });

  it('rejects a comparison that lists the same run twice', async () => {
    const { exitCode, stderr } = await runCli(['compare', stored, stored]);
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/is listed twice: pass each run only once/)]);
  });

  it('accepts directories written by assess and probe --history', async () => {
    const assessed = join(folder, 'assessed');
    const names = ['event-flood', 'ci-200-jobs'];
    for (const name of names) await writeRunDirectory(buildRun({ name, durationS: 3 }), { root: assessed });
    writeFileSync(join(assessed, 'report.html'), '');
    const page = join(folder, 'again.html');
    expect((await runCli(['report', assessed, '--output', page])).exitCode).toBe(0);
    const links = [...readFileSync(page, 'utf8').matchAll(/<a href="([^"#]+)"/g)].map(([, href]) => href!);
    expect(links).toHaveLength(names.length);
    for (const link of links) expect(existsSync(join(folder, link))).toBe(true);
    const { stdout } = await runCli(['report', assessed, '--format', 'text']);
    expect(stdout).toMatch(
      /^✓ \/var\/lib\/etcd meets etcd’s disk requirements\n[^]*✓ ci-200-jobs .*\n +✓ event-flood /,
    );
    expect(JSON.parse((await runCli(['report', assessed, '--json'])).stdout)).toMatchObject({ kind: 'assessment' });

    const history = join(folder, 'history');
    mkdirSync(history);
    writeFileSync(join(history, 'probe-1.json'), serializeProbe(buildProbe({ changes: { path: '/kept' } })));
    expect((await runCli(['report', history, '--format', 'text'])).stdout).toContain('/kept');
  });

  it('prints a stored run as JSON with --json', async () => {
    const { stdout } = await runCli(['report', stored, '--json']);
    expect(parseRun(stdout, 'stdout')).toEqual({
      ...upgradeResult(buildRun()),
      reason: 'ok',
      text: expect.stringContaining('passed') as string,
    });
  });

  it('refuses an --output path that is an existing file or a symlink', async () => {
    const taken = join(folder, 'taken.html');
    writeFileSync(taken, 'mine');
    const link = join(folder, 'link.html');
    symlinkSync(join(folder, 'elsewhere.html'), link);
    for (const output of [taken, link]) {
      const { exitCode, stderr } = await runCli(['report', stored, '--output', output]);
      expect(exitCode).toBe(2);
      expect(stderr).toContain('already exists');
    }
    expect(readFileSync(taken, 'utf8')).toBe('mine');
    expect(existsSync(join(folder, 'elsewhere.html'))).toBe(false);
  });

  it('renders several probes in one report, and rejects a mix of a probe and a run', async () => {
    const [a, b] = ['a', 'b'].map((name) => {
      const file = join(folder, `${name}.json`);
      writeFileSync(file, serializeProbe(buildProbe({ changes: { path: `/${name}` } })));
      return file;
    });
    const { stdout } = await runCli(['report', a!, b!]);
    expect(stdout).toContain('2 of 2 disks passed');
    expect(JSON.parse((await runCli(['report', a!, b!, '--json'])).stdout)).toMatchObject({ kind: 'probes' });
    const both = join(folder, 'both.json');
    writeFileSync(both, (await runCli(['report', a!, b!, '--json'])).stdout);
    expect((await runCli(['report', both])).stdout).toBe(stdout);
    const markdown = await runCli(['report', a!, b!, '--format', 'markdown']);
    expect(markdown.stdout).toContain('2 of 2 disks passed');
    const refused = await runCli(['report', a!, stored]);
    expect([refused.exitCode, refused.stderr]).toEqual([2, expect.stringContaining('can combine only runs')]);
  });
});

describe('the advise command', () => {
  it('rejects a --peer address on the local host', async () => {
    const stored = join(folder, 'peer.json');
    writeFileSync(stored, serializeRun(buildRun()));
    const server = createServer((request, response) => response.end(request.url)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const { exitCode, stderr } = await runCli(['advise', stored, '--peer', `127.0.0.1:${port}`]);
    server.close();
    server.closeAllConnections();
    expect(exitCode).toBe(2);
    expect(stderr).toContain('is this host: use a member on another host');
  });

  it('gives one recommendation for each setting of an assessment', async () => {
    const assessed = join(folder, 'to-advise');
    for (const name of ['a', 'b']) await writeRunDirectory(buildRun({ name, durationS: 3 }), { root: assessed });
    writeFileSync(join(assessed, 'report.html'), '');
    const { stdout } = await runCli(['advise', assessed, '--json', '--peer-rtt-ms', '0.8']);
    const { recommendations } = JSON.parse(stdout) as { recommendations: { setting: string }[] };
    expect(recommendations.filter(({ setting }) => setting === 'heartbeat-interval')).toHaveLength(1);
  });

  it('recommends a heartbeat interval only if the peer RTT is known', async () => {
    const stored = join(folder, 'advise.json');
    writeFileSync(stored, serializeRun(buildRun()));
    type Advice = { recommendations: { setting: string; recommended: unknown }[] };
    const heartbeat = async (argv: string[]): Promise<unknown> => {
      const advice = JSON.parse((await runCli(['advise', stored, '--json', ...argv])).stdout) as Advice;
      return advice.recommendations.find(({ setting }) => setting === 'heartbeat-interval')?.recommended;
    };
    expect(await heartbeat([])).toBeNull();
    expect(await heartbeat(['--peer-rtt-ms', '0.8'])).toEqual(expect.any(Number));
  });
});

describe('the disks command', () => {
  it('lists every disk model with its latency, and whether etcd can use it', async () => {
    const { stdout, exitCode } = await runCli(['disks', '--json']);
    expect(exitCode).toBe(0);
    const { disks } = JSON.parse(stdout) as { disks: { name: string; p99Ms: number; verdict: string }[] };
    expect(disks.map(({ name }) => name)).toEqual(ALL_DISK_MODELS.map(({ name }) => name));
    for (const { p99Ms, verdict } of disks) expect(p99Ms < 10 || verdict !== 'pass').toBe(true);
    const verdicts = Object.fromEntries(disks.map(({ name, verdict }) => [name, verdict]));
    expect(verdicts).toMatchObject({
      gp3: 'pass',
      io2: 'pass',
      io1: 'inconclusive',
      'azure-p20': 'inconclusive',
      'azure-p4': 'fail',
      hdd: 'fail',
    });
    const { stdout: table } = await runCli(['disks']);
    expect(table).toMatch(/^ {2}hdd +24 ms +[\d.]+ ms +no /m);
    expect(table).toMatch(/^ {2}sd-card .* ms +unknown /m);
    expect(table).toMatch(/^ {2}gp3-busy, gp3:root .* ms +unknown /m);
    expect(table).toMatch(/^ {2}nvme-plp, nvme .* µs +probably +– /m);
    expect(table).toMatch(/^ {2}azure-p4 .* ms +too few IOPS /m);
    expect(table).toContain('gp3:root, is a root volume');
  });

  it('shows only the requested disk models, with their descriptions', async () => {
    const { stdout } = await runCli(['disks', 'io2:5000iops']);
    expect(stdout).toContain('io2:5000iops: EBS io2 Block Express, 5,000 IOPS');
    expect(stdout).toMatch(/typically 2.97 ms \(fio with fdatasync/);
    expect(stdout).not.toMatch(/^ +gp3/m);
  });
});
