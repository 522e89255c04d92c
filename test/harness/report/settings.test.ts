/** Heartbeat, election timeout and quota on the first screen. */
import { expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { flat } from '../../../src/harness/report/blocks.ts';
import { combineAdvice, settingsSummary } from '../../../src/harness/report/settings/settings.ts';
import { toText } from '../../../src/harness/report/formats/text.ts';
import { render } from '../../../src/harness/jobs/reports.ts';
import type { Facts, Run, Settings } from '../../../src/harness/results/run/index.ts';
import { bundleAssessment } from '../../../src/harness/store/bundles.ts';
import { buildProbe } from '../../support/run-builder.ts';
import { bundled, GIB, remote, sizingOf } from '../rules/advised.ts';

function runWith(settings: Settings, facts: Facts = {}, changes: Partial<Run> = {}): Run {
  const server = { ...remote.server, peerRttMs: undefined, dbSizeBytes: GIB };
  return runResult({
    ...remote,
    disk: undefined,
    server,
    target: { ...remote.target, settings },
    facts,
    ...changes,
  });
}

const words = (text: string): string => text.replaceAll(/\s+/g, ' ');
const inShort = (run: Run): string => words(toText(flat(settingsSummary(combineAdvice([run])))));
const started = (facts: Facts = {}, changes: Partial<Run> = {}): Run => runResult({ ...bundled, facts, ...changes });
const timeouts = (heartbeatIntervalMs: number, electionTimeoutMs: number): Settings => ({
  heartbeatIntervalMs,
  electionTimeoutMs,
});
const apart = (meanMs: number): Facts => ({ peerRtt: { meanMs, source: 'flag' } });
const OWN = { ...timeouts(250, 2500), quotaBackendBytes: 4 * GIB };

it.each<[Settings, Facts, RegExp]>([
  [
    OWN,
    {},
    /Keep the current values \(250 ms heartbeat, 2.5 s election timeout\). Assumes .* 15 ms\. .* Quota Keep 4 GiB/,
  ],
  [
    timeouts(100, 1000),
    apart(300),
    /Set 300 ms heartbeat, 3 s election timeout \(now 100 ms and 1 s\).*10× the peer RTT/,
  ],
  [timeouts(100, 2000), apart(150), /Keep the current values .* Based on a peer RTT of 150 ms/],
  [
    timeouts(500, 1500),
    apart(1),
    /500 ms heartbeat, 2.5 s election timeout .* at least 5× the heartbeat interval of 500 ms/,
  ],
  [{}, apart(1), /Keep the defaults .* peer RTT of 1 ms\. Quota 2 GiB/],
  [
    { quotaBackendBytes: 2 * GIB },
    { plannedQuotaBytes: 4 * GIB },
    /Raise from 2 GiB to 4 GiB. The estimated database fits/,
  ],
  [{ quotaBackendBytes: 2 * GIB }, { expectedDbBytes: 5 * GIB }, /Raise from 2 GiB to 8 GiB/],
  [
    { quotaBackendBytes: 8 * GIB },
    { expectedDbBytes: 20 * GIB },
    /Keep 8 GiB. The database is likely to outgrow this quota/,
  ],
])('summarizes the recommended settings for a running cluster with %j, given %j', (settings, facts, text) => {
  expect(inShort(runWith(settings, facts))).toMatch(text);
});

it('recommends default timeouts if the peer RTT is unknown, and an 8 GiB quota to fit unmeasured custom resources', () => {
  expect(inShort(started({ expectedDbBytes: GIB }))).toMatch(
    /Keep the defaults .* up to 15 ms\. .* add --peer .* Quota 8 GiB. This leaves room for custom resources/,
  );
});

it('recommends the same timeouts for a given 130 ms peer RTT as in the table of typical RTTs', async () => {
  expect(inShort(started(apart(130)))).toContain('130 ms heartbeat, 1.3 s election timeout');
  expect(words(await render(started(), 'markdown'))).toContain('multi-region (130 ms) | 130 ms | 1.3 s |');
});

it.each([{}, { ...apart(300), plannedQuotaBytes: 4 * GIB }])(
  'does not present the settings of members that etcdmark started as the user’s current ones, given %j',
  async (facts) => {
    const text = await render(started(facts), 'text');
    expect(text).not.toMatch(/\(now|Keep (the current|\d)|Raise from/);
  },
);

it('advises fixing the disk first if the election timeout must cover an fsync stall', () => {
  const disk = buildProbe({ medianMs: 900, samples: 50, changes: { verdict: 'fail' } });
  for (const run of [runWith(timeouts(100, 1000), apart(1), { disk }), started({}, { disk })])
    expect(inShort(run)).toMatch(/must cover an fsync stall of .*fix the disk first/);
});

it('prints "Keep the current values" if and only if both timeouts should be kept', () => {
  for (const heartbeatMs of [50, 100, 250, 500])
    for (const electionMs of [500, 1000, 2500, 5000])
      for (const rttMs of [0.3, 15, 130, 400]) {
        const run = runWith(timeouts(heartbeatMs, electionMs), apart(rttMs));
        const isKept = run.recommendations.slice(0, 2).every(({ answer }) => answer === 'keep');
        expect(inShort(run).includes('Keep the current values')).toBe(isKept);
      }
});

it.each(['text', 'markdown', 'html'] as const)('shows the recommended settings exactly once in %s', async (format) => {
  const run = runWith(OWN);
  for (const result of [run, bundleAssessment([run])]) {
    const text = words(
      (await render(result, format)).replaceAll(/<div class="panel">[^]*?<\/div>|<nav[^]*<\/nav>|<[^>]*>/g, ''),
    );
    for (const once of ['Recommended etcd settings', 'Keep the current values', 'Keep 4'])
      expect(text.split(once), once).toHaveLength(2);
  }
});

it('shows only the settings that need to change in the summary of a run', async () => {
  const summaryOf = async (run: Run) => words(await render(run, 'text', { summary: true }));
  for (const run of [runWith(OWN), started()]) expect(await summaryOf(run)).not.toMatch(/Timeouts|Quota|Compaction/);
  const far = await summaryOf(runWith({ ...OWN, ...timeouts(100, 1000) }, apart(300)));
  expect([far.includes('Timeouts Set 300 ms'), far.includes('Quota')]).toEqual([true, false]);
  expect(await summaryOf(started({ expectedDbBytes: 3 * GIB }, { durationS: 30 }))).toContain('Quota 8 GiB');
});

/** The text of each folded part of a page, by its title. */
async function foldedIn(run: Run): Promise<Record<string, string>> {
  const parts = (await render(run, 'html')).matchAll(/<summary>(.*?)<\/summary>([^]*?)<\/details>/g);
  const plain = (markup = ''): string => words(markup.replaceAll(/<[^>]*>/g, '').replaceAll('&quot;', '"'));
  return Object.fromEntries([...parts].map(([, title, body]) => [plain(title), plain(body)]));
}

it('includes timeouts in a snippet only if the distribution’s defaults are too short', async () => {
  const lines = await foldedIn(started(apart(130)));
  expect(words(await render(started(apart(130)), 'markdown'))).toContain(
    '--heartbeat-interval=130 --election-timeout=1300 --quota-backend-bytes=8589934592',
  );
  for (const name of ['kubeadm before 1.31', 'Talos 1.15 and later', 'Talos with cluster.etcd'])
    expect(lines[name]).toContain('"1300"');
  for (const name of ['k3s', 'RKE2', 'Kubespray']) expect(lines[name]).not.toMatch(/election.timeout[=:]/);
  expect(lines['OpenShift']).toContain('"controlPlaneHardwareSpeed": "Slower"');
});

it('offers Kubernetes configuration snippets only for Kubernetes', async () => {
  const autoCompaction = { retentionS: 600, fillsInS: 2160 };
  const page = await render(started({ sizing: sizingOf({ isKubernetes: false, autoCompaction }) }), 'html');
  expect(page).not.toMatch(/kubeadm|k3s|Talos|OpenShift/);
  expect(page).toMatch(/fills up in about\D*36.min[^]*ETCD_AUTO_COMPACTION_RETENTION=10m/);
});

it('offers no snippet that lowers a running cluster’s settings, and none if they are unknown', async () => {
  const raised = await render(runWith({ ...timeouts(100, 4000), quotaBackendBytes: 16 * GIB }, apart(300)), 'markdown');
  expect(raised.match(/^--.*/gm)).toEqual(['--heartbeat-interval=300', '--election-timeout=4200']);
  for (const settings of [OWN, {}]) expect(await render(runWith(settings), 'markdown')).not.toMatch(/^--/m);
});

it.each([
  [10_000, 10_000, false],
  [100_000, 10_000, true],
  [10_000, 1_000, true],
])('with a snapshot count of %i, advises %i: %s', async (current, snapshotCount, isAdvised) => {
  const sizing = { ...sizingOf({}), snapshotCount, replacedSnapshotCount: { count: 100_000, walBytes: GIB } };
  const run = started({ sizing }, { target: { ...bundled.target, settings: { snapshotCount: current } } });
  expect(inShort(run).includes('--snapshot-count')).toBe(isAdvised);
  expect(await render(run, 'markdown')).toContain(`--snapshot-count=${snapshotCount}`);
});

it('leaves the quota to the details after a short trial, unless the database is almost full', async () => {
  const trial = started({ expectedDbBytes: 3 * GIB }, { durationS: 10 });
  const full = { ...trial, server: { ...trial.server, dbSizeBytes: 1.9 * GIB } };
  expect(await render(trial, 'text', { summary: true })).not.toContain('Quota');
  expect(await render(trial, 'text')).toContain('Quota');
  const running = { ...trial, target: { ...trial.target, kind: 'endpoints' } };
  for (const run of [full, running]) expect(await render(run, 'text', { summary: true })).toContain('Quota');
});
