import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Disk } from '../../../../src/common/base/disk.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { schemaWarning } from '../../../../src/harness/results/run/index.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { nodeDisk } from '../../../../src/common/platform/node-disk.ts';
import type { ProbeOptions } from '../../../../src/harness/measure/probe/index.ts';
import { probeText, probeVerdictLine } from '../../../../src/harness/jobs/disk/report/probe-line.ts';
import { findDiskModel, type DiskModel } from '../../../../src/common/disk-models/index.ts';
import { runProbe, type JudgedEnvironment } from '../../../../src/harness/jobs/disk/run-probe.ts';
import { UNREADABLE_ETCD } from '../../../support/recorded-etcd.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';
import { modelRunner, simulatedRunner } from './support/simulated-runner.ts';
import { itOnLinux } from '../../../support/linux.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-probe-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const NOTHING = recordedTree({ files: {}, links: {} });

function environment(changes: Partial<JudgedEnvironment> = {}): JudgedEnvironment {
  const runner = simulatedRunner(() => 1);
  const readMetrics = () => Promise.reject(new Error('no metrics'));
  return {
    clock: realClock(),
    random: seededRandom(1),
    tree: NOTHING,
    watchBeforeMs: 0,
    runner,
    readMetrics,
    ...changes,
  };
}

const probe = (options: Partial<ProbeOptions> = {}, changes: Partial<JudgedEnvironment> = {}) =>
  runProbe({ path: directory, recipe: 'wal', ...options }, environment(changes));

const disk = (changes: Partial<Disk>): Disk => ({ ...nodeDisk(), ...changes });

describe('a disk probe', () => {
  it('returns a valid result with verdict, p99 confidence interval and cited limit, and leaves no files', async () => {
    const result = await probe();
    expect(schemaWarning(result)).toBeUndefined();
    expect(result).toMatchObject({ kind: 'probe', path: directory, verdict: 'pass', band: 'healthy', partial: false });
    expect(result.p99IntervalMs).toEqual([1, 1]);
    expect(result.budget).toMatchObject({ name: 'etcd', p99Ms: 10 });
    expect(result.budget?.source).toContain('etcd');
    expect(readdirSync(directory)).toEqual([]);
  });

  it.each([
    [5, 'pass', 'healthy'],
    [20, 'fail', 'degraded'],
    [80, 'fail', 'critical'],
    [300, 'fail', 'emergency'],
  ])('with fsyncs of %d ms gets the verdict %s and the rating %s', async (ms, verdict, band) => {
    expect(await probe({}, { runner: simulatedRunner(() => ms) })).toMatchObject({ verdict, band });
  });

  it('fails a healthy disk that exceeds a custom p99 limit', async () => {
    const budget = { name: 'custom', p99Ms: 0.5, source: 'given by the caller' };
    expect(await probe({ budget })).toMatchObject({ verdict: 'fail', band: 'healthy', budgetMs: 0.5 });
  });

  it('has a summary of one line', async () => {
    const line = probeVerdictLine(await probe({ recipe: 'fio-8000' }));
    expect(line).toMatch(
      /^PASS {2}\S+: passes the fio test\. Tested for 60 s [^.]+\. WAL fsync p99 1 ms \(95% confidence interval 1 ms to 1 ms, [\d,]+ samples\)/,
    );
    expect(line).toContain('recipe fio-8000');
    expect(line).not.toContain('\n');
  });

  it('is marked partial after an abort, and leaves no files', async () => {
    const controller = new AbortController();
    let steps = 0;
    const runner = simulatedRunner(() => (++steps === 2500 && controller.abort(), 1));
    const result = await probe({}, { runner, signal: controller.signal });
    expect(result).toMatchObject({ partial: true, verdict: 'inconclusive' });
    expect(probeVerdictLine(result)).toContain('; interrupted');
    expect(readdirSync(directory)).toEqual([]);
  });

  it('does not suggest a longer duration after an abort before the first fsync', async () => {
    await expect(probe({}, { signal: AbortSignal.abort() })).rejects.toThrow('interrupted before the first fsync');
  });

  it('says that its directory was removed if that happens just before it writes', async () => {
    const runner = simulatedRunner(() => {
      throw Object.assign(new Error('no such file or directory'), { code: 'ENOENT' });
    });
    await expect(probe({}, { runner })).rejects.toThrow(/the directory was removed during the probe/);
  });

  it('leaves no files if the disk becomes full', async () => {
    let steps = 0;
    const runner = simulatedRunner(() => {
      if (++steps > 500) throw new Error('cannot write to x: no space left on the device (ENOSPC)');
      return 1;
    });
    await expect(probe({}, { runner })).rejects.toThrow(/no space left/);
    expect(readdirSync(directory)).toEqual([]);
  });
});

