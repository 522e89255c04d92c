/** A diagnosis claims no more than its evidence shows. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { A, fromFiles, histogram, offline, zap } from './support.ts';

const ID = `etcd_server_id{server_id="${A}"} 1\n`;
const scrape = (fsyncs, puts, commits) =>
  ID +
  histogram({ 1: fsyncs }) +
  `etcd_mvcc_put_total ${puts}\n` +
  (commits === undefined ? '' : histogram({ 2: commits }, 'etcd_disk_backend_commit_duration_seconds'));
const stall = (atS, took) => zap(atS, 'slow fdatasync', { level: 'warn', took, 'local-member-id': A });
const slowRequests = (fromS, count = 20) =>
  Array.from({ length: count }, (_, i) =>
    zap(fromS + 4 * i, 'apply request took too long', { level: 'warn', took: '700ms' }),
  ).join('');

function fromBoth(log, metrics) {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-files-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'm1.log'), log);
  writeFileSync(join(directory, 'm1'), metrics);
  return offline({ log: join(directory, 'm1.log'), metrics: join(directory, 'm1') });
}

describe('a member that commits writes without fsyncs', () => {
  it.each([
    ['only the fsyncs of its first start', [scrape(2, 1_700, 170)]],
    ['two slow fsyncs at its start', [`${histogram({ 30: 2 })}etcd_mvcc_put_total 1700\n`]],
    ['a few writes', [scrape(2, 3, 8)]],
    ['no fsyncs after a restart', [scrape(0, 1_700, 170)]],
    ['one fsync per WAL segment', [scrape(300, 5e6, 800_000)]],
    ['metrics that lack commits', [scrape(2, 1_700)]],
    ['no fsyncs between two scrapes', [scrape(9_000, 9_000, 900), scrape(9_000, 9_500, 950)]],
  ])('never passes, and the result names the flag: %s', async (_, scrapes) => {
    const { verdict, steps } = await fromFiles('metrics', ...scrapes);
    expect([verdict, steps[0]]).toEqual(['inconclusive', expect.stringContaining('--unsafe-no-fsync')]);
  });

  const running = (...args) => zap(0, 'Running: ', { args: ['etcd', '--name=m1', ...args] });
  const variable = (value) =>
    zap(0, 'recognized and used environment variable', {
      'variable-name': 'ETCD_UNSAFE_NO_FSYNC',
      'variable-value': value,
    });
  const start = (atS) =>
    zap(atS, 'starting an etcd server', { name: 'm1' }) +
    zap(atS + 1, `raft.node: ${A} elected leader ${A} at term ${Math.ceil(atS) + 1}`);

  it.each([
    ['the flag', running('--unsafe-no-fsync'), 'inconclusive'],
    ['the flag with one dash and a value', running('-unsafe-no-fsync=True'), 'inconclusive'],
    ['the variable', variable('1'), 'inconclusive'],
    ['a flag that is false', running('--unsafe-no-fsync=false'), 'pass'],
    ['a variable that is false', variable('false'), 'pass'],
    ['a flag that a configuration file overrides', running('--unsafe-no-fsync', '--config-file', 'etcd.yaml'), 'pass'],
  ])('judges a log that starts with %s', async (_, line, expected) => {
    const { verdict, steps } = await fromFiles('log', line + start(0.1));
    expect([verdict, steps.join().includes('--unsafe-no-fsync')]).toEqual([expected, expected !== 'pass']);
  });

  it.each([
    ['member/snap/db', true, 'inconclusive'],
    ['member/snap/db', false, 'pass'],
    ['member/snap/db.tmp.123', true, 'pass'],
  ])('judges a log with a configuration file, in which %s opens with NoSync: %s', async (file, isOff, expected) => {
    const options = `{Timeout: 0s, NoGrowSync: ${isOff}, NoFreelistSync: true, PageSize: 0, NoSync: ${isOff}, Mlock: false}`;
    const opening = `Opening db file (/var/lib/etcd/${file}) with mode -rw------- and with options: ${options}`;
    const { verdict } = await fromFiles('log', running('--config-file=etcd.yaml') + start(0.1) + zap(1.2, opening));
    expect(verdict).toBe(expected);
  });

  it.each([
    ['a minute', 60, '', 'none'],
    ['a day, which stays untested', 86_400, '', 'unknown'],
    ['a day, and then has slow fsyncs', 86_400, stall(86_500, '3s') + stall(86_520, '2s'), 'disk'],
  ])('judges a log in which the member restarts without the flag after %s', async (_, atS, later, expected) => {
    const stop = zap(atS - 1, 'received signal; shutting down');
    const { cause } = await fromFiles('log', running('--unsafe-no-fsync') + start(0.1) + stop + start(atS) + later);
    expect(cause).toBe(expected);
  });

  it('trusts metrics with fsyncs over an older log with the flag', async () => {
    const { verdict } = await fromBoth(running('--unsafe-no-fsync') + start(0.1), scrape(900, 900, 90));
    expect(verdict).toBe('pass');
  });

  it('does not pass the disk check', async () => {
    const { checks } = await fromFiles('metrics', scrape(2, 1_700, 170));
    expect(checks.find(({ name }) => name === 'quick disk').verdict).toBe('inconclusive');
  });

  it.each([
    ['is idle', [scrape(900, 0, 6), scrape(900, 0, 6)]],
    ['shares each fsync among 500 puts', [scrape(2_000, 1e6, 1_500)]],
    ['does so without commit metrics', [scrape(2_000, 1e6)]],
    ['compacts while idle', [scrape(900, 900, 90), scrape(901, 900, 2_000)]],
    ['was scraped between an fsync and its put', [scrape(900, 899, 89), scrape(900, 900, 90)]],
  ])('is not suspected in one that %s', async (_, scrapes) => {
    expect((await fromFiles('metrics', ...scrapes)).verdict).toBe('pass');
  });
});

describe('one stall in a log', () => {
  it('does not explain slow requests hours away', async () => {
    const { cause, text, steps } = await fromFiles('log', stall(0, '1.1s') + slowRequests(5 * 3_600));
    expect(cause).toBe('disk');
    expect(text).toMatch(
      /^The disk on \S+ stalled once\..* does not explain 20 slow requests at other times.* add metrics/,
    );
    expect(steps).toContainEqual(expect.stringContaining('--metrics FILE'));
  });

  it.each([
    [
      'those around it',
      () => fromFiles('log', zap(0, 'published local member') + slowRequests(7_160) + stall(7_200, '1.1s')),
    ],
    [
      'any if the metrics show a slow disk',
      () => fromBoth(stall(0, '1.1s') + slowRequests(18_000), ID + histogram({ 60: 9_000 })),
    ],
  ])('leaves no remainder among %s', async (_, diagnose) => {
    const { cause, text } = await diagnose();
    expect([cause, text.includes('does not explain')]).toEqual(['disk', false]);
  });
});

describe('two stalls in the bucket from 4.1 to 8.19 s', () => {
  const metrics = ID + histogram({ 30: 57_033, 5_000: 2 });

  it('are stated as that range', async () => {
    const { timeouts } = await fromFiles('metrics', metrics);
    expect(timeouts.because).toMatch(/stall of 4\.1 s to 8\.19 s \(etcd’s log has the exact time/);
    expect(timeouts.recommended.electionMs).toBe(12_500);
  });

  it('get their exact time from a log that has both, but not from one that lacks one', async () => {
    const [both, one] = [
      await fromBoth(stall(0, '4.2s') + stall(60, '4.5s'), metrics),
      await fromBoth(stall(0, '4.2s'), metrics),
    ];
    expect([both.timeouts.longestFsyncMs, one.timeouts.longestFsyncMs]).toEqual([4_500, 8_192]);
    expect(both.timeouts.because).toContain('stall of 4.5 s;');
  });
});
