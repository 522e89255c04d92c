/** No bad evidence gets lost in a diagnosis, whichever source it comes from. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { MemberSample } from '../../../../src/harness/results/diagnosis/timeline.ts';
import { fromFiles, histogram } from '../../jobs/operations/diagnose/support.ts';
import { durations, findCause, MIB, timeline, UNDECIDED_SYNCS } from './support.ts';

type Fault = (member: string, t: number) => Partial<MemberSample>;
const on =
  (name: string, of: (t: number) => Partial<MemberSample>): Fault =>
  (member, t) =>
    member === name ? of(t) : {};

const OF_DISK = {
  'syncs of 32 to 64 ms': on('etcd-2', () => ({ syncs: durations(100, 64) })),
  'commits of 256 to 512 ms': on('etcd-2', () => ({ commits: durations(3, 512) })),
  'three stalls': on('etcd-2', (t) => (t % 20 === 0 ? { syncs: durations(1, 4_096), leaderChanges: 1 } : {})),
};
const OTHERS = {
  clients: on('etcd-1', () => ({ sentBytes: 21 * MIB })),
  quota: on('etcd-3', () => ({ databaseBytes: 1_900 * MIB })),
  cpu: on('etcd-3', () => ({ answerMs: 300, process: { isStopped: false, throttledS: 0.8 } })),
  pause: on('etcd-1', (t) => (t === 30 ? { isRestarted: true } : {})),
};
const HARMLESS: Fault[] = [
  (_, t) => (t % 25 === 0 ? { leaderChanges: 1 } : {}),
  () => ({ answerMs: 120, readMs: 122 }),
];

const diagnosed = (faults: readonly Fault[], source?: 'prometheus') =>
  findCause(
    timeline({
      sample: (member, t) =>
        faults.reduce<Partial<MemberSample>>(
          (all, fault) => ({ ...all, ...fault(member, t) }),
          source ? { source } : {},
        ),
    }),
  );

describe.each(Object.entries(OF_DISK))('%s on one member', (_, fault) => {
  it('are diagnosed as a disk fault from live or Prometheus metrics, despite other faults', () =>
    fc.assert(
      fc.property(
        fc.subarray([...HARMLESS, OTHERS.clients, OTHERS.quota, OTHERS.cpu]),
        fc.constantFrom(undefined, 'prometheus' as const),
        (more, source) => {
          const { cause, member, isDisk } = diagnosed([...more, fault], source);
          expect([cause, member, isDisk]).toEqual(['disk', 'etcd-2', true]);
        },
      ),
      { numRuns: 30 },
    ));

  it('are ranked below CPU throttling of that member, which can explain them', () => {
    const starved = on('etcd-2', () => ({ answerMs: 300, process: { isStopped: false, throttledS: 0.8 } }));
    const { isDisk, causes } = diagnosed([fault, starved]);
    expect(isDisk).toBeUndefined();
    expect(causes).toMatchObject([
      { cause: 'cpu', member: 'etcd-2' },
      { cause: 'disk', doubt: 'consequence' },
    ]);
  });
});

it('lists every cause, and says "not the disk" only if all disks passed', () =>
  fc.assert(
    fc.property(fc.subarray(Object.entries(OTHERS), { minLength: 1 }), fc.boolean(), (planted, isDoubtful) => {
      const near = isDoubtful ? [on('etcd-2', () => ({ syncs: UNDECIDED_SYNCS }))] : [];
      const { isDisk, causes } = diagnosed([...near, ...planted.map(([, fault]) => fault)]);
      expect(causes.map(({ cause }) => cause).sort()).toEqual(planted.map(([cause]) => cause).sort());
      expect(isDisk).toBe(isDoubtful ? undefined : false);
    }),
    { numRuns: 30 },
  ));

it('blames only the disk for fsyncs of up to 512 ms if the election timeout is unknown', () => {
  const { causes } = diagnosed([HARMLESS[0]!, () => ({ syncs: durations(3, 512) })]);
  expect(causes.map(({ cause }) => cause)).toEqual(['disk']);
});

it('fails one slow metrics file among healthy ones, and does not pass a file without fsyncs', () =>
  fc.assert(
    fc.property(fc.nat(6), async (count) => {
      const healthy = Array<string>(count).fill(histogram({ 1: 1_000_000 }));
      expect((await fromFiles('metrics', ...healthy, histogram({ 40: 300 }))).verdict).toBe('fail');
      expect((await fromFiles('metrics', ...healthy, 'etcd_server_has_leader 1')).verdict).toBe('inconclusive');
    }),
    { numRuns: 5 },
  ));

it('lists the unobserved peers of a healthy cluster', () => {
  const heard = timeline({ sample: () => ({ heardBytes: { b7: 9 } }) });
  expect(findCause(heard)).toMatchObject({ id: 'healthy', unseenPeers: ['b7'] });
});