describe('simulated volumes', () => {
  const planted = (p99Ms: number): DiskModel => ({
    ...findDiskModel('gp3'),
    latency: {
      kind: 'lognormal',
      medianUs: p99Ms * 1000 * Math.exp(-2.326 * 0.5),
      sigma: 0.5,
      outliers: { share: 0, fromMs: 0, toMs: 0 },
    },
    limits: [],
  });

  it.each([
    [9, 'pass'],
    [11, 'fail'],
  ])('an fsync p99 of %d ms against a 10 ms limit gets the verdict "%s"', async (p99Ms, verdict) => {
    const result = await probe({ durationS: 240 }, { runner: modelRunner(planted(p99Ms), seededRandom(2)) });
    expect(result.verdict).toBe(verdict);
    expect(result.p99IntervalMs![0]).toBeLessThan(p99Ms);
    expect(result.p99IntervalMs![1]).toBeGreaterThan(p99Ms);
  });

  it('an fsync p99 right at the limit is inconclusive', async () => {
    const result = await probe({ durationS: 30 }, { runner: modelRunner(planted(10), seededRandom(3)) });
    expect(result.verdict).toBe('inconclusive');
    expect(result.secondsToDecide === null || result.secondsToDecide! > 30).toBe(true);
  });

  it('a sustained-load probe detects burst credit exhaustion, and predicts its time at another rate', async () => {
    // The limit of a 300 GiB gp2 with a hundredth of its bucket, on a disk that is fast enough to reach it.
    const gp2 = findDiskModel('gp2:300GiB');
    const model = { ...planted(3), limits: [{ ...gp2.limits[0]!, credits: 54_000 }] };
    const runner = modelRunner(model, seededRandom(4));
    const { sustained } = await probe({ recipe: 'sustained', durationS: 200, projectedRatePerS: 600 }, { runner });
    const rate = sustained!.burst!.ratePerS;
    // Full at the start, refilled at 900/s, 2.13 credits a sync.
    expect(sustained!.burst!.endedAtS / (54_000 / (rate * 2.13 - 900))).toBeCloseTo(1, 1);
    expect(sustained!.burst!.baselineRatePerS / (900 / 2.13)).toBeCloseTo(1, 1);
    expect(Math.abs(sustained!.exhaustion!.afterS! / (54_000 / (600 * 2.13 - 900)) - 1)).toBeLessThan(0.05);
  });

  it('a probe at stepped fsync rates finds the rate at which a volume reaches its IOPS limit', async () => {
    const model = {
      ...planted(2),
      limits: [{ unit: 'writes', baselinePerS: 852, burstPerS: 852, credits: 0 }],
    } as DiskModel;
    const result = await probe({ recipe: 'ladder' }, { runner: modelRunner(model, seededRandom(5)) });
    // 852 writes a second are 400 syncs.
    expect(result.maxRateWithinBudgetPerS).toBeGreaterThan(350);
    expect(result.maxRateWithinBudgetPerS).toBeLessThan(420);
    const rates = result.ladder!.map((rung) => rung.ratePerS);
    expect(rates).toEqual([...rates].sort((a, b) => a - b));
    expect(result.verdict).toBe('pass');
  });
});

