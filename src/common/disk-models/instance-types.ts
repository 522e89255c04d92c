/** Common control-plane instance types, with the disk performance that they sustain without burst credits. */
import { GIB } from '../base/byte-units.ts';
import { nearest } from '../base/errors.ts';
import { parseVolumeName } from './volume-names.ts';
import { MIB_PER_MB } from './volume-types.ts';

export interface InstanceType {
  /** The name as the provider spells it. */
  readonly type: string;
  readonly provider: 'aws' | 'gcp' | 'azure';
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly iops: number;
  readonly mibPerS: number;
  /** Whether the CPUs need credits to run at full speed. */
  readonly isBurstable: boolean;
  readonly isArm: boolean;
  readonly source: string;
}

/** Throughput is in the provider's unit. Memory is listed only where it is not proportional to the CPUs. */
type Row = readonly [size: string | number, cpus: number, iops: number, throughput: number, memoryGiB?: number];

interface Family extends Pick<InstanceType, 'provider' | 'source'> {
  /** A type's name, with `*` for its size. */
  readonly pattern: string;
  /** Defaults to 4. */
  readonly gibPerCpu?: number;
  readonly isBurstable?: boolean;
  /** Absent if the family cannot attach Hyperdisk Balanced. */
  readonly hyperdisk?: 'optional' | 'required';
  readonly rows: readonly Row[];
  /** Replaces `rows` for the disk types with higher limits. */
  readonly faster?: ReadonlyMap<string, readonly Row[]>;
}

const MIB_PER_THROUGHPUT_UNIT = { aws: MIB_PER_MB, gcp: 1, azure: MIB_PER_MB };

function aws(name: string, rows: readonly Row[]): Family {
  const source =
    'moto 5.2.7, baselines of EC2 types, read 2026-12: https://github.com/getmoto/moto/blob/master/moto/ec2/resources/instance_types.json';
  return { provider: 'aws', pattern: `${name}.*`, rows, source };
}

function gcp(series: string, rows: readonly Row[], ssdRows = rows): Family {
  const source = `Google, write limits of ${series.toUpperCase()} with pd-balanced and pd-ssd, read 2026-12: https://github.com/GoogleCloudPlatform/gcpdiag/blob/9f84bc0ab7fd/gcpdiag/runbook/gce/disk_performance_benchmark/${series.charAt(0)}-family.json`;
  return { provider: 'gcp', pattern: `${series}-standard-*`, rows, faster: new Map([['pd-ssd', ssdRows]]), source };
}

const HYPERDISK_SOURCE =
  'Google, limits of instances with Hyperdisk Balanced, 2026-10: https://docs.cloud.google.com/compute/docs/disks/hd-types/hyperdisk-balanced';

function withHyperdisk(family: Family, rows: readonly Row[]): Family {
  const faster = new Map(family.faster).set('hyperdisk-balanced', rows);
  return { ...family, faster, hyperdisk: 'optional', source: `${family.source}; ${HYPERDISK_SOURCE}` };
}

/** N4 attaches only Hyperdisk. Source, 2026-08: https://github.com/hail-is/hail/pull/15683 */
function n4(shape: string, gibPerCpu: number): Family {
  return {
    provider: 'gcp',
    pattern: `n4-${shape}-*`,
    gibPerCpu,
    rows: ROWS.n4,
    hyperdisk: 'required',
    source: HYPERDISK_SOURCE,
  };
}

function azure(name: string, series: string, rows: readonly Row[]): Family {
  const source = `Microsoft, uncached limits of ${series} with Premium SSD, read 2027-01: https://github.com/MicrosoftDocs/azure-compute-docs/blob/main/articles/virtual-machines/sizes/general-purpose/${series.toLowerCase()}-series.md`;
  return { provider: 'azure', pattern: `Standard_${name}`, rows, source };
}

function azureMemoryOptimized(name: string, series: string, rows: readonly Row[]): Family {
  const source = `Microsoft, uncached limits of ${series}, 2024-08: https://github.com/MicrosoftDocs/azure-compute-docs/blob/main/articles/virtual-machines/sizes/memory-optimized/${series.toLowerCase()}-series.md`;
  return { provider: 'azure', pattern: `Standard_${name}`, gibPerCpu: 8, rows, source };
}

