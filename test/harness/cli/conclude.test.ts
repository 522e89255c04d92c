/** An interrupt that arrives after the last measurement, such as during the cleanup. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { wholeOrNothing } from '../../../src/common/platform/interrupt.ts';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { withHeadline } from '../../../src/harness/jobs/headline.ts';
import { renderJUnit } from '../../../src/harness/jobs/junit.ts';
import { bundleAssessment, bundleProbes } from '../../../src/harness/store/bundles.ts';
import { parseResult } from '../../../src/harness/store/parse-result.ts';
import { conclude } from '../../../src/harness/jobs/conclude.ts';
import { buildProbe, buildRun } from '../../support/run-builder.ts';

const interrupted = { signal: AbortSignal.abort('SIGINT') };

function stored(name: string) {
  const text = readFileSync(new URL(`../../golden/released/25d3ced/${name}.json`, import.meta.url), 'utf8');
  return parseResult(text, name) as Parameters<typeof conclude>[0];
}

it.each([
  buildProbe(),
  bundleProbes([buildProbe(), buildProbe()]),
  runResult(buildRun()),
  bundleAssessment([runResult(buildRun())]),
])('makes a passed $kind result inconclusive if an interrupt arrives after the measurement', async (passed) => {
  expect((await conclude(passed, { signal: new AbortController().signal })).verdict).toBe('pass');
  const result = withHeadline(await conclude(passed, interrupted));
  expect(parseResult(JSON.stringify(result), 'result')).toMatchObject({ verdict: 'inconclusive' });
  expect(result.reason).not.toBe('ok');
  expect(renderJUnit(result)).toContain('<skipped');
});

it.each(['gate', 'fleet', 'diagnosis'])(
  'after an interrupt, keeps a failed %s verdict but turns a pass into inconclusive',
  async (name) => {
    expect((await conclude({ ...stored(name), verdict: 'fail' }, interrupted)).verdict).toBe('fail');
    expect((await conclude({ ...stored(name), verdict: 'pass' }, interrupted)).verdict).toBe('inconclusive');
  },
);

it.each(['plan', 'backup'])('discards a %s result after an interrupt', async (name) => {
  await expect(wholeOrNothing(stored(name), interrupted.signal)).rejects.toBe('SIGINT');
});
