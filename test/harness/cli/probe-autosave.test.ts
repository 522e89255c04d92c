import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createProbeAutosaver } from '../../../src/harness/cli/probe-autosave.ts';
import { readResult } from '../../../src/harness/store/read-result.ts';
import { buildProbe } from '../../support/run-builder.ts';
import { noProgress } from '../../support/no-progress.ts';

const whole = buildProbe();
const progress = noProgress;

it.for([
  { name: 'saves no file for a short probe', signal: 'SIGINT', isLong: false, expected: [] },
  { name: 'saves the result if the terminal closes', signal: 'SIGHUP', isLong: false, expected: [whole] },
  { name: 'replaces a partial result with the final one', signal: 'SIGINT', isLong: true, expected: [whole] },
])('$name', async ({ signal, isLong, expected }, { onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-autosaver-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const autosaver = createProbeAutosaver({ progress, signal: AbortSignal.abort(signal) }, folder);
  if (isLong) autosaver.soFar({ ...whole, partial: true, verdict: 'inconclusive' });
  await autosaver.end([whole]);
  expect(await Promise.all(readdirSync(folder).map((name) => readResult(join(folder, name))))).toEqual(expected);
});
