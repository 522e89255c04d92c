/** Runs against three members of etcd 3.6.16 that a leader change stopped. `npm run bench -- timeout-advice` recorded them. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { runResult } from '../../../src/harness/assemble/run.ts';

const recorded = (name: string) =>
  JSON.parse(String(gunzipSync(readFileSync(new URL(`stopped-runs/${name}.json.gz`, import.meta.url)))));

it('fails a disk that stalls for 2.3 s, even if its first election stops the run during the warm-up', () => {
  expect(runResult(recorded('disk-stalls'))).toMatchObject({
    total: { scheduled: 0 },
    verdict: 'fail',
    cause: { cause: 'disk' },
  });
});

it('names a graceful restart of the leader, and blames nothing for the requests that it failed or delayed', () => {
  const measured = recorded('rolling-restart');
  const { verdict, reasons, cause } = runResult({ ...measured, total: { ...measured.total, errors: 3 } });
  expect([verdict, cause]).toEqual(['inconclusive', undefined]);
  expect(reasons[0].text).toContain('shut down gracefully');
});

it('counts a leader change in a rolling restart as a problem if it delayed reads', () => {
  const measured = recorded('rolling-restart');
  for (const { metrics } of measured.samples) metrics.readMs &&= 900;
  const { reasons } = runResult(measured);
  expect(reasons.map(({ metric }) => metric)).toContain('server.leaderChanges');
});
