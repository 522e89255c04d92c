/** A plan judges the quota, the compaction and the members that the user has, and gives steps that the user can follow. */
import { describe, expect, it } from 'vitest';
import { GIB } from '../../../../src/common/base/byte-units.ts';
import { sizeEtcd, maxDatabaseBytes } from '../../../../src/harness/rules/sizing.ts';
import type { StoredPlan } from '../../../../src/harness/results/plan.ts';
import { runCli } from '../../../support/cli.ts';
import { planned } from './planned.ts';

const plan = (line: string): Promise<StoredPlan> => planned(...line.split(' '));
const printed = async (line: string): Promise<string> => (await runCli(['plan', ...line.split(' ')])).stdout;
const row = ({ answer }: StoredPlan, name: string) => answer!.rows.find(({ resource }) => resource === name)!;
const stepIds = ({ outlook }: StoredPlan): string[] => outlook.steps.map(({ id }) => id);
const quotaWarnings = ({ warnings }: StoredPlan): string[] => warnings.filter((text) => /etcd recommends/.test(text));

const HOST = '--auto-compaction-retention 1h --cpus 4 --memory 32GiB --disk gp3 --etcd-version 3.6';
const BLOBS = `--object blobs=560000:15kB --database-size 8.57GiB --database-in-use 8.55GiB ${HOST}`;

describe('a quota above 8 GiB', () => {
  it('holds a database of half its size, with one warning', async () => {
    const result = await plan(`${BLOBS} --quota 16GiB --growth 0`);
    expect(result.verdict).toBe('pass');
    expect(row(result, 'quotaBytes')).toMatchObject({ state: 'fits', has: 16 * GIB, basis: 'current' });
    expect(result.answer!.actions).toEqual([]);
    expect(result.beyond).toBeUndefined();
    expect(quotaWarnings(result)).toEqual([expect.stringMatching(/16 GiB.*defragmentation/)]);
  });

  it.each(['10GiB --growth 0', '12GiB', '16GiB --growth 60%/year'])('does not pass if outgrown: %s', async (rest) => {
    const result = await plan(`${BLOBS} --quota ${rest}`);
    expect(result.verdict).not.toBe('pass');
    expect(row(result, 'quotaBytes').state).toMatch(/tight|short/);
    expect(stepIds(result)).toContain('fewer-objects');
    expect(stepIds(result)).not.toContain('raise-quota');
  });

  it('is not assumed for a large file whose quota is unknown', async () => {
    const result = await plan(`${BLOBS} --growth 0`);
    expect(result.verdict).not.toBe('pass');
    expect(quotaWarnings(result)).toEqual([]);
  });

  it('has no warning at 8 GiB, or if a provider sets it', async () => {
    expect(quotaWarnings(await plan('--nodes 100 --quota 8GiB'))).toEqual([]);
    expect(quotaWarnings(await plan('--nodes 100 --quota 16GB --provider eks'))).toEqual([]);
  });

  it.each([
    { present: { quotaBytes: 20 * GIB } },
    { present: { quotaBytes: 2 * GIB, largestQuotaBytes: 20 * GIB } },
    { testedQuotaBytes: 20 * GIB },
  ])('counts if it was read from the members: %j', (quota) => {
    const sizes = { databaseBytes: 9 * GIB, peakBytes: 9 * GIB, writesPerS: 0, walBytesPerS: 0 };
    const sizing = sizeEtcd({ ...sizes, isKubernetes: false, isMeasured: true, ...quota });
    expect(sizing.quotaReason).toBe('database');
    expect(maxDatabaseBytes(sizing)).toBe(16 * GIB);
  });
});

describe('the memory for lists', () => {
  it('counts a list up to the largest response', async () => {
    const result = await plan(`${BLOBS} --quota 16GiB --growth 0`);
    expect(row(result, 'memoryBytes').state).toBe('fits');
    // A real member peaked at 17.5 GiB.
    expect(result.host!.reserveBytes).toBeGreaterThanOrEqual(17.5 * GIB);
    expect(result.host!.reserveBytes).toBeLessThanOrEqual(30 * GIB);
  });

  it('still counts the next largest list', async () => {
    const result = await plan(`--object blobs=200000:15kB --object docs=100000:15kB --growth 0 ${HOST}`);
    expect(result.host!.reserveBytes).toBeGreaterThan(4.5e9 + 8 * 1.5e9);
  });

  it('does not fall when a list outgrows a response', async () => {
    const reserves: number[] = [];
    for (const months of [0, 6, 12, 24]) {
      const result = await plan(`--object blobs=120000:15kB --months ${months} ${HOST}`);
      reserves.push(result.host!.reserveBytes);
    }
    expect(reserves).toEqual(reserves.toSorted((a, b) => a - b));
    expect(reserves.at(-1)).toBeLessThan(24 * GIB);
  });
});

