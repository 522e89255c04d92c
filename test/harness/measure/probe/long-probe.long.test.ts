import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import type { ProbeOptions } from '../../../../src/harness/measure/probe/index.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import type { Probe } from '../../../../src/harness/results/run/index.ts';
import { addToHistory, historyWith, partialProbeWriter } from '../../../../src/harness/jobs/disk/probe-history.ts';
import { readResult } from '../../../../src/harness/store/read-result.ts';
import { runProbe } from '../../../../src/harness/jobs/disk/run-probe.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';
import { simulatedRunner } from './support/simulated-runner.ts';

const path = mkdtempSync(join(tmpdir(), 'long-probe-'));
afterAll(() => rmSync(path, { recursive: true }));

function probe(
  options: Partial<ProbeOptions>,
  syncMsAt: (nowMs: number) => number,
  onPartial?: (probe: Probe) => void,
): Promise<Probe> {
  const tree = recordedTree({ files: {}, links: {} });
  const environment = { clock: realClock(), random: seededRandom(1), tree, watchBeforeMs: 0, onPartial };
  return runProbe({ path, recipe: 'sustained', ...options }, { ...environment, runner: simulatedRunner(syncMsAt) });
}

it('downsamples a long probe’s series without losing a stall or detecting a false rate change', async () => {
  const stallOnce = (nowMs: number): number => (nowMs > 999_900 && nowMs < 1_000_500 ? 2_000 : 1);
  const { series = [], walFsyncMs, stalls, sustained } = await probe({ durationS: 5_000, ratePerS: 5 }, stallOnce);
  expect(series).toHaveLength(3_600);
  expect(series.reduce((sum, { count }) => sum + count, 0)).toBe(walFsyncMs.count);
  expect(stalls?.longest.map(({ atS }) => Math.round(atS))).toEqual([1_000]);
  expect(sustained?.burst).toBeNull();
});

it('saves an inconclusive partial result every minute, and replaces it with the final result', async () => {
  const partials: Probe[] = [];
  const whole = await probe(
    { durationS: 150, ratePerS: 50 },
    () => 1,
    (soFar) => partials.push(soFar),
  );
  expect([...partials, whole].map(({ verdict }) => verdict)).toEqual(['inconclusive', 'inconclusive', 'pass']);
  await partialProbeWriter(path, () => {})(partials[1]!);
  expect(await render(await readResult(path), 'markdown')).toContain('saved while the probe was still running');
  expect(await historyWith(path, [whole], () => {})).toHaveLength(1);
  await addToHistory(path, [whole]);
  expect(readdirSync(path)).toHaveLength(1);
  expect(await readResult(path)).toMatchObject({ partial: false });
});

it.each(['backend', 'ladder', 'together'])('renders an interim result of probe --recipe %s', async (recipe) => {
  let stored: Probe | undefined;
  await probe(
    { recipe, durationS: 900, minDurationS: 65 },
    () => 50,
    (soFar) => (stored ??= soFar),
  );
  expect(await render(stored!, 'markdown')).toContain('saved while the probe was still running');
});
