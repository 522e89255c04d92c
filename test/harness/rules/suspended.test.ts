import { expect, it } from 'vitest';
import { longestFsync, longestProbedFsync } from '../../../src/harness/rules/evidence.ts';
import { judgeRun } from '../../../src/harness/rules/run/reasons.ts';
import { buildProbe, buildRun, CLEAN_AUDIT } from '../../support/run-builder.ts';

const warnings = [{ code: 'suspended', text: 'etcdmark was suspended.' }];
const run = buildRun();
const withElection = { ...run, server: { ...run.server, leaderChanges: 1 } };

it('does not fail a suspended run for an election', () => {
  expect(judgeRun(withElection)[0]).toMatchObject({ verdict: 'fail' });
  expect(judgeRun({ ...withElection, warnings })[0]).toMatchObject({ id: 'suspended', verdict: 'inconclusive' });
});

it('fails a suspended run that lost a write', () => {
  const audit = { ...CLEAN_AUDIT, lostWrites: 1 };
  expect(judgeRun({ ...run, audit, warnings })[0]).toMatchObject({ id: 'audit', verdict: 'fail' });
});

it('derives no timeout from the fsyncs of a suspended run or probe', () => {
  const probe = { ...buildProbe(), longestSync: { durationMs: 2_000, step: 'wal' } };
  expect(longestProbedFsync(probe).measured).toBe(2_000);
  expect(longestProbedFsync({ ...probe, warnings }).measured).toBe(0);
  expect(longestFsync({ ...run, disk: undefined, warnings }).measured).toBe(0);
});