describe('kube-apiserver without compaction', () => {
  it.each([
    '--nodes 100 --compaction-interval 0s',
    '--nodes 100 --compaction-interval 0',
    '--jobs 50 --compaction-interval 0m',
    '--nodes 20 --database-size 200MiB --compaction-interval 0',
  ])('must compact again: %s', async (line) => {
    const result = await plan(line);
    expect(result.verdict).not.toBe('pass');
    expect(result.current!.compaction).toEqual({ value: { mode: 'none' }, origin: 'given' });
    expect(result.order.sizing.autoCompaction!.fillsInS).toBeGreaterThan(0);
    expect(result.answer!.actions).toContainEqual(
      expect.objectContaining({ id: 'auto-compact', command: '--etcd-compaction-interval=5m' }),
    );
    expect(result.settings.map(({ setting }) => setting)).not.toContain('auto-compaction-retention');
  });

  it('fails if the history fills a known quota within a day', async () => {
    expect((await plan('--nodes 100 --compaction-interval 0 --quota 2GiB')).verdict).toBe('fail');
  });

  it('keeps the history of etcd’s own retention', async () => {
    const result = await plan('--nodes 100 --compaction-interval 0 --auto-compaction-retention 1h');
    expect(result.current!.compaction.value).toEqual({ mode: 'periodic', retentionS: 3600 });
    expect(stepIds(result)).not.toContain('auto-compact');
  });

  it('is the remedy for a retention that is too long', async () => {
    const result = await plan('--jobs 200 --compaction-interval 0 --auto-compaction-retention 8h');
    expect(stepIds(result)).toContain('compact-sooner');
  });

  it.each(['5', 'never', '-1s', ''])('is not what %j means', async (value) => {
    expect((await runCli(['plan', '--nodes=100', `--compaction-interval=${value}`])).exitCode).toBe(2);
  });
});

describe('the steps', () => {
  it('assume etcd 3.6, and so keep the snapshot count', async () => {
    const result = await plan('--nodes 800 --jobs 400 --instance m5.large --disk gp2 --quota 2GiB');
    expect(result.answer!.actions.map(({ id }) => id)).not.toContain('snapshot-count');
    expect(result.inputs.find(({ name }) => name.startsWith('etcd 3'))!.name).toMatch(/^etcd 3\.6/);
  });

  it('reduce the jobs if those write the history', async () => {
    const line = '--nodes 300 --jobs 500 --provider eks --growth 60%/year';
    const { outlook } = await plan(line);
    expect(outlook.steps.find(({ id }) => id === 'fewer-writes')!.text).toMatch(/^Run 10% fewer CI jobs/);
    expect(outlook.lastsUntil).toBeNull();
    expect(stepIds(await plan(line.replace('500', '450')))).not.toContain('fewer-writes');
  });

  it.each([
    [1, true],
    [2, true],
    [3, false],
  ])('name the outage of a restart, members: %i', async (members, hasOutage) => {
    const { answer } = await plan(`--nodes 800 --jobs 400 --quota 2GiB --members ${members}`);
    const { text } = answer!.actions.find(({ id }) => id === 'raise-quota')!;
    expect(text.includes('unavailable')).toBe(hasOutage);
    expect(text.includes('one member at a time')).toBe(members > 1);
  });
});

describe('the stored settings', () => {
  const KNOWN = '--nodes 100 --quota 8GiB --heartbeat-interval 200 --election-timeout 2000';

  it.each([
    ['--nodes 100', ['keep', 'keep', 'change']],
    ['--nodes 100 --peer-rtt-ms 300', ['change', 'change', 'change']],
    ['--nodes 100 --quota 2GiB', ['set', 'set', 'keep']],
    [KNOWN, ['keep', 'keep', 'keep']],
  ])('change only what differs: %s', async (line, answers) => {
    const { settings } = await plan(line);
    expect(settings.slice(0, 3).map(({ answer }) => answer)).toEqual(answers);
  });

  it('stay in the snippet if they are kept', async () => {
    expect(await printed(`${KNOWN} --format flags`)).toContain(
      '--heartbeat-interval=200\n--election-timeout=2000\n--quota-backend-bytes=8589934592\n',
    );
  });
});
