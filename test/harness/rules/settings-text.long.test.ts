/** A real etcd starts with every text that is offered for pasting. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { freePorts } from '../../../src/harness/measure/cluster/ports.ts';
import { serializeRun } from '../../../src/harness/results/run/index.ts';
import { runCli } from '../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';
import { advise, GIB, remote, rtt, withSettings } from './advised.ts';
import { defaultsOf, merged, MERGED_FORMATS, type MergedFormat } from './merged-settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'settings-'));
afterAll(() => rmSync(folder, { recursive: true }));

function stored(rttMs: number): string {
  const run = withSettings(remote, { heartbeatIntervalMs: 100, electionTimeoutMs: 1000, quotaBackendBytes: 2 * GIB });
  const path = join(folder, `${rttMs}.json`);
  writeFileSync(path, serializeRun(advise(run, { ...rtt(rttMs), plannedQuotaBytes: 4 * GIB })));
  return path;
}

async function expectStart(text: string, format: MergedFormat): Promise<void> {
  const values = merged(text, format);
  for (const [name, least] of Object.entries(defaultsOf(format)))
    expect(Number(values[name]), name).toBeGreaterThanOrEqual(Number(least));
  const cwd = mkdtempSync(join(folder, 'member-'));
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const own = {
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'listen-peer-urls': peer,
    logger: 'zap',
  };
  const all = Object.entries({ ...own, ...values });
  const byVariables = ['systemd', 'kubespray'].includes(format);
  const env = Object.fromEntries(
    byVariables ? all.map(([name, value]) => [`ETCD_${name.toUpperCase().replaceAll('-', '_')}`, value]) : [],
  );
  writeFileSync(join(cwd, 'config'), stringify(own) + text);
  const flags = format === 'etcd-conf' ? ['--config-file=config'] : all.map(([name, value]) => `--${name}=${value}`);
  const etcd = execa(peerPath('etcd'), byVariables ? [] : flags, { cwd, env, extendEnv: false, reject: false });
  // Its first election would take seconds more.
  for await (const line of etcd.iterable({ from: 'stderr' }))
    if (line.includes('now serving peer/client')) etcd.kill('SIGKILL');
  const { stderr } = await etcd;
  expect(stderr).toContain('now serving peer/client');
  expect(stderr).toContain(`"election-timeout":"${Number(values['election-timeout']) / 1000}s"`);
  expect(stderr).toContain(`"heartbeat-interval":"${values['heartbeat-interval']}ms"`);
  expect(stderr).toMatch(new RegExp(`"quota-(backend|size)-bytes":${values['quota-backend-bytes']}\\b`));
}

describeWithPeers(['etcd'], 'a real etcd starts, with no setting below its default,', () => {
  it.each(MERGED_FORMATS)('from the settings printed by --format %s', async (format) => {
    // At 170 ms only the election timeout must change, to less than five heartbeats of k3s.
    for (const command of [
      ['advise', stored(170)],
      ['plan', '--nodes', '100', '--disk', 'gp3', '--peer-rtt-ms', '600'],
    ]) {
      const { stdout } = await runCli([...command, '--format', format]);
      expect(stdout).toMatch(/^[^#\n]*election.timeout/im);
      await expectStart(stdout, format);
    }
  });

  it('from each flag snippet in the HTML reports', async () => {
    const plan = join(folder, 'plan.json');
    writeFileSync(
      plan,
      (await runCli(['plan', '--nodes', '100', '--disk', 'gp3', '--peer-rtt-ms', '600', '--json'])).stdout,
    );
    for (const result of [stored(600), plan]) {
      const { stdout } = await runCli(['report', result, '--format', 'html']);
      const blocks = stdout.replaceAll(/<\/?span[^>]*>/g, '').match(/(?<=<code>)(--[a-z-]+=\d+\n?)+(?=<)/g) ?? [];
      expect(blocks.join()).toContain('--heartbeat-interval');
      for (const block of new Set(blocks)) await expectStart(block, 'flags');
    }
  });
});
