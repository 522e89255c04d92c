import { expect, it } from 'vitest';
import type { MemberSample } from '../../../../src/harness/results/diagnosis/timeline.ts';
import { findCause, MIB, timeline } from './support.ts';

const faults = (majorFaults: number) => ({ process: { isStopped: false, majorFaults } });
const resident = (mib: number) => ({ residentBytes: mib * MIB, inUseBytes: 600 * MIB });

it.each<[string, Partial<MemberSample>, string]>([
  ['slow requests with many page faults', { ...faults(1000), slowRequests: 2 }, 'memory'],
  ['slow requests with few page faults', { ...faults(999), ...resident(100), slowRequests: 2 }, 'none'],
  ['page faults without slow requests', faults(50_000), 'none'],
  ['slow requests, RSS under half the data size', { ...resident(299), slowRequests: 2 }, 'memory'],
  ['slow requests, RSS at half the data size', { ...resident(300), slowRequests: 2 }, 'none'],
  ['a low RSS without slow requests', resident(100), 'none'],
])('blames memory only if slow requests coincide with signs of paging: %s (%s)', (_, sample, cause) => {
  const watched = timeline({ sample: (member, t) => (member === 'etcd-2' && t === 30 ? sample : {}) });
  expect(findCause(watched).cause).toBe(cause);
});
