import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { startTarget } from '../../../../../src/harness/measure/cluster/index.ts';
import { collectEnvironment } from '../../../../../src/harness/measure/host/environment.ts';
import { loadProfile } from '../../../../../src/harness/workload/profiles/load.ts';
import { loadRun } from '../../../../../src/harness/store/read-result.ts';
import { writeRunDirectory } from '../../../../../src/harness/jobs/run-directory.ts';
import { partialRunWriter } from '../../../../../src/harness/store/run-root.ts';
import { measureRun } from '../../../../../src/harness/jobs/benchmark/measure-run.ts';

it('saves a partial run after one minute, and removes it when the final result is saved', async () => {
  const root = mkdtempSync(join(tmpdir(), 'partial-run-'));
  const clock = realClock();
  const target = await startTarget({ kind: 'bundled', members: 1 }, { clock });
  onTestFinished(() => target.stop().finally(() => rmSync(root, { recursive: true })));
  const stop = new AbortController();
  let aheadMs = 0;
  const whole = await measureRun({
    profile: { ...loadProfile('event-flood'), warmup: 0 },
    target,
    seed: 1,
    client: 'lean',
    workers: 1,
    durationS: 3_600,
    command: 'etcdmark',
    environment: collectEnvironment('0', []),
    facts: {},
    signal: stop.signal,
    graceMs: 200_000,
    clock: { ...clock, nowMs: () => clock.nowMs() + aheadMs },
    onProgress: () => (aheadMs = 60_000),
    onPartial: partialRunWriter(root, () => stop.abort()),
  });
  const stored = await loadRun(root);
  expect(stored).toMatchObject({ id: whole.id, partial: true });
  expect(stored.verdict).not.toBe('pass');
  expect(stored.total.completed).toBeGreaterThan(0);
  expect(whole.audit?.violations).toEqual([]);
  const { directory } = await writeRunDirectory(whole, { root });
  expect(readdirSync(root)).toEqual([basename(directory)]);
});
