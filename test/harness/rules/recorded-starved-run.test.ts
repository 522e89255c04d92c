/** event-flood in an assessment of a healthy disk, on one CPU beside a busy loop. The member waited for CPU in fast seconds too. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { needsWorkloadProbe } from '../../../src/harness/rules/assessment.ts';
import { judged } from './disk/observations.ts';
import { loaded } from './loaded.ts';

const recorded = JSON.parse(
  gunzipSync(readFileSync(new URL('recorded-starved-run.json.gz', import.meta.url))).toString(),
);
const assessed = (target = {}) =>
  runResult(loaded({ ...recorded, disk: judged(), target: { kind: 'bundled', ...target } }));

it('leaves the latency of a starved bundled server to a second probe', () => {
  const run = assessed();
  expect(run.reasons[0]).toMatchObject({ metric: 'total.responseMs.p99', verdict: 'inconclusive', doubt: 'cpu' });
  expect(needsWorkloadProbe(run)).toBe(true);
});

it('fails the same latency if the peer RTT accounts for it', () => {
  expect(assessed({ members: 3, links: { rttMs: 100 } }).verdict).toBe('fail');
});
