/** Judges again what `npm run bench -- disk-verdicts` recorded: the probe's histograms of each volume, beside a real etcd's p99s on it. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { volumeFacts } from '../../../src/harness/host/index.ts';
import { judgeProbe, type MeasuredProbe } from '../../../src/harness/judge/index.ts';
import { fewSyncsVerdict } from '../../../src/harness/judge/syncs.ts';
import { latencyOf } from '../../../src/harness/results/histogram.ts';
import { recordedTree } from '../../support/recorded-tree.ts';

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
  excessShare: 0,
  truncated: false,
  platform: 'linux',
  during: undefined,
  before: undefined,
  live: undefined,
};

const text = gunzipSync(readFileSync(new URL('recorded-volumes.json.gz', import.meta.url))).toString();
const volumes = (JSON.parse(text) as Recorded[]).map(
  ({ name, etcdP99Ms: { wal, commit, response }, etcdLongestMs = 0, document }) => {
    const [low, high] = document.p99IntervalMs ?? [0, Infinity];
    const main = { judgedMs: document.walFsyncMs, interval: { low, high }, secondsToDecide: undefined };
    const { verdict, cause } = judgeProbe({ document, observations, main, hasOwnBudget: false });
    return { name, verdict, cause, ofLimit: Math.max(wal / 10, commit / 25, response / 150, etcdLongestMs / 900) };
  },
);

it.each(volumes.filter(({ ofLimit }) => ofLimit >= 1.5))(
  'gives no Yes where etcd missed a limit: $name',
  ({ verdict }) => {
    expect(verdict).not.toBe('pass');
  },
);

it.each(volumes.filter(({ ofLimit }) => ofLimit < 2 / 3))('says Yes where etcd was healthy: $name', ({ verdict }) => {
  expect(verdict).toBe('pass');
});

it('says Yes if one slow spell only widens the interval of a low p99', () => {
  expect(volumes.find(({ name }) => name.endsWith('WAKE_MS=1.3'))?.verdict).toBe('pass');
});

it.each([
  ['wake up', 'WAKE_MS'],
  ['writes only', 'MIB_PER_S'],
])('names the cause “%s” only on volumes with %s', (words, fault) => {
  const named = volumes.filter(({ cause }) => cause?.includes(words));
  expect(named).not.toEqual([]);
  for (const { name } of named) expect(name).toContain(fault);
});

it.each([
  [4, 550, 'pass'],
  [5, 550, 'inconclusive'],
  [6, 550, 'inconclusive'],
  [7, 550, 'fail'],
  [2, 50, 'pass'],
  [2, 2, 'inconclusive'],
])('judges %d slow commits of %d: %s', (slow, length, verdict) => {
  expect(fewSyncsVerdict(latencyOf(Array.from({ length }, (_, i) => (i < slow ? 30 : 5))), 25)).toEqual({
    verdict,
    slow,
  });
});
