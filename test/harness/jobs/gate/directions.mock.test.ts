/** The real gate fails each metric in which a simulated candidate is worse, and passes it if the candidate is better. */
import { describe, expect, it, vi } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { METRIC_NAMES } from '../../../../src/harness/jobs/gate/rules/metrics.ts';
import type { ResultOf } from '../../../../src/harness/results/result.ts';
import { SliceTarget } from '../../../../src/harness/measure/runner/index.ts';
import { runCli } from '../../../support/cli.ts';
import { fileSaver } from '../plan/planned.ts';
import { CUSTOM_METRICS, SimulatedServer } from './simulated-server.ts';
import { DataDirectoryError } from '../../../../src/harness/measure/cluster/spawned.ts';

const time = { nowMs: 0 };
const clock = { ...realClock(), nowMs: () => time.nowMs };
vi.mock('../../../../src/harness/measure/cluster/index.ts', async (load) => ({
  ...(await load<object>()),
  startTarget: () => ({}),
}));
vi.mock('../../../../src/harness/measure/runner/slice-loads.ts', () => ({
  SliceLoads: class {
    readonly onSecond: unknown;
    constructor(_clock: unknown, _options: unknown, { onSecond }: { onSecond?: unknown } = {}) {
      this.onSecond = onSecond;
    }
    interrupt(): void {}
    stop(): void {}
    quit(): void {}
  },
}));
vi.mock('../../../../src/harness/jobs/gate/measure/profiler.ts', async (load) => ({
  ...(await load<object>()),
  measureLiveHeap: async ({ url: server }: { url: SimulatedServer }) => ({ bytes: server.heapBytes }),
}));

const rules = fileSaver()('rules.yaml', 'schemaVersion: 1\nmetrics: { failoverMs: { action: fail } }\n');
// The gate only checks that the program exists.
const side = `${process.execPath} members=3`;

async function runGate(metric: string, worseSide: 'baseline' | 'candidate') {
  vi.spyOn(SliceTarget, 'connect').mockImplementation(async (_, prefix) => {
    return new SimulatedServer(prefix.endsWith(worseSide) ? metric : undefined, time) as unknown as SliceTarget;
  });
  const profile = CUSTOM_METRICS.includes(metric) ? ['--profile=event-flood'] : [];
  const flags = [`--baseline=${side}`, `--candidate=${side}`, ...profile, `--rules=${rules}`, '--no-explain', '--json'];
  const { verdict, results } = JSON.parse((await runCli(['gate', ...flags], { clock })).stdout) as ResultOf<'gate'>;
  const result = results.find((one) => one.metric === metric);
  expect(result, `${metric} is declared, but was not measured`).toBeDefined();
  const isHigher = result!.candidate! > result!.baseline!;
  return {
    verdict,
    failed: results.filter((one) => one.verdict === 'fail').map((one) => one.metric),
    metricVerdict: result!.verdict,
    betterSide: isHigher === ['maxRatePerS', 'clusterRatePerS'].includes(metric) ? 'candidate' : 'baseline',
  };
}

const WARNINGS = ['writeP99Ms', 'compactionMs', 'event-flood.p99Ms'];

describe.each([...METRIC_NAMES, ...CUSTOM_METRICS])('a gate on the metric %s', (metric) => {
  it('fails that metric if the candidate is worse, and fails the gate unless the metric is warn-only', async () => {
    expect(await runGate(metric, 'candidate')).toEqual({
      verdict: WARNINGS.includes(metric) ? 'pass' : 'fail',
      failed: [metric],
      metricVerdict: 'fail',
      betterSide: 'baseline',
    });
  });

  it('passes if the candidate is better', async () => {
    const expected = { verdict: 'pass', failed: [], metricVerdict: 'pass', betterSide: 'candidate' };
    expect(await runGate(metric, 'baseline')).toEqual(expected);
  });
});

