/** The quota and the timeouts that plans and diagnoses advise, and the calls around them. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { plannedTimeouts } from '../../../../src/harness/rules/timeouts.ts';
import { pasteText } from '../../../../src/harness/report/settings-text.ts';
import type { Diagnosis } from '../../../../src/harness/results/diagnosis/schema.ts';
import { runCli } from '../../../support/cli.ts';
import { merged } from '../../rules/merged-settings.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();

it.each([
  ['--nodes=400 --disk=gp3:10GiB', /^✓ .* Quota 2 GiB /],
  ['--nodes=6 --disk=hdd --format=openshift', /^# hdd fails this plan/],
  ['--nodes=6 --disk=hdd --format=flags', /^--.*etcdmark: hdd fails this plan/],
  ['--nodes=100 --format=k3s', /etcd-arg\+: - "quota-backend-bytes=8589934592" $/],
  [
    '--nodes=100 --jobs=200 --disk=gp3:6GiB --format=k3s',
    /^# Resize the volume to 20 GiB before you set this quota. .*at least 4294967296/,
  ],
  ['--nodes=100 --disk=gp3:10GiB --format=k3s', /^# No changes needed/],
  [
    '--nodes=100 --database-size=2GB --format=k3s',
    /^# These settings assume .* steps to free space. # quota-backend-bytes: at least 4294967296[^#]*higher. $/,
  ],
  ['--object=a=50:1kB --compaction-interval=5m --quota=256MiB --format=flags', /^--quota-backend-bytes=268435456 /],
  ['--object=big=10:2MB --disk=gp3', /--max-request-bytes/],
])('prints the expected advice for plan %s', async (flags, text) => {
  const { exitCode, stdout, stderr } = await runCli(['plan', ...flags.split(' ')]);
  expect([exitCode, (stdout + stderr).replace(/\s+/g, ' ')]).toEqual([0, expect.stringMatching(text)]);
});

it.each([
  ['--nodes=5 --what-if=jobs=5', '--set jobs=200'],
  ['--set=system=tekton --set=keep-finished=never', 'such as 30d'],
  ['--nodes=5 --zones=3', '--peer-rtt-ms 2'],
])('rejects plan %s, and suggests a correction', async (flags, text) => {
  expect(await runCli(['plan', ...flags.split(' ')])).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining(text) as string,
  });
});

it('ignores an empty asOf date in a price file, with a warning', async () => {
  const { prices, warnings } = await planned(
    '--nodes=5',
    '--disk=gp3',
    '--prices',
    save('p.yaml', 'currency: EUR\nasOf:\ndisks: { gp3: { perGiB: 1, perIops: 0, perMiBPerS: 0 } }'),
  );
  expect([prices.asOf, warnings]).toEqual([undefined, [expect.stringContaining('asOf has no value')]]);
});

it('assumes that Argo writes a Workflow at most every ten seconds', async () => {
  const { kinds } = await planned('--set=system=argo', '--set=tasks=200', '--disk=gp3');
  expect(kinds.find(({ name }) => name.startsWith('workflows.'))!.writesPerS).toBeCloseTo(21, 0);
});

it.each([
  ['flags', 100, 4_100],
  ['k3s', 500, 5_000],
  ['kubespray', 250, 5_000],
] as const)(
  'makes the election timeout for a 2.6 s fsync a multiple of the heartbeat (%s)',
  (format, heartbeat, election) => {
    const { heartbeatMs, electionMs } = plannedTimeouts(1, 2_600, {});
    const text = pasteText(
      [
        { setting: 'heartbeat-interval', answer: 'change', recommended: heartbeatMs },
        { setting: 'election-timeout', answer: 'change', recommended: electionMs },
      ],
      format,
    );
    expect(merged(text, format)).toMatchObject({
      'heartbeat-interval': `${heartbeat}`,
      'election-timeout': `${election}`,
    });
  },
);

async function diagnosed(flag: string, name: string): Promise<Diagnosis> {
  const { stdout } = await runCli(['diagnose', '--offline', flag, join(import.meta.dirname, 'cases', name), '--json']);
  return JSON.parse(stdout) as Diagnosis;
}

it('recommends an election timeout that covers a 2.4 s stall in a log', async () => {
  const { cause, checks, steps } = await diagnosed('--log', 'stall-over-timeout.txt');
  expect([cause, checks.find(({ name }) => name === 'election timeout')?.verdict]).toEqual(['disk', 'fail']);
  expect(steps.join()).toMatch(/--election-timeout to at least 3[89]00 /);
});

it('names the member with a smaller quota, and recommends the quota of the other members', async () => {
  const { member, checks, steps } = await diagnosed('--metrics', 'unequal-quotas');
  expect([member, checks.find(({ name }) => name === 'equal quotas')?.verdict]).toEqual(['m3.txt', 'fail']);
  expect(steps[0]).toContain('Restart m3.txt with --quota-backend-bytes=8589934592');
});