/** Limits that several families share. */
// prettier-ignore
const ROWS = {
  t3: [['nano', 2, 250, 5.375, 0.5], ['micro', 2, 500, 10.875, 1], ['small', 2, 1000, 21.75, 2], ['medium', 2, 2000, 43.375, 4], ['large', 2, 4000, 86.875, 8], ['xlarge', 4, 4000, 86.875, 16], ['2xlarge', 8, 4000, 86.875, 32]],
  m5: [['large', 2, 3600, 81.25], ['xlarge', 4, 6000, 143.75], ['2xlarge', 8, 12_000, 287.5], ['4xlarge', 16, 18_750, 593.75], ['8xlarge', 32, 30_000, 850], ['12xlarge', 48, 40_000, 1187.5], ['16xlarge', 64, 60_000, 1700], ['24xlarge', 96, 80_000, 2375]],
  m6i: [['large', 2, 3600, 81.25], ['xlarge', 4, 6000, 156.25], ['2xlarge', 8, 12_000, 312.5], ['4xlarge', 16, 20_000, 625], ['8xlarge', 32, 40_000, 1250], ['12xlarge', 48, 60_000, 1875], ['16xlarge', 64, 80_000, 2500], ['24xlarge', 96, 120_000, 3750]],
  m7g: [['medium', 1, 2500, 39.375], ['large', 2, 3600, 78.75], ['xlarge', 4, 6000, 156.25], ['2xlarge', 8, 12_000, 312.5], ['4xlarge', 16, 20_000, 625], ['8xlarge', 32, 40_000, 1250], ['12xlarge', 48, 60_000, 1875], ['16xlarge', 64, 80_000, 2500]],
  n2: [[2, 2, 15_000, 240], [4, 4, 15_000, 240], [8, 8, 15_000, 800], [16, 16, 20_000, 1200], [32, 32, 50_000, 1200], [48, 48, 50_000, 1200], [64, 64, 80_000, 1200], [96, 96, 80_000, 1200]],
  n2Ssd: [[2, 2, 15_000, 240], [4, 4, 15_000, 240], [8, 8, 15_000, 800], [16, 16, 25_000, 1200], [32, 32, 60_000, 1200], [48, 48, 60_000, 1200], [64, 64, 100_000, 1200], [96, 96, 100_000, 1200]],
  n4: [[2, 2, 30_000, 240], [4, 4, 30_000, 240], [8, 8, 30_000, 480], [16, 16, 80_000, 1200], [32, 32, 100_000, 1600], [48, 48, 160_000, 2400], [64, 64, 160_000, 2400], [80, 80, 160_000, 2400]],
  dsv3: [[2, 2, 3200, 48], [4, 4, 6400, 96], [8, 8, 12_800, 192], [16, 16, 25_600, 384], [32, 32, 51_200, 768], [48, 48, 76_800, 1152], [64, 64, 80_000, 1200]],
  dsv5: [[2, 2, 3750, 85], [4, 4, 6400, 145], [8, 8, 12_800, 290], [16, 16, 25_600, 600], [32, 32, 51_200, 865], [48, 48, 76_800, 1315], [64, 64, 80_000, 1735]],
  dsv6: [[2, 2, 3750, 106], [4, 4, 6400, 212], [8, 8, 12_800, 424], [16, 16, 25_600, 848], [32, 32, 51_200, 1696], [64, 64, 102_400, 3392]],
  dsv6PremiumV2: [[2, 2, 4167, 124], [4, 4, 8333, 248], [8, 8, 16_667, 496], [16, 16, 33_333, 992], [32, 32, 66_667, 1984], [64, 64, 133_333, 3969]],
} as const;

