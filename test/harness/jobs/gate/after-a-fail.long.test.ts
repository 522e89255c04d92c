/** What a failed gate gives its reader and git. */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, dirname } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { bisectExitCode } from '../../../../src/harness/cli/bisect-verdict.ts';
import { encodeProfile, decodeStacks } from '../../../../src/harness/jobs/gate/measure/pprof.ts';
import { acceptRegressions } from '../../../../src/harness/jobs/gate/measure/rules-file.ts';
import { decide } from '../../../../src/harness/jobs/gate/rules/decide.ts';
import { defaultRules } from '../../../../src/harness/jobs/gate/rules/metrics.ts';
import { acceptedFile } from '../../../../src/harness/jobs/gate/report/cause.ts';
import { fullThresholdText } from '../../../../src/harness/jobs/gate/report/metric.ts';
import { describeDecision } from '../../../../src/harness/jobs/gate/rules/decide.result.ts';
import { storeProfiles } from '../../../../src/harness/jobs/gate/store-profiles.ts';
import { runCli } from '../../../support/cli.ts';

const STARTED_AT = '2026-12-01T10:00:00.000Z';
const METRICS = ['cpuMsPerWrite', 'maxRatePerS', 'mine.update pods.p50Ms', 'backendCommitP99Ms'];
const RULES = defaultRules(METRICS);
const PAIRS = Array.from({ length: 20 }, (_, i) => {
  const side = (...values: number[]) => Object.fromEntries(METRICS.map((metric, at) => [metric, values[at]]));
  const noise = 1 + (i % 5) / 100;
  return { baseline: side(1, 900, 2, 2), candidate: side(1.3 * noise, 300 * noise, 9 * noise, 9 * noise) };
});
const FAILED = describeDecision(decide({ pairs: PAIRS }, RULES), PAIRS.length);

it('passes once the suggested entries are in the accepted-regressions file, until they expire', () => {
  const file = acceptedFile({ ...FAILED, startedAt: STARTED_AT, candidate: { target: './etcd --x="a: b" #1' } })!;
  const on = (day: string) =>
    describeDecision(
      decide({ pairs: PAIRS }, acceptRegressions(RULES, parse(file), 'a.yaml', day).rules),
      PAIRS.length,
    );
  expect([FAILED.verdict, on('2027-03-31').verdict, on('2027-04-01').verdict]).toEqual(['fail', 'pass', 'fail']);
  expect(fullThresholdText(on('2026-12-01').results[0]!)).toBe('+50% (accepted until 2027-03-31)');
});

it('formats each regression threshold with its sign and any absolute minimum', () => {
  expect(FAILED.results.map((one) => fullThresholdText(one))).toEqual(['+2%', '-4.8%', '+25%', '+100% and over 25 ms']);
});

it('makes git bisect skip an inconclusive gate or a candidate that does not start', async () => {
  const broken = { metric: 'candidate', verdict: 'fail', action: 'fail', text: 'does not start', pairs: 0 } as const;
  const gates = [
    { verdict: 'pass', results: [] },
    FAILED,
    { verdict: 'inconclusive', results: [] },
    { verdict: 'fail', results: [broken] },
  ] as const;
  expect(gates.map(bisectExitCode)).toEqual([0, 1, 125, 125]);
});

const UNBUILT = ['--baseline=bundled', '--candidate=./not/built'];
const NO_BASELINE = ['--baseline=./not/there', '--candidate=bundled'];

it.each([
  [[...UNBUILT, '--bisect'], {}, 125],
  [[...UNBUILT, '--bisect=true'], {}, 125],
  [UNBUILT, { ETCDMARK_BISECT: 'true' }, 125],
  [[...UNBUILT, '--no-bisect'], { ETCDMARK_BISECT: 'true' }, 1],
  [[...UNBUILT, '--bisect=false'], {}, 1],
  [[...UNBUILT, '--bisect', '--typo'], {}, 128],
  [[...UNBUILT, '--typo'], { ETCDMARK_BISECT: '1' }, 128],
  [[...NO_BASELINE, '--bisect'], {}, 128],
])('uses git bisect exit codes for errors only in bisect mode (%j, environment %j: %i)', async (words, env, code) => {
  expect((await runCli(['gate', '--live-etcd-at-risk', ...words], { env })).exitCode).toBe(code);
});

const PROFILE = encodeProfile([{ functions: ['main.run', 'time.Sleep'], cost: 5, samples: 5 }], 'blocked');

it.each([
  ['too large', gzipSync(Buffer.concat(new Array<Buffer>(100_000).fill(gunzipSync(PROFILE)))), 'blocked', '2 MiB'],
  ['empty', gzipSync(''), 'blocked', 'has no "blocked"'],
  ['of the wrong sample type', PROFILE, 'cpu', 'has no "cpu"'],
  ['truncated', gzipSync(gunzipSync(PROFILE).subarray(0, 20)), 'blocked', '/debug/pprof'],
])('rejects a pprof profile that is %s', (_, file, measured, reason) => {
  expect(() => decodeStacks(file, measured)).toThrow(reason);
});

it('stores the pprof profiles, and still explains the regression if they cannot be written', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-profiles-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const stacks = [{ functions: ['main.run', 'time.Sleep'], cost: 5e9, samples: 5e9 }];
  const file = encodeProfile(stacks, 'blocked');
  expect(decodeStacks(file, 'blocked')).toEqual(stacks);
  const explained = { explanation: { metric: 'writeP50Ms' }, files: { baseline: file, candidate: file } };
  const { explanation } = await storeProfiles(explained, join(folder, 'new'), STARTED_AT);
  expect(Object.values(explanation.files!).map((path) => existsSync(path))).toEqual([true, true]);
  const { baseline } = (await storeProfiles(explained, undefined, STARTED_AT)).explanation.files!;
  onTestFinished(() => rmSync(dirname(baseline), { recursive: true }));
  expect([existsSync(baseline), dirname(dirname(baseline))]).toEqual([true, tmpdir()]);
  writeFileSync(join(folder, 'file'), '');
  expect(await storeProfiles(explained, join(folder, 'file'), STARTED_AT)).toEqual({
    explanation: explained.explanation,
    notes: [expect.stringContaining('it is not a directory')],
  });
});