describe('the highest fsync rate that meets the latency limit', () => {
  it('is found by testing a single rate on a fast disk, and reported as a lower bound', async () => {
    const result = await probe({ recipe: 'ladder' }, { runner: simulatedRunner(() => 0.2) });
    expect(result.ladder).toHaveLength(1);
    expect(result.maxRateWithinBudgetPerS).toBeGreaterThan(4000);
    expect(probeText(result)).toMatch(
      /The disk sustains at least 4,\d+ fsyncs\/s within the 10 ms limit\. Tested for 10 s /,
    );
  });

  it('is never a rate whose result was inconclusive', async () => {
    // About 1 % of the syncs take 20 ms at every rate.
    const random = seededRandom(6);
    const runner = simulatedRunner(() => (random.float() < 0.01 ? 20 : 1));
    const result = await probe({ recipe: 'ladder' }, { runner });
    const undecided = result.ladder!.filter(({ verdict }) => verdict === 'inconclusive');
    expect(undecided.length).toBeGreaterThan(0);
    for (const { ratePerS } of undecided) expect(result.maxRateWithinBudgetPerS).not.toBe(ratePerS);
    expect(probeText(result)).not.toMatch(/The disk sustains/);
  });

  it('is unknown after too few samples, and the probe reports the total duration needed', async () => {
    const result = await probe({ recipe: 'ladder', durationS: 2 }, { runner: simulatedRunner(() => 1) });
    expect(result).toMatchObject({ verdict: 'inconclusive', maxRateWithinBudgetPerS: null });
    expect(probeText(result)).toContain(
      'The maximum fsync rate within the 10 ms limit could not be determined. At 50/s, the p99 was 1.01 ms.',
    );
    // Without a slow sync, 299 samples show with 95 % confidence that at most 1 % are slow. There are eight steps.
    expect(result.secondsToDecide).toBeGreaterThanOrEqual((8 * 299) / 50);
  });

  it('is 0 if the disk is too slow even at the lowest rate', async () => {
    const result = await probe({ recipe: 'ladder' }, { runner: simulatedRunner(() => 25) });
    expect(result).toMatchObject({ verdict: 'fail', maxRateWithinBudgetPerS: 0 });
    expect(probeText(result)).toContain('Write latency p99 exceeds the 10 ms limit even at 50/s.');
  });
});

describe('the total run time of a disk probe', () => {
  it.each(['wal', 'together', 'ladder', 'sustained'])('is at most --duration with --recipe %s', async (recipe) => {
    const steps: { phase: string; leftS: number }[] = [];
    const elapsed = new Map<string, number>();
    const onProgress: JudgedEnvironment['onProgress'] = ({ phase, leftS, elapsedS }) => {
      steps.push({ phase, leftS });
      elapsed.set(phase, elapsedS);
    };
    await probe({ recipe, durationS: 30 }, { runner: simulatedRunner(() => 12), onProgress });
    // Each step counts its last second as a whole one.
    const totalS = [...elapsed.values()].reduce((sum, each) => sum + each, 0);
    expect(totalS).toBeLessThanOrEqual(30 + elapsed.size);
    expect(steps[0]!.leftS).toBe(30);
    expect(steps.map(({ leftS }) => leftS)).toEqual(steps.map(({ leftS }) => leftS).sort((a, b) => b - a));
    if (recipe === 'together') expect(steps.at(-1)!.phase).toBe('step 6 of 6, with defragmentation');
  });
});

describe('competing I/O loads', () => {
  it('that slow the WAL cause a warning, and fail the probe only if the user selected those loads', async () => {
    let noisy = false;
    const quiet = simulatedRunner(() => (noisy ? 40 : 1));
    const runner = {
      ...quiet,
      start: (...[spec, onBatch]: Parameters<typeof quiet.start>) => {
        if (spec.shape.kind === 'neighbour') noisy = spec.shape.neighbour === 'image-pull';
        return quiet.start(spec, onBatch);
      },
    };
    const result = await probe({ recipe: 'together', durationS: 180, ratePerS: 50 }, { runner });
    expect(result.verdict).toBe('pass');
    expect(result.phases?.map((phase) => phase.verdict)).toEqual(['pass', 'pass', 'fail', 'pass', 'pass', 'pass']);
    expect(result.warnings.filter((warning) => warning.code === 'neighbour')).toEqual([
      { code: 'neighbour', text: expect.stringContaining('image-pull') as string },
    ]);

    const neighbours = ['image-pull', 'log-writer'] as const;
    const named = await probe({ recipe: 'together', durationS: 120, ratePerS: 50, neighbours }, { runner });
    expect(named).toMatchObject({ verdict: 'fail', method: { judgedBeside: 'image-pull' } });
    expect(named.walFsyncMs.p99).toBeCloseTo(40, 0);
  });
});

