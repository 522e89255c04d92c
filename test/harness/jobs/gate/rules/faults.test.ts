import { expect, it } from 'vitest';
import {
  findResponseFault,
  findSkippedFsyncs,
  findMemberFaults,
  judgeFaults,
  type SideFault,
} from '../../../../../src/harness/jobs/gate/rules/faults.ts';
import { latencyFromDurations } from '../../../../../src/harness/results/histogram.ts';

it.each([
  [1000, [], 1, [], undefined],
  [990, [], 1, [], undefined],
  [989, [], 1, [], 'unserved'],
  [990, ['TIMEOUT'], 1, [], 'errors'],
  [999, ['TIMEOUT'], 0, [], 'unserved'],
  [0, [], 0, ['a key is lost'], 'broken'],
])(
  'classifies %i of 1,000 responses, errors %j, %i lists and violations %j as the fault %s',
  (completed, errorCodes, lists, violations, kind) => {
    const operations = { get: { completed }, list: { completed: lists } };
    expect(findResponseFault({ total: { scheduled: 1000, completed, errorCodes }, operations, violations })?.kind).toBe(
      kind,
    );
  },
);

it.each([
  [890, 0, []],
  [910, 0, ['stall']],
  [1, 1, ['election']],
  [910, 1, ['election', 'stall']],
])('classifies an fsync or commit of %i ms and %i elections as the faults %j', (ms, elections, kinds) => {
  const [slow, quick] = [latencyFromDurations([ms]), latencyFromDurations([1])];
  for (const calls of [
    [slow, quick],
    [quick, slow],
  ])
    expect(findMemberFaults('m1', calls, elections).map(({ kind }) => kind)).toEqual(kinds);
});

const times = (count: number, side: SideFault['side'], kind: SideFault['kind'] = 'unserved'): SideFault[] =>
  new Array<SideFault>(count).fill({ id: 'no-service', side, kind, message: 'failed' });

it.each([
  [0, 9, 'pass'],
  [1, 0, 'inconclusive'],
  [2, 1, 'pass'],
  [3, 1, 'inconclusive'],
  [8, 0, 'inconclusive'],
  [9, 0, 'fail'],
  [9, 1, 'inconclusive'],
])('gives %i faults in candidate runs and %i in baseline runs the verdict %s', (own, others, verdict) => {
  expect(judgeFaults([...times(own, 'candidate'), ...times(others, 'baseline')])).toMatchObject([{ verdict }]);
});

it('does not offset candidate faults with baseline faults of another kind', () => {
  const faults = [
    ...times(9, 'baseline', 'stall'),
    ...times(9, 'candidate'),
    ...times(1, 'candidate', 'errors'),
    ...times(1, 'candidate', 'broken'),
  ];
  expect(judgeFaults(faults).map(({ verdict }) => verdict)).toEqual(['pass', 'fail', 'inconclusive', 'fail']);
});

it('does not pass a gate that was cut short', () => {
  expect(judgeFaults([], true)).toMatchObject([{ verdict: 'inconclusive' }]);
});

it.each([
  [100, 0, false, 'unsafe'],
  [100, 1, false, undefined],
  [100, 50, true, 'unsafe'],
  [100, 99, true, undefined],
  [0, 0, true, undefined],
  [undefined, 0, true, undefined],
  [100, undefined, true, undefined],
])(
  'tells whether a candidate skips fsyncs: per 100 writes, baseline %s, candidate %s, serial %s: %s',
  (before, syncs, isSerial, id) => {
    const side = { writes: 100, isSerial };
    expect(findSkippedFsyncs({ ...side, syncs: before }, { ...side, syncs })?.id).toBe(id);
  },
);
