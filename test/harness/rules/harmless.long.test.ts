/** No command advises a lower quota or timeout, or a quota below the database. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { probeTimeouts } from '../../../src/harness/rules/advice.result.ts';
import { APISERVER_COMPACTION } from '../../../src/harness/rules/planning/compaction.ts';
import { observeMetrics } from '../../../src/harness/jobs/plan/measure/apiserver.ts';
import { observedCluster } from '../../../src/harness/measure/capacity/sources/observed.ts';
import { readCluster } from '../../../src/harness/measure/cluster/running/read-cluster.ts';
import { currentDatabase } from '../../../src/harness/rules/current-database.ts';
import { planSettingsText } from '../../../src/harness/report/parts/plan-settings.ts';
import { parseMetrics } from '../../../src/harness/measure/cluster/metrics/text.ts';
import { buildFleetResult } from '../../../src/harness/jobs/disk/rules/fleet.result.ts';
import { findCause } from '../../../src/harness/jobs/operations/rules/diagnosis.result.ts';
import { strictestRecommendations } from '../../../src/harness/rules/assessment.ts';
import { runbookText } from '../../../src/harness/results/runbook.ts';
import { pasteText } from '../../../src/harness/report/settings-text.ts';
import { SETTING_FORMATS } from '../../../src/harness/report/setting-formats.ts';
import { latencyFromDurations } from '../../../src/harness/results/histogram.ts';
import { type Run, serializeRun } from '../../../src/harness/results/run/index.ts';
import { writeRunbook } from '../../../src/harness/jobs/operations/runbook/runbooks.ts';
import { storedPlan } from '../jobs/plan/planned.ts';
import { runCli } from '../../support/cli.ts';
import { timeline } from './diagnosis/support.ts';
import { advise, GIB, remote, rtt, slowDisk, withSettings } from './advised.ts';
import { describeWithPeers } from '../../support/peers.ts';
import { startRealEtcd } from '../../support/real-etcd.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-harmless-'));
afterAll(() => rmSync(folder, { recursive: true }));

const bytes = fc.integer({ min: 1, max: 400 }).map((eighths) => (eighths * GIB) / 8);
const rttMs = fc.integer({ min: 1, max: 2000 });
const format = fc.constantFrom(...SETTING_FORMATS);
const settings = fc.record(
  {
    heartbeatIntervalMs: fc.integer({ min: 1, max: 5000 }),
    electionTimeoutMs: fc.integer({ min: 5, max: 50_000 }),
    quotaBackendBytes: bytes,
  },
  { requiredKeys: [] },
);
const runs = fc.tuple(settings, bytes, fc.constantFrom(0.99, 1, 2)).map(([known, dbSizeBytes, before]): Run => ({
  ...withSettings(remote, known),
  profile: { name: 'ci-200-jobs' },
  server: { ...remote.server, dbSizeBytes, dbSizeStartBytes: before * dbSizeBytes },
}));

/** The lines that have an effect. */
const active = (text: string): string[] => text.split('\n').filter((line) => /^[^#]/.test(line));

function stored(run: Run): string {
  const path = join(folder, 'run.json');
  writeFileSync(path, serializeRun(run));
  return path;
}

/** Any value could lower a setting that is unknown. */
function expectHarmless(flags: string, { target: { settings = {} }, server }: Run, warning = ''): void {
  const least: Record<string, number> = {
    '--heartbeat-interval': settings.heartbeatIntervalMs ?? Infinity,
    '--election-timeout': settings.electionTimeoutMs ?? Infinity,
    // A lower count only makes snapshots more frequent.
    '--snapshot-count': 100,
    '--quota-backend-bytes': Math.max(settings.quotaBackendBytes ?? Infinity, server.dbSizeBytes!),
  };
  for (const [flag, value] of active(flags).map((line) => line.split('='))) {
    // Only a plan keeps a full quota, and must then warn that the steps come first.
    const isKept = flag === '--quota-backend-bytes' && Number(value) === settings.quotaBackendBytes;
    if (isKept && warning.includes('first take the plan’s steps')) continue;
    expect(Number(value), flag).toBeGreaterThanOrEqual(least[flag!]!);
  }
}

describe('advice never lowers a timeout or sets too small a quota', () => {
  it('in run and assess', async () => {
    await fc.assert(
      fc.property(runs, fc.option(rttMs), fc.option(bytes), (run, ms, plannedQuotaBytes) => {
        const facts = { ...(ms !== null && rtt(ms)), ...(plannedQuotaBytes !== null && { plannedQuotaBytes }) };
        const each = [run, { ...run, disk: slowDisk }].map((one) => advise(one, facts).recommendations);
        for (const advice of [...each, strictestRecommendations(each)]) {
          const [heartbeat, election, quota] = advice;
          for (const one of [heartbeat!, election!, quota!]) {
            for (const { recommended } of one.cases ?? [one])
              expect(recommended).toBeGreaterThanOrEqual(Number(one.current));
          }
          expect(quota!.recommended).toBeGreaterThan(run.server.dbSizeBytes!);
          expectHarmless(pasteText(advice, 'flags'), run);
        }
      }),
    );
  });

  it.each(['advise', 'plan'])('in %s of a stored run', async (command) => {
    await fc.assert(
      fc.property(runs, rttMs, async (run, ms) => {
        const args = command === 'plan' ? ['--disk', 'gp3', '--run'] : ['--peer-rtt-ms', String(ms)];
        const { stdout, stderr, exitCode } = await runCli([command, ...args, stored(run), '--format', 'flags']);
        expect(exitCode, stderr).toBe(0);
        expectHarmless(stdout, run, stderr);
      }),
      { numRuns: 8 },
    );
  });

  it('in the report of a run that was stored with a harmful quota', async () => {
    const run = withSettings(remote, { quotaBackendBytes: 16 * GIB });
    const harmful = { ...advise(run).recommendations[2]!, answer: 'change', recommended: 2 * GIB } as const;
    const { stdout } = await runCli(['report', stored({ ...run, recommendations: [harmful] }), '--format', 'text']);
    expect(stdout).toMatch(/Quota +16\sGiB \(current\)/);
    expect(stdout).not.toMatch(/\s2\sGiB/);
  });

  it('in a plan from kube-apiserver, which does not know the quota', async () => {
    await fc.assert(
      fc.property(bytes, format, (fileBytes, as) => {
        const metrics = parseMetrics(
          `process_start_time_seconds 1\napiserver_storage_objects{resource="pods"} 9\netcd_requests_total 1\napiserver_storage_size_bytes ${fileBytes}\n`,
        );
        const cluster = observedCluster(observeMetrics(metrics, 1e6), { members: 3, compaction: APISERVER_COMPACTION });
        const plan = storedPlan({ cluster, source: '', disks: [], growthPerMonth: 0, nowMs: 0 });
        expect(plan.order.sizing.quotaBytes).toBeGreaterThan(fileBytes);
        // Kubespray's snapshot count must be lowered.
        expect(active(planSettingsText(plan, as))).toEqual(as === 'kubespray' ? ['etcd_snapshot_count: "10000"'] : []);
      }),
      { numRuns: 8, examples: [[GIB / 8, 'kubespray']] },
    );
  });

  it('in probe and fleet, which do not know the timeouts', async () => {
    await fc.assert(
      fc.property(rttMs, format, (ms, as) => {
        const peer = {
          address: '10.0.0.2:2380',
          connectMs: latencyFromDurations([ms]),
          requestMs: latencyFromDurations([ms]),
        };
        const fleet = buildFleetResult(
          { hosts: [{ host: 'a', probe: slowDisk }], roundTrips: [{ from: 'a', to: 'b', peer }], sharedStorage: [] },
          { warnAboveMs: 10, accepted: false },
        );
        for (const advice of [fleet.timeouts, probeTimeouts({ ...slowDisk, peers: [peer] })]) {
          expect(pasteText(advice, as)).toMatch(/^(# .*keep it if it is higher\.\n){2}$/);
        }
      }),
      { numRuns: 10 },
    );
  });

  it('in diagnose', () => {
    const { steps } = findCause(timeline({ sample: (_, t) => (t % 20 === 0 ? { leaderChanges: 1 } : {}) }));
    expect(steps.join()).toMatch(/at least 1000.*Keep a longer value/);
    expect(steps.join()).not.toMatch(/(interval|timeout)=/);
  });

  it('in a runbook that starts a member', async () => {
    await fc.assert(
      fc.property(bytes, (databaseBytes) => {
        const status = { version: '3.6.0', isLeader: true, revision: 1, appliedIndex: 1, inUseBytes: 1, alarms: [] };
        const urls = { endpoint: 'http://a:2379', clientUrls: ['http://a:2379'], peerUrls: ['http://a:2380'] };
        const members = [{ name: 'a', id: 'a1', ...urls, isLearner: false, status: { ...status, databaseBytes } }];
        const add = ['b', 'c'].map((name) => ({ name, peerUrl: `http://${name}:2380` }));
        const cluster = { members, access: {}, sharedFlags: [], dataDirectory: '/var/lib/etcd' };
        const text = runbookText(writeRunbook('grow', cluster, { add, to: '1-to-3', token: 't' }));
        expect(GIB * Number(/at least (\d+)\sGiB/.exec(text)?.[1])).toBeGreaterThan(databaseBytes);
      }),
    );
  });
});

describeWithPeers(['etcd'], 'a plan for a running etcd', () => {
  it('reads the quota and the database size', async () => {
    const etcd = await startRealEtcd([`--quota-backend-bytes=${16 * GIB}`]);
    const connection = { endpoints: [etcd.endpoint] };
    try {
      const { quotaBytes, fileBytes } = currentDatabase((await readCluster(connection)).members);
      expect(quotaBytes).toBe(16 * GIB);
      expect(fileBytes).toBeGreaterThan(0);
    } finally {
      await etcd.stop();
    }
  });
});
