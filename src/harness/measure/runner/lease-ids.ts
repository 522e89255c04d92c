/**
 * The IDs of a run's leases, by which the cleanup finds them without their keys. An ID has 16 hex digits: five that are the
 * same for all runs, five that are derived from the run's prefix, and six that number the lease. The first ten are its tag.
 */
import type { ByteString } from '../../../common/base/bytes.ts';
import { hashText } from '../../workload/index.ts';

/**
 * In an ID that etcd chooses, the fifth digit is the top of a 40-bit millisecond clock, which is not 4 between September
 * 2015 and 2048. Source: etcd v3.6 pkg/idutil/id.go.
 */
const MARK = 0x7e7c4n;
const RUN_BITS = 20n;
const NUMBER_BITS = 24n;
export const LEASE_NUMBERS = 2 ** Number(NUMBER_BITS);

/** Returns the tag of a run. A slice's prefix lies below the unique one from `chooseRunPrefix`, and has the same tag. */
export function leaseTagFor(prefix: ByteString): bigint {
  const runPrefix = /^.*\/[0-9a-f]{8}(?=\/|$)/s.exec(prefix)?.[0] ?? prefix;
  return (MARK << RUN_BITS) | (BigInt(hashText(runPrefix)) >> (32n - RUN_BITS));
}

export function buildLeaseId(tag: bigint, number: number): bigint {
  return (tag << NUMBER_BITS) | BigInt(number % LEASE_NUMBERS);
}

/** Returns the tag of a lease ID, or undefined if no run chose that ID. */
export function leaseTagOf(id: bigint): bigint | undefined {
  const tag = id >> NUMBER_BITS;
  return tag >> RUN_BITS === MARK ? tag : undefined;
}
