/** The default probe with its compaction, its hiccups and the size of the volume. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { nodeDisk } from '../../../../src/common/platform/node-disk.ts';
import type { ProbeOptions } from '../../../../src/harness/measure/probe/index.ts';
import { estimateCompaction } from '../../../../src/harness/rules/disk/writes.ts';
import { slowCount } from '../../../../src/harness/rules/disk/bounds.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import { schemaWarning, type Probe } from '../../../../src/harness/results/run/index.ts';
import { RECIPES } from '../../../../src/harness/measure/probe/recipes/index.ts';
import { runProbe, type JudgedEnvironment } from '../../../../src/harness/jobs/disk/run-probe.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';
import { type AgedDisk, agedDisk, committing } from './support/aged-disk.ts';

const path = mkdtempSync(join(tmpdir(), 'etcdmark-test-aged-'));
afterAll(() => rmSync(path, { recursive: true }));
const QUICK = { iops: 50_000 };
const about = (seconds: number) => expect.closeTo(seconds, 0) as number;
const withRoom = (bytes: number) => ({ disk: { ...nodeDisk(), freeBytes: () => bytes } });

function probe(disk: AgedDisk, options: Partial<ProbeOptions> = {}, more: Partial<JudgedEnvironment> = {}) {
  const tree = recordedTree({ files: {}, links: {} });
  const environment = { clock: realClock(), random: seededRandom(1), tree, watchBeforeMs: 0, ...withRoom(1e11) };
  return runProbe({ path, ...options }, { ...environment, runner: agedDisk(disk), ...more });
}

it('simulates compaction with large commits for recent revisions and small commits for older ones', () => {
  const compaction = { ...estimateCompaction(1.2e9, 100), firstAtMs: 1000, everyMs: 300_000 };
  const step = committing({ kind: 'commits', directory: '', backend: new Int32Array(3), compaction }, QUICK);
  const steps = Array.from({ length: 600 }, step);
  const compacting = steps.filter(({ sample }) => sample.isCompacting);
  const large = compacting.filter(({ writes }) => writes >= 35);
  expect([large.length, compacting.length]).toEqual([60, 308]);
  // Four rewritten pages, the meta page, and the new pages in about as many runs as each has pages.
  const { writes, sample } = steps.at(-1)!;
  expect(sample.bytes / 4096).toBeCloseTo(60, -1);
  expect(writes).toBe(5 + Math.ceil(Math.sqrt(60)));
});

describe('a simulated etcd compaction during a disk probe', () => {
  it('is weighted in the commit latency as if it ran every five minutes, and also reported separately', async () => {
    const result = await probe(QUICK, { enduranceBytes: 600e12 });
    const { count, durationS, share, backendCommitMs } = result.compaction!;
    expect([result.verdict, Math.round(result.durationS!), count, schemaWarning(result)]).toEqual([
      'pass',
      60,
      1,
      undefined,
    ]);
    expect(share).toBeCloseTo(durationS / 300);
    const usual = (60 - durationS) * 9.8;
    expect(result.backendCommitMs!.count).toBeCloseTo(
      usual + (backendCommitMs.count * (60 - durationS)) / (300 - durationS),
      -1,
    );
    expect(await render(result, 'text')).toMatch(
      /Write performance .* IOPS.*Compaction time .*Drive wear .* TB written per year; a 600 TB\s+endurance\s+rating\s+lasts/s,
    );
  });

  const commitsOf = async (...given: Parameters<typeof probe>) => {
    const { verdict, checks } = await probe(...given);
    return verdict === 'pass' && checks.find(({ id }) => id === 'backend-commit')!.isWarning ? 'warning' : verdict;
  };

  it.each([
    [{ iops: 700 }, 'fail', 'fail'],
    [{ iops: 3000 }, 'warning', 'fail'],
    [{ iops: 3000, burstWrites: 100_000 }, 'pass', 'pass'],
    [{ iops: 16_000 }, 'pass', 'pass'],
  ])('on the disk %o, rates commit latency as "%s", or as "%s" in strict mode', async (disk, ...verdicts) => {
    expect([await commitsOf(disk), await commitsOf(disk, { isStrict: true })]).toEqual(verdicts);
  });

  it('is extrapolated to a whole compaction if the probe ends during it', async () => {
    const [whole, cut] = [await probe({ iops: 3000 }), await probe({ iops: 3000 }, { durationS: 10 })];
    const slowOf = ({ compaction }: Probe) => slowCount(compaction!.backendCommitMs, 25)[0] / compaction!.count;
    expect(cut.compaction!.count).toBeLessThan(0.8);
    expect(Math.abs(slowOf(cut) / slowOf(whole) - 1)).toBeLessThan(0.1);
  });

  it('passes the commit latency check on a 3,000 IOPS disk under a light load', async () => {
    expect(await commitsOf({ iops: 3000 }, { ratePerS: 31 })).toBe('pass');
  });
});

describe('disk stalls of 100 to 400 ms', () => {
  const atRandom = (perMinute: number, seed: number) => {
    const random = seededRandom(seed);
    const length = 5 * perMinute;
    return Array.from({ length }, () => ({ atMs: 300_000 * random.float(), ms: 100 + 300 * random.float() }));
  };

  it.each([1, 2, 3, 4, 5, 6])('pass at 3 per minute, and warn if the probe sees 3 or more (seed %d)', async (seed) => {
    const { verdict, checks, stalls } = await probe({ ...QUICK, hiccups: atRandom(3, seed) });
    const { isWarning = false } = checks.find(({ id }) => id === 'stall')!;
    expect([verdict, isWarning]).toEqual(['pass', stalls!.count >= 3]);
  });

  it('fail at twelve per minute', async () => {
    expect((await probe({ ...QUICK, hiccups: atRandom(12, 1) })).verdict).toBe('fail');
  });

  it('extend a probe whose result is borderline, with a notice, unless a duration was given', async () => {
    // A write waits over 150 ms for 1.2 % of the time.
    const disk = { ...QUICK, hiccups: Array.from({ length: 15 }, (_, i) => ({ atMs: 1000 + i * 20_000, ms: 390 })) };
    const notices: string[] = [];
    const result = await probe(disk, {}, { onProgress: ({ notice }) => notice && notices.push(notice) });
    expect(result).toMatchObject({ verdict: 'inconclusive', durationS: about(300), isProlonged: true });
    expect(notices).toEqual([expect.stringContaining('Extending the probe')]);
    expect(result.next).toMatch(/^The disk has no spare capacity for this workload\. Look for other I\/O on this disk/);
    expect(await probe(disk, { durationS: 60 })).toMatchObject({ verdict: 'inconclusive', durationS: about(60) });
  });
});

describe('the size of the volume', () => {
  const database = { sizeBytes: 4e9, quotaBytes: 8e9, isGiven: true };
  const judged = async (roomBytes: number, options: Partial<ProbeOptions>) => {
    const { checks } = await probe(QUICK, { durationS: 9, ...options }, withRoom(roomBytes));
    const { verdict, isWarning, measured } = checks.find(({ id }) => id === 'size')!;
    return [isWarning ? 'warning' : verdict, measured];
  };

  it('fails the check below twice the given quota plus the WAL, and warns at that minimum', async () => {
    expect(await judged(16.384e9, { database })).toEqual(['warning', 16.384e9]);
    expect(await judged(17.7e9, { database })).toEqual(['pass', 17.7e9]);
    expect(await judged(16.383e9, { database })).toEqual(['fail', 16.383e9]);
  });

  it.each(RECIPES.filter(({ name }) => name === 'wal' || name.startsWith('fio')))(
    'is also checked by probe --recipe $name',
    async ({ name }) => {
      expect(await judged(600e6, { database, recipe: name })).toEqual(['fail', 600e6]);
    },
  );

  it('causes a warning, not a failure, if it is too small but no database size was given', async () => {
    expect(await judged(600e6, {})).toEqual(['warning', 600e6]);
  });

  it('counts free space plus the data of an installed member', async () => {
    const installed = join(path, 'installed');
    mkdirSync(join(installed, 'member/snap'), { recursive: true });
    const [verdict, emptyBytes] = await judged(16.383e9, { database, path: installed });
    expect([verdict, emptyBytes]).toEqual(['fail', expect.closeTo(16.383e9, -5)]);
    // Random bytes, because a filesystem can compress.
    for (const file of ['member/snap/db', 'other']) writeFileSync(join(installed, file), randomBytes(4e6));
    expect(await judged(16.383e9, { database, path: installed })).toEqual(['warning', expect.closeTo(16.387e9, -6)]);
  });
});
