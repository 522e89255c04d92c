/** Whether a volume has the size, IOPS and throughput that a plan needs at least. */
import { formatBytes, formatCount, type ProbeCheck, type Resources, type Verdict } from '../results/run/index.ts';
import { PAGE_BYTES } from './member-writes.ts';

/** Source: on volumes with a known limit, the probe measured 78 to 90 % of it. A size is exact. */
const MEASURED_SHARE = 0.75;
const MIB = 2 ** 20;

interface Resource {
  readonly id: string;
  readonly key: keyof Resources;
  readonly unit: NonNullable<ProbeCheck['unit']>;
  readonly format: (value: number) => string;
  /** Below this share of the minimum it certainly has too little. */
  readonly failShare: number;
}

export const RESOURCES: readonly Resource[] = [
  { id: 'size', key: 'sizeBytes', unit: 'bytes', format: formatBytes, failShare: 1 },
  {
    id: 'throughput',
    key: 'mibPerS',
    unit: 'MiB/s',
    format: (mibPerS) => `${formatBytes(mibPerS * MIB)}/s`,
    failShare: MEASURED_SHARE,
  },
  {
    id: 'iops',
    key: 'iops',
    unit: 'IOPS',
    format: (iops) => `${formatCount(Math.round(iops))} IOPS`,
    failShare: MEASURED_SHARE,
  },
];

export function isResource({ id }: Pick<ProbeCheck, 'id'>): boolean {
  return RESOURCES.some((resource) => resource.id === id);
}

/** What is absent from `has` was not measured. */
export function resourceChecks(minimum: Resources, has: Partial<Resources>): ProbeCheck[] {
  return RESOURCES.map(({ id, key, unit, format, failShare }): ProbeCheck => {
    const [needed, measured] = [minimum[key], has[key]];
    const check = { id, needed, unit, source: 'the minimum of the plan' };
    if (measured === undefined) {
      return { ...check, verdict: 'inconclusive', text: `The plan needs ${format(needed)}, which was not measured` };
    }
    const isLow = measured < failShare * needed && !(id === 'iops' && isIopsHidden(minimum, has));
    const verdict: Verdict = measured >= needed ? 'pass' : isLow ? 'fail' : 'inconclusive';
    return {
      ...check,
      measured,
      verdict,
      text: `The volume has ${format(measured)}; the minimum is ${format(needed)}`,
    };
  });
}

/** Writes of one page also wait for a limit of throughput, so too low a limit hides how many of them the volume allows. */
function isIopsHidden(minimum: Resources, { iops = 0, mibPerS = Infinity }: Partial<Resources>): boolean {
  return mibPerS < minimum.mibPerS && iops * PAGE_BYTES >= (mibPerS * MIB) / 2;
}
