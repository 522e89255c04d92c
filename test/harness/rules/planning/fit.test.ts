/** The verdicts on disk models, on both sides of each limit. */
import { expect, it } from 'vitest';
import { findDiskModel, flatLimit, type DiskModel } from '../../../../src/common/disk-models/index.ts';
import { judgeFit, isRecommendable, growthFactor } from '../../../../src/harness/rules/planning/fit.ts';
import { judgeModel } from '../../../../src/harness/rules/disk-models.ts';
import { judgeRunOnModel } from '../../../../src/harness/rules/run-on-model.ts';
import { chooseBestDisks } from '../../../../src/harness/rules/planning/chosen.ts';
import { diskState } from '../../../../src/harness/rules/planning/disk-state.ts';
import { diskNeed } from '../../../../src/harness/rules/planning/need.ts';
import { IDLE_CLUSTER } from '../../../../src/harness/rules/planning/load.ts';
import { member, RUN } from '../../jobs/gate/rules/runs.ts';

const [MIB, GIB] = [2 ** 20, 2 ** 30];

/** Its median is 2 ms. */
function probed(p99Ms = 2, p999Ms = p99Ms, maxMs = p999Ms): DiskModel {
  const quantiles = [0, 0.5, 0.99, 0.999, 1].map((q, i) => ({ q, us: 1000 * [2, 2, p99Ms, p999Ms, maxMs][i]! }));
  const latency = { kind: 'measured', tables: [{ ratePerS: 1, quantiles }] } as const;
  const { savedS: _savedS, ...gp3 } = findDiskModel('gp3');
  return { ...gp3, confidence: 'measured', writesPerSync: 2, limits: [], latency };
}

const limited = (iops: number, mibPerS: number): DiskModel => ({
  ...probed(),
  limits: [flatLimit('writes', iops), flatLimit('bytes', mibPerS * MIB)],
});

const LOAD = { ...IDLE_CLUSTER, writesPerS: 600, walBytesPerS: 1e6, pods: 150_000, burstFactor: 3 };
/** For a volume that saves up nothing, which is the worst case of an unknown one, and for one that saves up a second. */
const [NEED, SAVING] = [diskNeed(LOAD, 0), diskNeed(LOAD, 1)];
const LEAST = SAVING.minimum;

it.each([
  [NEED.iops, NEED.mibPerS, 10, 'pass'],
  [SAVING.iops - 1, NEED.mibPerS, 10, 'inconclusive'],
  [NEED.iops, SAVING.mibPerS - 1, 10, 'inconclusive'],
  [NEED.iops, NEED.mibPerS, 9, 'pass'],
  [NEED.iops, NEED.mibPerS, 4.5, 'inconclusive'],
  // It may save up more than is assumed.
  [LEAST.iops, LEAST.mibPerS, 10, 'inconclusive'],
  [LEAST.iops - 1, NEED.mibPerS, 10, 'fail'],
  [NEED.iops, LEAST.mibPerS - 1, 10, 'fail'],
  [NEED.iops, NEED.mibPerS, 2, 'fail'],
])('gives a volume type with %i IOPS, %i MiB/s and %i GiB the verdict %s', (iops, mibPerS, sizeGiB, verdict) => {
  const judged = judgeFit({ ...limited(iops, mibPerS), confidence: 'high' }, LOAD, sizeGiB * GIB);
  expect([judged.verdict, isRecommendable(judged)]).toEqual([verdict, verdict === 'pass']);
});

it.each([
  [{ sizeBytes: 5 * GIB, iops: NEED.iops }, 'pass'],
  [{ sizeBytes: 600 * MIB, iops: NEED.iops }, 'fail'],
  [{ sizeBytes: 5 * GIB, iops: LEAST.iops }, 'inconclusive'],
  [{ sizeBytes: 5 * GIB, iops: LEAST.iops - 1 }, 'inconclusive'],
  [{ sizeBytes: 5 * GIB, iops: LEAST.iops, probedFor: LEAST }, 'pass'],
  [{ sizeBytes: 5 * GIB, iops: LEAST.iops, probedFor: { ...LEAST, iops: 400 } }, 'inconclusive'],
  // As earlier releases saved it.
  [undefined, 'inconclusive'],
])('gives a probed volume with %j the verdict %s', (volume, verdict) => {
  const judged = judgeFit({ ...probed(), ...(volume && { volume }) }, LOAD);
  expect([judged.verdict, isRecommendable(judged)]).toEqual([verdict, verdict !== 'fail']);
});

it.each([
  [NEED.iops - 1, undefined, 'unknown-savings', true],
  [SAVING.iops, undefined, 'unknown-savings', true],
  [SAVING.iops - 1, undefined, 'below-recommended', false],
  [NEED.iops - 1, 0, 'below-recommended', false],
])(
  'rules out a volume with %i IOPS and a burst allowance of %s s only if it is known to fall short: %s',
  (iops, savedS, id, may) => {
    const model = {
      ...limited(iops, NEED.mibPerS),
      confidence: 'high' as const,
      ...(savedS !== undefined && { savedS }),
    };
    const judged = judgeFit(model, LOAD);
    expect([judged.verdict, judged.ruling.id, isRecommendable(judged)]).toEqual(['inconclusive', id, may]);
  },
);

it('relies on gp2 burst credits only if the steady load does not drain them', () => {
  const gp2 = findDiskModel('gp2:80GiB');
  expect([IDLE_CLUSTER, LOAD].map((load) => judgeFit(gp2, load).verdict)).toEqual(['pass', 'fail']);
});