// prettier-ignore
const FAMILIES: readonly Family[] = [
  ...['t3', 't4g'].map((name) => ({ ...aws(name, ROWS.t3), isBurstable: true })),
  { ...aws('t3a', [['nano', 2, 250, 5.625, 0.5], ['micro', 2, 500, 11.25, 1], ['small', 2, 1000, 21.875, 2], ['medium', 2, 2000, 43.75, 4], ['large', 2, 4000, 86.875, 8], ['xlarge', 4, 4000, 86.875, 16], ['2xlarge', 8, 4000, 86.875, 32]]), isBurstable: true },
  aws('m5', ROWS.m5),
  aws('m5a', [['large', 2, 3600, 81.25], ['xlarge', 4, 6000, 135.625], ['2xlarge', 8, 8333, 197.5], ['4xlarge', 16, 16_000, 360], ['8xlarge', 32, 20_000, 593.75], ['12xlarge', 48, 30_000, 847.5], ['16xlarge', 64, 40_000, 1187.5], ['24xlarge', 96, 60_000, 1718.75]]),
  ...['m6i', 'm6a', 'm7i', 'm7a', 'm8i'].map((name) => aws(name, ROWS.m6i)),
  aws('m6in', [['large', 2, 6250, 195.3], ['xlarge', 4, 12_500, 390.6], ['2xlarge', 8, 25_000, 781.2], ['4xlarge', 16, 50_000, 1562.5], ['8xlarge', 32, 100_000, 3125]]),
  aws('m6g', [['medium', 1, 2500, 39.375], ['large', 2, 3600, 78.75], ['xlarge', 4, 6000, 148.5], ['2xlarge', 8, 12_000, 296.875], ['4xlarge', 16, 20_000, 593.75], ['8xlarge', 32, 40_000, 1187.5], ['12xlarge', 48, 50_000, 1781.25], ['16xlarge', 64, 80_000, 2375]]),
  aws('m7g', ROWS.m7g),
  aws('m8g', [...ROWS.m7g, ['24xlarge', 96, 120_000, 3750]]),
  { ...aws('c5', [['large', 2, 4000, 81.25], ['xlarge', 4, 6000, 143.75], ['2xlarge', 8, 10_000, 287.5], ['4xlarge', 16, 20_000, 593.75], ['9xlarge', 36, 40_000, 1187.5], ['12xlarge', 48, 40_000, 1187.5], ['18xlarge', 72, 80_000, 2375], ['24xlarge', 96, 80_000, 2375]]), gibPerCpu: 2 },
  ...['c6i', 'c7i'].map((name) => ({ ...aws(name, ROWS.m6i), gibPerCpu: 2 })),
  { ...aws('r5', ROWS.m5), gibPerCpu: 8 },
  ...['r6i', 'r7i'].map((name) => ({ ...aws(name, ROWS.m6i), gibPerCpu: 8 })),
  gcp('e2',
    [[2, 2, 15_000, 240], [4, 4, 15_000, 240], [8, 8, 15_000, 800], [16, 16, 20_000, 1000], [32, 32, 50_000, 1000]],
    [[2, 2, 15_000, 240], [4, 4, 15_000, 240], [8, 8, 15_000, 800], [16, 16, 25_000, 1000], [32, 32, 60_000, 1000]]),
  { ...gcp('n1', [[1, 1, 15_000, 204], [2, 2, 15_000, 240], [4, 4, 15_000, 240], [8, 8, 15_000, 800], [16, 16, 20_000, 1200], [32, 32, 50_000, 1200], [64, 64, 100_000, 1200], [96, 96, 100_000, 1200]]), gibPerCpu: 3.75 },
  ...['n2', 'n2d'].map((series) => gcp(series, ROWS.n2, ROWS.n2Ssd)),
  { ...gcp('n2', ROWS.n2, ROWS.n2Ssd), pattern: 'n2-highmem-*', gibPerCpu: 8 },
  n4('standard', 4),
  n4('highmem', 8),
  withHyperdisk(gcp('c3',
    [[4, 4, 15_000, 240], [8, 8, 15_000, 240], [22, 22, 20_000, 800], [44, 44, 50_000, 1200], [88, 88, 80_000, 1200]],
    [[4, 4, 15_000, 240], [8, 8, 15_000, 240], [22, 22, 25_000, 800], [44, 44, 60_000, 1200], [88, 88, 80_000, 1200]]),
    [[4, 4, 25_000, 400], [8, 8, 50_000, 800], [22, 22, 120_000, 1800], [44, 44, 160_000, 2400], [88, 88, 160_000, 4800]]),
  { ...azure('B*', 'Bv1', [['2s', 2, 1280, 15, 4], ['2ms', 2, 1920, 22.5], ['4ms', 4, 2880, 35], ['8ms', 8, 4320, 50]]), isBurstable: true },
  azure('D*s_v3', 'Dsv3', ROWS.dsv3),
  azure('D*s_v4', 'Dsv4', ROWS.dsv3),
  azure('D*s_v5', 'Dsv5', [...ROWS.dsv5, [96, 96, 80_000, 2600]]),
  azureMemoryOptimized('E*s_v5', 'Esv5', [...ROWS.dsv5, [96, 96, 80_000, 2600, 672]]),
  azure('D*as_v5', 'Dasv5', [[2, 2, 3750, 82], [4, 4, 6400, 144], [8, 8, 12_800, 200], [16, 16, 25_600, 384], [32, 32, 51_200, 768], [48, 48, 76_800, 1152], [64, 64, 80_000, 1200], [96, 96, 80_000, 1600]]),
  {
    provider: 'azure',
    pattern: 'Standard_D*s_v6',
    rows: ROWS.dsv6,
    faster: new Map([['azure-premium-v2', ROWS.dsv6PremiumV2]]),
    source: 'Microsoft, uncached limits of Dsv6 with Premium SSD and Premium SSD v2, 2024-07: https://github.com/MicrosoftDocs/azure-compute-docs/blob/1dc6d3b8a934/articles/virtual-machines/sizes/general-purpose/dsv6-series.md',
  },
  { ...azureMemoryOptimized('E*s_v6', 'Esv6', ROWS.dsv6), faster: new Map([['azure-premium-v2', ROWS.dsv6PremiumV2]]) },
];

