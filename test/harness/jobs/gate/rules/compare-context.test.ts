/** What a comparison reports besides its verdict. */
import { expect, it } from 'vitest';
import { pairComparison } from '../../../../../src/harness/jobs/gate/rules/compare.result.ts';
import { changedSettings } from '../../../../../src/harness/jobs/gate/rules/changed-settings.ts';
import { compareStored } from '../../../../../src/harness/jobs/gate/rules/compare.ts';
import { render } from '../../../../../src/harness/index.ts';
import { flagValues } from '../../../../../src/harness/results/run/member-flags.ts';
import { loadProfile } from '../../../../../src/harness/measure/runner/index.ts';
import { profileValues } from '../../../../../src/harness/measure/runner/profile-values.ts';
import { upgradeResult } from '../../../../../src/harness/store/upgrade.ts';
import { formatCommandLine } from '../../../../../src/harness/measure/setup/context.ts';
import { type Changes, crowded, exactly, loaded } from '../../../rules/loaded.ts';

const contended = crowded({
  reasons: [{ metric: 'total.responseMs.p99', verdict: 'inconclusive', doubt: 'cpu', text: '' }],
});

it.each([
  ['short-of-cpu', contended],
  ['generator', loaded({ generator: { saturated: true } })],
  ['partial', loaded({ partial: true })],
])('reports the noise source %s in either the baseline or the candidate', (id, run) => {
  expect(compareStored([run, loaded()]).notes).toMatchObject([{ side: 'baseline', noise: { id } }]);
  expect(compareStored([loaded(), run, loaded(), loaded()]).notes).toMatchObject([
    { side: 'candidate', count: 1, runs: 2 },
  ]);
});

it('reports no warnings or changed settings for equal runs whose CPU waits affected no check', () => {
  const { warnings, settings } = pairComparison(compareStored([crowded(), crowded()]));
  expect([warnings, settings]).toEqual([undefined, undefined]);
});

it.each<[string, string, Changes]>([
  ['server', 'etcd 3.7.3', { target: { version: '3.7.3' } }],
  ['--backend-batch-limit', '10', { target: { flags: { '--backend-batch-limit': '10' } } }],
  ['--log-outputs', "it's a log", { command: "etcdmark run a '--etcd-flag=--log-outputs=it'\\''s a log'" }],
  ['--unsafe-no-fsync', 'true', { command: 'etcdmark run a --etcd-flag=--unsafe-no-fsync --members 1' }],
  ['--set reads', '0%', { cluster: { parameters: { reads: '0%' } } }],
])('names the changed setting %s', (name, value, changes) => {
  expect(changedSettings([loaded()], [upgradeResult(loaded(changes))])).toMatchObject([{ name, candidate: [value] }]);
});

it('hides secrets in flags', () => {
  const flags = flagValues([
    '--discovery-password',
    's3cret',
    '-initial-cluster-token=s3cret',
    '--discovery-proxy=http://me:s3cret@proxy:1',
    '--auth-token=simple',
  ]);
  expect(JSON.stringify(flags)).not.toContain('s3cret');
  expect(flags['--auth-token']).toBe('simple');
  expect(formatCommandLine(['run', '--etcd-flag=--discovery-password=s3cret'])).not.toContain('s3cret');
});

it('shows watch latency, action durations, settings and disturbances', async () => {
  const runs = [540, 1080].map((ms) => ({
    ...contended,
    target: { ...contended.target, flags: { '--backend-batch-limit': `${ms}` } },
    events: [{ t: 1, kind: 'defrag' as const, durationMs: ms, text: '' }],
    watch: { events: 1, gaps: 0, deliveryMs: exactly(ms / 10) },
  }));
  const comparison = pairComparison(compareStored(runs));
  expect(comparison.figures.filter(({ ratio }) => ratio === 2).map(({ path, baseline }) => [path, baseline])).toEqual([
    ['watch.deliveryMs.p50', 54],
    ['watch.deliveryMs.p99', 54],
    ['actions.defrag.longestMs', 540],
  ]);
  const text = (await render(comparison, 'text')).replace(/\s+/g, ' ');
  for (const part of ['540 ms 1.08 s', '--backend-batch-limit 540 1080', ...comparison.warnings!])
    expect(text.split(part)).toHaveLength(2);
});

const FLOOD = loadProfile('event-flood');
const flood = (edit: Partial<typeof FLOOD> = {}, changes: Changes = {}) =>
  loaded({ ...changes, profile: { values: profileValues({ ...FLOOD, ...edit }) } });
const LARGER = { objects: { event: { ...FLOOD.objects['event']!, size: 10_000 } } };

it('names an edit of the profile instead of asking for more pairs', async () => {
  const comparison = pairComparison(compareStored([flood(), flood(LARGER)]));
  const text = "The runs differ in the profile's objects.event.size: p50 547 B, p99 4096 B, max 77824 B vs. 10000 B.";
  expect(comparison.reasons).toEqual([{ verdict: 'inconclusive', text }]);
  expect(comparison.settings).toMatchObject([{ name: 'profile objects.event.size', candidate: ['10000 B'] }]);
  expect(await render(comparison, 'csv')).toContain(text);
});

it.each([
  ['new text and reordered sources', flood({ description: 'New', sources: FLOOD.sources.toReversed() }), []],
  ['a run without stored values', loaded(), []],
  [
    'the compaction that --database-size adds',
    flood({ actions: [{ at: 1, do: 'compact', for: 0 }] }, { cluster: { databaseBytes: 9 } }),
    ['9', '1 ms', 'compact', '0 ms'],
  ],
  ['a small edit', flood({ warmup: 3_100 }), ['3100 ms']],
  ['the profile of another release', flood(LARGER, { environment: { etcdmark: '99.0.0' } }), ['10000 B']],
])('still compares runs with %s', (_, run, listed) => {
  expect(compareStored([flood(), run]).reasons).toMatchObject([{ id: 'one-pair' }]);
  expect(changedSettings([flood()], [run]).flatMap(({ candidate }) => candidate)).toEqual(listed);
});