describe('a directory that does not exist yet', () => {
  it.each([['later'], ['later/etcd/member']])(
    '%s is probed in its nearest existing parent, with a warning',
    async (name) => {
      const notices: string[] = [];
      const path = join(directory, name);
      const result = await probe(
        { path },
        { onProgress: ({ notice }) => void (notice !== undefined && notices.push(notice)) },
      );
      expect(result).toMatchObject({ path: directory, verdict: 'pass' });
      const text = `${path} does not exist yet, so the probe uses ${directory}`;
      expect(result.warnings).toContainEqual({ code: 'missing-path', text: expect.stringContaining(text) as string });
      expect(notices).toEqual([expect.stringContaining(text)]);
      expect(readdirSync(directory)).toEqual([]);
    },
  );

  it('is probed in its own parent, not the link’s parent, if the given path is a symbolic link to it', async () => {
    const disk = mkdtempSync(join(tmpdir(), 'etcdmark-test-disk-'));
    symlinkSync(join(disk, 'etcd'), join(directory, 'link'));
    expect((await probe({ path: join(directory, 'link') })).path).toBe(disk);
    rmSync(disk, { recursive: true });
  });
});

describe('a probe refuses', () => {
  it.each([
    ['file', /is not a directory/],
    ['file/below', /has a file as a parent/],
  ])('a path that is a file or lies under one: %s', async (name, message) => {
    writeFileSync(join(directory, 'file'), '');
    await expect(probe({ path: join(directory, name) })).rejects.toMatchObject({
      name: 'UsageError',
      message: expect.stringMatching(message) as string,
    });
  });

  it('a volume with too little free space', async () => {
    await expect(probe({}, { disk: disk({ freeBytes: () => 5 << 20 }) })).rejects.toThrow(
      /does not have enough free space: the probe needs 191 MiB, but only 5 MiB is available/,
    );
    expect(readdirSync(directory)).toEqual([]);
  });

  it('an unknown recipe', async () => {
    await expect(probe({ recipe: 'fast' })).rejects.toThrow(/unknown recipe 'fast': use member, wal, fio-2300/);
  });
});

