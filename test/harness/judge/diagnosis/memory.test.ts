import { expect, it } from 'vitest';
import type { MemberSample } from '../../../../src/harness/results/diagnosis/timeline.ts';
import { findCause, MIB, timeline } from './support.ts';

const faults = (majorFaults: number) => ({ process: { isStopped: false, majorFaults } });
const resident = (mib: number) => ({ residentBytes: mib * MIB, inUseBytes: 600 * MIB });

it.each<[string, Partial<MemberSample>, string]>([
  ['slow requests while etcd waits for pages', { ...faults(1000), slowRequests: 2 }, 'memory'],
  ['slow requests with few page faults', { ...faults(999), ...resident(100), slowRequests: 2 }, 'none'],
  ['page faults that slow nothing', faults(50_000), 'none'],
  ['slow requests from afar, with little resident', { ...resident(299), slowRequests: 2 }, 'memory'],
  ['slow requests from afar, with half resident', { ...resident(300), slowRequests: 2 }, 'none'],
  ['little resident that slows nothing', resident(100), 'none'],
])('given %s, diagnoses the cause "%s"', (_, sample, cause) => {
  const watched = timeline({ sample: (member, t) => (member === 'etcd-2' && t === 30 ? sample : {}) });
  expect(findCause(watched).cause).toBe(cause);
});
