/** Decides whether a disk carried the load of one trial. Free space and the host's own checks do not depend on that load. */
import { type Check, checksOf, type Probe } from '../../results/run/index.ts';
import type { Miss } from '../knee-search.ts';
import { lacksSamples, likelyVerdict } from './checks.ts';
import { HOST_DOUBTS, isHostCheck } from './host.ts';

export interface DiskMiss extends Miss {
  readonly check: Check;
}

const UNMEASURED = { limit: 'inconclusive', isLowerBound: true, isUnmeasured: true };

export function timingChecks(probe: Probe): Check[] {
  return checksOf(probe).filter((check) => check.unit === 'ms' && !isHostCheck(check));
}

/** A short trial has too few samples for confidence, so its measured values decide. */
export function findDiskMiss(probe: Probe, isFull: boolean): DiskMiss | undefined {
  const unsafe = checksOf(probe).find(({ id, verdict }) => id === 'safety' && verdict === 'fail');
  if (unsafe) return { check: unsafe, limit: 'disk', isLowerBound: false, isUnmeasured: true };
  // If an etcd starts on the disk, the probe protects it by not sending the load.
  if (probe.liveEtcd?.pacedToPerS) return { check: timingChecks(probe)[0]!, ...UNMEASURED };
  const check = timingChecks(probe).find(
    (each) => (!isFull && lacksSamples(each) ? likelyVerdict(each) : each.verdict) !== 'pass',
  );
  if (check === undefined) return undefined;
  if (check.verdict === 'fail') return { check, limit: 'disk', isLowerBound: false };
  if (lacksSamples(check)) return { check, limit: 'disk', isLowerBound: false, isClose: true };
  return Object.values<string | undefined>(HOST_DOUBTS).includes(check.doubt)
    ? { check, limit: 'machine', isLowerBound: true }
    : { check, ...UNMEASURED };
}
