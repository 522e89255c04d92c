/** Heartbeat, election timeout and quota on the first screen. */
import { expect, it } from 'vitest';
import { runResult } from '../../../src/harness/assemble/run.ts';
import { flat } from '../../../src/harness/report/blocks.ts';
import { settingsInShort } from '../../../src/harness/report/describe/settings.ts';
import { toText } from '../../../src/harness/report/formats/text.ts';
import { render } from '../../../src/harness/report/index.ts';
import type { Facts, Run, Settings } from '../../../src/harness/results/run/index.ts';
import { assessmentOf } from '../../../src/harness/store/bundles.ts';
import { buildProbe } from '../../support/run-builder.ts';
import { bundled, GIB, remote } from '../judge/advised.ts';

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
const inShort = (run: Run): string => words(toText(flat(settingsInShort(run.recommendations, run))));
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
    /Now 250 ms 2,500 ms 2.5 s to 5 s Keep both .* several regions .* not measured. Keep the quota of 4 GiB: the counted objects need 2 GiB/,
  ],
  [timeouts(100, 1000), {}, /assumed round trip.* Now 100 ms .* regions \(130 ms\) 130 ms 1,300 ms .* set both/],
  [timeouts(100, 1000), apart(300), /round trip of 300 ms 300 ms 3,000 ms 3 s to 6 s Set both .* needs 10 round trips/],
  [timeouts(100, 2000), apart(150), /Now 100 ms 2,000 ms 2 s to 4 s Keep both .* round trip of 150 ms/],
  [timeouts(500, 1500), apart(1), /500 ms 2,500 ms .* needs 5 heartbeats of 500 ms/],
  [{}, apart(1), /New leader after For a round trip of 1 ms 100 ms 1,000 ms .* minimums.* Set a quota of 2 GiB/],
  [
    { quotaBackendBytes: 2 * GIB },
    { plannedQuotaBytes: 4 * GIB },
    /Raise the quota from 2 GiB to 4 GiB: the counted objects need 4 GiB/,
  ],
  [
    { quotaBackendBytes: 2 * GIB },
    { expectedDbBytes: 5 * GIB },
    /Raise the quota from 2 GiB to 8 GiB: this load would fill 5 GiB/,
  ],
  [
    { quotaBackendBytes: 8 * GIB },
    { expectedDbBytes: 20 * GIB },
    /The quota of 8 GiB is too small: .*shrink the database/,
  ],
])('says what a running cluster with %j needs with %j', (settings, facts, text) => {
  expect(inShort(runWith(settings, facts))).toMatch(text);
});

it('gives the timeouts for each network and a quota with room for operators, if it knows neither', () => {
  const text = inShort(started({ expectedDbBytes: GIB }));
  expect(text).toMatch(/assumed round trip.* one zone .* 100 ms 1,000 ms 1 s to 2 s .* 130 ms 1,300 ms 1.3 s to 2.6 s/);
  expect(text).toMatch(/Set a quota of 8 GiB: the counted objects need 2 GiB, but operators were not measured/);
});

it('advises the same for a measured round trip as for an assumed one', () => {
  expect(inShort(started(apart(130)))).toContain('130 ms 130 ms 1,300 ms');
});

it.each([{}, { ...apart(300), plannedQuotaBytes: 4 * GIB }])(
  'does not take the settings of started members for those of the user, with %j',
  async (facts) => {
    const text = await render(started(facts), 'text');
    expect(text).not.toMatch(/\bNow\b|\(now|→|Keep (both|the quota|heartbeat)|Raise the quota/);
  },
);

it('blames the disk for a timeout that must outlast its stall', () => {
  const disk = buildProbe({ medianMs: 900, samples: 50, changes: { verdict: 'fail' } });
  for (const run of [runWith(timeouts(100, 1000), apart(1), { disk }), started({}, { disk })])
    expect(inShort(run)).toMatch(/needs to outlast a sync of .*fix the disk first/);
});

it('says keep exactly if the advice does', () => {
  for (const heartbeatMs of [50, 100, 250, 500])
    for (const electionMs of [500, 1000, 2500, 5000])
      for (const rttMs of [0.3, 15, 130, 400]) {
        const run = runWith(timeouts(heartbeatMs, electionMs), apart(rttMs));
        const isKept = run.recommendations.slice(0, 2).every(({ answer }) => answer === 'keep');
        expect(inShort(run).includes('Keep both')).toBe(isKept);
      }
});

it.each(['text', 'markdown', 'html'] as const)(
  'has them in the answer as %s, below the checks, and asks about no disk that was not tested',
  async (format) => {
    const run = runWith(OWN);
    for (const result of [run, assessmentOf([run])]) {
      const text = await render(result, format);
      expect(text.split(/What to do:|Why|Loads/)[0]).toMatch(
        /✓[^]*✓[^]*Heartbeat[^]*Election timeout[^]*Keep the quota/,
      );
      expect(text).not.toMatch(/Is this disk|several zones/);
    }
  },
);

/** The text of each folded part of a page, by its title. */
async function foldedIn(run: Run): Promise<Record<string, string>> {
  const parts = (await render(run, 'html')).matchAll(/<summary>(.*?)<\/summary>([^]*?)<\/details>/g);
  const plain = (markup = ''): string => words(markup.replaceAll(/<[^>]*>/g, '').replaceAll('&quot;', '"'));
  return Object.fromEntries([...parts].map(([, title, body]) => [plain(title), plain(body)]));
}

it('has lines to paste only where the defaults of a distribution are too short', async () => {
  const lines = await foldedIn(started());
  expect(words(await render(started(), 'markdown'))).toMatch(
    /several zones [^-]*--quota-backend-bytes=8589934592 .* several regions .*--heartbeat-interval=130 --election-timeout=1300 /,
  );
  for (const name of ['kubeadm 1.31 and later', 'Talos']) expect(lines[name]).toContain('"1300"');
  for (const name of ['k3s', 'RKE2', 'Kubespray']) expect(lines[name]).not.toMatch(/election.timeout[=:]/);
  expect(lines['OpenShift']).toContain('"controlPlaneHardwareSpeed": "Slower"');
});

it('pastes nothing below the settings of a running cluster, and nothing if those are unknown', async () => {
  const raised = await render(runWith({ ...timeouts(100, 4000), quotaBackendBytes: 16 * GIB }, apart(300)), 'markdown');
  expect(raised.match(/^--.*/gm)).toEqual(['--heartbeat-interval=300', '--election-timeout=4200']);
  for (const settings of [OWN, {}]) expect(await foldedIn(runWith(settings))).not.toHaveProperty('k3s');
});
