/** The chart of a disk comparison against `probe --find-knee`, on virtual volumes with a burst allowance of one second. */
import { expect, it } from 'vitest';
import { runProbeWithKnee } from '../../../src/harness/jobs/disk/probe-knee.ts';
import { describedLoad } from '../../../src/harness/jobs/plan/probed-load.ts';
import { planned } from '../jobs/plan/planned.ts';
import { limitedTo, virtualProbe } from './virtual-probe.ts';

/** A search ends at the largest quota, which is before a volume with 3,000 IOPS reaches its limit. */
function loadWithoutQuota() {
  const load = describedLoad({ profile: [], set: [] }, {});
  return { ...load, growing: { ...load.growing, largest: () => ({ factor: 100, limit: 'kubernetes' }) } };
}

it.each([
  ['gp3', 3000],
  ['io2:1500iops', 1500],
  ['io2:1000iops', 1000],
])('ends the line of %s within a factor of 1.5 of the capacity that a search finds', async (disk, iops) => {
  const { knee } = await virtualProbe({ disk: limitedTo(iops) }, loadWithoutQuota(), runProbeWithKnee);
  const { diskComparison } = await planned('--jobs=200', `--disk=${disk},nvme`);
  const { sustains, failure } = diskComparison.disks[0];
  const ratio = failure.aboveLoad / knee.headroom.jobs;
  expect(Math.max(ratio, 1 / ratio)).toBeLessThan(1.5);
  expect(sustains.low).toBeLessThan(knee.headroom.jobs);
});
