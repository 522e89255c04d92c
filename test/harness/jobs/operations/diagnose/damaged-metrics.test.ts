import { expect, it } from 'vitest';
import { caseText, fromFiles, histogram } from './support.ts';

const STALLS = caseText('metrics-rare-stalls.txt');
const HEALTHY = histogram({ 1: 100_000 });

it('rejects metrics in which a histogram bucket has a decimal comma', () =>
  expect(fromFiles('metrics', STALLS.replaceAll('le="0.', 'le="0,'))).rejects.toThrow('{le="0,001"} 340252'));

it('ignores prose about metrics, and malformed lines of unused metrics', async () => {
  const text = `etcd_disk_wal_fsync_duration_seconds:\n${HEALTHY}go_threads 1,2\netcd_server_has_leader is always 1.\n`;
  expect((await fromFiles('metrics', text)).cause).toBe('none');
});

it('warns that the last line may be truncated, unless the histogram buckets confirm its value', async () => {
  const { sources } = await fromFiles('metrics', `${HEALTHY}etcd_server_leader_changes_seen_total 3`);
  expect(sources![1]).toMatch(/m1\.log .*may be truncated: etcd_server_leader_changes_seen_total 3$/);
  expect((await fromFiles('metrics', HEALTHY.trim())).sources).toHaveLength(1);
});

it('rejects metrics with too many members', () =>
  expect(fromFiles('metrics', 'etcd_server_has_leader 1\n'.repeat(1_001))).rejects.toThrow(/limit of [\d,]+ members/));
