import { describe, expect, it } from 'vitest';
import {
  diffProfiles,
  memoryGrowth,
  shortName,
  timeGrowth,
  type Stack,
} from '../../../../../src/harness/jobs/gate/rules/growth.ts';

/** Names with a dot are of a library. A sample costs a microsecond. */
function stack(path: string, samples: number, from = 'storage/mvcc'): Stack {
  const full = (name: string) => (name.includes('.') ? name : `go.etcd.io/etcd/server/v3/${from}.${name}`);
  return { functions: path.split(' ').map(full), cost: samples / 1_000, samples };
}
const USUAL = [stack('serve apply put', 300), stack('serve apply notify', 200), stack('runtime.gcWorker', 100)];
const plus = (...more: Stack[]) => ({ baseline: USUAL, candidate: [...USUAL, ...more] });
const names = ({ functions }: { functions: readonly { name: string }[] }) => functions.map(({ name }) => name);

describe('a CPU profile diff', () => {
  it('lists the etcd functions whose cost grew, with their callers, but no wrappers or libraries', () => {
    expect(diffProfiles('cpu', plus(stack('serve apply put hash crc32.Update', 200))).functions).toEqual([
      { name: 'mvcc.hash', baseline: 0, candidate: 0.2, callers: ['mvcc.put', 'mvcc.apply'] },
    ]);
  });

  it('lists at most three functions, starting with one whose growth is spread over its callees', () => {
    const spread = ['read', 'decode', 'sort', 'copy'].map((name, i) => stack(`serve apply list ${name}`, 400 - i));
    expect(names(diffProfiles('cpu', plus(...spread)))).toEqual(['mvcc.list', 'mvcc.read', 'mvcc.decode']);
  });

  it.each([
    ['the noise of sampling', plus(stack('serve apply put', 40), stack('serve apply rare', 5))],
    ['work outside etcd', plus(stack('runtime.gcWorker', 900))],
    ['a function that was renamed', { baseline: USUAL, candidate: USUAL.with(0, stack('serve apply store', 300)) }],
    ['a package that has moved', { baseline: [stack('serve put', 300, 'mvcc')], candidate: [stack('serve put', 300)] }],
  ])('lists no function for %s', (_, stacks) => {
    expect(diffProfiles('cpu', stacks).functions).toEqual([]);
  });

  it('gives each flame graph frame its position, width and change', () => {
    const { frames } = diffProfiles('cpu', plus(stack('serve apply put hash', 400)));
    expect(frames.map(({ name, depth, start, share, change }) => [name, depth, start, share, change])).toEqual([
      ['mvcc.serve', 0, 0, 0.9, 0.4444],
      ['mvcc.apply', 1, 0, 0.9, 0.4444],
      ['mvcc.notify', 2, 0, 0.2, 0],
      ['mvcc.put', 2, 0.2, 0.7, 0.5714],
      ['mvcc.hash', 3, 0.2, 0.4, 1],
      ['runtime.gcWorker', 0, 0.9, 0.1, 0],
    ]);
  });
});

describe('choosing the profile that explains a regression', () => {
  const [loop, sleep, unlock] = [stack('loop', 200), stack('nap time.Sleep', 900), stack('end sync.Unlock', 50_000)];

  it.each([
    ['cpu', { cpu: plus(loop), blocked: plus(), locks: plus(unlock) }, 0.2],
    ['blocked', { cpu: plus(loop), blocked: plus(sleep), locks: plus(unlock) }, 1],
    ['locks', { cpu: plus(loop), blocked: plus(), locks: plus(unlock) }, 10],
    ['locks', { cpu: plus(), blocked: plus(), locks: plus(unlock) }, -1],
  ])('picks the %s profile for a slowdown (%#)', (cost, stacks, lostMs) => {
    expect(timeGrowth(stacks, lostMs).cost).toBe(cost);
  });

  it('picks the heap profile for memory growth, unless only allocations grew', () => {
    expect(memoryGrowth({ heap: plus(loop), allocations: plus(unlock) }).cost).toBe('heap');
    expect(memoryGrowth({ heap: plus(), allocations: plus(unlock) }).cost).toBe('allocations');
  });
});

it.each([
  ['go.etcd.io/etcd/mvcc.(*store).Range', 'mvcc.(*store).Range'],
  ['go.etcd.io/raft/v3.(*node).run', 'raft.(*node).run'],
  ['go.etcd.io/etcd/server/v3/etcdserver.(*EtcdServer).run.func8.1', 'etcdserver.(*EtcdServer).run'],
  ['go.etcd.io/etcd/pkg/v3/adt.Walk[go.shape.*go.etcd.io/x/y.T].deferwrap1', 'adt.Walk'],
  ['go.etcd.io/etcd/server/v3/storage/wal.crc32', 'wal.crc32'],
])('shortens the function name %s to %s', (name, short) => {
  expect(shortName(name)).toBe(short);
});