it('tells how far a cluster can grow before its minimum requirements exceed the disk', () => {
  const grown = (by: number) => ({
    ...LOAD,
    writesPerS: by * LOAD.writesPerS,
    walBytesPerS: by * LOAD.walBytesPerS,
    pods: by * LOAD.pods,
  });
  const factor = growthFactor(findDiskModel('gp3'), grown)!;
  const [before, after] = [0.95, 1.05].map((share) => diskNeed(grown(share * factor), 1).minimum.iops);
  expect([before! <= 3000, after! > 3000]).toEqual([true, true]);
  expect(growthFactor(findDiskModel('hdd'), () => LOAD)).toBe(0);
});

it('prefers a disk that is probably fast enough to one that is probably too slow', () => {
  const offers = ['azure-p30', 'azure-premium-v2'].map(findDiskModel).map((disk) => ({
    ...disk,
    ...judgeFit(disk, IDLE_CLUSTER),
    pricePerMonth: null,
  }));
  expect(chooseBestDisks(offers).map(({ name }) => name)).toEqual(['azure-premium-v2']);
});

it.each<[DiskModel, string, object]>([
  [probed(9.9), 'pass', { id: 'p99', isProbed: true }],
  [{ ...probed(10), confidence: 'high' }, 'fail', { id: 'p99', isProbed: false }],
  [{ ...probed(9.9), confidence: 'low' }, 'inconclusive', { id: 'assumed', measured: 9.9, needed: 10 }],
  [{ ...probed(10), confidence: 'low' }, 'inconclusive', { id: 'assumed', measured: 10, needed: 10 }],
  [probed(2, 99, 899), 'pass', { id: 'p99' }],
  [probed(2, 100), 'inconclusive', { id: 'hiccups' }],
  [{ ...probed(2, 100), volume: { probedFor: LEAST } }, 'pass', { id: 'p99' }],
  [probed(2, 2, 900), 'fail', { id: 'stall', measured: 900 }],
  [{ ...probed(), stalls: { everyS: 60, lengthMs: 900 } }, 'fail', { id: 'stall', measured: 900 }],
  [
    { ...probed(), objection: { verdict: 'fail', text: 'slow commits' } },
    'fail',
    { objection: { text: 'slow commits' } },
  ],
  [findDiskModel('gp3'), 'pass', { id: 'p99', isProbed: false }],
  [findDiskModel('nvme-plp'), 'inconclusive', { id: 'objection' }],
  [findDiskModel('nvme-consumer'), 'inconclusive', { id: 'objection' }],
])('derives a disk model’s verdict from its latency, stalls and confidence level (%#)', (model, verdict, ruling) => {
  expect(judgeModel(model)).toMatchObject({ verdict, ...ruling });
});

it.each([
  [LEAST, 'pass', 'p99'],
  [{ ...LEAST, iops: 400 }, 'inconclusive', 'hiccups'],
])('accepts latency spikes only under a load that the probe covered (%#)', (probedFor, verdict, id) => {
  const { limits } = limited(10 * NEED.iops, 10 * NEED.mibPerS);
  const model = { ...probed(2, 100), limits, volume: { sizeBytes: 100 * GIB, iops: 10 * NEED.iops, probedFor } };
  expect(judgeFit(model, LOAD).verdict).toBe(verdict);
  expect(diskState(model, LOAD).ruling).toMatchObject({ verdict, id });
});

it.each([
  [3, probed(), undefined, 'fail'],
  [5, probed(), undefined, 'inconclusive'],
  [5, probed(), 'log-writer', 'fail'],
  [20, limited(200, 80), undefined, 'fail'],
  [40, limited(200, 80), undefined, 'inconclusive'],
])(
  'blames a simulated disk for fsyncs of %i ms only if its model can be that slow (%#)',
  (ms, model, neighbour, verdict) => {
    const run = { ...member(ms)(RUN), target: { ...RUN.target, neighbour } };
    expect(judgeRunOnModel({ ...run, verdict: 'fail' }, model).verdict).toBe(verdict);
    expect(judgeRunOnModel(run, model).verdict).toBe('pass');
  },
);

it.each([
  ['measured', undefined, 0.8, 'inconclusive', 'undecided', true],
  ['high', undefined, 0.8, 'fail', 'below-minimum', false],
  ['measured', undefined, 0.7, 'fail', 'below-minimum', false],
  ['measured', 'fail', 0.7, 'fail', 'objection', false],
  ['measured', 'inconclusive', 0.7, 'inconclusive', 'objection', true],
])(
  'judges a disk model (confidence %s, probe verdict %s) with %d of the minimum IOPS: %s',
  (confidence, objection, share, ...expected) => {
    const model = {
      ...limited(share * LEAST.iops, NEED.mibPerS),
      confidence,
      savedS: 1,
      ...(objection && { objection: { verdict: objection, text: '' } }),
    };
    const { verdict, ruling, meetsOrder } = judgeFit(model, LOAD);
    expect([verdict, ruling.id, meetsOrder]).toEqual(expected);
  },
);

// Two fsyncs of 2 ms allow 250 commits/s.
it.each([
  [83, 'pass'],
  [84, 'inconclusive'],
  [249, 'inconclusive'],
  [251, 'fail'],
])(
  'gives an unthrottled disk at %d lease revocations/s, with 3× bursts, the verdict %s',
  (revocationsPerS, verdict) => {
    expect(judgeFit({ ...limited(1e6, 1e4), confidence: 'high' }, { ...LOAD, revocationsPerS }).verdict).toBe(verdict);
  },
);

it('takes the minimum IOPS from a product’s own burst allowance', () => {
  const disk = findDiskModel('io2:100GiB:700iops');
  expect(judgeFit(disk, IDLE_CLUSTER).verdict).toBe('pass');
  expect(judgeFit({ ...disk, savedS: 0 }, IDLE_CLUSTER).ruling.id).toBe('below-minimum');
});
