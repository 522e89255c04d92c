import { expect, it } from 'vitest';
import { render } from '../../../../../src/harness/jobs/reports.ts';
import { runResult } from '../../../../../src/harness/rules/run/run.result.ts';
import { RUN } from '../../gate/rules/runs.ts';

it('does not show 0 ms for a wait that is attributed to another component', async () => {
  const thresholds = [{ metric: 'total.responseMs.p99', comparison: '<', value: 1 }];
  // The generator's delay covers the whole latency, which leaves nothing for the fsyncs.
  const run = runResult({
    ...RUN,
    profile: { ...RUN.profile, thresholds },
    generator: { ...RUN.generator, eventLoopDelayP99Ms: 1_000 },
    samples: [1, 2, 3].map((t) => ({ t, member: 'a', metrics: { walFsyncMeanMs: 2, walFsyncP99Ms: 4 } })),
  });
  const explained = { ...run, cause: { ...run.cause, cause: 'generator' } };
  expect(await render(explained, 'text')).toMatch(/WAL fsync +in other rows +[\d.]+ ms/);
  expect(await render(explained, 'html')).toMatch(/WAL fsync · [1-9][\d.]*\sms in other rows/);
});