it.each([
  [{ baseline: 99, candidate: 99 }, 0, 'pass'],
  [{ baseline: 172, candidate: 204 }, 0, 'inconclusive'],
  [{ baseline: 172, candidate: 204 }, 50, 'pass'],
  [{ baseline: 172, candidate: 10 }, 0, 'pass'],
  [{ baseline: 172, candidate: 400 }, 0, 'fail'],
])('judges cluster writes of %j ms with a link RTT of %i ms as %s', async (writeMs, linkRttMs, verdict) => {
  vi.spyOn(SliceTarget, 'connect').mockImplementation(async (_, prefix) => {
    const replicatedWriteP50Ms = prefix.endsWith('baseline') ? writeMs.baseline : writeMs.candidate;
    return new SimulatedServer(undefined, time, { replicatedWriteP50Ms }) as unknown as SliceTarget;
  });
  const flags = [`--baseline=${side}`, `--candidate=${side}`, `--link-rtt-ms=${linkRttMs}`, '--profile=gate/cluster'];
  const { stdout } = await runCli(['gate', ...flags, '--no-explain', '--json'], { clock });
  const result = JSON.parse(stdout) as ResultOf<'gate'>;
  expect(result.verdict).toBe(verdict);
  expect(result.text.includes('The host was overloaded')).toBe(verdict === 'inconclusive');
});

describe('several candidates', () => {
  const args = [
    'gate',
    `--baseline=${side}`,
    '--no-explain',
    '--json',
    '--profile=gate/one-writer',
    '--profile=gate/many-writers',
  ];

  /** Each candidate is worse in one metric, or equal. `onStart` gets the index of each candidate that starts. */
  async function compare(worse: (string | undefined)[], onStart = (_: number, _stop: AbortController) => {}) {
    const stop = new AbortController();
    let started = 0;
    vi.spyOn(SliceTarget, 'connect').mockImplementation(async (_, prefix) => {
      const isCandidate = prefix.endsWith('candidate');
      if (isCandidate) onStart(started, stop);
      return new SimulatedServer(isCandidate ? worse[started++] : undefined, time) as unknown as SliceTarget;
    });
    const { exitCode, stdout } = await runCli([...args, ...worse.map(() => `--candidate=${side}`)], {
      signal: stop.signal,
      clock,
    });
    const result = JSON.parse(stdout) as ResultOf<'gates'>;
    return { ...result, exitCode, verdicts: result.documents.map(({ verdict }) => verdict) };
  }

  it('are all measured even if one regresses, and the best candidate is named for each metric', async () => {
    const { best, ...result } = await compare(['writeP50Ms', 'maxRatePerS']);
    expect(result).toMatchObject({ exitCode: 99, verdicts: ['fail', 'fail'], reason: 'writeP50Ms' });
    expect(best).toEqual({ writeP50Ms: 1, maxRatePerS: 0 });
  });

  it('exit with the worst code, and name no winner in a tie', async () => {
    const { exitCode, verdicts, best } = await compare([undefined, 'maxRatePerS', undefined]);
    expect([exitCode, verdicts, best]).toEqual([99, ['pass', 'fail', 'pass'], {}]);
  });

  it('keep the finished results after an interrupt, and do not pass', async () => {
    const result = await compare([undefined, undefined], (index, stop) => index === 1 && stop.abort());
    expect(result).toMatchObject({ exitCode: 130, verdict: 'inconclusive', verdicts: ['pass'], notMeasured: [side] });
    expect(result.text).toContain('(2) was not measured');
  });

  it('keep the finished results after an error in a later candidate', async () => {
    const result = await compare([undefined, undefined], (index) => {
      if (index === 1) throw new DataDirectoryError('the volume is full');
    });
    expect(result).toMatchObject({ exitCode: 1, verdict: 'inconclusive', verdicts: ['pass'], notMeasured: [side] });
  });

  it.each([
    ['--candidate=./missing-etcd', 1],
    [`--candidate=${side} typo`, 2],
  ])('are all validated before any is measured: %s', async (last, expected) => {
    const connect = vi.spyOn(SliceTarget, 'connect').mockClear();
    const { exitCode } = await runCli([...args, `--candidate=${side}`, last]);
    expect([exitCode, connect.mock.calls.length]).toEqual([expected, 0]);
  });
});
