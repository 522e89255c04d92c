/** Heartbeat, election timeout and quota on the first screen. */
import { expect, it } from 'vitest';
import { runResult } from '../../../src/harness/report/wording/run/result.ts';
import { settingsTable } from '../../../src/harness/report/describe/advice.ts';
import { render } from '../../../src/harness/report/index.ts';
import type { Facts, Run, Settings } from '../../../src/harness/results/run/index.ts';
import { assessmentOf } from '../../../src/harness/store/bundles.ts';
import { buildProbe } from '../../support/run-builder.ts';
import { GIB, remote } from '../judge/advised.ts';

function runWith(settings: Settings, facts: Facts = {}, changes: Partial<Run> = {}): Run {
  const server = { ...remote.server, peerRttMs: undefined };
  const all = { expectedDbBytes: GIB, ...facts };
  return runResult({
    ...remote,
    disk: undefined,
    server,
    target: { ...remote.target, settings },
    facts: all,
    ...changes,
  });
}

const rowsOf = ({ recommendations }: Run): string[] =>
  settingsTable(recommendations).rows.map((row) => (row as string[]).join(' | '));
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
    /Heartbeat \| 250 ms \| 100 ms \| Check: .*not measured\n.* 2,500 ms \| 1,000 ms \| Check: .*not measured\nQuota \| 4 GiB \| 2 GiB \| Keep: .*1 GiB/,
  ],
  [
    timeouts(100, 1000),
    apart(300),
    /100 ms \| 300 ms \| Change: the round trip is 300 ms\n.* 3,000 ms \| Change: 10 round trips/,
  ],
  [timeouts(100, 2000), apart(150), /100 ms \| 75 ms \| Keep.*\n.*2,000 ms \| 1,500 ms \| Keep/],
  [timeouts(500, 1500), apart(1), /1,500 ms \| 2,500 ms \| Change: 5 heartbeats of 500 ms/],
  [
    {},
    apart(1),
    /Heartbeat \| unknown \| 100 ms \| Check.*\n.*unknown \| 1,000 ms \| Check.*\nQuota \| unknown \| 2 GiB \| Check/,
  ],
  [{ quotaBackendBytes: 2 * GIB }, { expectedDbBytes: 3 * GIB }, /2 GiB \| 4 GiB \| Change: .* to 3 GiB/],
])('says what %j need with %j', (settings, facts, rows) => {
  expect(rowsOf(runWith(settings, facts)).join('\n')).toMatch(rows);
});

it('blames the disk for a timeout that must outlast its stall', () => {
  const disk = buildProbe({ medianMs: 900, samples: 50, changes: { verdict: 'fail' } });
  expect(rowsOf(runWith(timeouts(100, 1000), apart(1), { disk }))[1]).toMatch(
    /Change: to outlast a sync of .*fix the disk first/,
  );
});

it('says keep exactly if the advice does', () => {
  for (const heartbeatMs of [50, 100, 250, 500])
    for (const electionMs of [500, 1000, 2500, 5000])
      for (const rttMs of [0.3, 15, 130, 400]) {
        const run = runWith(timeouts(heartbeatMs, electionMs), apart(rttMs));
        const answers = run.recommendations.slice(0, 2).map(({ answer }) => answer === 'keep');
        expect(
          rowsOf(run)
            .slice(0, 2)
            .map((row) => row.includes('Keep')),
        ).toEqual(answers);
      }
});

it('does not take the present value of an earlier release for a need', () => {
  const run = runWith(OWN, apart(1));
  const recommendations = run.recommendations.map((one) => ({ ...one, need: undefined }));
  expect(rowsOf({ ...run, recommendations })[0]).toMatch(/250 ms \| at most 250 ms \| Keep/);
});

it.each(['text', 'markdown', 'html'] as const)(
  'has them in the answer as %s, and asks about no disk that was not tested',
  async (format) => {
    const run = runWith(OWN);
    for (const result of [run, assessmentOf([run])]) {
      const text = await render(result, format);
      expect(text.split(/What to do|Why|Loads/)[0]).toMatch(/Needs[^]*Heartbeat[^]*Election timeout[^]*Quota/);
      expect(text).not.toMatch(/Is this disk|several zones/);
    }
  },
);
