/** `--limit` of `diagnose` and `alerts`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { alerts } from '../../../../src/harness/jobs/operations/diagnose/alerts.ts';
import { DEFAULT_THRESHOLDS, LIMIT_NAMES } from '../../../../src/harness/rules/thresholds.ts';
import { limitOption } from '../../../../src/harness/measure/setup/limit-option.ts';
import { runCli } from '../../../support/cli.ts';
import { checksOf, durations, findCause, MIB, recordings, timeline } from './support.ts';

const FACTS = { atMs: Date.parse('2026-12-17T09:48:00Z'), endpoints: [], kinds: [] };
/** etcd's defaults, and a limit that follows that of the syncs. */
const FIXED = ['heartbeatDefault', 'electionDefault', 'writeWait'];

it('overrides the thresholds given with --limit, and keeps the others', () => {
  expect(limitOption.read([])).toEqual(DEFAULT_THRESHOLDS);
  expect(limitOption.read(['peerRttP99=80', 'quotaFullShare=0.9'])).toEqual({
    ...DEFAULT_THRESHOLDS,
    peerRttP99: { value: 80, unit: 'ms', source: '--limit peerRttP99=80' },
    quotaFullShare: { value: 0.9, unit: 'of the quota', source: '--limit quotaFullShare=0.9' },
  });
});

it.each([
  ['peerRtt=80', /--limit: 'peerRtt' is unknown: use walFsyncHealthyP99, .*peerRttP99.* or clockSkew/],
  ['electionDefault=5', /'electionDefault' is unknown/],
  ['toString=5', /'toString' is unknown/],
  ['peerRttP99', /'peerRttP99' needs a number above 0: write peerRttP99=50 \(ms\)/],
  ['peerRttP99=', /needs a number above 0/],
  ['peerRttP99=80kB', /needs a number above 0: write peerRttP99=50 \(ms\)/],
  ['peerRttP99=-1', /needs a number above 0/],
  ['peerRttP99=Infinity', /needs a number above 0/],
  ['quotaFullShare=80', /'quotaFullShare=80' is not a fraction from 0 to 1: write quotaFullShare=0\.8 for 80%/],
])('rejects --limit %s', (typed, message) => {
  expect(() => limitOption.read([typed])).toThrow(message);
});

it('offers in --limit exactly the adjustable thresholds that the diagnosis and the alerts use', () => {
  const used = new Set<string>();
  const limits = new Proxy(DEFAULT_THRESHOLDS, {
    get: (all, name: keyof typeof DEFAULT_THRESHOLDS) => {
      used.add(name);
      return all[name];
    },
  });
  const recorded = recordings().map(([, one]) => one);
  const certificate = { usesTls: true, isLoopback: false, acceptsAnybody: false, clockAheadS: 0 };
  const endpoints = ['etcd-1', 'etcd-2'].map((member) => ({
    member,
    ...certificate,
    certificateEndsAtMs: Date.parse('2027-12-17T00:00:00Z'),
  }));
  const watched = timeline({
    sample: () => ({ compactedAtS: 1, appliedIndex: 1_000, inUseBytes: MIB, slowWatchers: 1, pendingEvents: 1 }),
  });
  alerts(limits);
  for (const one of [...recorded, watched]) {
    findCause(one, limits);
    checksOf(one, { ...FACTS, endpoints }, limits);
  }
  expect([...used].filter((name) => !FIXED.includes(name)).sort()).toEqual([...LIMIT_NAMES].sort());
});

it('applies --limit to the diagnosis', () => {
  const slow = timeline({ sample: () => ({ syncs: durations(100, 128) }) });
  expect(findCause(slow).cause).toBe('disk');
  for (const typed of ['walFsyncDegradedP99=200', 'walFsyncHealthyP99=200'])
    expect(findCause(slow, limitOption.read([typed])).cause).toBe('none');
});

it('applies --limit to the alert rules', async () => {
  const { stdout } = await runCli(['alerts', '--limit', 'walFsyncHealthyP99=20', '--limit=peerRttP99=80']);
  expect(stdout).toMatch(/alert: EtcdDiskSlow\n.* > 0\.02\n/);
  expect(stdout).toMatch(/alert: EtcdNetworkSlow\n.* > 0\.08\n/);
  expect(stdout).toContain('Threshold source: --limit peerRttP99=80.');
});

it('documents the default and unit of every --limit threshold in docs/reference/diagnose.md', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../../docs/reference/diagnose.md'), 'utf8');
  for (const name of LIMIT_NAMES) {
    const { value, unit } = DEFAULT_THRESHOLDS[name];
    expect(page).toContain(`- \`${name}\` (${value.toLocaleString('en')} ${unit}):`);
  }
});