describe('a disk probe on the volume of a running etcd', () => {
  const live = recordedTree(UNREADABLE_ETCD);

  it('limits WAL writes to 30/s, and refuses to search for the maximum rate', async () => {
    const runner = simulatedRunner(() => 1);
    const result = await probe({}, { tree: live, runner });
    expect(runner.specs[0]?.ratePerS).toBe(30);
    expect(result.warnings.map((warning) => warning.code)).toContain('live-etcd');
    await expect(probe({ recipe: 'ladder' }, { tree: live })).rejects.toThrow(/--live-etcd-at-risk/);
  });

  /** /metrics with `count` syncs, of which `slow` took between 16 and 32 ms and the others under 1 ms. */
  const metrics = (count: number, slow: number) => () => {
    const bounds = [0.001, 0.002, 0.004, 0.008, 0.016, 0.032];
    const name = 'etcd_disk_wal_fsync_duration_seconds';
    const lines = [...bounds, '+Inf'].map((le, i) => `${name}_bucket{le="${le}"} ${i < 5 ? count - slow : count}`);
    return Promise.resolve([...lines, `${name}_sum 1`, `${name}_count ${count}`].join('\n'));
  };

  it.each([
    ['a fast probe passes if etcd’s own fsyncs are fast', 1, 1e6, 100, 'pass'],
    ['a fast probe is inconclusive if etcd’s own fsyncs are slow', 1, 1e6, 50_000, 'inconclusive'],
    ['a slow probe fails even if etcd’s own fsyncs were fast', 40, 1e6, 100, 'fail'],
    ['a slow probe fails if etcd’s own fsyncs are slow too', 40, 1e6, 50_000, 'fail'],
  ])('%s', async (_, syncMs, count, slow, verdict) => {
    const runner = simulatedRunner(() => syncMs);
    const result = await probe({}, { tree: live, runner, readMetrics: metrics(count, slow) });
    expect(result.verdict).toBe(verdict);
    expect(result.liveEtcd).toMatchObject({ pid: 9, pacedToPerS: 30, walFsyncMs: { count } });
    expect(result.warnings.some(({ code }) => code === 'live-etcd-differs')).toBe(slow > count / 100);
    expect(result.durationS).toBeLessThanOrEqual(15);
    expect(schemaWarning(result)).toBeUndefined();
    expect(probeVerdictLine(result)).toContain(
      'limited to 30 fsyncs/s because an etcd process is running here (pid 9)',
    );
    expect(probeVerdictLine(result)).toContain('(1,000,000 samples)');
  });

  it('a short probe with 1% slow fsyncs and a p99 within the limit is inconclusive', async () => {
    let syncs = 0;
    // Three of 300, as many as may be.
    const result = await probe({}, { tree: live, runner: simulatedRunner(() => (++syncs % 100 === 50 ? 12 : 7)) });
    expect(result.verdict).toBe('inconclusive');
    expect(probeText(result)).toMatch(/1% of samples exceeded the limit.* WAL fsync p99: 7 ms/);
  });

  it('etcd’s own fsync metrics decide the verdict when the probe’s p99 is too close to the limit', async () => {
    let syncs = 0;
    const runner = simulatedRunner(() => (++syncs % 125 === 0 ? 12 : 9.9));
    const result = await probe({}, { tree: live, runner, readMetrics: metrics(1e6, 100) });
    expect(result.verdict).toBe('pass');
    expect(result.secondsToDecide).toBeUndefined();
    expect(probeVerdictLine(result)).toMatch(/^PASS .* WAL fsync p99 9\.9 ms /);
  });

  it('etcd’s metrics do not decide the verdict if they cover few fsyncs; unreadable metrics are reported', async () => {
    const few = await probe({}, { tree: live, readMetrics: metrics(300, 0) });
    expect(few).toMatchObject({ verdict: 'pass', liveEtcd: { verdict: 'inconclusive' } });
    expect((await probe({}, { tree: live })).liveEtcd?.unreadable).toContain('no metrics');
  });

  it('allows heavy I/O patterns if the user accepts the risk', async () => {
    const runner = simulatedRunner(() => 1);
    await probe({ recipe: 'fio-8000', liveEtcdAtRisk: true }, { tree: live, runner });
    expect(runner.specs[0]?.ratePerS).toBeUndefined();
  });
});

describe('the directory of a killed probe', () => {
  const stale = '.etcdmark-probe-0123456789abcdef';

  itOnLinux('is removed by the next probe unless it is locked', async () => {
    for (const name of [stale, '.etcdmark-probe-fedcba9876543210'])
      mkdirSync(join(directory, name, 'load-0'), { recursive: true });
    const held = nodeDisk().lock(join(directory, stale));
    await probe();
    expect(readdirSync(directory)).toEqual([stale]);
    held.release();
    await probe();
    expect(readdirSync(directory)).toEqual([]);
  });

  it('is removed by its age if locks are not available', async () => {
    const noLock = disk({
      lock: () => {
        throw new Error('no flock');
      },
    });
    mkdirSync(join(directory, stale));
    await probe({}, { disk: noLock });
    expect(readdirSync(directory)).toEqual([stale]);
    utimesSync(join(directory, stale), 1e9, 1e9);
    await probe({}, { disk: noLock });
    expect(readdirSync(directory)).toEqual([]);
  });

  it('is never confused with a symlink, a file or a similarly named directory during cleanup', async () => {
    const kept = mkdtempSync(join(tmpdir(), 'etcdmark-test-kept-'));
    writeFileSync(join(kept, 'precious'), 'x');
    symlinkSync(kept, join(directory, stale));
    writeFileSync(join(directory, '.etcdmark-probe-00000000deadbeef'), 'x');
    mkdirSync(join(directory, '.etcdmark-probe-mine'));
    await probe();
    expect(readdirSync(directory).length).toBe(3);
    expect(readdirSync(kept)).toEqual(['precious']);
    rmSync(kept, { recursive: true });
  });
});
