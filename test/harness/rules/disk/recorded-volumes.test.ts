/** Judges again what `npm run bench -- disk-verdicts` recorded: the probe's histograms of each volume, beside a real etcd's p99s on it. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { volumeFacts } from '../../../../src/harness/measure/host/index.ts';
import { judgeProbe, type MeasuredProbe } from '../../../../src/harness/rules/disk/probe.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';

interface Recorded {
  readonly name: string;
  readonly etcdP99Ms: Readonly<Record<'wal' | 'commit' | 'response', number>>;
  readonly etcdLongestMs?: number;
  readonly document: MeasuredProbe['document'];
}

const observations: MeasuredProbe['observations'] = {
  facts: volumeFacts(recordedTree({ files: {}, links: {} }), '/'),
  samples: 10_000,
  syncs: 10_000,
  bounded: true,
  medianUs: 1000,
  clockStepUs: 0.1,
  cpuWaitShare: 0,
  stolenShare: 0,
  truncated: false,
  platform: 'linux',
  during: undefined,
  before: undefined,
  live: undefined,
};

const text = gunzipSync(readFileSync(new URL('recorded-volumes.json.gz', import.meta.url))).toString();
const volumes = (JSON.parse(text) as Recorded[]).map(({ name, etcdP99Ms, etcdLongestMs = 0, document }) => {
  const duration = { givenS: 60, flag: '--duration' };
  const { checks, cause } = judgeProbe({
    document: { ...document, volume: {} },
    observations,
    windows: [document],
    duration,
  });
  const { verdict } = checks[0];
  const ofLimit = Math.max(etcdP99Ms.wal / 10, etcdP99Ms.response / 150, etcdLongestMs / 900);
  // A miss is half as much again as a limit. Healthy is two thirds of each, also of the 100 ms of commits.
  const isHealthy = Math.max(ofLimit, etcdP99Ms.commit / 100) < 2 / 3;
  return { name, verdict, cause, etcd: ofLimit >= 1.5 ? 'misses' : isHealthy ? 'healthy' : 'near a limit' };
});

it.each(volumes.filter(({ etcd }) => etcd === 'misses'))(
  'does not pass a volume where etcd exceeded its limits: $name',
  ({ verdict }) => {
    expect(verdict).not.toBe('pass');
  },
);

it.each(volumes.filter(({ etcd }) => etcd === 'healthy'))(
  'passes a volume on which etcd was healthy: $name',
  ({ verdict }) => {
    expect(verdict).toBe('pass');
  },
);

it('matches the verdict counts in docs/internals/validation.md', () => {
  const counts: Record<string, number> = {};
  for (const { etcd, verdict } of volumes) counts[`${etcd}: ${verdict}`] = (counts[`${etcd}: ${verdict}`] ?? 0) + 1;
  expect(counts).toEqual({
    'misses: fail': 21,
    'near a limit: fail': 4,
    'near a limit: inconclusive': 2,
    'near a limit: pass': 11,
    'healthy: pass': 18,
  });
});

it.each([
  ['wakes-up', /WAKE_MS/],
  ['low-throughput', /MIB_PER_S/],
  ['low-iops', /IOPS/],
  ['slow-sync', /SYNC_MS=[2-9]|btrfs/],
  ['stalls', /STALL_MS|HICCUPS/],
])('names the cause %s only on volumes with %s', (code, fault) => {
  const named = volumes.filter(({ cause }) => cause?.id === code);
  expect(named).not.toEqual([]);
  for (const { name } of named) expect(name).toMatch(fault);
});