/** AWS marks its Graviton families with a `g`. */
const ARM_FAMILIES: readonly string[] = ['t4g', 'm6g', 'm7g', 'm8g'];

function familyName({ pattern }: Family): string {
  return pattern.replace(/[.-]?\*/, '');
}

export const INSTANCE_FAMILIES: readonly string[] = FAMILIES.map(familyName);

/** Returns a family's types, from the smallest up. */
export function instanceTypesOf(name: string, diskName = ''): InstanceType[] {
  const family = FAMILIES.find((candidate) => familyName(candidate) === name);
  if (!family) return [];
  const { provider, pattern, gibPerCpu = 4, isBurstable = false, faster, source } = family;
  const rows = faster?.get(parseVolumeName(diskName).product) ?? family.rows;
  return rows.map(([size, cpus, iops, throughput, memoryGiB = cpus * gibPerCpu]) => ({
    type: pattern.replace('*', String(size)),
    provider,
    cpus,
    memoryBytes: memoryGiB * GIB,
    iops,
    mibPerS: throughput * MIB_PER_THROUGHPUT_UNIT[provider],
    isBurstable,
    isArm: ARM_FAMILIES.includes(name),
    source,
  }));
}

const FAMILY_BY_TYPE: ReadonlyMap<string, Family> = new Map(
  FAMILIES.flatMap((family) => instanceTypesOf(familyName(family)).map(({ type }) => [type, family] as const)),
);

/** Returns the name of a type's family, such as `m7i` or `Standard_Ds_v5`. */
export function findFamilyName(type: string): string | undefined {
  const family = FAMILY_BY_TYPE.get(type);
  return family && familyName(family);
}

/** Whether an instance type can attach a disk of its own provider. An unknown type is assumed to attach any disk. */
export function canAttach(type: string, diskName: string): boolean {
  const family = FAMILY_BY_TYPE.get(type);
  if (family === undefined) return true;
  const { product } = parseVolumeName(diskName);
  // No AWS family above has an instance store. AWS marks families that have one with a `d`, as in m6id.
  if (product === 'instance-nvme') return family.provider !== 'aws';
  if (product === 'hyperdisk-balanced') return family.hyperdisk !== undefined;
  return !(product.startsWith('pd-') && family.hyperdisk === 'required');
}

/** Lists the types that an order can have: those that attach the disk and are not burstable, with or without a list price. */
export function listInstanceTypes(provider: string, diskName = ''): InstanceType[] {
  return INSTANCE_FAMILIES.flatMap((family) => instanceTypesOf(family, diskName)).filter(
    (each) => each.provider === provider && !each.isBurstable && canAttach(each.type, diskName),
  );
}

function normalize(name: string): string {
  return name
    .trim()
    .toLowerCase()
    .replace(/^standard_/, '');
}

/** Ignores case and Azure's `Standard_` prefix. Limits can depend on the disk; without `diskName`, the lower ones apply. */
export function findInstanceType(name: string, diskName = ''): InstanceType | undefined {
  return INSTANCE_FAMILIES.flatMap((family) => instanceTypesOf(family, diskName)).find(
    ({ type }) => normalize(type) === normalize(name),
  );
}

/** The type that a mistyped name may stand for. A name with other numbers is another size or generation, and no typo. */
export function nearestInstanceType(name: string): string | undefined {
  const numbers = (text: string): string => text.replaceAll(/\D/g, '');
  const types = INSTANCE_FAMILIES.flatMap((family) => instanceTypesOf(family, ''))
    .map(({ type }) => type)
    .filter((type) => numbers(type) === numbers(name));
  const meant = nearest(normalize(name), types.map(normalize));
  return types.find((type) => normalize(type) === meant);
}
